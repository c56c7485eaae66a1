"""Message search, attachments, forwarding, captions and group pictures, through real nodes."""

import json
import pathlib
import urllib.parse

import pytest

from administration import Operator
from api_steps import create_group, eventually
from checks import poll
from client import Client, fresh_id, send_frame
from cluster import Cluster
from javascript import Program
from moving import partition_copies
from released_data import call, transfer
from terminal_chat import Terminal, command

# With one replica, a node that stops takes its partitions with it.
pytestmark = pytest.mark.cluster(
    nodes=2, partitions=8, config={"cluster.replication_factor": 1, "accounts.directory": True}
)


async def say(cluster, sender, recipient, content, group=False, **more):
    body = send_frame(recipient, content, fresh_id(), group) | more
    return await call(cluster, sender, "POST", "/v1/messages", body, token=cluster.token(sender, scope="server"))


async def search(cluster, user, node=1, path="/v1/search", **fields):
    token = cluster.token(user, scope="server")
    return await cluster.rest(node, "GET", f"{path}?{urllib.parse.urlencode(fields)}", token=token)


async def found(cluster, user, **fields):
    response = await search(cluster, user, **fields)
    assert response.status == 200, response
    return [message["content"] for message in response.json["messages"]]


async def finds(cluster, user, expected, **fields):
    """Waits for the result, because a new conversation takes a moment to reach the user's list."""

    async def probe():
        assert await found(cluster, user, **fields) == expected
        return True

    await poll(f"{fields} finds {expected}", 60, probe)


async def users(cluster, *names):
    for name in names:
        await call(cluster, name, "PUT", f"/v1/users/{name}")
    return names


def index_files(cluster):
    return sorted(pathlib.Path(cluster.directory).glob("node*/**/search/*"))


async def index_has(cluster, word, expected=True):
    async def probe():
        return any(word.encode() in path.read_bytes() for path in index_files(cluster)) == expected

    await poll(f"the index files {'contain' if expected else 'lose'} {word}", 120, probe)


def nodes_with(cluster: Cluster, word: str) -> set[int]:
    """The nodes whose index files contain the word."""
    return {int(path.parents[1].name[4:]) for path in index_files(cluster) if word.encode() in path.read_bytes()}


def upload(cluster, user):
    return json.loads(transfer(cluster, user, "POST", "/v1/media?name=a.png", b"picture", "image/png")[2])["media_id"]


async def test_pages_merge_the_conversations_of_all_nodes(module_cluster, unique):
    cluster = module_cluster
    ann, *peers = await users(cluster, *map(unique, "abcdefg"))
    sent = [await say(cluster, peer, ann, f"Café {n} 去上海 {peer}") for n in range(2) for peer in peers]
    sent.sort(key=lambda it: (it["timestamp"], it["conversation_id"]), reverse=True)

    async def all_pages():
        messages, cursor = [], ""
        while cursor is not None:
            page = (await search(cluster, ann, node=2, query="上海 CAF", limit=5, cursor=cursor)).json
            assert page["partial"] is False
            messages, cursor = messages + page["messages"], page["next_cursor"]
        return len(messages) == len(sent) and messages

    messages = await poll("all messages are found", 60, all_pages)
    assert [it["message_id"] for it in messages] == [it["message_id"] for it in sent]
    newest = messages[0]
    assert newest == (await cluster.history(1, newest["conversation_id"], ann))[-1]
    own = [it["content"] for it in messages if it["sender_id"] == peers[0]]
    assert await found(cluster, ann, **{"from": peers[0]}) == own
    await finds(cluster, peers[0], own, query="cafe")
    assert len(await found(cluster, ann, query="cafe", conversation_id=newest["conversation_id"])) == 2
    outsider = next(peer for peer in peers if peer != newest["sender_id"])
    assert await found(cluster, outsider, query="cafe", conversation_id=newest["conversation_id"]) == []
    start, end = sent[-1]["timestamp"], sent[0]["timestamp"]
    between = [it["content"] for it in messages if start < it["timestamp"] < end]
    assert await found(cluster, ann, query="cafe", after=start, before=end) == between
    for query in ('"', "*", "cafe OR tea", "NEAR(", "a:b", "100%", "\0"):
        assert await found(cluster, ann, query=query) == [], query


@pytest.mark.parametrize(
    ("field", "value"),
    [("query", ""), ("query", "x" * 513), ("has", "pdf"), ("from", "a/b"), ("before", "today"), ("after", "1.5")]
    + [("conversation_id", "nope"), ("cursor", "abcd"), ("limit", "0")],
    ids=lambda value: value[:20],
)
async def test_a_bad_parameter_is_named(module_cluster, field, value):
    response = await search(module_cluster, "ann", **{"query": "x", field: value})
    assert (response.status, response.json["error"]["field"]) == (400, field)


async def test_the_javascript_client_forwards_edits_and_finds_a_picture(module_cluster, unique):
    cluster = module_cluster
    ann, bob, cat = await users(cluster, *map(unique, ("ann", "bob", "cat")))
    content = json.dumps({"width": 4, "text": "sunset"})
    await say(cluster, bob, ann, content, message_type="image", media=[upload(cluster, bob)])
    await say(cluster, bob, ann, "no picture")
    async with Program() as program, Client(cluster, cat, 2) as recipient:
        await program.connect(url=f"http://127.0.0.1:{cluster.client_port(1)}", token=cluster.token(ann))
        listed = await program.run(f"chat.attachments('{bob}').then((page) => globalThis.page = page)")
        assert [it["content"] for it in listed] == [content]
        await program.run(f"chat.forward(page[0], '{cat}').then((sent) => chat.editCaption(sent, 'sunrise'))")
        await recipient.wait("the message", lambda it: it["type"] == "message" and it.get("forwarded"), 30)
        (copy,) = await program.run(f"chat.search('sunr', {{ conversation: '{cat}', has: 'media' }})")
    assert (copy["forwarded"], copy["mine"]) == (True, True)
    assert json.loads(copy["content"]) == {"width": 4, "text": "sunrise"}
    assert transfer(cluster, cat, "GET", f"/v1/media/{copy['media'][0]}")[::2] == (200, b"picture")


async def test_a_group_picture(module_cluster, unique):
    cluster = module_cluster
    ann, bob, cat = await users(cluster, *map(unique, ("ann", "bob", "cat")))
    group = await create_group(cluster, cluster.token(ann), "Club", [bob])
    path, picture = f"/v1/groups/{group}", upload(cluster, ann)
    assert (await cluster.rest(1, "PATCH", path, {"avatar": upload(cluster, bob)}, user=bob)).status == 403
    assert (await cluster.rest(1, "PATCH", path, {"avatar": upload(cluster, bob)}, user=ann)).code == "media_unknown"
    await call(cluster, ann, "PATCH", path, {"avatar": picture, "name": "Chess"})

    async def is_listed():
        (row,) = (await call(cluster, bob, "GET", "/v1/conversations"))["conversations"]
        return (row["title"], row["avatar"]) == ("Chess", picture)

    async def is_described():
        return (await call(cluster, bob, "GET", path))["avatar"] == picture

    async def is_deleted():
        return transfer(cluster, ann, "GET", f"/v1/media/{picture}")[0] == 404

    await poll("the list has the picture", 60, is_listed)
    await poll("the group has the picture", 60, is_described)
    assert [transfer(cluster, user, "GET", f"/v1/media/{picture}")[0] for user in (bob, cat)] == [200, 404]
    await call(cluster, ann, "PATCH", path, {"avatar": None})
    assert "avatar" not in await call(cluster, bob, "GET", path)
    await poll("the file is deleted", 120, is_deleted)


async def test_the_terminal_searches(module_cluster, unique):
    ann, bob = await users(module_cluster, unique("ann"), unique("bob"))
    await say(module_cluster, bob, ann, "the tent\x1b[2J")
    await finds(module_cluster, ann, ["the tent\x1b[2J"], query="tent")
    terminal = Terminal(command(module_cluster, ann))
    try:
        await terminal.shows("opens a conversation", 60)
        terminal.type("/search the TEN\r")
        await terminal.shows(rf"^\d{{4}}-\d\d-\d\d \d\d:\d\d \[{bob}\] {bob}: the tent \[2J$", 60)
        await terminal.shows("found 1 message$")
    finally:
        terminal.stop()


async def test_blocks_deleted_accounts_and_their_text(module_cluster, unique):
    cluster = module_cluster
    ann, bob = await users(cluster, unique("ann"), unique("bob"))
    async with Client(cluster, bob, 1) as client:
        conversation = (await client.sent(ann, "zebrafinch"))["conversation_id"]
    deleted = await say(cluster, ann, bob, "quetzalbird")
    await finds(cluster, bob, ["quetzalbird"], query="quetzal")
    await index_has(cluster, "quetzalbird")
    await call(cluster, ann, "DELETE", f"/v1/messages/{deleted['message_id']}?for=everyone")
    assert await found(cluster, bob, query="quetzalbird") == []
    await call(cluster, ann, "PUT", f"/v1/users/me/blocks/{bob}")

    async def is_blocked():
        return (await call(cluster, bob, "GET", f"/v1/conversations/{conversation}")).get("blocked")

    await poll("the conversation says that it is blocked", 60, is_blocked)
    await call(cluster, ann, "DELETE", f"/v1/users/me/blocks/{bob}")
    await index_has(cluster, "zebrafinch")
    await call(cluster, bob, "DELETE", "/v1/users/me")
    profiles = await call(cluster, ann, "POST", "/v1/users/query", {"user_ids": [ann, bob, "never-there"]})
    assert profiles["deleted_user_ids"] == [bob]
    presence = await call(cluster, ann, "POST", "/v1/presence", {"user_ids": [bob]})
    assert "last_seen" not in json.dumps(presence)
    await index_has(cluster, "quetzalbird", False)
    await index_has(cluster, "zebrafinch", False)
    # Searches also succeed with a broken index, so only the log shows that it works.
    logs = [path.read_text() for path in pathlib.Path(cluster.directory).glob("node*/output.txt")]
    assert len(logs) == 2
    assert not any("rebuilding the search index" in log for log in logs)


@pytest.mark.cluster(nodes=1, partitions=4, config={"limits.retention_ms": 1_000, "insecure": True})
async def test_a_group_that_keeps_messages_longer_than_the_cluster_is_searched(cluster):
    ann, bob = await users(cluster, "ann", "bob")
    group = await create_group(cluster, cluster.token(ann), "Records", [])
    await Operator(cluster).ok("PATCH", "/groups/{}", group, body={"retention_ms": 86_400_000})
    await say(cluster, ann, group, "minutes kept", group=True)
    direct = await say(cluster, ann, bob, "minutes dropped")

    async def is_dropped():
        return await cluster.history(1, direct["conversation_id"], ann) == []

    await poll("retention removes the later message", 60, is_dropped)
    await finds(cluster, ann, ["minutes kept"], query="minutes")


@pytest.mark.slow
@pytest.mark.cluster(nodes=1, partitions=4)
@pytest.mark.parametrize("how", ["kill", "stop"])
async def test_text_that_is_deleted_just_before_a_restart_leaves_the_index(cluster, how):
    ann, bob = await users(cluster, "ann", "bob")
    deleted = await say(cluster, ann, bob, "quetzalbird")
    await say(cluster, ann, bob, "mayflyword", expires_in_ms=15_000)
    await finds(cluster, ann, ["mayflyword"], query="mayfly")
    await index_has(cluster, "mayflyword")
    await say(cluster, ann, bob, "lastword")
    await call(cluster, ann, "DELETE", f"/v1/messages/{deleted['message_id']}?for=everyone")
    await cluster.tool(how, "1")
    await cluster.start(1)
    await index_has(cluster, "quetzalbird", False)
    await finds(cluster, ann, ["lastword"], query="lastword")
    await index_has(cluster, "lastword")
    await index_has(cluster, "mayflyword", False)
    assert "rebuilding the search index" not in (pathlib.Path(cluster.directory) / "node1/output.txt").read_text()


async def lead(cluster: Cluster, conversation: str, number: int) -> None:
    async def probe() -> bool:
        leader, partition = await cluster.leader(conversation)
        if leader != number:
            await Operator(cluster).call("POST", f"/cluster/partitions/{partition}/transfer?to=node{number}")
        return leader == number

    await poll(f"node {number} leads", 60, probe)


@pytest.mark.cluster(nodes=3, partitions=1)
async def test_only_the_node_that_answered_indexes_and_it_still_deletes_as_a_follower(cluster: Cluster) -> None:
    ann, bob, cat = await users(cluster, "ann", "bob", "cat")
    await say(cluster, ann, cat, "unsearchedword")
    deleted = await say(cluster, ann, bob, "quetzalbird")
    conversation = deleted["conversation_id"]
    first, _ = await cluster.leader(conversation)
    await finds(cluster, bob, ["quetzalbird"], query="quetzal")
    await index_has(cluster, "quetzalbird")
    assert (nodes_with(cluster, "quetzalbird"), nodes_with(cluster, "unsearchedword")) == ({first}, set())
    await lead(cluster, conversation, first % 3 + 1)
    await call(cluster, ann, "DELETE", f"/v1/messages/{deleted['message_id']}?for=everyone")
    await index_has(cluster, "quetzalbird", False)


@pytest.mark.slow
@pytest.mark.cluster(nodes=3, partitions=1)
async def test_a_deletion_that_arrives_in_a_snapshot_leaves_the_index(cluster: Cluster) -> None:
    ann, bob, cat = await users(cluster, "ann", "bob", "cat")
    await say(cluster, ann, bob, "keptword")
    deleted = await say(cluster, ann, bob, "quetzalbird")

    async def is_indexed() -> bool:
        await lead(cluster, deleted["conversation_id"], 3)
        return await found(cluster, bob, query="quetzal") and 3 in nodes_with(cluster, "quetzalbird")

    await poll("node 3 has indexed the message", 60, is_indexed)
    await cluster.tool("stop", "3")
    await call(cluster, ann, "DELETE", f"/v1/messages/{deleted['message_id']}?for=everyone")
    deletion = (await cluster.admin(1, "/cluster/partitions/0"))["commit"]
    for _ in range(200):
        await say(cluster, ann, cat, "unsearchedword " + "x" * 60_000)

    async def is_dropped() -> bool:
        logs = [await cluster.admin(number, "/cluster/partitions/0") for number in (1, 2)]
        return all(log["first"] > deletion + 10 for log in logs)

    await poll("no log has the deletion", 120, is_dropped)
    await cluster.start(3)
    await index_has(cluster, "quetzalbird", False)
    assert await partition_copies(cluster, 3)
    assert 3 in nodes_with(cluster, "keptword") and not nodes_with(cluster, "unsearchedword")


async def test_a_lost_node_makes_results_partial_and_a_damaged_index_is_rebuilt(module_cluster, unique):
    """Last, because it restarts the nodes."""
    cluster = module_cluster
    (ann,) = await users(cluster, unique("ann"))
    groups = {}
    while len(groups) < 2:
        group = await create_group(cluster, cluster.token(ann), "g", [])
        groups[(await cluster.leader(group))[0]] = group
    await say(cluster, ann, groups[1], "kingfisher", group=True)
    # Messages of the same millisecond in two chats have no defined order.
    await finds(cluster, ann, ["kingfisher"], **{"from": ann})
    await say(cluster, ann, groups[2], "woodpecker", group=True)
    await finds(cluster, ann, ["woodpecker", "kingfisher"], **{"from": ann})
    await index_has(cluster, "woodpecker")
    # The node that stops must not hold the user's own partition.
    leader = (await cluster.admin(1, f"/cluster/locate?user_id={ann}"))["leader"]
    kept = next(it["number"] for it in (await cluster.admin(1, "/cluster"))["members"] if it["node_id"] == leader)
    lost, words = 3 - kept, {1: "kingfisher", 2: "woodpecker"}
    # People search asks only the partitions of its hits, so one of them must be on that node.
    for number in range(100):
        (other,) = await users(cluster, f"{ann}x{number}")
        if (await cluster.admin(1, f"/cluster/locate?user_id={other}"))["leader"] != leader:
            break

    async def indexed_people():
        return len((await search(cluster, ann, node=kept, path="/v1/users", query=ann)).json["users"])

    await eventually("the index has all of them", indexed_people, number + 2)
    assert "partial" not in (await cluster.rest(kept, "GET", "/v1/conversations", user=ann)).json
    await cluster.kill(lost)
    listed = (await cluster.rest(kept, "GET", "/v1/conversations", user=ann)).json
    assert listed.get("partial") and groups[lost] in [it["conversation_id"] for it in listed["conversations"]]
    page = (await search(cluster, ann, node=kept, **{"from": ann})).json
    assert ([it["content"] for it in page["messages"]], page["partial"]) == ([words[kept]], True)
    people = (await search(cluster, ann, node=kept, path="/v1/users", query=ann)).json
    assert [it["user_id"] for it in people["users"]] == [ann, *(f"{ann}x{it}" for it in range(number))]
    assert people["partial"]

    for path in index_files(cluster):
        if f"/node{lost}/" in str(path):
            path.write_bytes(b"damaged " * 1_000)
    await cluster.start(lost)

    async def is_indexed_again() -> bool:
        assert await found(cluster, ann, query=words[lost]) == [words[lost]]
        return lost in nodes_with(cluster, words[lost])

    await poll("a search fills the new index", 60, is_indexed_again, every=0.5)

    await cluster.kill(lost)
    cluster.environment["MARTLET_SEARCH_ENABLED"] = "false"
    await cluster.start(lost)
    await cluster.ready(lost)
    assert not any(f"/node{lost}/" in str(path) for path in index_files(cluster))
    assert (await cluster.rest(lost, "GET", "/v1/server")).json["search"] is False
    await say(cluster, ann, groups[lost], "{}", group=True, message_type="file")
    await finds(cluster, ann, ["{}"], node=lost, path=f"/v1/conversations/{groups[lost]}/attachments")
    assert (await search(cluster, ann, node=lost, query="x")).code == "forbidden"
