"""What happens to a message after it is sent: receipts, edits, reactions, deletion and expiry."""

from api_steps import create_group, eventually, frame_with, frames_with, new_users

DAY_MS = 86_400_000


def path_of(sent):
    return f"/messages/{sent['message_id']}"


async def update(client, sent, change, **fields):
    return await frame_with(client, type="update", message_id=sent["message_id"], change=change, **fields)


async def stored(user, sent):
    return (await user.history(sent["conversation_id"]))[sent["seq"] - 1]


async def test_receipts_have_times_reach_own_devices_and_never_go_back(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")
    async with ann.connect() as anns, bob.connect() as phone, bob.connect(device="tablet") as tablet:
        sent = await anns.sent(bob.id, "first")
        conversation, info = sent["conversation_id"], path_of(sent) + "/info"
        await phone.message("first")
        await phone.acknowledge(conversation, 1)
        await anns.receipt("delivered", bob.id, 1)
        [delivered] = (await ann.ok("GET", info))["members"]
        assert "read_at" not in delivered
        await phone.acknowledge(conversation, 1, "read")
        await anns.receipt("read", bob.id, 1)
        await tablet.receipt("read", bob.id, 1)

        since = len(anns.frames)
        await bob.ok("POST", path_of(sent) + "/status", {"status": "delivered"})
        await bob.send(ann, "a later event")
        await anns.message("a later event")
        assert not any(frame.get("status") == "delivered" for frame in anns.frames[since:])
    shown = await ann.ok("GET", info)
    [read] = shown["members"]
    assert (shown["status"], read["user_id"]) == ("read", bob.id)
    assert sent["timestamp"] <= delivered["delivered_at"] == read["delivered_at"] <= read["read_at"]
    assert await bob.refused("GET", info) == (403, "forbidden")
    assert await stranger.refused("GET", info) == (404, "not_found")


async def test_info_lists_a_member_who_has_left_since(shared_cluster):
    ann, bob, cat = await new_users(shared_cluster, "ann", "bob", "cat")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id, cat.id])
    sent = await bob.send(group, "a question")
    await cat.ok("POST", path_of(sent) + "/status", {"status": "read"})
    await ann.ok("DELETE", f"/groups/{group}/members/{cat.id}")
    members = (await ann.ok("GET", path_of(sent) + "/info"))["members"]
    assert {member["user_id"]: ("read_at" in member, "left_at" in member) for member in members} == {
        ann.id: (False, False),
        cat.id: (True, True),
    }


async def test_an_edit_reaches_devices_history_and_the_list_once(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")
    async with ann.connect() as anns, bob.connect() as bobs:
        sent = await anns.sent(bob.id, "helo")
        await bobs.message("helo")
        edited_at = (await ann.ok("PATCH", path_of(sent), {"content": "hello"}))["edited_at"]
        expected = {"seq": 1, "content": "hello", "edited_at": edited_at}
        for client in (anns, bobs):
            await update(client, sent, "edited", conversation_id=sent["conversation_id"], user_id=ann.id, **expected)
        await ann.ok("PATCH", path_of(sent), {"content": "hello"})
        await eventually("the list shows the edit", lambda: bob.listed("last_message_preview"), [("hello",)])
        assert expected.items() <= (await stored(bob, sent)).items()

        for user, content, status in [(bob, "hell", 403), (stranger, "hell", 404), (ann, "", 400)]:
            assert (await user.call("PATCH", path_of(sent), {"content": content})).status == status
        picture = await ann.send(bob, '{"url":"x"}', message_type="image")
        assert (await ann.call("PATCH", path_of(picture), {"content": "x"})).status == 400
        await frame_with(bobs, message_id=picture["message_id"])
        assert len(frames_with(bobs, type="update")) == 1


async def test_each_user_has_one_reaction(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")
    async with ann.connect() as anns:
        sent = await anns.sent(bob.id, "What do you think?")
        path = path_of(sent) + "/reaction"
        await bob.ok("PUT", path, {"emoji": "👍"})
        await update(anns, sent, "reaction", emoji="👍", user_id=bob.id)
        await ann.ok("PUT", path, {"emoji": "👍"})
        assert (await stored(ann, sent))["reactions"] == [{"emoji": "👍", "user_ids": [ann.id, bob.id]}]
        await bob.ok("PUT", path, {"emoji": "👨‍👩‍👧‍👦"})
        assert (await stored(ann, sent))["reactions"] == [
            {"emoji": "👍", "user_ids": [ann.id]},
            {"emoji": "👨‍👩‍👧‍👦", "user_ids": [bob.id]},
        ]
        await bob.ok("DELETE", path)
        await update(anns, sent, "reaction", emoji=None, user_id=bob.id)
    assert (await bob.call("PUT", path, {"emoji": "two words"})).status == 400
    assert (await stranger.call("PUT", path, {"emoji": "👍"})).status == 404
    await eventually("the list shows the text", lambda: bob.listed("last_message_preview"), [("What do you think?",)])


async def test_deleting_for_oneself_and_for_everyone(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect() as phone, bob.connect(device="tablet") as tablet:
        hidden, deleted = await anns.sent(bob.id, "stays"), await anns.sent(bob.id, "a secret")
        for client in (phone, tablet):
            await client.message("a secret")
        assert (await bob.call("DELETE", path_of(deleted) + "?for=everyone")).status == 403
        await bob.ok("DELETE", path_of(hidden) + "?for=me")
        for client in (phone, tablet):
            assert (await update(client, hidden, "deleted"))["for"] == "me"
        await ann.ok("DELETE", path_of(deleted) + "?for=everyone")
        for client in (anns, phone, tablet):
            frame = await update(client, deleted, "deleted")
            assert (frame["for"], frame["user_id"], frame.get("content")) == ("everyone", ann.id, None)
        assert frames_with(anns, type="update", message_id=hidden["message_id"]) == []

    for user, sent in [(bob, hidden), (bob, deleted), (ann, deleted)]:
        tombstone = await stored(user, sent)
        assert (tombstone["deleted"], tombstone.get("content"), tombstone["sender_id"]) == (True, None, ann.id)
    assert (await stored(ann, hidden))["content"] == "stays"
    await eventually("the list hides it", lambda: bob.listed("last_message_preview", "unread_count"), [("", 2)])
    assert await ann.refused("PUT", path_of(deleted) + "/reaction", {"emoji": "👍"}) == (410, "gone")
    assert (await ann.send(bob, "next"))["seq"] == 3
    await eventually("the list shows the next", lambda: bob.listed("last_message_preview"), [("next",)])


async def test_only_an_admin_deletes_another_members_message(shared_cluster):
    ann, bob, cat = await new_users(shared_cluster, "ann", "bob", "cat")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id, cat.id])
    async with bob.connect() as bobs:
        await frame_with(bobs, event="created")
        sent = await bobs.sent(group, "spam", group=True)
        assert (await cat.call("DELETE", path_of(sent) + "?for=everyone")).status == 403
        await ann.ok("DELETE", path_of(sent) + "?for=everyone")
        await update(bobs, sent, "deleted", user_id=ann.id)


async def test_replies_and_mentions_must_refer_to_the_conversation(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id])
    async with ann.connect() as anns, bob.connect() as bobs:
        references = {"reply_to": (await bob.send(group, "a question"))["message_id"], "mentions": [bob.id]}
        await anns.sent(group, "an answer", group=True, **references)
        assert references.items() <= (await bobs.message("an answer")).items()
        refused = await anns.send(group, "hello", group=True, mentions=[stranger.id])
        assert (refused["status"], refused["code"]) == (400, "invalid_request")
        refused = await anns.send(group, "re", group=True, reply_to="00000000-0000-8000-8000-000000004000")
        assert (refused["status"], refused["code"]) == (404, "not_found")


async def test_a_message_disappears_after_its_time(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect() as bobs:
        await anns.sent(bob.id, "stays")
        await bobs.message("stays")
        sent = await anns.sent(bob.id, "burn after reading", expires_in_ms=1_000)
        await frame_with(bobs, type="message", message_id=sent["message_id"], expires_in_ms=1_000)
        assert (await update(bobs, sent, "deleted", expired=True))["timestamp"] >= sent["timestamp"] + 1_000
        assert (await anns.send(bob.id, "too long", expires_in_ms=90 * DAY_MS + 1))["status"] == 400
    history = await bob.history(sent["conversation_id"])
    assert [(m.get("deleted", False), m.get("content")) for m in history] == [(False, "stays"), (True, None)]


async def test_a_conversation_has_a_default_time_to_disappear(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns:
        path = f"/conversations/{(await anns.sent(bob.id, 'stays'))['conversation_id']}/settings"
        assert (await bob.call("PATCH", path, {"disappearing_ms": 5})).status == 400
        await bob.ok("PATCH", path, {"disappearing_ms": DAY_MS})
        await frame_with(anns, type="group", event="disappearing", actor=bob.id, disappearing_ms=DAY_MS)
        assert (await stored(bob, await ann.send(bob, "gone tomorrow")))["expires_in_ms"] == DAY_MS
        await bob.ok("PATCH", path, {"disappearing_ms": None})
        assert "expires_in_ms" not in await stored(bob, await ann.send(bob, "stays too"))
