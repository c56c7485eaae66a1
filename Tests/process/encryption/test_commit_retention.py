"""Retention keeps the commits that members need, and frees archived keys. CommitRetentionTests has the limits."""

import pathlib

import state_store
from backup import succeed
from checks import poll
from encrypted_clients import Clients, urls
from javascript import Program
from lying_proxy import LyingProxy
from stored_files import config_of
from swift_device import SwiftDevice

ARCHIVE = b"\xbb"


async def test_a_message_is_readable_after_retention_has_passed_an_unread_commit(start_cluster, tmp_path):
    cluster = await start_cluster(partitions=2)
    async with Program() as program, SwiftDevice(urls(cluster), tmp_path / "swift") as swift:
        js = await Clients(program, urls(cluster), tmp_path).start()
        readers = ["away", "online"]
        members = [await js.open(label, name=label) for label in readers]
        members.append((await swift.start(name="swift")).user_id)
        await js.open("ann", name="ann")
        await js.open("cat", name="cat")
        for label in [*readers, "cat"]:
            await js.until(f"{label}.encryption.status().then((status) => status === 'ready')")
        group = await js.run(
            f"ann.groups.create('G', {members}, {{ encrypted: true }}).then((made) => globalThis.g = made.group_id)"
        )
        await js.run("ann.send(g, 'hello')")
        for label in readers:
            await js.received(label, "hello")
        await swift.received("hello")
        await js.run("away.close()")
        await swift.kill()

        async def retain(period):
            await succeed("group", "retention", group, period, "--yes", "--config", config_of(cluster))

        async def keys_are_gone():
            log = await js.run("ann.request('GET', `/v1/conversations/${g}/encryption?after=0`)")
            return all(entry["kind"] == "commit" for entry in log["entries"])

        await js.run("ann.groups.add(g, [cat.user_id]).then(() => ann.send(g, 'missed'))")
        await js.received("cat", "missed")
        await retain("1s")
        await poll("retention has removed the messages", 60, keys_are_gone)
        await retain("30d")
        # Only its sender could share the key of a message that a reader has missed.
        await js.run("cat.send(g, 'fresh').then(() => cat.groups.leave(g)).then(() => cat.close())")

        await js.open("away")
        await swift.start()
        for label in readers:
            await js.received(label, "fresh")
            assert await js.run(f"texts({label}, {{ group_id: '{group}' }})") == ["fresh"]
        await swift.sees(["fresh"], group_id=group)


async def test_retention_frees_the_archived_keys_of_both_sdks(start_cluster, tmp_path):
    """The lying server's scenarios have the failures of martlet.js."""
    cluster = await start_cluster(1, partitions=2)
    async with (
        Program() as program,
        LyingProxy(urls(cluster)[0]) as proxy,
        SwiftDevice([proxy.origin], tmp_path / "swift") as swift,
    ):
        js = await Clients(program, urls(cluster), tmp_path).start()
        users = [await js.open("ann", name="ann"), (await swift.start(name="swift")).user_id]
        group = await js.run(f"ann.groups.create('G', {users[1:]}, {{ encrypted: true }}).then((g) => g.group_id)")

        async def records():
            await succeed("compact", "--config", config_of(cluster))
            keys = [key[8:] for key, _ in state_store.rows(pathlib.Path(cluster.directory, "node1/state"))]
            return [sum(key.startswith(ARCHIVE + user.encode()) for key in keys) for user in users]

        async def archives_have(counts):
            async def probe():
                found = await records()
                assert found == counts
                return True

            await poll("the archives have followed", 30, probe)

        async def retain(period):
            await succeed("group", "retention", group, period, "--yes", "--config", config_of(cluster))

        # These fill the first two blocks, and begin the third.
        for number in range(17):
            await js.run(f"ann.send('{group}', 'old {number}')")
        await swift.received("old 16")
        await swift.replace_secret()
        await js.run("ann.encryption.recoveryCode()")
        await swift.kill()
        before = await records()

        await retain("1s")
        page = f"ann.request('GET', '/v1/conversations/{group}/messages')"
        await js.until(f"{page}.then((page) => page.gone_up_to_seq === page.newest_seq)", 60)
        await js.run("ann.close()")
        await retain("30d")
        await js.open("ann")
        await swift.start()
        await swift.send(group_id=group, content="kept")
        await js.run(f"ann.send('{group}', 'too')")
        assert await js.run(f"texts(ann, {{ group_id: '{group}' }})") == ["kept", "too"]
        await archives_have([count - 2 for count in before])

        # As after a restore from a backup that has the messages, but not the blocks.
        with proxy.lying("/encryption$", lambda view: view | {"keys_gone_up_to": 0, "gone_up_to": 0}):
            await swift.start()
            await swift.send(group_id=group, content="restored")
            await archives_have([before[0] - 2, before[1]])
