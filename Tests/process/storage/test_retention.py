"""Retention removes old messages from every replica, and tells the devices that never got them."""

import time

import pytest

from administration import Operator
from api_steps import answered, create_group, eventually, frames_with, killed, new_users

# Only an insecure cluster accepts a retention of less than a day.
pytestmark = pytest.mark.cluster(nodes=3, partitions=1, config={"insecure": True})


async def keep_for(cluster, group, milliseconds):
    """A test turns retention on and off, so that no message expires while it looks."""
    await Operator(cluster).ok("PATCH", "/groups/{}", group, body={"retention_ms": milliseconds})


async def assert_empty(user, group, nodes):
    """Waits until each node's own replica has no message left, and returns the last seq that is gone."""
    head = (await answered(lambda: user.call("GET", f"/groups/{group}", node=nodes[0]))).json["seq"]
    for node in nodes:

        async def replica(node=node):
            page = await user.ok("GET", f"/conversations/{group}/messages?stale_ok=1", node=node)
            return page.get("gone_up_to_seq"), page["messages"]

        await eventually(f"node {node} has nothing left", replica, (head, []))
    return head


def received(client):
    """The seq of each message, and each range that is gone."""
    frames = [frame for frame in client.frames if frame["type"] in ("message", "group", "gone")]
    return [(frame["from_seq"], frame["up_to_seq"]) if frame["type"] == "gone" else frame["seq"] for frame in frames]


async def test_old_messages_go_and_only_devices_that_lack_them_are_told(module_cluster):
    cluster = module_cluster
    ann, bob, cat = await new_users(cluster, "ann", "bob", "cat")
    async with bob.connect(2, "tablet"):
        pass
    async with ann.connect(1) as anns, cat.connect(3) as cats:
        group = await create_group(cluster, ann.token, "Records", [bob.id, cat.id])
        old = await anns.sent(group, "old", "repeated", group=True)
        await cats.message("old")
        await eventually("it is unread", lambda: bob.listed("unread_count", "last_message_preview"), [(1, "old")])
        await keep_for(cluster, group, 1_000)
        gone = await assert_empty(bob, group, cluster.numbers)
        await eventually("the list forgets it", lambda: bob.listed("unread_count", "last_message_preview"), [(0, "")])
        assert await ann.refused("GET", f"/messages/{old['message_id']}/info") == (404, "not_found")

        await keep_for(cluster, group, None)
        head = (await anns.sent(group, "old", "repeated", group=True))["seq"]
        assert head > gone, "a send that is repeated after its message is gone is a new message"
        await cats.wait("the new message", lambda frame: frame.get("seq") == head)
        assert received(cats) == list(range(1, head + 1))

        for _ in range(2):
            async with bob.connect(2, "tablet") as tablet:
                assert received(tablet) == [(1, gone), *range(gone + 1, head + 1)]
        async with bob.connect(2, "tablet") as tablet:
            await tablet.acknowledge(group, gone)
        async with bob.connect(3, "tablet") as tablet:
            assert received(tablet) == list(range(gone + 1, head + 1))
            await tablet.acknowledge(group, head)
        await anns.receipt("delivered", bob.id, head)
        assert [frame["seq"] for frame in frames_with(anns, type="status", user_id=bob.id)] == [head]


async def test_a_backlog_is_hidden_at_once_and_erased_in_steps(module_cluster):
    ann, bob = await new_users(module_cluster, "ann", "bob")
    group = await create_group(module_cluster, ann.token, "Records", [bob.id])
    # Their bytes need several steps.
    for _ in range(40):
        last = await ann.send(group, "old " * 15_000)

    async def is_old():
        return time.time() * 1_000 > last["timestamp"] + 1_500

    await eventually("the last message is old enough", is_old, True)
    await keep_for(module_cluster, group, 1_000)
    assert await bob.history(group) == []
    assert await bob.listed("unread_count", "last_message_preview") == [(0, "")]
    assert await assert_empty(bob, group, module_cluster.numbers) == last["seq"]


async def test_retention_continues_under_a_new_leader_and_after_a_restart(module_cluster):
    cluster = module_cluster
    (ann,) = await new_users(cluster, "ann")
    group = await create_group(cluster, ann.token, "Records", [])
    await keep_for(cluster, group, 1_000)
    seq = (await ann.send(group, "under the first leader"))["seq"]
    async with killed(cluster, (await cluster.leader(group))[0]) as others:
        assert await assert_empty(ann, group, others) == seq
        assert (await ann.send(group, "under the second leader", others[0]))["seq"] == seq + 1
    await ann.send(group, "before the restart")
    async with killed(cluster, *cluster.numbers):
        pass
    assert await assert_empty(ann, group, cluster.numbers) == seq + 2
