"""The conversation list: its order, each row's settings, and clearing a conversation."""

import time

from api_steps import create_group, eventually, frame_with, new_users


async def test_settings_reach_other_devices_live_and_at_catch_up(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    until = int(time.time() + 3600) * 1000
    async with bob.connect() as phone, bob.connect(device="laptop") as laptop:
        cursor = (await laptop.sync_done())["cursor"]
        conversation = (await ann.send(bob, "hello"))["conversation_id"]
        path = f"/conversations/{conversation}/settings"
        await phone.message("hello")
        # The row may not be committed yet.
        row = await bob.ok("PATCH", path, {"pinned": True, "muted_until": until})
        assert (row["pinned"], row["unread_count"]) == (True, 1)
        for client in (phone, laptop):
            await frame_with(client, type="conversation", conversation_id=conversation, pinned=True, muted_until=until)
    await bob.ok("PATCH", path, {"muted_until": None, "marked_unread": True})
    async with bob.connect(device="laptop", cursor=cursor) as laptop:
        row = await frame_with(laptop, type="conversation")
        assert row["marked_unread"] and row["pinned"] and "muted_until" not in row
        await laptop.message("hello")
        await laptop.acknowledge(conversation, 1, "read")
    await eventually("reading ends the mark", lambda: bob.listed("marked_unread", "unread_count"), [(False, 0)])


async def test_a_new_message_unarchives_a_conversation(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")
    async with bob.connect() as phone:
        path = f"/conversations/{(await ann.send(bob, 'hello'))['conversation_id']}"
        await phone.message("hello")
        assert (await bob.ok("PATCH", path + "/settings", {"archived": True}))["archived"]
        await ann.send(bob, "Are you there?")
        await frame_with(phone, type="conversation", archived=False, last_seq=2)
    row = await bob.ok("GET", path)
    assert (row["archived"], row["unread_count"]) == (False, 2)
    assert (await stranger.call("GET", path)).status == 404


async def test_pinned_conversations_come_first_and_then_the_latest(shared_cluster):
    ann, *friends = await new_users(shared_cluster, "ann", "a", "b", "c", "d")
    chats = []

    async def ids():
        return [conversation for (conversation,) in await ann.listed("conversation_id")]

    for friend in friends:
        chats.insert(0, (await friend.send(ann, "x" * 150))["conversation_id"])
        await eventually("the latest is first", ids, chats)
    group = await create_group(shared_cluster, ann.token, "Walks", [])
    await eventually("the group is first", ids, [group, *chats])
    for chat in (chats[1], chats[3]):
        await ann.ok("PATCH", f"/conversations/{chat}/settings", {"pinned": True})

    for limit in (1, 3):
        rows, query = [], ""
        while query is not None:
            page = await ann.ok("GET", f"/conversations?limit={limit}{query}")
            rows += page["conversations"]
            query = f"&cursor={page['next_cursor']}" if page["has_more"] else None
        assert [row["conversation_id"] for row in rows] == [chats[1], chats[3], group, chats[0], chats[2]]
    assert (rows[0]["kind"], rows[0]["peer_id"], rows[0]["last_message_preview"]) == (
        "direct", friends[2].id, "x" * 100
    )
    assert (rows[2]["kind"], rows[2]["title"]) == ("group", "Walks")


async def test_a_cleared_conversation_returns_without_its_old_messages(shared_cluster):
    ann, bob, stranger = await new_users(shared_cluster, "ann", "bob", "stranger")

    def bobs_list():
        return bob.listed("last_message_preview", "unread_count")

    async with bob.connect() as phone, bob.connect(device="laptop") as laptop:
        for text in ("one", "two"):
            conversation = (await ann.send(bob, text))["conversation_id"]
        await eventually("it is listed", bobs_list, [("two", 2)])
        await bob.ok("DELETE", f"/conversations/{conversation}")
        for client in (phone, laptop):
            await frame_with(client, type="conversation", deleted=True, cleared_seq=2, unread_count=0)
        await eventually("it leaves the list", bobs_list, [])
        assert await bob.history(conversation) == []
        assert len(await ann.history(conversation)) == 2
        await ann.send(bob, "new")
        await phone.message("new")
    await eventually("it returns", bobs_list, [("new", 1)])
    assert [message["content"] for message in await bob.history(conversation)] == ["new"]
    assert await stranger.refused("DELETE", f"/conversations/{conversation}") == (403, "not_member")
