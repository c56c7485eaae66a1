"""Features whose devices are on different nodes, and that must outlast the death of a partition's leader."""

import asyncio
import functools

import pytest

from api_steps import answered, create_group, eventually, frame_with, frames_with, killed, new_users, user_leader
from checks import poll
from client import Sender, fresh_id, send_frame, verify
from cluster import ROOT
from moving import metric
from test_devices import DEVICES, upload_keys

pytestmark = pytest.mark.cluster(nodes=3, partitions=4, config={"limits.drain_ms": 300})


async def test_a_device_is_listed_on_its_node_and_replaced_from_another(module_cluster):
    (ann,) = await new_users(module_cluster, "ann")
    async with ann.connect(1) as phone, ann.connect(2, "laptop"), ann.connect(3, "tablet"):
        devices = (await ann.ok("GET", DEVICES, node=3))["devices"]
        assert [device["device_id"] for device in devices] == ["phone", "laptop", "tablet"]
        assert len({device["node_id"] for device in devices if device["connected"]}) == 3
        async with ann.connect(3):
            assert await phone.closed() == 4001


async def test_every_node_refuses_a_revoked_device(module_cluster):
    cluster = module_cluster
    (ann,) = await new_users(cluster, "ann")
    token = cluster.token(ann.id, device="tablet")

    async def statuses():
        return [(await cluster.rest(node, "GET", "/v1/conversations", token=token)).status for node in cluster.numbers]

    async with ann.connect(3, "tablet") as tablet:
        assert await statuses() == [200] * 3
        await ann.ok("DELETE", f"{DEVICES}/tablet")
        assert await tablet.closed() == 4003
    await eventually("no node accepts its token", statuses, [401] * 3)
    again = await ann.connect(2, "tablet", token=token).open()
    assert await again.closed() == 4003
    assert (await ann.ok("GET", DEVICES, node=2))["devices"] == []


async def test_typing_reaches_the_other_members(module_cluster):
    ann, bob, cat = await new_users(module_cluster, "ann", "bob", "cat")
    group = await create_group(module_cluster, ann.token, "Birds", [bob.id, cat.id])

    async def announce(writer, conversation, state, *readers):
        """Typing is best effort, so a client repeats it."""
        frame = {"type": "typing", "conversation_id": conversation, "state": state}

        async def is_heard():
            await writer.write(frame)
            return all(frame | {"user_id": writer.user} in reader.frames for reader in readers)

        await poll(f"the others get {frame}", 60, is_heard, every=0.5)

    async with ann.connect(1) as anns, bob.connect(2) as bobs, cat.connect(3) as cats:
        direct = (await anns.sent(bob.id, "hello"))["conversation_id"]
        await bobs.message("hello")
        for state in ("started", "stopped"):
            await announce(anns, direct, state, bobs)
        await announce(cats, group, "started", anns, bobs)
        await anns.sent(group, "a later event", group=True)
        await cats.message("a later event")
        assert frames_with(cats, type="typing") == []


async def test_watchers_follow_a_user_also_under_a_new_leader(module_cluster):
    cluster = module_cluster
    ann, bob = await new_users(cluster, "ann", "bob")
    leader = await user_leader(cluster, bob.id)
    first, second = (node for node in cluster.numbers if node != leader)
    async with ann.connect(first) as anns:

        async def watch(status, action):
            since = len(anns.frames)
            await action
            return await frame_with(anns, since, type="presence", user_id=bob.id, status=status)

        bobs = bob.connect(second)
        await watch("offline", anns.write({"type": "presence_subscribe", "user_ids": [bob.id]}))
        await watch("online", bobs.open())
        await watch("offline", bobs.write({"type": "away"}))
        await watch("online", bobs.write({"type": "active"}))
        assert "last_seen" in await watch("offline", bobs.close())
        assert (await ann.ok("GET", f"/users/{bob.id}/presence", node=first))["status"] == "offline"

        bobs = bob.connect(second)
        await watch("online", bobs.open())
        async with killed(cluster, leader):
            await answered(lambda: bob.call("GET", DEVICES, node=second))
            await watch("offline", bobs.close())


async def test_a_device_that_was_away_gets_the_changes_of_both_leaders(module_cluster):
    cluster = module_cluster
    ann, bob = await new_users(cluster, "ann", "bob")
    async with bob.connect(3) as bobs:
        sent = [await ann.send(bob, f"text {seq}") for seq in (1, 2, 3)]
        conversation = sent[0]["conversation_id"]
        await bobs.message("text 3")
        await bobs.acknowledge(conversation, 3, "read")
    paths = [f"/messages/{message['message_id']}" for message in sent]
    await ann.ok("PATCH", paths[0], {"content": "edited once"})
    await ann.ok("DELETE", paths[1] + "?for=everyone")
    async with killed(cluster, (await cluster.leader(conversation))[0]) as (first, second):
        assert (await answered(lambda: ann.call("PATCH", paths[0], {"content": "edited twice"}, first))).status == 200
        await ann.ok("PUT", paths[2] + "/reaction", {"emoji": "🐦"}, first)
        await ann.send(bob, "text 4", node=first)
        async with bob.connect(second) as bobs:

            async def shown():
                """The acknowledgement may be lost with the leader. Then messages come again, in their current form."""
                texts, reactions = {}, {}
                for frame in bobs.frames:
                    if frame.get("change") == "reaction":
                        reactions[frame["seq"]] = frame["emoji"]
                    elif frame["type"] in ("message", "update"):
                        texts[frame["seq"]] = frame.get("content")
                        for reaction in frame.get("reactions", []):
                            reactions[frame["seq"]] = reaction["emoji"]
                return [texts.get(seq, "missing") for seq in (1, 2, 4)], reactions

            await eventually("every change arrives", shown, (["edited twice", None, "text 4"], {3: "🐦"}))
            await ann.ok("PATCH", paths[2], {"content": "live again"}, node=first)
            await frame_with(bobs, type="update", seq=3, content="live again")
            assert len(frames_with(bobs, type="message", seq=4)) == 1

    async def all_nodes_agree():
        views = [
            (await bob.ok("GET", "/conversations", node=node), await bob.history(conversation, node))
            for node in cluster.numbers
        ]
        assert views[0] == views[1] == views[2], views
        return True

    await poll("every node serves the same list and the same history", 60, all_nodes_agree)


async def test_no_one_time_key_is_lost_or_handed_out_twice_when_the_leader_dies(module_cluster):
    cluster = module_cluster
    ann, *peers = await new_users(cluster, "ann", *["peer"] * 20)
    async with ann.connect(1), ann.connect(2, "laptop"):
        assert [await upload_keys(ann, "phone", 30), await upload_keys(ann, "laptop", 15)] == [30, 15]
    leader = await user_leader(cluster, ann.id)
    node = leader % 3 + 1

    def fetch(peer):
        return asyncio.create_task(peer.ok("GET", f"/users/{ann.id}/keys", node=node))

    fetches = [fetch(peer) for peer in peers[:10]]
    await asyncio.wait(fetches, return_when=asyncio.FIRST_COMPLETED)
    async with killed(cluster, leader):
        answers = await asyncio.gather(*fetches, *map(fetch, peers[10:]))
        assert (await ann.ok("GET", f"{DEVICES}/phone/keys", node=node))["one_time_prekeys"] == 10
    keys = {"phone": [], "laptop": []}
    for answer in answers:
        for device in answer["devices"]:
            if key := device.get("one_time_prekey"):
                keys[device["device_id"]].append(key["key_id"])
    assert [(len(ids), len(set(ids))) for ids in keys.values()] == [(20, 20), (15, 15)]


@pytest.mark.guarantee("G6", "G10")
async def test_a_large_group_gets_each_message_once_when_its_leader_dies(module_cluster):
    """Above 64 members, fan-out names the group instead of each member."""
    cluster = module_cluster
    ann, *members = await new_users(cluster, "ann", *["member"] * 70)
    group = await create_group(cluster, ann.token, "Large", [member.id for member in members])
    leader, _ = await cluster.leader(group)
    others = [node for node in cluster.numbers if node != leader]
    live = [await member.connect(others[index % 2]).open() for index, member in enumerate(members[:6])]
    sender = Sender(cluster, ann.id, group, others[0], numbers=others, group=True)

    async def acknowledged(count):
        return len(sender.acknowledged) >= count

    async def assert_complete(client):
        await frame_with(client, type="message", seq=head)
        await client.close()
        seqs = [frame["seq"] for frame in client.frames if frame["type"] in ("message", "group")]
        assert seqs == list(range(1, head + 1))

    sending = asyncio.create_task(sender.run())
    try:
        await poll("the first leader takes messages", 60, lambda: acknowledged(5), every=0.01)
        async with killed(cluster, leader):
            count = len(sender.acknowledged) + 5
            await poll("the next leader takes messages", 60, lambda: acknowledged(count), every=0.01)
            sender.stop()
            await sending
            head = max(sender.acknowledged)
            for client in live:
                await assert_complete(client)
    finally:
        sending.cancel()
    for member in members[6::8]:
        row = functools.partial(member.listed, "last_seq", "unread_count")
        await eventually("the list counts them", row, [(head, head - 1)])
    await assert_complete(await members[-1].connect(leader).open())


@pytest.mark.guarantee("G9")
async def test_a_node_without_a_quorum_serves_only_stale_reads(module_cluster):
    cluster = module_cluster
    ann, bob = await new_users(cluster, "ann", "bob")
    path = f"/conversations/{(await ann.send(bob, 'hello'))['conversation_id']}/messages"

    async def stale_read(node):
        page = await bob.ok("GET", path + "?stale_ok=1&min_seq=1", node=node)
        return [message["content"] for message in page["messages"]]

    for node in cluster.numbers:
        assert await stale_read(node) == ["hello"]

    async with ann.connect(1) as anns, killed(cluster, 2, 3):
        # A leader that has not stepped down yet would propose a send, and its outcome would be unknown.
        await eventually("node 1 leads nothing", lambda: metric(cluster, 1, "leaders"), {"": 0})
        read, post, send = await asyncio.gather(
            bob.refused("GET", path),
            ann.refused("POST", "/messages", send_frame(bob.id, "over REST", fresh_id())),
            anns.send(bob.id, "over the socket", seconds=60),
        )
        assert read == post == (send["status"], send["code"]) == (503, "unavailable")
        assert await stale_read(1) == ["hello"]


async def test_a_rolling_restart_replaces_every_process_and_loses_no_message(module_cluster):
    cluster = module_cluster
    ann, bob = await new_users(cluster, "ann", "bob")
    pids = {cluster.pid(node) for node in cluster.numbers}
    sender = Sender(cluster, ann.id, bob.id, 1, pause=0.1)
    sending = asyncio.create_task(sender.run())
    try:
        said = await cluster.tool("--pause", "0", program=ROOT / "tools" / "rolling-restart")
    finally:
        sender.stop()
        await sending
    assert "all 3 nodes were restarted" in said and pids.isdisjoint(map(cluster.pid, cluster.numbers))
    assert await verify(cluster, [sender]) and not sender.errors
