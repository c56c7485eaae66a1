"""The admin port's routes for users, groups, invites, reports and the audit log, and their commands."""

import asyncio
import json
import pathlib
import urllib.parse

import pytest
from websockets.asyncio.client import connect
from websockets.exceptions import InvalidStatus

from administration import Operator, sign_up
from api_steps import create_group, found_people, send
from checks import poll
from cluster import ExtraNode, martlet, node_file

ROUTES = [
    "GET /users",
    "GET //users",
    "GET /users/a",
    "POST /users",
    "PATCH /users/a",
    "POST /users/a/export",
    "GET /users/a/owned-groups",
    "GET /users/a/imports",
    "POST /groups",
    "PATCH /groups/a",
    "POST /groups/a/members",
    "POST /users/a/suspend",
    "POST /users/a/unsuspend",
    "POST /users/a/reset",
    "DELETE /users/a/devices/b",
    "DELETE /users/a",
    "GET /groups",
    "GET /groups/a",
    "DELETE /groups/a",
    "POST /groups/a/owner",
    "DELETE /groups/a/members/b",
    "GET /invites",
    "DELETE /invites/a",
    "GET /reports",
    "POST /reports/a/resolve",
    "GET /audit",
    "GET /session",
]
NO_SUCH_ID = "00000000-0000-8000-8000-000000000001"


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    return await start_module_cluster(config={"accounts.sign_up": "invite"})


@pytest.fixture
def admin(node):
    return Operator(node)


async def test_every_route_needs_the_cookie(node):
    for route in ROUTES:
        for token in (None, "0" * 64):
            assert (await node.http(node.admin_port(1), *route.split(), token=token)).status == 401, route


async def test_suspension_stops_every_kind_of_token(node, admin, unique):
    ann = await sign_up(admin, "Ann", password="correct horse battery")
    bob = unique("auth0|bob")
    tokens = [ann["token"], node.token(bob), node.token(bob, device="phone")]
    group = await create_group(node, ann["token"], "Club", [])
    code = (await node.rest(1, "POST", f"/v1/groups/{group}/invites", {"uses_max": 1}, token=ann["token"])).json["code"]
    url = f"ws://127.0.0.1:{node.client_port(1)}/v1/ws?access_token="
    sockets = [await connect(url + end, max_queue=None) for end in (tokens[0], tokens[1] + "&device=d", tokens[2])]
    for socket in sockets:
        while json.loads(await socket.recv())["type"] != "sync_done":
            pass

    for user in (ann["user_id"], bob):
        await admin.ok("POST", "/users/{}/suspend", user, body={"reason": "left"})
    for socket in sockets:
        await asyncio.wait_for(socket.wait_closed(), 30)
        assert (socket.close_code, socket.close_reason) == (4003, "suspended")

    credentials = {"user_id": ann["user_id"], "password": "correct horse battery"}
    newcomer = {"request_id": unique("r"), "name": "New", "invite": code}
    requests = [("GET", "/v1/conversations", None, token) for token in tokens] + [
        ("GET", "/v1/conversations?sender_id=" + bob.replace("|", "%7C"), None, node.token("backend", scope="server")),
        ("POST", f"/v1/invites/{code}/join", None, node.token(unique("cat"))),
        ("POST", "/v1/accounts", newcomer, None),
        ("POST", "/v1/sessions/refresh", {"refresh_token": ann["refresh_token"]}, None),
    ]
    # Nodes reuse a token's last check for half a second.
    for method, path, body, token in requests:

        async def is_refused(request=(method, path, body), token=token):
            answer = await node.rest(1, *request, token=token)
            return (answer.status, answer.code) == (403, "suspended")

        await poll(f"{path} is refused", 20, is_refused)
    assert (await node.rest(1, "POST", "/v1/sessions", credentials)).code == "suspended"
    with pytest.raises(InvalidStatus, match="403"):
        await connect(url + tokens[0])
    shown = await admin.ok("GET", "/users/{}", bob)
    assert (shown["suspended"], shown["suspended_reason"], shown["kind"]) == (True, "left", "backend")

    for user in (ann["user_id"], bob):
        await admin.ok("POST", "/users/{}/unsuspend", user)
    for token in tokens:
        assert (await node.rest(1, "GET", "/v1/conversations", token=token)).status == 200
    assert (await node.rest(1, "POST", "/v1/accounts", newcomer)).status == 201, "the refusal did not use the invite"


async def test_bad_input_names_the_field_and_changes_nothing(node, admin):
    ann = await sign_up(admin, "Ann")
    user, group = ann["user_id"], await create_group(node, ann["token"], "Club", [])
    message = await send(node, ann["token"], group, "hello")
    before = await admin.all("/audit", "entries"), len(await admin.all("/users", "users"))
    for method, path, body, field in [
        ("POST", "/invites", {"uses_max": "x"}, "uses_max"),
        ("POST", "/invites", {"uses": 1}, "uses"),
        ("GET", "/users?limit=0", None, "limit"),
        ("GET", "/audit?limit=x", None, "limit"),
        ("GET", "/groups?cursor=!", None, "cursor"),
        ("GET", "/users?query=" + "x" * 257, None, "query"),
        ("POST", f"/users/{user}/suspend", {"reason": 1}, "reason"),
        ("POST", f"/users/{user}/suspend", {"reason": "x" * 1001}, "reason"),
        ("POST", f"/groups/{group}/owner", {}, "user_id"),
        ("POST", f"/groups/{group}/owner", {"user_id": "a b"}, "user_id"),
        ("POST", f"/reports/{NO_SUCH_ID}/resolve", {"action": "ban"}, "action"),
    ]:
        answer = await admin.call(method, path, body=body)
        assert (answer.status, answer.json["error"]["field"]) == (400, field), path
    for body, field in [
        ({}, "reason"),
        ({"reason": ""}, "reason"),
        ({"reason": "r", "text": "x" * 16385}, "text"),
        *[({"reason": "r", "picture": picture}, "picture") for picture in ("", "<b>!", "A" * 65540)],
    ]:
        answer = await node.rest(1, "POST", f"/v1/messages/{message}/report", body, token=ann["token"])
        assert (answer.status, answer.json["error"]["field"]) == (400, field)
    for route in [
        "GET /users/nobody",
        "POST /users/nobody/suspend",
        "POST /users/nobody/unsuspend",
        "POST /users/nobody/reset",
        "DELETE /users/nobody",
        f"DELETE /users/{user}/devices/none",
        "GET /users/%FF",
        f"GET /groups/{NO_SUCH_ID}",
        "DELETE /groups/x",
        f"DELETE /groups/{group}/members/nobody",
        "DELETE /invites/x",
    ]:
        assert (await admin.call(*route.split())).status == 404, route
    assert (await admin.all("/audit", "entries"), len(await admin.all("/users", "users"))) == before


async def test_users_are_listed_with_their_files(node, admin, unique):
    word = unique("zoe")
    people = [await sign_up(admin, f"Zoë {word}") for _ in range(3)]
    upload = await node.rest(1, "POST", "/v1/media", b"x" * 10_000, token=people[0]["token"])
    assert upload.status == 201
    found = await admin.all(f"/users?query={word}+ZOE", "users", limit=2)
    assert sorted(user["user_id"] for user in found) == sorted(person["user_id"] for person in people)
    assert sorted(user["media_bytes"] for user in found) == [0, 0, 10_000]
    assert all(user["last_seen"] and user["name"] == f"Zoë {word}" for user in found)


async def test_the_operator_searches_as_users_do(node, admin, unique):
    word = unique("kin")
    names = {"o'neil": f"ONeil {word}", "ｏｂｒｉｅｎ": f"O’Brien {word}", "حربي": f"الحربي {word}"}
    for query, name in names.items():
        person = await sign_up(admin, name)
        await node.rest(1, "POST", "/v1/groups", {"name": name}, token=person["token"])
        for field in ("users", "groups"):
            found = await admin.all(f"/{field}?query={urllib.parse.quote(f'{word} {query}')}", field, limit=1)
            assert [each["name"] for each in found] == [name]
        await found_people(node, query, [name], token=person["token"])


async def test_an_invite_takes_its_limits_from_the_body(node):
    invite = (await node.http(node.admin_port(1), "POST", "/invites", {"uses_max": 2, "lasts_s": 60})).json
    assert invite["uses_max"] == 2 and invite["expires_at"]


async def test_a_username_from_the_sign_up_is_named_but_not_taken_for_an_id(node, admin, unique):
    username = unique("bobby")
    bob = await sign_up(admin, "Bob", username=username)
    refused = await admin.call("POST", "/users/{}/suspend", username)
    assert refused.status == 404 and bob["user_id"] in refused.json["error"]["message"]
    shown = await admin.ok("GET", "/users/{}", bob["user_id"])
    assert (shown["username"], shown["suspended"], shown["single_sign_on"]) == (username, False, None)
    for taken in (username.upper(), bob["user_id"]):
        code = (await admin.ok("POST", "/invites"))["code"]
        body = {"request_id": unique(taken), "name": unique("Twin"), "username": taken, "invite": code}
        assert (await node.rest(1, "POST", "/v1/accounts", body)).code == "user_exists"
    assert await admin.all("/users?query=" + unique("twin"), "users") == []


async def test_the_operator_revokes_webhooks(node, admin):
    ann = await sign_up(admin, "Ann")
    group = await create_group(node, ann["token"], "Alerts", [])
    path = f"/v1/groups/{group}/hooks"
    first, second = [(await node.rest(1, "POST", path, {"name": name}, token=ann["token"])).json for name in "AB"]

    async def post(hook):
        return (await node.rest(1, "POST", "/hooks/" + hook["url"].split("/hooks/")[1], {"text": "spam"})).status

    assert await post(first) == await post(second) == 200
    history = await node.rest(1, "GET", f"/v1/conversations/{group}/messages", token=ann["token"])
    (message,) = [each["message_id"] for each in history.json["messages"] if each["sender_id"] == first["sender_id"]]
    report = await node.rest(1, "POST", f"/v1/messages/{message}/report", {"reason": "spam"}, token=ann["token"])
    await admin.ok("POST", "/reports/{}/resolve", report.json["report_id"], body={"action": "suspend"})
    assert [hook["name"] for hook in (await admin.ok("GET", "/groups/{}", group))["hooks"]] == ["B"]
    address = f"http://127.0.0.1:{node.admin_port(1)}"
    result = await asyncio.to_thread(martlet, "group", "revoke-hook", group, second["hook_id"], "--admin", address)
    assert result.returncode == 0, result.stderr
    assert await post(first) == await post(second) == 404


async def test_the_commands(node, admin):
    ann, bob = await sign_up(admin, "Ann"), await sign_up(admin, "Bob")
    group = await create_group(node, ann["token"], "Commands", [bob["user_id"]])
    message = await send(node, bob["token"], group, "first\n\x1b[2Jsecond")
    report = await node.rest(1, "POST", f"/v1/messages/{message}/report", {"reason": "spam"}, token=ann["token"])
    configuration = next(pathlib.Path(node.directory).glob("**/*.yaml"))

    async def run(*arguments, status=0):
        result = await asyncio.to_thread(martlet, *arguments, "--config", str(configuration))
        assert result.returncode == status, result.stderr
        return (result.stdout + result.stderr).strip()

    assert "node1" in await run("status")
    assert await run("console") == f"http://127.0.0.1:{node.admin_port(1)}/#token={admin.cookie}"
    link = await run("invite", "--uses", "2")
    code = link.split("invite=")[1]
    assert code in await run("invite", "list")
    await run("invite", "revoke", link)
    assert "no such invite" in await run("invite", "revoke", "-" + code[1:], status=1)
    assert "message: first  [2Jsecond" in await run("report", "list")
    await run("report", "resolve", report.json["report_id"], "suspend")
    assert "suspended" in await run("user", "list", bob["user_id"])
    await run("user", "unsuspend", bob["user_id"])
    printed = await run("user", "reset", bob["user_id"])
    assert "#reset=" in printed and "does not open encrypted chats" in printed
    assert bob["device_id"] in await run("user", "show", bob["user_id"])
    await run("user", "sign-out", bob["user_id"], bob["device_id"])
    assert group in await run("group", "list", "comm")
    await run("group", "owner", group, bob["user_id"])
    await run("group", "remove", group, ann["user_id"])
    members = json.loads(await run("group", "show", group, "--json"))["members"]
    assert members == [{"user_id": bob["user_id"], "name": "Bob", "role": "owner"}]
    await run("group", "close", group)
    await run("user", "suspend", bob["user_id"], "--reason", "left")
    await run("user", "erase", bob["user_id"])
    assert "no such user" in await run("user", "suspend", "nobody", status=1)
    assert [line.split()[1] for line in (await run("audit", "--limit", "12")).splitlines()[1:13]] == [
        "user.erase",
        "user.suspend",
        "group.close",
        "group.remove_member",
        "group.owner",
        "user.sign_out",
        "user.reset",
        "user.unsuspend",
        "report.suspend",
        "user.suspend",
        "invite.revoke",
        "invite.create",
    ]


async def test_a_new_password_cancels_the_reset_link(shared_cluster):
    node, admin = shared_cluster, Operator(shared_cluster)
    ann = await sign_up(admin, "Ann")
    code = (await admin.ok("POST", "/users/{}/reset", ann["user_id"]))["url"].split("#reset=")[1]
    changed = await node.rest(1, "PUT", "/v1/users/me/password", {"new": "correct horse"}, token=ann["token"])
    assert changed.status == 204
    assert (await node.rest(1, "POST", "/v1/sessions/reset", {"code": code})).status == 410


async def test_group_links_can_be_kept_from_creating_accounts(start_cluster):
    node = await start_cluster(partitions=2, config={"accounts.sign_up": "invite", "accounts.member_invites": False})
    admin = Operator(node)
    ann, bob = await sign_up(admin, "Ann"), await sign_up(admin, "Bob")
    group = await create_group(node, ann["token"], "Club", [])
    code = (await node.rest(1, "POST", f"/v1/groups/{group}/invites", token=ann["token"])).json["code"]
    refused = await node.rest(1, "POST", "/v1/accounts", {"request_id": "r", "name": "Eve", "invite": code})
    assert (refused.status, refused.code) == (403, "sign_up_closed")
    assert (await node.rest(1, "POST", f"/v1/invites/{code}/join", token=bob["token"])).status == 200


async def test_the_state_survives_moves_backup_and_restore(start_cluster, tmp_path):
    cluster = await start_cluster(partitions=2)
    admin = Operator(cluster)
    ann, bob = await sign_up(admin, "Ann"), await sign_up(admin, "Bob")
    group = await create_group(cluster, ann["token"], "Club", [bob["user_id"]])
    message = await send(cluster, bob["token"], group, "evidence")
    await cluster.rest(1, "POST", f"/v1/messages/{message}/report", {"reason": "spam"}, token=ann["token"])
    await admin.ok("POST", "/invites")
    await admin.ok("POST", "/users/{}/suspend", bob["user_id"], body={"reason": "left"})

    async def state(admin):
        entries = [entry for entry in await admin.all("/audit", "entries") if entry["action"] != "partition.transfer"]
        return [
            entries,
            await admin.all("/users", "users"),
            await admin.all("/reports", "reports"),
            [invite["code"] for invite in await admin.all("/invites", "invites")],
            (await cluster.rest(admin.number, "GET", "/v1/users/me", token=bob["token"])).code,
        ]

    async def is_refused():
        return (await state(admin))[-1] == "suspended"

    await poll("the suspension takes effect", 20, is_refused)
    before = await state(admin)
    assert all(before)

    await cluster.tool("add")
    cluster.count = 2
    second = (await cluster.admin(2, "/node"))["node_id"]
    for partition in range(2):

        async def is_moved(path=f"/cluster/partitions/{partition}"):
            await admin.call("POST", path + "/transfer?to=node2")
            return (await cluster.admin(2, path))["leader"] == second

        await poll("the new node leads", 120, is_moved, every=0.5)
    assert await state(Operator(cluster, 2)) == before

    backup = await asyncio.to_thread(
        martlet, "backup", str(tmp_path), "--config", f"{cluster.directory}/node2/node.yaml"
    )
    assert backup.returncode == 0, backup.stderr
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
        assert await state(Operator(cluster, 3)) == before
    finally:
        restored.kill()
