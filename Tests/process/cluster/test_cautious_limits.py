"""Where members' settings differ, whatever deletes follows the most cautious one (rule Y3)."""

import secrets

from administration import Operator
from api_steps import eventually, new_users

STRICT = {"limits.retention_ms": 1_000, "limits.devices_max": 2}
LENIENT = {"limits.retention_ms": 86_400_000, "limits.devices_max": 3}
DIFFERENCES = ("messages are kept for the longest period", "the highest limit applies")


async def texts(user, conversation, node):
    return [message["content"] for message in await user.history(conversation, node)]


async def await_retention(user, group, node):
    """The group has a period of its own. Once its newer message is gone, retention has looked at all older ones."""
    await user.send(group, "brief", node)
    await eventually("the group's own retention works", lambda: texts(user, group, node), [])


async def devices_kept(user, node):
    for _ in range(4):
        async with user.connect(node, secrets.token_hex(4)):
            pass
    return len((await user.ok("GET", "/users/me/devices", node=node))["devices"])


async def test_the_most_cautious_member_counts_even_while_it_is_down(fleet):
    # Only an insecure cluster accepts a retention of less than a day.
    fleet.common |= STRICT | {"insecure": True, "cluster.partitions": 1, "seeds": [fleet.peer(1), fleet.peer(3)]}
    await fleet.form(1)
    # As a gateway, it never leads the partition, and the cluster works without it.
    fleet.configure(2, LENIENT | {"node.weight": 0})
    await fleet.start(2)
    await fleet.warns(1, *DIFFERENCES)
    ann, bob = await new_users(fleet, "ann", "bob")
    group = (await ann.ok("POST", "/groups", {"name": "Brief", "member_ids": []}))["group_id"]
    await Operator(fleet).ok("PATCH", "/groups/{}", group, body={"retention_ms": 1_000})
    chat = (await ann.send(bob, "precious"))["conversation_id"]

    async def assert_lenient(node):
        await await_retention(ann, group, node)
        assert await texts(ann, chat, node) == ["precious"]
        assert await devices_kept(bob, node) == 3

    await assert_lenient(1)
    await fleet.kill(2)
    await fleet.restart(1)
    await assert_lenient(1)

    # Node 3 has never met node 2.
    await fleet.start(3)
    await fleet.sees(1, "replicas", {3: 1})
    await fleet.warns(3, *DIFFERENCES)
    await fleet.succeed(3, "decommission", "node1")
    await fleet.sees(3, "state", {1: "left"})
    await fleet.kill(1)
    await assert_lenient(3)

    await fleet.kill(3)
    (fleet.data(3) / "MEMBERS").unlink()
    await fleet.start(3)
    [paused] = await fleet.warns(3, "retention is paused, because the settings of node2 are not known")
    assert paused["kind"] == "settings_unknown"
    await await_retention(ann, group, 3)
    assert await texts(ann, chat, 3) == ["precious"]

    fleet.configure(2, STRICT)
    await fleet.start(2)
    await eventually("retention erases once all agree", lambda: texts(ann, chat, 3), [])
    assert await devices_kept(bob, 3) == 2
    await fleet.warns(3)
