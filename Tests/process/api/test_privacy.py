"""Privacy settings, and what they and blocks do to presence, typing and receipts."""

import pytest

from api_steps import eventually, frame_with, frames_with, new_users

SETTINGS = "/users/me/settings"
QUIET_HOURS = {"start": "22:00", "end": "07:30", "time_zone": "Europe/Berlin"}


async def presence(viewer, user):
    return await viewer.ok("GET", f"/users/{user.id}/presence")


def hidden(user):
    """Unlike somebody who is offline, a hidden user has no `last_seen`."""
    return {"user_id": user.id, "status": "offline"}


async def test_a_change_of_settings_leaves_the_others(shared_cluster):
    (ann,) = await new_users(shared_cluster, "ann")
    defaults = {
        "last_seen": "everyone",
        "online": "everyone",
        "read_receipts": True,
        "group_add": "everyone",
        "quiet_hours": None,
    }
    assert await ann.ok("GET", SETTINGS) == defaults
    change = {"last_seen": "contacts", "read_receipts": False, "quiet_hours": QUIET_HOURS}
    await ann.ok("PATCH", SETTINGS, change)
    assert await ann.ok("GET", SETTINGS) == defaults | change
    await ann.ok("PATCH", SETTINGS, {"quiet_hours": None})
    assert await ann.ok("GET", SETTINGS) == defaults | change | {"quiet_hours": None}


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("online", "friends"),
        ("read_receipts", 3),
        ("quiet_hours", QUIET_HOURS | {"start": "24:00"}),
        ("quiet_hours", QUIET_HOURS | {"time_zone": "Mars/Base"}),
        ("quiet_hours", QUIET_HOURS | {"end": "22:00"}),
        ("quiet_hours", []),
    ],
)
async def test_a_bad_setting_is_named(shared_cluster, field, value):
    (ann,) = await new_users(shared_cluster, "ann")
    answer = await ann.call("PATCH", SETTINGS, {field: value})
    assert (answer.status, answer.code, answer.json["error"]["field"]) == (400, "invalid_request", field)


async def test_presence_queries(shared_cluster, unique):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    answer = await bob.ok("POST", "/presence", {"user_ids": [bob.id, ann.id]})
    assert [each["user_id"] for each in answer["presence"]] == [bob.id, ann.id]
    assert (await bob.call("POST", "/presence", {"user_ids": [f"u{number}" for number in range(101)]})).status == 400
    assert (await bob.call("GET", f"/users/{unique('nobody')}/presence")).status == 404


async def test_hiding_presence_is_mutual_and_can_exempt_contacts(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")

    async def status():
        return (await presence(bob, ann))["status"]

    async with ann.connect(), bob.connect() as bobs:
        await bobs.write({"type": "presence_subscribe", "user_ids": [ann.id]})
        await frame_with(bobs, type="presence", user_id=ann.id, status="online")
        since = len(bobs.frames)
        await ann.ok("PATCH", SETTINGS, {"online": "nobody", "last_seen": "nobody"})
        await frame_with(bobs, since, type="presence", user_id=ann.id, status="offline")
        assert await presence(bob, ann) == hidden(ann)
        assert await presence(ann, bob) == hidden(bob)
        await ann.ok("PATCH", SETTINGS, {"online": "contacts", "last_seen": "contacts"})
        assert await status() == "offline"
        await bob.send(ann, "hello")
        await eventually("a direct conversation makes a contact", status, "online")


async def test_a_block_holds_both_ways_before_the_first_message(shared_cluster, unique):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect() as bobs:
        await ann.ok("PUT", f"/users/me/blocks/{bob.id}")
        for client, peer in [(anns, bob), (bobs, ann)]:
            refused = await client.send(peer.id, "hello")
            assert (refused["status"], refused["code"]) == (403, "blocked")
        assert await presence(bob, ann) == hidden(ann)
        group = await bob.ok("POST", "/groups", {"name": "Birds", "member_ids": [ann.id]})
        assert group["members"] == [{"user_id": ann.id, "result": "blocked"}]
        assert [each["user_id"] for each in (await ann.ok("GET", "/users/me/blocks"))["blocks"]] == [bob.id]
        await ann.ok("DELETE", f"/users/me/blocks/{bob.id}")
        assert (await bobs.sent(ann.id, "after the block"))["seq"] == 1
        await anns.message("after the block")
    assert (await ann.call("PUT", f"/users/me/blocks/{unique('nobody')}")).status == 404
    assert (await ann.call("PUT", f"/users/me/blocks/{ann.id}")).status == 400


async def test_typing_and_receipts_do_not_pass_a_block(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect() as bobs:
        conversation = (await bobs.sent(ann.id, "hello"))["conversation_id"]
        await anns.message("hello")
        await ann.ok("PUT", f"/users/me/blocks/{bob.id}")
        await bobs.write({"type": "typing", "conversation_id": conversation, "state": "started"})
        # Typing has no response. This send takes the same path after it.
        assert (await bobs.send(ann.id, "blocked"))["code"] == "blocked"
        await anns.acknowledge(conversation, 1, "read")
        await ann.ok("DELETE", f"/users/me/blocks/{bob.id}")
        await bobs.sent(ann.id, "again")
        await anns.message("again")
        assert frames_with(anns, type="typing") == []
        assert frames_with(bobs, type="status", user_id=ann.id) == []


async def test_without_read_receipts_neither_side_sees_the_other_read(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    await bob.ok("PATCH", SETTINGS, {"read_receipts": False})
    async with ann.connect() as anns, bob.connect() as phone, bob.connect(device="laptop") as laptop:

        async def send_and_read(sender, reader, text):
            sent = await sender.sent(reader.user, text)
            await reader.message(text)
            await reader.acknowledge(sent["conversation_id"], sent["seq"], "read")

        await send_and_read(anns, phone, "Did you read it?")
        await anns.receipt("delivered", bob.id, 1)
        await laptop.receipt("read", bob.id, 1)
        await send_and_read(phone, anns, "Maybe")
        await phone.receipt("delivered", ann.id, 2)
        await anns.sent(bob.id, "a later event")
        await phone.message("a later event")
        assert frames_with(anns, type="status", status="read", user_id=bob.id) == []
        assert frames_with(phone, type="status", status="read", user_id=ann.id) == []

        await bob.ok("PATCH", SETTINGS, {"read_receipts": True})

        async def is_reported():
            """The setting reaches the conversation in the background."""
            await send_and_read(anns, phone, f"And now? {len(anns.frames)}")
            return bool(frames_with(anns, type="status", status="read", user_id=bob.id))

        await eventually("reading is reported again", is_reported, True)
