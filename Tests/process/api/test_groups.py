"""Periods of membership, the end of invite links, and idempotent creation of groups."""

import json

import pytest
from api_steps import create_group, sign_up
from checks import poll
from client import Client, fresh_id


class Group:
    def __init__(self, cluster, owner, group_id):
        self.cluster, self.owner, self.id = cluster, owner, group_id

    @classmethod
    async def create(cls, cluster, owner, *members, **more):
        for user in members:
            await cluster.rest(1, "GET", "/v1/conversations", user=user)
        return cls(cluster, owner, await create_group(cluster, cluster.token(owner), "g", members, **more))

    async def change(self, method, path, body=None, user=None):
        response = await self.cluster.rest(1, method, f"/v1/groups/{self.id}{path}", body, user or self.owner)
        assert response.status in (200, 201), response
        return response.json

    async def say(self, text, **more):
        body = {
            "client_message_id": fresh_id(),
            "recipient_id": self.id,
            "recipient_type": "group",
            "message_type": "text",
            "content": text,
            **more,
        }
        sent = await self.cluster.rest(1, "POST", "/v1/messages", body, self.owner)
        assert sent.status == 201, sent
        return sent.json["message_id"]

    async def share_file(self):
        media = (await self.cluster.rest(1, "POST", "/v1/media", b"[1, 2, 3]", self.owner)).json["media_id"]
        await self.say("{}", message_type="file", media=[media])
        return f"/v1/media/{media}"

    async def link(self, user=None):
        return (await self.change("POST", "/invites", {}, user))["code"]


async def join(cluster, code, user):
    return await cluster.rest(1, "POST", f"/v1/invites/{code}/join", user=user)


async def test_a_member_who_returns_reads_both_periods(shared_cluster, unique):
    cluster, ann, bob = shared_cluster, unique("ann"), unique("bob")
    group = await Group.create(cluster, ann, bob)
    first = await group.say("first period")
    before = await group.share_file()
    await group.change("DELETE", f"/members/{bob}")
    secret = await group.say("between")
    between = await group.share_file()
    await group.change("POST", "/members", {"user_ids": [bob]})
    await group.say("second period")

    assert [m["seq"] for m in await cluster.history(1, group.id, bob, limit=2)] == [1, 2, 3, 4, 7, 8]
    assert (await cluster.rest(1, "GET", before, user=bob)).status == 200
    assert (await cluster.rest(1, "GET", between, user=bob)).status == 404

    async with Client(cluster, bob, 1) as phone:
        await phone.message("second period")
        for message in (secret, first):
            edited = await cluster.rest(1, "PATCH", f"/v1/messages/{message}", {"content": "edited"}, ann)
            assert edited.status == 200
        await phone.wait("the edit", lambda frame: frame["type"] == "update" and frame["message_id"] == first)
        assert [f["seq"] for f in phone.frames if f["type"] in ("message", "group")] == [1, 2, 3, 4, 7, 8]
        assert secret not in json.dumps(phone.frames)

    async def listed():
        rows = (await cluster.rest(1, "GET", "/v1/conversations", user=bob)).json["conversations"]
        return rows and rows[0]["last_seq"] == 8 and rows[0]

    assert (await poll("the list is current", 30, listed))["unread_count"] == 1
    export = (await cluster.rest(1, "GET", "/v1/users/me/export", user=bob)).text
    assert first in export and "second period" in export and secret not in export


async def test_links_end_for_a_removed_member_and_with_the_last_member(shared_cluster, unique):
    cluster, ann, bob = shared_cluster, unique("ann"), unique("bob")
    group = await Group.create(cluster, ann, bob)
    code = await group.link()
    await group.change("DELETE", f"/members/{bob}")
    assert (await join(cluster, code, bob)).status == 403
    await group.change("POST", "/members", {"user_ids": [bob]})
    await group.change("POST", "/leave", user=bob)
    assert (await join(cluster, code, bob)).status == 200
    for user in (bob, ann):
        await group.change("POST", "/leave", user=user)
    assert (await join(cluster, code, unique("cat"))).status == 410
    assert (await sign_up(cluster, invite=code)).status == 410


async def test_a_deleted_accounts_invites_end(shared_cluster, unique):
    cluster, ann, bob = shared_cluster, unique("ann"), unique("bob")
    group = await Group.create(cluster, ann, bob, settings={"add_members": "all"})
    anns, bobs = await group.link(), await group.link(bob)
    assert (await cluster.rest(1, "DELETE", "/v1/users/me", user=bob)).status < 300
    assert (await sign_up(cluster, invite=bobs)).status in (404, 410)
    assert (await join(cluster, bobs, unique("cat"))).status in (404, 410)
    assert (await sign_up(cluster, invite=anns)).status == 201
    assert (await join(cluster, anns, unique("cat"))).status == 200


@pytest.mark.parametrize("request_id", ["", "x" * 65, 7])
async def test_a_bad_request_id_is_refused(shared_cluster, unique, request_id):
    refused = await shared_cluster.rest(1, "POST", "/v1/groups", {"name": "g", "request_id": request_id}, unique("ann"))
    assert (refused.status, refused.json["error"]["field"]) == (400, "request_id")


@pytest.mark.cluster(nodes=3, partitions=4)
async def test_a_retried_creation_gets_the_same_response_after_failover(cluster):
    body = {"name": "Trip", "member_ids": ["late"], "request_id": "r1"}
    first = await cluster.rest(1, "POST", "/v1/groups", body, "ann")
    assert (first.status, first.json["members"]) == (201, [{"user_id": "late", "result": "not_found"}])
    other = await cluster.rest(2, "POST", "/v1/groups", body, "late")
    assert other.status == 201 and other.json["group_id"] != first.json["group_id"]
    assert (await cluster.rest(3, "POST", "/v1/groups", body | {"name": "Other"}, "ann")).code == "duplicate_mismatch"

    leader, _ = await cluster.leader(first.json["group_id"])
    await cluster.kill(leader)

    async def retry():
        response = await cluster.rest(leader % 3 + 1, "POST", "/v1/groups", body, "ann")
        return response.status < 500 and response

    again = await poll("a new leader responds", 60, retry)
    assert (again.status, again.json) == (201, first.json)


async def test_leaving_just_before_a_removal_does_not_escape_it(shared_cluster, unique):
    cluster, ann, bob = shared_cluster, unique("ann"), unique("bob")
    group = await Group.create(cluster, ann, bob)
    code = (await group.change("POST", "/invites", {}))["code"]
    await group.change("POST", "/leave", user=bob)
    await group.change("DELETE", f"/members/{bob}")
    assert (await join(cluster, code, bob)).status == 403
    await group.change("POST", "/members", {"user_ids": [bob]})
    await group.change("POST", "/leave", user=bob)
    assert (await join(cluster, code, bob)).status == 200
