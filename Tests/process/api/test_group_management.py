"""Roles, settings, invites and the deletion of groups."""

from api_steps import create_group, frame_with, frames_with, new_users
from client import fresh_id, send_frame


async def test_each_change_is_one_event_in_order(shared_cluster):
    ann, bob, cat, dan = await new_users(shared_cluster, "ann", "bob", "cat", "dan")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id, cat.id])
    changes = {
        "added": ("POST", "/members", {"user_ids": [dan.id, bob.id]}),
        "role": ("PUT", f"/members/{cat.id}/role", {"role": "admin"}),
        "renamed": ("PATCH", "", {"name": "Martlets"}),
        "described": ("PATCH", "", {"description": "Never land"}),
        "settings": ("PATCH", "", {"settings": {"send": "admins"}}),
        "removed": ("DELETE", f"/members/{dan.id}", None),
        "owner": ("PUT", f"/members/{cat.id}/role", {"role": "owner"}),
    }
    async with bob.connect() as bobs:
        for method, path, body in changes.values():
            await ann.ok(method, f"/groups/{group}{path}", body)
        await frame_with(bobs, event="owner")
    events = frames_with(bobs, type="group", group_id=group)
    assert [(event["seq"], event["event"]) for event in events] == list(enumerate(["created", *changes], 1))
    assert events[4]["description"] == "Never land"
    shown = {"name": "Martlets", "description": "Never land", "member_count": 3, "role": "member", "deleted": False}
    assert shown.items() <= (await bob.ok("GET", f"/groups/{group}")).items()
    assert await dan.refused("GET", f"/groups/{group}") == (403, "not_member")


async def test_rights_follow_the_roles(shared_cluster):
    ann, bob, cat = await new_users(shared_cluster, "ann", "bob", "cat")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id, cat.id])
    path = f"/groups/{group}"
    assert await bob.refused("PATCH", path, {"name": "Mine"}) == (403, "forbidden")
    await ann.ok("PATCH", path, {"settings": {"send": "admins"}})
    message = send_frame(group, "May I?", fresh_id(), group=True)
    assert await bob.refused("POST", "/messages", message) == (403, "group_send_restricted")
    await ann.ok("POST", "/messages", message)
    await ann.ok("PUT", f"{path}/members/{cat.id}/role", {"role": "owner"})
    assert await ann.refused("DELETE", path) == (403, "forbidden")
    await cat.ok("POST", f"{path}/leave")
    assert (await ann.ok("GET", path))["role"] == "owner", "the oldest admin takes over"


async def test_a_newcomer_reads_as_far_back_as_the_setting_allows(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    group = await create_group(shared_cluster, ann.token, "Birds", [])
    await ann.ok("PATCH", f"/groups/{group}", {"settings": {"history": "last", "history_last": 2}})
    for text in ("three", "four", "five"):
        await ann.send(group, text)
    await ann.ok("POST", f"/groups/{group}/members", {"user_ids": [bob.id]})
    assert [message["seq"] for message in await bob.history(group)] == [4, 5, 6]


async def test_a_deleted_group_can_only_be_read(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    group = await create_group(shared_cluster, ann.token, "Birds", [bob.id])
    await ann.send(group, "goodbye")
    for _ in range(2):
        await ann.ok("DELETE", f"/groups/{group}")
    assert await ann.refused("POST", "/messages", send_frame(group, "late", fresh_id(), group=True)) == (410, "gone")
    assert (await bob.history(group))[1]["content"] == "goodbye"


async def test_an_invite_ends_when_it_is_used_up_or_revoked(shared_cluster):
    ann, bob, cat = await new_users(shared_cluster, "ann", "bob", "cat")
    invites = f"/groups/{await create_group(shared_cluster, ann.token, 'Guests', [])}/invites"
    code = (await ann.ok("POST", invites, {"uses_max": 1, "expires_in_ms": 3_600_000}))["code"]
    assert (await bob.ok("POST", f"/invites/{code}/join"))["status"] == "joined"
    await bob.ok("POST", f"/invites/{code}/join")
    assert await cat.refused("POST", f"/invites/{code}/join") == (410, "gone")

    code = (await ann.ok("POST", invites))["code"]
    mistyped = code[:-4] + ("B" if code[-4] == "A" else "A") + code[-3:]
    assert await cat.refused("POST", f"/invites/{mistyped}/join") == (404, "not_found")
    await ann.ok("DELETE", invites)
    assert await cat.refused("POST", f"/invites/{code}/join") == (404, "not_found")


async def test_an_admin_approves_or_rejects_those_who_wait(shared_cluster):
    ann, bob, cat, dan = await new_users(shared_cluster, "ann", "bob", "cat", "dan")
    group = await create_group(shared_cluster, ann.token, "Guests", [bob.id])
    path = f"/groups/{group}"
    await ann.ok("PATCH", path, {"settings": {"approve_joins": True}})
    code = (await ann.ok("POST", f"{path}/invites"))["code"]
    for user in (cat, dan):
        answer = await user.call("POST", f"/invites/{code}/join")
        assert (answer.status, answer.json["status"]) == (202, "pending")
    assert [each["user_id"] for each in (await ann.ok("GET", f"{path}/requests"))["requests"]] == [cat.id, dan.id]
    assert (await bob.call("GET", f"{path}/requests")).status == 403
    async with cat.connect() as cats:
        await ann.ok("POST", f"{path}/requests/{cat.id}/approve")
        await frame_with(cats, type="group", group_id=group, event="joined")
        await cats.sent(group, "Thank you", group=True)
    await ann.ok("POST", f"{path}/requests/{dan.id}/reject")
    assert (await ann.ok("GET", f"{path}/requests"))["requests"] == []
    assert (await dan.call("GET", path)).status == 403


async def test_a_large_group_pages_its_members_and_counts_its_receipts(shared_cluster):
    """Above 64 members, a sender gets counts instead of each member's receipt."""
    ann, *members = await new_users(shared_cluster, "ann", *["member"] * 70)
    group = await create_group(shared_cluster, ann.token, "Large", [member.id for member in members])
    first = await ann.ok("GET", f"/groups/{group}/members?limit=60")
    second = await ann.ok("GET", f"/groups/{group}/members?limit=60&cursor={first['next_cursor']}")
    assert (first["has_more"], second["has_more"]) == (True, False)
    assert [each["user_id"] for each in first["members"] + second["members"]] == sorted(u.id for u in [ann, *members])

    # A receipt from the sender's own partition can share a batch with the message, and then reaches the sender too.
    places = {user: await shared_cluster.admin(1, f"/cluster/locate?user_id={user.id}") for user in [ann, *members]}
    readers = [member for member in members if places[member]["partition"] != places[ann]["partition"]]
    async with ann.connect() as anns:
        sent = await anns.sent(group, "Who has this?", group=True)
        path = f"/messages/{sent['message_id']}"
        for member in readers[:3]:
            await member.ok("POST", f"{path}/status", {"status": "read"})
        await frame_with(anns, type="receipts", seq=sent["seq"], read_count=3, delivered_count=3, member_count=70)
        assert {frame["user_id"] for frame in frames_with(anns, type="status")} <= {ann.id}
    info = await ann.ok("GET", f"{path}/info")
    assert (info["read_count"], info["delivered_count"], len(info["members"])) == (3, 3, 70)
    await readers[3].ok("POST", f"{path}/status", {"status": "read"})
    async with ann.connect() as anns:
        await frame_with(anns, type="receipts", seq=sent["seq"], read_count=4)
