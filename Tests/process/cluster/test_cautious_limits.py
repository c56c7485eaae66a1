"""Where members' settings differ, whatever deletes follows the most cautious one (rule Y3)."""

import secrets

from administration import Operator
from api_steps import eventually, new_users, sign_up

STRICT = {"limits.retention_ms": 1_000, "limits.devices_max": 2}
LENIENT = {"limits.retention_ms": 86_400_000, "limits.devices_max": 3}
DIFFERENCES = ("messages are kept for the longest period", "the highest limit applies")


async def texts(user, conversation, node):
    return [message["content"] for message in await user.history(conversation, node)]


async def await_retention(user, group, node):
    """The group has a period of its own. Once its newer message is gone, retention has looked at all older ones."""
    await user.send(group, "brief", node)
    await eventually("the group's own retention works", lambda: user.is_erased(group, node), True)


async def devices_kept(user, node):
    for _ in range(4):
        async with user.connect(node, secrets.token_hex(4)):
            pass
    return len((await user.ok("GET", "/users/me/devices", node=node))["devices"])


async def sessions_kept(servers, node):
    credentials = {"username": "cat" + secrets.token_hex(4), "password": secrets.token_hex()}
    answer = await sign_up(servers, "Cat", node, **credentials)
    for _ in range(3):
        assert answer.status == 201, answer
        body = {"request_id": secrets.token_hex(), **credentials}
        answer = await servers.rest(node, "POST", "/v1/sessions", body, seconds=60)
    return len((await servers.rest(node, "GET", "/v1/users/me/devices", token=answer.json["token"])).json["devices"])


async def announced(servers, node):
    limits = (await servers.rest(node, "GET", "/v1/server")).json["limits"]
    return {key: limits[key.removeprefix("limits.")] for key in STRICT}


async def test_the_most_cautious_member_counts_even_while_it_is_down(servers):
    # Only an insecure cluster accepts a retention of less than a day.
    servers.common |= STRICT | {"insecure": True, "cluster.partitions": 1, "seeds": [servers.peer(1), servers.peer(3)]}
    servers.common["accounts.sign_up"] = "open"
    await servers.form(1)
    # As a gateway, it never leads the partition, and the cluster works without it.
    servers.configure(2, LENIENT | {"node.weight": 0})
    await servers.start(2)
    await servers.warns(1, *DIFFERENCES)
    ann, bob = await new_users(servers, "ann", "bob")
    group = (await ann.ok("POST", "/groups", {"name": "Brief", "member_ids": []}))["group_id"]
    await Operator(servers).ok("PATCH", "/groups/{}", group, body={"retention_ms": 1_000})
    chat = (await ann.send(bob, "precious"))["conversation_id"]

    async def assert_lenient(node):
        await await_retention(ann, group, node)
        assert await texts(ann, chat, node) == ["precious"]
        assert await devices_kept(bob, node) == 3

    await assert_lenient(1)
    assert await announced(servers, 1) == LENIENT
    assert await sessions_kept(servers, 1) == 3
    await servers.kill(2)
    await servers.restart(1)
    await assert_lenient(1)

    # Node 3 has never met node 2.
    await servers.start(3)
    await servers.sees(1, "replicas", {3: 1})
    await servers.warns(3, *DIFFERENCES)
    await servers.succeed(3, "decommission", "node1")
    await servers.sees(3, "state", {1: "left"})
    await servers.kill(1)
    await assert_lenient(3)

    await servers.kill(3)
    (servers.data(3) / "MEMBERS").unlink()
    await servers.start(3)
    [paused] = await servers.warns(3, "retention is paused, because the settings of node2 are not known")
    assert paused["kind"] == "settings_unknown"
    await await_retention(ann, group, 3)
    assert await texts(ann, chat, 3) == ["precious"]

    servers.configure(2, STRICT)
    await servers.start(2)
    await eventually("retention erases once all agree", lambda: texts(ann, chat, 3), [])
    assert await devices_kept(bob, 3) == 2
    assert await announced(servers, 3) == STRICT
    await servers.warns(3)
