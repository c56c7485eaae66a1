"""People sign up, sign in, stay signed in and are signed out, on three real nodes.

    Tests/process/accounts

Wrong passwords, taken names, used invites, stolen refresh tokens and a thousand guesses get their documented answers. Ends with
the death of the leader that knows the account. Also measures finding one name among many: --people 100000.
"""

import argparse
import asyncio
import time
import uuid

from checks import check, equal, figures, goal, main, poll, quantile, say
from client import Client
from cluster import Cluster, martlet

parser = argparse.ArgumentParser()
parser.add_argument("--people", type=int, default=2_000, help="users to find one among")
options = parser.parse_args()


async def sign_up(cluster, name, node=1, **more):
    body = {"request_id": str(uuid.uuid4()), "name": name, **more}
    return await cluster.rest(node, "POST", "/v1/accounts", body)


def refused(answer, status, code, what):
    equal((answer.status, answer.code), (status, code), what)


async def signing_up(cluster):
    server = (await cluster.rest(1, "GET", "/v1/server")).json
    equal((server["sign_up"], len(server["nodes"])), ("open", 3), "a server tells who may sign up, and its nodes")
    body = {"request_id": "a-request", "name": "Ann Lee"}
    first = await cluster.rest(1, "POST", "/v1/accounts", body)
    equal(first.status, 201, "a name is enough to sign up")
    check("ann" not in first.json["user_id"], "the id does not contain the name", first.json)
    again = await cluster.rest(2, "POST", "/v1/accounts", body)
    equal((again.status, again.json["user_id"], again.json["device_id"]),
          (201, first.json["user_id"], first.json["device_id"]), "the same request makes no second account")
    token = first.json["token"]
    equal((await cluster.rest(3, "GET", "/v1/users/me", token=token)).json["name"], "Ann Lee",
          "the token holds on every node")
    refused(await sign_up(cluster, "Eve", user_id=first.json["user_id"]), 409, "user_exists", "a taken id")
    refused(await sign_up(cluster, "Eve", user_id="me"), 400, "invalid_request", "a reserved id")
    refused(await sign_up(cluster, "Eve", invite="none"), 404, "not_found", "an unknown invite")
    async with Client(cluster, "", 2, first.json["device_id"], token=token) as ann:
        await ann.sync_done()
    say("ok   an account's token opens a socket")


async def ownership(cluster):
    ann = (await sign_up(cluster, "Ann", user_id="own.ann")).json
    refused(await cluster.rest(1, "GET", "/v1/conversations", user="own.ann"), 403, "forbidden",
            "a backend's token for somebody who signed up")
    equal((await cluster.rest(1, "GET", "/v1/conversations", user="own.bob")).status, 200, "a backend's user")
    refused(await sign_up(cluster, "Bob", user_id="own.bob"), 409, "user_exists", "signing up as a backend's user")
    token = await cluster.tool("token", "own.bob", "--account")
    refused(await cluster.rest(2, "GET", "/v1/conversations", token=token.strip()), 403, "forbidden",
            "an account's token for a backend's user")
    token = (await cluster.tool("token", "own.new", "--account")).strip()
    equal((await cluster.rest(2, "GET", "/v1/users/me", token=token)).status, 200, "martlet token --account")
    body = {"client_message_id": "1", "recipient_id": "own.bob", "recipient_type": "user", "message_type": "text",
            "content": "hello"}
    equal((await cluster.rest(1, "POST", "/v1/messages", body, token=ann["token"])).status, 201,
          "both kinds of users write to each other")


async def invites(cluster):
    admin = f"http://127.0.0.1:{cluster.admin_port(1)}"
    made = await asyncio.to_thread(martlet, "invite", "--uses", "1", "--admin", admin)
    check(made.returncode == 0 and "/?invite=" in made.stdout, "martlet invite prints a link", made)
    code = made.stdout.strip().rpartition("=")[2]
    request = {"request_id": "invited", "name": "Ida", "invite": code}
    ida = await cluster.rest(1, "POST", "/v1/accounts", request)
    equal(ida.status, 201, "an invite signs one person up")
    equal((await cluster.rest(3, "POST", "/v1/accounts", request)).json["user_id"], ida.json["user_id"],
          "whose repeated request takes no second use")
    refused(await sign_up(cluster, "Jo", invite=code), 410, "gone", "a used invite")
    group = (await cluster.rest(1, "POST", "/v1/groups", {"name": "Team"}, token=ida.json["token"])).json
    path = f"/v1/groups/{group['group_id']}/invites"
    code = (await cluster.rest(1, "POST", path, {"uses_max": 1}, token=ida.json["token"])).json["code"]
    jo = await sign_up(cluster, "Jo", invite=code)
    joined = await cluster.rest(2, "POST", f"/v1/invites/{code}/join", token=jo.json["token"])
    equal((jo.status, joined.status), (201, 200), "a group's invite signs up and then opens the group")
    refused(await sign_up(cluster, "Kim", invite=code), 410, "gone", "and is used up by one person")


async def passwords(cluster):
    kim = (await sign_up(cluster, "Kim", user_id="kim", password="correct horse")).json
    good = {"user_id": "kim", "password": "correct horse", "device_name": "Laptop"}
    laptop = await cluster.rest(2, "POST", "/v1/sessions", good)
    equal((laptop.status, laptop.json["user_id"]), (201, "kim"), "a password signs another device in")
    devices = (await cluster.rest(3, "GET", "/v1/users/me/devices", token=kim["token"])).json["devices"]
    equal([d["name"] for d in devices], ["", "Laptop"], "the device is in the list")
    times = {}
    for user in ["kim", "nobody.at.all"]:
        started = time.monotonic()
        answer = await cluster.rest(1, "POST", "/v1/sessions", {"user_id": user, "password": "wrong"})
        times[user] = time.monotonic() - started
        refused(answer, 401, "wrong_credentials", f"a wrong password of {user}")
    say(f"     {', '.join(f'{user}: {seconds * 1000:.0f} ms' for user, seconds in times.items())}")
    path = "/v1/users/me/password"
    change = {"old": "correct horse", "new": "battery staple"}
    refused(await cluster.rest(1, "PUT", path, {**change, "old": "wrong"}, token=kim["token"]), 401,
            "wrong_credentials", "a wrong old password")
    equal((await cluster.rest(1, "PUT", path, change, token=kim["token"])).status, 204, "a new password")
    equal((await cluster.rest(2, "POST", "/v1/sessions", {**good, "password": "battery staple"})).status, 201,
          "is good at once, on every node")
    answers = {}

    async def guess(number):
        answer = await cluster.rest(3, "POST", "/v1/sessions", {"user_id": "kim", "password": f"guess {number}"},
                                    seconds=60)
        answers[(answer.status, answer.code)] = answers.get((answer.status, answer.code), 0) + 1

    for start in range(0, 1_000, 20):
        await asyncio.gather(*(guess(start + n) for n in range(20)))
    check(set(answers) == {(401, "wrong_credentials"), (429, "rate_limited")} and
          answers[(401, "wrong_credentials")] <= 20, "of a thousand guesses at most 20 a minute are looked at", answers)


async def refreshing(cluster):
    async def refresh(token, node=1):
        return await cluster.rest(node, "POST", "/v1/sessions/refresh", {"refresh_token": token})

    lou = (await sign_up(cluster, "Lou")).json
    first = lou["refresh_token"]
    second = (await refresh(first)).json["refresh_token"]
    equal((await refresh(first, 2)).status, 200, "a refresh token whose answer was lost is good again")
    third = (await refresh(second, 3)).json
    equal((await refresh(first)).status, 200, "and for a minute after its successor was used")
    fourth = (await refresh(third["refresh_token"])).json
    async with Client(cluster, "", 2, lou["device_id"], token=fourth["token"]) as socket:
        refused(await refresh(first), 401, "unauthenticated", "an older one was stolen")
        equal(await socket.closed(2), 4003, "and signs the device out, on every node")
    refused(await refresh(fourth["refresh_token"]), 401, "unauthenticated", "with all its tokens")

    async def is_out():
        return (await cluster.rest(3, "GET", "/v1/users/me", token=fourth["token"])).status == 401

    await poll("the access token ends too", 1.5, is_out)
    refused(await refresh("martlet_r_bm9uc2Vuc2U.AAAA"), 401, "unauthenticated", "a forged refresh token")


async def signing_out(cluster):
    max_ = (await sign_up(cluster, "Max", password="a password")).json
    async with Client(cluster, "", 3, max_["device_id"], token=max_["token"]) as socket:
        equal((await cluster.rest(1, "DELETE", "/v1/sessions/current", token=max_["token"])).status, 204, "signing out")
        equal(await socket.closed(1), 4003, "closes the device's sockets on other nodes within a second")

    async def is_out():
        answers = [await cluster.rest(n, "GET", "/v1/users/me", token=max_["token"]) for n in cluster.numbers]
        return all(a.status == 401 for a in answers)

    await poll("the token ends on every node", 1, is_out)


async def linking(cluster):
    nia = (await sign_up(cluster, "Nia")).json
    link = (await cluster.rest(2, "POST", "/v1/links", {"device_name": "Tablet"})).json
    path = f"/v1/links/{link['link_id']}"
    equal((await cluster.rest(1, "GET", path)).json, {"status": "waiting"}, "a new device waits")
    refused(await cluster.rest(1, "POST", "/v1/links/AAAABBBB/approve", token=nia["token"]), 404, "not_found",
            "a code that nobody shows")
    waiting = asyncio.create_task(cluster.rest(3, "GET", path + "?wait_ms=10000"))
    code = link["code"].lower()
    equal((await cluster.rest(1, "POST", f"/v1/links/{code}/approve", token=nia["token"])).status, 204,
          "an owner device approves it by its code")
    session = (await waiting).json
    equal(session.get("user_id"), nia["user_id"], "the new device is signed in while it waits")
    equal((await cluster.rest(1, "GET", path)).json.get("device_id"), session["device_id"],
          "and again, should the answer be lost")
    equal((await cluster.rest(1, "GET", "/v1/users/me", token=session["token"])).status, 200, "its token holds")

    async def is_over():
        return (await cluster.rest(1, "GET", path)).status == 410

    await poll("once it is used nobody gets it again", 3, is_over)


async def names(cluster):
    ola = (await sign_up(cluster, "Ólafur Arnalds")).json
    found = await cluster.rest(2, "GET", "/v1/users?query=olaf", token=ola["token"])
    equal([u["name"] for u in found.json["users"]], ["Ólafur Arnalds"], "a name is found without its accents")
    found = await cluster.rest(2, "GET", "/v1/users?query=ARN", token=ola["token"])
    equal([u["user_id"] for u in found.json["users"]], [ola["user_id"]], "and by any of its words")
    pia = (await sign_up(cluster, "Pia")).json
    body = {"client_message_id": "1", "recipient_id": pia["user_id"], "recipient_type": "user",
            "message_type": "text", "content": "hello"}
    await cluster.rest(1, "POST", "/v1/messages", body, token=ola["token"])

    async def titles():
        page = (await cluster.rest(3, "GET", "/v1/conversations", token=pia["token"])).json
        return [c["title"] for c in page["conversations"]] == ["Ólafur Arnalds"]

    await poll("a direct conversation has the other person's name", 3, titles)
    async with Client(cluster, "", 2, pia["device_id"], token=pia["token"]) as socket:
        await socket.write({"type": "presence_subscribe", "user_ids": [ola["user_id"]]})
        await socket.wait("the first state", lambda f: f["type"] == "presence")
        await cluster.rest(1, "PATCH", "/v1/users/me", {"name": "Oli", "about": "Piano"}, token=ola["token"])
        event = await socket.wait("the news", lambda f: f["type"] == "profile", 2)
        equal((event["user_id"], event["version"]), (ola["user_id"], 2), "watchers hear of a new name")
    await cluster.rest(1, "PUT", f"/v1/users/me/blocks/{pia['user_id']}", token=ola["token"])
    for searcher, wanted in [(pia, "oli"), (ola, "pia")]:
        found = await cluster.rest(2, "GET", f"/v1/users?query={wanted}", token=searcher["token"])
        equal(found.json["users"], [], f"behind a block nobody finds {wanted}")


async def search_speed(cluster):
    token = cluster.token("backend", scope="server")
    say(f"naming {options.people} people")
    places = asyncio.Semaphore(16)

    async def name(number):
        async with places:
            path = f"/v1/users/me?sender_id=crowd{number}"
            answer = await cluster.rest(1 + number % 3, "PATCH", path, {"name": f"Crowd Member {number}"}, token=token)
            if answer.status != 200:
                raise AssertionError(repr(answer))

    await asyncio.gather(*(name(n) for n in range(options.people)))
    wanted, times = options.people - 1, []
    for _ in range(20):
        started = time.monotonic()
        found = await cluster.rest(1, "GET", f"/v1/users?query=member%20{wanted}", token=token)
        times.append((time.monotonic() - started) * 1000)
        if found.json["users"][0]["user_id"] != f"crowd{wanted}":
            raise AssertionError(repr(found))
    figures("accounts", people=options.people, search_p50_ms=round(quantile(times, 0.5), 1),
            search_max_ms=round(max(times), 1))
    goal(quantile(times, 0.9) < 100, f"a name among {options.people} is found within 100 ms", times)


async def failover(cluster):
    """The account's leader dies while its device refreshes: no number is lost, nobody is signed out."""
    quin = (await sign_up(cluster, "Quin")).json
    where = await cluster.admin(1, f"/cluster/locate?user_id={quin['user_id']}")
    members = (await cluster.admin(1, "/cluster"))["members"]
    dying = next(m["number"] for m in members if m["node_id"] == where["leader"])
    other = dying % 3 + 1
    token, ends = quin["refresh_token"], time.monotonic() + 8
    refreshes = 0
    await cluster.kill(dying)
    while time.monotonic() < ends:
        answer = await cluster.rest(other, "POST", "/v1/sessions/refresh", {"refresh_token": token}, seconds=20)
        if answer.status == 200:
            token = answer.json["refresh_token"]
            refreshes += 1
        elif answer.code not in ("unknown", "unavailable"):
            raise AssertionError(repr(answer))
    check(refreshes > 10, "a device stays signed in while its leader dies", refreshes)
    await cluster.start(dying)
    await cluster.ready(dying)


async def test():
    async with Cluster().running() as cluster:
        # Passwords come last: what their thousand guesses use up comes back after a minute.
        for step in [signing_up, ownership, invites, refreshing, signing_out, linking, names, search_speed, failover,
                     passwords]:
            say(f"-- {step.__name__}")
            await step(cluster)


main(test, 900)
