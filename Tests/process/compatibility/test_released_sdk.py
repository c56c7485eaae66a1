"""Programs that use the martlet.js of 0.6.0 keep working. The archive is from its `tools/bundle-pages --folder`."""

import pathlib
import tarfile

from encrypted_clients import MARKER, Clients, files_with, urls
from javascript import Program

ARCHIVE = pathlib.Path(__file__).parent / "fixtures" / "cc091b3c-sdk.tar.xz"


async def test_the_released_sdk_shares_an_encrypted_group_with_the_current_one(cluster, tmp_path):
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(tmp_path / "sdk", filter="data")
    async with Program() as new, Program(module=tmp_path / "sdk" / "martlet.js") as old:
        current, released = [await Clients(each, urls(cluster), tmp_path).start() for each in (new, old)]
        sdks = {"ann": current, "bob": current, "old": released, "cat": released}
        users = {name: await js.open(name, name=name, encryption="required") for name, js in sdks.items()}
        group = await released.run(f"old.groups.create('G', {[users['ann'], users['bob']]}).then((g) => g.group_id)")
        for js in (current, released):
            await js.run(f"globalThis.g = {{ group_id: '{group}' }}")

        async def say(sender, text, *readers):
            await sdks[sender].run(f"{sender}.send(g, '{text}').then((sent) => void (globalThis.sent = sent))")
            for reader in readers:
                await sdks[reader].received(reader, text)

        for sender, reader in (("old", "ann"), ("ann", "old")):
            await say(sender, f"typo of {sender}", reader)
            await sdks[sender].run(f"{sender}.edit(sent, 'from {sender}')")
            await sdks[reader].until(f"{reader}.got.update.some(({{ content }}) => content === 'from {sender}')")

        # Each version follows a commit of the other.
        await released.run(f"old.groups.role(g, '{users['ann']}', 'admin')")
        await current.run(f"ann.groups.add(g, ['{users['cat']}'])")
        await say("bob", "with Cat", "old", "ann", "cat")
        await released.run(f"old.groups.remove(g, '{users['bob']}')")
        await say("cat", MARKER, "old", "ann")
        await say("ann", "without Bob", "old", "cat")
        for name in ("old", "ann"):
            js = sdks[name]
            assert await js.run(f"texts({name}, g)") == ["from old", "from ann", "with Cat", MARKER, "without Bob"]
            readers = await js.run(f"{name}.encryption.conversation(g).then((state) => state.readers)")
            assert sorted(readers) == sorted(users[each] for each in ("ann", "old", "cat"))
            assert await js.run(f"{name}.got.message.filter((message) => message.unverified)") == []
    assert files_with(MARKER, cluster.directory) == []
