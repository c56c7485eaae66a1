"""Exporting an account's data, and deleting the account."""

import collections
import json

from api_steps import create_group, eventually, frames_with, new_users
from client import fresh_id, send_frame


async def export_pages(user):
    pages, query = [], ""
    while query is not None:
        answer = await user.call("GET", f"/users/me/export{query}")
        assert answer.status == 200, answer
        *lines, last = map(json.loads, answer.text.splitlines())
        pages.append(lines)
        query = None if last["type"] == "end" else f"?cursor={last['cursor']}"
    return pages


async def test_an_export_is_complete_over_its_pages(shared_cluster):
    ann, bob, cat = await new_users(shared_cluster, "ann", "bob", "cat")
    texts = [f"{number} " + "x" * 60_000 for number in range(20)]
    async with ann.connect() as anns:
        for text in texts:
            await anns.sent(bob.id, text)
    await bob.send(ann, "a reply")
    await ann.send(await create_group(shared_cluster, ann.token, "Chess", [bob.id]), "check")
    await eventually("both chats are listed", lambda: ann.listed("last_message_preview"), [("check",), ("a reply",)])
    await ann.ok("PATCH", "/users/me/settings", {"last_seen": "nobody"})
    await ann.ok("PUT", f"/users/me/blocks/{cat.id}")

    pages = await export_pages(ann)
    assert len(pages) > 1
    lines = collections.defaultdict(list)
    for line in sum(pages, []):
        lines[line["type"]].append(line)
    assert [len(lines[kind]) for kind in ("profile", "device", "conversation")] == [1, 1, 2]
    assert [line["user_id"] for line in lines["block"]] == [cat.id]
    assert [line["last_seen"] for line in lines["settings"]] == ["nobody"]
    assert {line["content"] for line in lines["message"]} >= {*texts, "a reply", "check"}


async def test_a_deleted_account_leaves_tombstones_and_cannot_return(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    direct = (await ann.send(bob, "hello"))["conversation_id"]
    await bob.send(ann, "a reply")
    group = await create_group(shared_cluster, ann.token, "Chess", [bob.id])
    await ann.send(group, "check")
    assert (await bob.call("DELETE", f"/users/{ann.id}")).status == 403
    async with ann.connect() as anns:
        await ann.ok("DELETE", "/users/me")
        assert await anns.closed() == 4003

    async def texts():
        messages = await bob.history(direct) + await bob.history(group)
        return [(m.get("deleted", False), m.get("content")) for m in messages if m["message_type"] != "system"]

    async def members():
        return [member["user_id"] for member in (await bob.ok("GET", f"/groups/{group}/members"))["members"]]

    async def title():
        return (await bob.ok("GET", f"/conversations/{direct}"))["title"]

    await eventually("only her messages are gone", texts, [(True, None), (False, "a reply"), (True, None)])
    await eventually("she has left the group", members, [bob.id])
    await eventually("the list does not name her", title, "Deleted user")
    for sender, recipient in [(bob, ann), (ann, bob)]:
        assert await sender.refused("POST", "/messages", send_frame(recipient.id, "Hi", fresh_id())) == (410, "gone")
    device = await ann.connect(device="new").open()
    assert await device.closed() == 4003
    assert frames_with(device, type="sync_done") == []
