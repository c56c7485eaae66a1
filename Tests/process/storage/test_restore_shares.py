"""A restore onto more nodes and other partitions, from and into a bucket."""

import contextlib
import pathlib

import pytest

from administration import Operator, sign_up
from api_steps import create_group, send
from backup import succeed
from buckets import SERVERS
from checks import poll
from encrypted_clients import Clients, urls
from javascript import Program
from stored_files import assert_served, config_of, eventually, prepare_restore, share

PEOPLE = ("ann", "bob", "cat")
HELPERS = """void Object.assign(globalThis, {
  async post(chat, message_type, size) {
    const bytes = Uint8Array.from({ length: size }, () => Math.random() * 256);
    const files = [new Blob([bytes], { type: message_type + "/x-test" })];
    await chat.send(club, { name: message_type + size }, { message_type, files });
    return digest(files[0]);
  },
  digest: async (blob) => new Uint8Array(await crypto.subtle.digest("SHA-256", await blob.arrayBuffer())).join(),
  async everything(chat) {
    const history = (await chat.history({ group_id: club }, { limit: 100 })).reverse();
    const files = [];
    for (const message of history) {
      for (const id of message.media ?? []) files.push(await digest((await chat.link(id)).file));
    }
    return {
      files,
      history: history.map((message) => [message.message_id, shown(message)]),
      rows: (await chat.conversations()).map((row) => [row.conversation_id, row.unread_count]).sort(),
      found: (await chat.search("marmalade")).map((message) => message.message_id),
    };
  },
})"""


async def seen_by_the_server(cluster, tokens, number):
    async def get(token, path, field, key):
        answer = await cluster.rest(number, "GET", path, token=token)
        assert answer.status == 200 and not answer.json.get("partial"), answer
        return [each[key] for each in answer.json[field]]

    return [
        [
            await get(token, "/v1/users?query=" + name, "users", "user_id"),
            await get(token, "/v1/search?query=marmalade", "messages", "message_id"),
            await get(token, "/v1/users/me/annotations/private.star", "messages", "message_id"),
            await get(token, "/v1/conversations", "conversations", "unread_count"),
        ]
        for name, token in tokens.items()
    ]


@SERVERS
@pytest.mark.timeout(600)
async def test_three_people_through_failures_and_a_restore_onto_five_nodes(bucket, start_cluster, tmp_path):
    cluster = await start_cluster(nodes=3, partitions=64, config=bucket.config | {"media.s3.cache_bytes": 0})
    accounts = {name: await sign_up(Operator(cluster), name) for name in ("Dora", "Emil")}
    tokens = {name: account["token"] for name, account in accounts.items()}
    plain = await create_group(cluster, tokens["Dora"], "Plain", [accounts["Emil"]["user_id"]])
    await send(cluster, tokens["Dora"], plain, "plain marmalade")

    async def found_by_emil():
        return (await seen_by_the_server(cluster, tokens, 1))[1][1]

    [starred] = await poll("the group is in Emil's list", 30, found_by_emil)
    path = f"/v1/messages/{starred}/annotations/private.star"
    assert (await cluster.rest(1, "PUT", path, {"value": "1"}, token=tokens["Emil"])).status == 200
    media, data, _ = await share(cluster, 1_000)
    link = (await cluster.rest(1, "GET", f"/v1/media/{media}/link", user="bob")).json["url"]

    async with Program() as program:
        js = await Clients(program, urls(cluster), tmp_path).start()
        await js.run(HELPERS)
        await js.sign_up(*PEOPLE)
        await js.run(
            "ann.groups.create('Club', [bob.user_id, cat.user_id]).then((made) => globalThis.club = made.group_id)"
        )
        await js.run("ann.encrypt(club).then(() => ann.send(club, 'secret marmalade'))")
        sent = [await js.run("post(ann, 'image', 200_000)")]
        await cluster.kill(2)
        sent.append(await js.run("post(bob, 'video', 3_500_000)", 90))
        await cluster.start(2)
        async with bucket.stopped():
            await js.run("void (globalThis.late = post(cat, 'image', 300_000))")
            await js.run("bob.send(club, 'texts still work')", 60)
        sent.append(await js.run("late", 120))
        await js.received("ann", "texts still work")

        async def everything():
            return [await js.run(f"everything({name})", 90) for name in PEOPLE]

        async def settled():
            first = await everything()
            return first if [each["files"] for each in first] == [sent] * 3 and first == await everything() else None

        before = await poll("everybody has everything", 90, settled)
        on_server = await seen_by_the_server(cluster, tokens, 1)
        assert all(each["found"] for each in before) and all(on_server[1]) and on_server[1][3] == [1]
        await succeed("backup", *bucket.backup(), "--config", config_of(cluster))
        await cluster.tool("down")
        for key in bucket.keys():
            if not key.startswith("nightly/"):
                bucket.server.client.delete_object(Bucket=bucket.name, Key=key)

        assert not (await prepare_restore(cluster, 5, *bucket.backup(), "--partitions", "256"))["loaded"]
        await cluster.start(*cluster.numbers)
        await cluster.ready(*cluster.numbers, seconds=180)
        view = await cluster.admin(5, "/cluster")
        assert view["partition_count"] == 256 and all(0 < each["replicas"] < 200 for each in view["members"])
        assert await seen_by_the_server(cluster, tokens, 5) == on_server
        signed = await cluster.rest(4, "GET", link[link.index("/v1/") :])
        assert signed.status == 200 and signed.text == data.decode("utf-8", "replace")
        # The clients have stayed open all the time.
        await js.run("cat.send(club, 'after the restore')", 120)
        for name in PEOPLE[:2]:
            await js.received(name, "after the restore")
        for old, new in zip(before, await everything(), strict=True):
            assert (new["files"], new["found"]) == (old["files"], old["found"])
            assert new["history"][: len(old["history"])] == old["history"]
        await js.sign_in("second", await js.run("ann.user_id"))


@pytest.mark.parametrize("partitions", ["2", "32"])
async def test_a_restore_resumes_after_kills(start_cluster, tmp_path, partitions):
    # Bob's 72 writes can take less time than the default burst of 60 needs to refill.
    cluster = await start_cluster(partitions=16, config={"limits.send_burst": 100})
    shared = [await share(cluster, 300_000, f"sender{number}") for number in range(12)]
    groups = [await create_group(cluster, cluster.token("bob"), "Club", []) for _ in range(24)]
    for text in ("in the rows", "in the changes"):
        for group in groups:
            await send(cluster, cluster.token("bob"), group, text)
        await succeed("backup", tmp_path / "backup", "--config", config_of(cluster))
    before = [await cluster.history(1, group, "bob") for group in groups]
    await cluster.tool("down")
    await prepare_restore(cluster, 4, tmp_path / "backup", "--partitions", partitions)
    plan = pathlib.Path(cluster.directory, "node1", "RESTORE_PLAN")
    assert plan.stat().st_mode & 0o077 == 0

    (tmp_path / "backup").rename(tmp_path / "moved")
    await cluster.start(*cluster.numbers)

    async def is_stalled():
        return "is stalled" in (await cluster.http(cluster.admin_port(1), "GET", "/readyz")).text

    await poll("the first node cannot continue", 60, is_stalled)
    await cluster.logs(1, "cannot open")
    with contextlib.suppress(ConnectionRefusedError):
        assert (await cluster.rest(2, "GET", "/v1/conversations", user="bob")).status == 503
    await cluster.kill(1)
    await succeed(
        "restore", tmp_path / "moved", "--config", config_of(cluster), "--expect-nodes", "4", "--partitions", partitions
    )
    for victims in ((1,), (1, 3)):
        last = plan.read_text() if plan.exists() else None
        await cluster.start(1)
        await eventually("the restore advances", lambda last=last: not plan.exists() or plan.read_text() != last)
        await cluster.kill(*victims)
    await cluster.start(1, 3)
    await cluster.ready(*cluster.numbers, seconds=120)
    assert [await cluster.history(4, group, "bob") for group in groups] == before
    await assert_served(cluster, shared, nodes=[2])
