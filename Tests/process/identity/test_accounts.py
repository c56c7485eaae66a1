"""Built-in accounts on three nodes: signing up, in and out, invites, linked devices and names."""

import asyncio
import time

import pytest

from api_steps import User, answered, create_group, eventually, frame_with, killed, new_users, sign_up, user_leader
from checks import figures, goal, quantile
from client import Client, fresh_id, send_frame
from cluster import martlet

pytestmark = pytest.mark.cluster(nodes=3, partitions=4)


@pytest.fixture
def cluster(module_cluster):
    return module_cluster


def refusal(answer):
    return answer.status, answer.code


def connect(cluster, session, node):
    return Client(cluster, session["user_id"], node, session["device_id"], token=session["token"])


def refresh(cluster, session, node=1):
    return cluster.rest(node, "POST", "/v1/sessions/refresh", {"refresh_token": session["refresh_token"]}, seconds=60)


async def statuses(cluster, session):
    """How each node responds to the session's token."""
    return [(await cluster.rest(n, "GET", "/v1/users/me", token=session["token"])).status for n in cluster.numbers]


async def test_a_name_is_enough_and_a_repeated_request_gets_the_same_account(cluster):
    server = (await cluster.rest(1, "GET", "/v1/server")).json
    assert (server["sign_up"], len(server["nodes"])) == ("open", 3)
    first, again = [await sign_up(cluster, "Annabel Lee", node, request_id="a-request") for node in (1, 2)]
    assert (first.status, again.status) == (201, 201)
    assert all(first.json[field] == again.json[field] for field in ("user_id", "device_id"))
    assert "annabel" not in first.json["user_id"].lower()
    assert (await cluster.rest(3, "GET", "/v1/users/me", token=first.json["token"])).json["name"] == "Annabel Lee"
    assert refusal(await sign_up(cluster, user_id=first.json["user_id"])) == (409, "user_exists")
    assert refusal(await sign_up(cluster, user_id="me")) == (400, "invalid_request")
    assert refusal(await sign_up(cluster, invite="none")) == (404, "not_found")


async def test_an_id_belongs_to_an_account_or_to_the_backend(cluster):
    ann = (await sign_up(cluster)).json
    (bob,) = await new_users(cluster, "bob")
    assert await User(cluster, ann["user_id"]).refused("GET", "/conversations") == (403, "forbidden")
    assert refusal(await sign_up(cluster, user_id=bob.id)) == (409, "user_exists")
    for user, status in [(bob.id, 403), ("newcomer", 200)]:
        token = (await cluster.tool("token", user, "--account")).strip()
        assert (await cluster.rest(2, "GET", "/v1/conversations", token=token)).status == status
    message = send_frame(bob.id, "hello", fresh_id())
    assert (await cluster.rest(1, "POST", "/v1/messages", message, token=ann["token"])).status == 201


async def test_an_operators_invite_counts_people_and_not_requests(cluster):
    printed = await asyncio.to_thread(
        martlet, "invite", "--uses", "1", "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}"
    )
    assert printed.returncode == 0 and "/?invite=" in printed.stdout, printed
    code = printed.stdout.strip().rpartition("=")[2]
    first, again = [await sign_up(cluster, node=node, request_id="invited", invite=code) for node in (1, 3)]
    assert (first.status, again.json["user_id"]) == (201, first.json["user_id"])
    assert refusal(await sign_up(cluster, invite=code)) == (410, "gone")


async def test_signing_up_and_joining_take_one_use_of_a_groups_invite(cluster):
    (ann,) = await new_users(cluster, "ann")
    group = await create_group(cluster, ann.token, "Team", [])
    code = (await ann.ok("POST", f"/groups/{group}/invites", {"uses_max": 1}))["code"]
    bob = (await sign_up(cluster, invite=code)).json
    assert (await cluster.rest(2, "POST", f"/v1/invites/{code}/join", token=bob["token"])).status == 200
    assert refusal(await sign_up(cluster, invite=code)) == (410, "gone")


async def test_a_password_adds_a_device_and_is_changed_with_the_old_one(cluster):
    ann = (await sign_up(cluster, password="correct horse")).json

    def sign_in(password):
        body = {"user_id": ann["user_id"], "password": password, "device_name": "Laptop"}
        return cluster.rest(2, "POST", "/v1/sessions", body)

    def change(old):
        body = {"old": old, "new": "battery staple"}
        return cluster.rest(1, "PUT", "/v1/users/me/password", body, token=ann["token"])

    assert (await sign_in("correct horse")).json["user_id"] == ann["user_id"]
    devices = (await cluster.rest(3, "GET", "/v1/users/me/devices", token=ann["token"])).json["devices"]
    assert [device["name"] for device in devices] == ["", "Laptop"]
    assert refusal(await change("wrong")) == (401, "wrong_credentials")
    assert (await change("correct horse")).status == 204
    assert (await sign_in("battery staple")).status == 201
    assert refusal(await sign_in("correct horse")) == (401, "wrong_credentials")


async def test_a_refresh_can_be_repeated_but_an_older_token_signs_the_device_out(cluster):
    first = (await sign_up(cluster)).json
    second = (await refresh(cluster, first)).json
    assert (await refresh(cluster, first, 2)).status == 200
    third = (await refresh(cluster, second, 3)).json
    assert (await refresh(cluster, first)).status == 200, "it works for a minute after its successor's first use"
    fourth = first | (await refresh(cluster, third)).json
    async with connect(cluster, fourth, 2) as client:
        assert refusal(await refresh(cluster, first)) == (401, "unauthenticated")
        assert await client.closed() == 4003
    assert refusal(await refresh(cluster, fourth)) == (401, "unauthenticated")
    await eventually("the access token ends", lambda: statuses(cluster, fourth), [401] * 3)
    forged = {"refresh_token": "martlet_r_bm9uc2Vuc2U.AAAA"}
    assert refusal(await refresh(cluster, forged)) == (401, "unauthenticated")


async def test_signing_out_ends_the_session_on_every_node(cluster):
    ann = (await sign_up(cluster)).json
    assert await statuses(cluster, ann) == [200] * 3
    async with connect(cluster, ann, 3) as client:
        assert (await cluster.rest(1, "DELETE", "/v1/sessions/current", token=ann["token"])).status == 204
        assert await client.closed() == 4003
    await eventually("the token ends", lambda: statuses(cluster, ann), [401] * 3)


async def test_a_linked_device_can_read_its_session_until_it_uses_it(cluster):
    ann = (await sign_up(cluster)).json
    link = (await cluster.rest(2, "POST", "/v1/links", {"device_name": "Tablet"})).json
    path = f"/v1/links/{link['link_id']}"

    def approve(code):
        return cluster.rest(1, "POST", f"/v1/links/{code}/approve", token=ann["token"])

    async def status():
        return (await cluster.rest(1, "GET", path)).status

    waiting = asyncio.create_task(cluster.rest(3, "GET", path + "?wait_ms=10000"))
    assert (await cluster.rest(1, "GET", path)).json == {"status": "waiting"}
    assert refusal(await approve("AAAABBBB")) == (404, "not_found")
    assert (await approve(link["code"].lower())).status == 204
    tablet = (await waiting).json
    assert tablet["user_id"] == ann["user_id"]
    assert (await cluster.rest(1, "GET", path)).json["device_id"] == tablet["device_id"]
    assert await statuses(cluster, tablet) == [200] * 3
    await eventually("the link is used up", status, 410)


async def test_a_name_is_found_listed_and_watched_until_a_block(cluster):
    olafur = (await sign_up(cluster, "Ólafur Arnalds")).json
    (pia,) = await new_users(cluster, "pia")

    def call(method, path, body=None):
        return cluster.rest(1, method, "/v1" + path, body, token=olafur["token"])

    async def found(query, token=pia.token):
        answer = await cluster.rest(2, "GET", f"/v1/users?query={query}", token=token)
        return [user["user_id"] for user in answer.json["users"]]

    for query in ("olaf", "ARN"):
        await eventually(f"{query} finds him", lambda query=query: found(query), [olafur["user_id"]])
    await call("POST", "/messages", send_frame(pia.id, "hello", fresh_id()))
    await eventually("the conversation has his name", lambda: pia.listed("title", node=3), [("Ólafur Arnalds",)])
    async with pia.connect(2) as client:
        await client.write({"type": "presence_subscribe", "user_ids": [olafur["user_id"]]})
        await frame_with(client, type="presence")
        await call("PATCH", "/users/me", {"name": "Oli", "about": "Piano"})
        await frame_with(client, type="profile", user_id=olafur["user_id"], version=2)
    await eventually("his new name is found", lambda: found("oli"), [olafur["user_id"]])
    assert await found(pia.id, olafur["token"]) == [pia.id]
    await call("PUT", f"/users/me/blocks/{pia.id}")
    assert [await found("oli"), await found(pia.id, olafur["token"])] == [[], []]


async def test_a_session_and_a_block_outlast_their_leader(cluster):
    session = (await sign_up(cluster)).json
    ann, (bob,) = session["user_id"], await new_users(cluster, "bob")
    assert (await cluster.rest(1, "PUT", f"/v1/users/me/blocks/{bob.id}", token=session["token"])).status == 200
    session = (await refresh(cluster, session)).json
    async with killed(cluster, await user_leader(cluster, ann)) as (node, _):
        for _ in range(3):
            answer = await answered(lambda session=session: refresh(cluster, session, node))
            assert answer.status == 200
            session = answer.json
        message = send_frame(ann, "hello", fresh_id())
        assert (await answered(lambda: bob.call("POST", "/messages", message, node))).code == "blocked"


@pytest.mark.slow
async def test_the_time_to_find_a_name_among_many(cluster):
    people, token = 2_000, cluster.token("backend", scope="server")

    async def name(numbers):
        for number in numbers:
            path, body = f"/v1/users/me?sender_id=crowd{number}", {"name": f"Crowd Member {number}"}
            assert (await cluster.rest(1 + number % 3, "PATCH", path, body, token=token)).status == 200

    await asyncio.gather(*(name(range(start, people, 16)) for start in range(16)))
    times = []
    for _ in range(20):
        started = time.monotonic()
        found = await cluster.rest(1, "GET", f"/v1/users?query=member%20{people - 1}", token=token)
        times.append((time.monotonic() - started) * 1000)
        assert found.json["users"][0]["user_id"] == f"crowd{people - 1}"
    figures("accounts", people=people, search_p50_ms=round(quantile(times, 0.5), 1), search_max_ms=round(max(times), 1))
    goal(quantile(times, 0.9) < 100, f"a name among {people} is found within 100 ms", times)
