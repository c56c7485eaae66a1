"""Annotations and extras, through real nodes."""

import asyncio
import json
from typing import Any

import pytest

from administration import Operator
from api_steps import create_group, eventually
from checks import poll
from client import Client, fresh_id, send_frame
from cluster import Answer, Cluster, ExtraNode, martlet, node_file
from released_data import call

# With one replica, the conversations of a list are spread over both nodes.
pytestmark = pytest.mark.cluster(nodes=2, partitions=8, config={"cluster.replication_factor": 1})

Json = dict[str, Any]
STAR = "private.star"
EXTRAS = {"poll": {"question": 'When, "exactly"? 📊', "options": ["a", "b"]}, "seq": [None, True, -1, 1.5, {}]}


async def new_group(cluster: Cluster, owner: str, *members: str, **more: Any) -> str:
    for user in members:
        await call(cluster, user, "PUT", f"/v1/users/{user}")
    return await create_group(cluster, cluster.token(owner), "Club", members, **more)


async def say(cluster: Cluster, sender: str, group: str, **more: Any) -> str:
    body = send_frame(group, "When?", fresh_id(), True, **more)
    return (await call(cluster, sender, "POST", "/v1/messages", body))["message_id"]


async def annotate(cluster: Cluster, user: str, message: str, kind: str, node: int = 1, **body: Any) -> Answer:
    """Removes the annotation if there is no body."""
    path = f"/v1/messages/{message}/annotations/{kind}"
    return await cluster.rest(node, "PUT" if body else "DELETE", path, body or None, user=user)


async def latest(cluster: Cluster, user: str, group: str, node: int = 2) -> Json:
    return (await cluster.rest(node, "GET", f"/v1/conversations/{group}/messages", user=user)).json["messages"][0]


async def starred(cluster: Cluster, user: str, query: str = "", node: int = 2) -> list[str]:
    found, cursor = [], ""
    while cursor is not None:
        path = f"/v1/users/me/annotations/{STAR}?cursor={cursor}{query}"
        page = (await cluster.rest(node, "GET", path, token=cluster.token(user, scope="server"))).json
        assert page["partial"] is False
        found, cursor = found + [message["message_id"] for message in page["messages"]], page["next_cursor"]
    return found


def brief(annotations: list[Json]) -> list[tuple[str, str, str | None]]:
    return [(each["user_id"], each["kind"], each["value"]) for each in annotations]


def heard(client: Client) -> list[tuple[str, str, str | None]]:
    return brief([frame for frame in client.frames if frame["type"] == "annotation"])


async def test_a_poll_in_a_group_where_only_admins_send(module_cluster, unique):
    cluster = module_cluster
    ann, bob = unique("ann"), unique("bob")
    group = await new_group(cluster, ann, bob, settings={"send": "admins"})
    async with Client(cluster, ann, 1) as anns, Client(cluster, bob, 2) as bobs:
        async with Client(cluster, bob, 1, "laptop") as laptop:
            sent = await anns.sent(group, "When?", group=True, extras=EXTRAS)
            message = sent["message_id"]
            assert (await laptop.message("When?"))["extras"] == EXTRAS
            await laptop.acknowledge(group, sent["seq"])

        # A device that gets the message later finds the annotations in it, and gets no frames for them.
        await bobs.message("When?")
        assert (await annotate(cluster, bob, message, STAR, value="1")).status == 200
        vote = await annotate(cluster, bob, message, "vote", node=2, value="a")
        assert await anns.wait("the vote", lambda it: it.get("kind") == "vote") == {"type": "annotation", **vote.json}
        assert vote.json["order"] == 1
        assert (await annotate(cluster, bob, message, "close", value="1", closes="vote")).code == "forbidden"
        assert (await annotate(cluster, ann, message, "close", value="1", closes="vote")).json["order"] == 2
        late = await annotate(cluster, bob, message, "vote", value="b")
        assert (late.status, late.code) == (409, "annotation_closed")

        star, shared = [(bob, STAR, "1")], [(bob, "vote", "a"), (ann, "close", "1")]
        async with Client(cluster, bob, 1, "laptop") as laptop:
            for client, expected in [(anns, shared), (bobs, star + shared), (laptop, star + shared)]:
                await client.wait("the closing", lambda it: it.get("closes") == "vote")
                assert heard(client) == expected
                assert not any(frame["type"] == "update" for frame in client.frames)

    await call(cluster, ann, "PATCH", f"/v1/messages/{message}", {"content": "Which day?"})
    for user, expected in [(ann, shared), (bob, shared + star)]:
        lines = (await call(cluster, user, "GET", "/v1/users/me/export"))["lines"]
        exported = next(line for line in lines if line.get("message_id") == message and line["type"] == "message")
        for form in [exported, await latest(cluster, user, group)]:
            assert (brief(form["annotations"]), form["extras"]) == (expected, EXTRAS)
    assert (await call(cluster, ann, "GET", f"/v1/conversations/{group}"))["unread_count"] == 0

    await call(cluster, ann, "DELETE", f"/v1/messages/{message}?for=everyone")
    assert not {"annotations", "extras"} & (await latest(cluster, bob, group)).keys()
    assert await starred(cluster, bob) == []
    assert (await annotate(cluster, bob, message, STAR, value="1")).status == 410


async def test_the_list_merges_the_conversations_of_all_nodes(module_cluster, unique):
    cluster = module_cluster
    ann = unique("ann")
    groups = [await new_group(cluster, ann) for _ in range(5)]
    messages = [await say(cluster, ann, group) for group in groups * 2]
    for message in messages:
        assert (await annotate(cluster, ann, message, STAR, value="1")).status == 200
    assert (await annotate(cluster, ann, messages.pop(), STAR)).json["value"] is None
    await eventually("the index has the stars", lambda: starred(cluster, ann), messages[::-1])
    for limit in [1, 4, 50]:
        assert await starred(cluster, ann, f"&limit={limit}") == messages[::-1]
    assert await starred(cluster, ann, f"&conversation_id={groups[0]}") == [messages[5], messages[0]]
    await call(cluster, ann, "DELETE", f"/v1/conversations/{groups[0]}")
    assert await starred(cluster, ann) == (messages[1:5] + messages[6:])[::-1]


async def test_bad_input_is_refused_and_stores_nothing(module_cluster, unique):
    cluster = module_cluster
    ann = unique("ann")
    group = await new_group(cluster, ann)
    message = await say(cluster, ann, group, extras={})
    envelope = {"generation": 1, "epoch": 1, "member_epoch": 1, "message": "AA", "body": "AA"}
    for kind, body, field in [
        ("Vote", {"value": "1"}, "kind"),
        ("v" * 33, {"value": "1"}, "kind"),
        ("a%00b", {"value": "1"}, "kind"),
        ("vote", {"value": ""}, "value"),
        ("vote", {"value": None}, "value"),
        ("vote", {"value": [1]}, "value"),
        ("vote", {"value": "é" * 513}, "value"),
        ("vote", {"value": "1", "encrypted": True}, "value"),
        ("vote", {"value": json.dumps(envelope | {"body": "A" * 1368}), "encrypted": True}, "value"),
        (STAR, {"value": json.dumps(envelope), "encrypted": True}, "encrypted"),
        ("vote", {"value": "1", "closes": "vote"}, "closes"),
        ("vote", {"value": "1", "closes": STAR}, "closes"),
        (STAR, {"value": "1", "closes": "vote"}, "closes"),
    ]:
        refused = await annotate(cluster, ann, message, kind, **body)
        assert (refused.status, refused.json["error"]["field"]) == (400, field), (kind, body)
    assert (await annotate(cluster, unique("eve"), message, "vote", value="1")).status == 404

    for more in [
        {"extras": "{}"},
        {"extras": [1]},
        {"extras": {"a": "x" * 16_377}},
        {"extras": {"a": [[[[[[[[1]]]]]]]]}},
        {"extras": {"a": 1}, "message_type": "encrypted", "content": json.dumps(envelope)},
    ]:
        refused = await cluster.rest(1, "POST", "/v1/messages", send_frame(group, "x", "id", True) | more, user=ann)
        assert (refused.status, refused.json["error"]["field"]) == (400, "extras")
    last = await latest(cluster, ann, group)
    assert last["message_id"] == message
    assert not {"annotations", "extras"} & last.keys()

    for extras in [{"a": "x" * 16_376}, {"a": [[[[[[[1]]]]]]]}]:
        await say(cluster, ann, group, extras=extras)
        assert (await latest(cluster, ann, group))["extras"] == extras
    assert (await annotate(cluster, ann, message, "v" * 32, value="é" * 512)).status == 200


@pytest.mark.slow
async def test_annotations_survive_a_crash_a_move_and_a_restore(start_cluster, tmp_path):
    cluster = await start_cluster(nodes=1, partitions=2, config={"cluster.replication_factor": 3})
    group = await new_group(cluster, "ann", "bob")
    message = await say(cluster, "ann", group, extras=EXTRAS)
    await annotate(cluster, "bob", message, "vote", value="a")
    await annotate(cluster, "bob", message, STAR, value="1")
    await annotate(cluster, "ann", message, "close", value="1", closes="vote")
    before = await latest(cluster, "bob", group, node=1)
    assert len(before["annotations"]) == 3

    async def is_whole(node: int) -> None:
        assert await latest(cluster, "bob", group, node) == before
        assert await starred(cluster, "bob", node=node) == [message]
        assert (await annotate(cluster, "bob", message, "vote", node, value="b")).code == "annotation_closed"

    await cluster.kill(1)
    await cluster.start(1)
    await cluster.ready(1)
    await is_whole(1)

    await cluster.tool("add")
    cluster.count = 2
    second = (await cluster.admin(2, "/node"))["node_id"]
    for partition in range(2):

        async def is_moved(path: str = f"/cluster/partitions/{partition}") -> bool:
            await Operator(cluster).call("POST", path + "/transfer?to=node2")
            return (await cluster.admin(2, path))["leader"] == second

        await poll("the new node leads", 120, is_moved, every=0.5)
    await is_whole(2)

    backup = await asyncio.to_thread(
        martlet, "backup", str(tmp_path), "--config", f"{cluster.directory}/node2/node.yaml"
    )
    assert backup.returncode == 0, backup.stderr
    lost = await annotate(cluster, "bob", message, "other", value="lost")
    await cluster.kill(1, 2)
    configuration = node_file(cluster, f"{cluster.directory}/node3", 3, seeds=(3,))
    configuration.write_text(configuration.read_text().replace("partitions: 64", "partitions: 2"))
    restore = await asyncio.to_thread(
        martlet, "restore", str(tmp_path), "--config", str(configuration), "--expect-nodes", "1"
    )
    assert restore.returncode == 0, restore.stderr
    restored = ExtraNode(configuration)
    try:
        await cluster.ready(3)
        await is_whole(3)
        assert (await annotate(cluster, "bob", message, "other", 3, value="new")).json["order"] > lost.json["order"]
    finally:
        restored.kill()
