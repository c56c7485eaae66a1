"""Rule B4: one user who repeats any request as fast as possible slows the others by at most two times.

A route's row is its case in `outage_cases.py`, and a frame's row is in `FRAMES`. `HEAVY` adds dear variants.

    MARTLET_TEST_ROUTES=messageInfo,history Tests/process/run test_greedy_user -m slow -s
"""

import asyncio
import contextlib
import json
import multiprocessing
import os
import pathlib
import statistics
import time
import types
from concurrent.futures import ProcessPoolExecutor

import pytest
import yaml

import greedy_client
from api_steps import create_group, new_users, send
from checks import goal
from cluster import ROOT
from documented_api import OPERATIONS, Request
from greedy_client import FRESH, LAST_REF, Flood
from hostile_users import frame
from mock_provider import MockProvider
from outage_calls import Read
from outage_cases import ADMINISTRATION, CASES
from outage_scene import Scene, text_to

ROUTES = [case for case in CASES if case not in ADMINISTRATION]
CALL = {"call_id": "c" * 22, "session_id": "s" * 22}

# Each row takes an object with the user's `token`, a large `group`, its `members` and a `cursor`, and returns frames.
FRAMES = {
    "authenticate": lambda it: [{"type": "authenticate", "token": it.token}],
    "send": lambda it: [{"type": "send", **text_to(it.group, "quince", client_message_id=FRESH)}],
    "clientStatus": lambda it: [
        {"type": "status", "ref": "r", "status": "read", "conversation_id": it.group, "up_to_seq": 1}
    ],
    "ping": lambda it: [{"type": "ping"}],
    "presenceSubscribe": lambda it: [{"type": "presence_subscribe", "user_ids": it.members[:200]}],
    "presenceUnsubscribe": lambda it: [
        {"type": kind, "user_ids": it.members[:200]} for kind in ("presence_subscribe", "presence_unsubscribe")
    ],
    "clientTyping": lambda it: [{"type": "typing", "conversation_id": it.group, "state": "started"}],
    "history": lambda it: [{"type": "history", "conversation_id": it.group, "limit": 100}],
    "confirm": lambda it: [{"type": "confirm", "cursor": it.cursor}],
    "away": lambda it: [{"type": "away"}],
    "active": lambda it: [{"type": "away"}, {"type": "active"}],
    "callJoin": lambda it: [{"type": "call_join", "conversation_id": it.group, **CALL}],
    "callLeave": lambda it: [{"type": "call_leave", "conversation_id": it.group, **CALL}],
    "callAlive": lambda it: [{"type": "call_alive", "conversation_id": it.group, **CALL}],
    "callDecline": lambda it: [{"type": "call_decline", "conversation_id": it.group, "call_id": CALL["call_id"]}],
    "clientCallSignal": lambda it: [
        {"type": "call_signal", "conversation_id": it.group, "to_session": "t" * 22, "n": 1, "box": "AAAA", **CALL}
    ],
    "callGet": lambda it: [{"type": "call_get", "conversation_id": it.group}],
}

HEAVY = [
    lambda ann, old_message: Read(ann.messageInfo(old_message)),
    lambda ann, long_history: Read(ann.listMessages(long_history, limit=100)),
    lambda ann, long_history: Read(ann.searchMessages(query="kumquat quince")),
    lambda ann, many_chats: Read(ann.listConversations(limit=100)),
    lambda ann, many_chats: Read(ann.poll(device=ann.device, wait_ms=0)),
    lambda ann, many_chats: Read(ann.events(device=ann.device)),
    lambda ann, many_chats: Read(ann.exportMe()),
    lambda ann, large_file: Read(ann.readMedia(large_file)),
    lambda ann, group: Read(ann.sendMessage(**text_to(group, "quince", client_message_id=FRESH))),
    lambda ann: Read(ann.sendMessage(content="x" * 900_000)),
    lambda anybody: Read(Request("page", "GET", "/martlet.js", anybody.headers, anybody.port)),
    lambda ann: Read(Request("nowhere", "GET", "/v1/nowhere", ann.headers, ann.port)),
]


class CrowdedScene(Scene):
    """Every group has the site's crowd as members."""

    async def group(self, ann, bob, empty_group):
        await ann.addMembers(empty_group, user_ids=self.site.crowd)
        return await super().group(ann, bob, empty_group)

    async def old_message(self, ann, backend, group, message):
        """Everybody has acknowledged later messages, one by one."""
        for number in range(8):
            later = (await ann.sendMessage(**text_to(group, f"later {number}")))["message_id"]
            receipts = (backend.acknowledgeMessage(later, status="read", sender_id=user) for user in self.site.crowd)
            await asyncio.gather(*(receipt.succeed() for receipt in receipts))
        return message

    async def long_history(self, backend, group):
        for number in range(100):
            await backend.sendMessage(**text_to(group, f"kumquat {number} " * 700, sender_id=self.site.crowd[0]))
        return group

    async def many_chats(self, ann, backend):
        sends = (backend.sendMessage(**text_to(ann.id, "hello", "user", sender_id=user)) for user in self.site.crowd)
        await asyncio.gather(*(each.succeed() for each in sends))

    async def large_file(self, ann):
        return (await ann.createMedia(body=os.urandom(8 << 20)))["media_id"]


@pytest.fixture
async def site(start_cluster, tmp_path):
    """What `Scene` needs, on one node without an outage."""
    async with contextlib.AsyncExitStack() as cleanup:
        provider = MockProvider(tmp_path)
        cleanup.callback(provider.stop)
        (tmp_path / "push").write_text("ab" * 32)
        (tmp_path / "push").chmod(0o600)
        config = provider.config | {
            "advertise.client_url": "https://chat.example.org",
            "accounts.member_invites": True,
            "limits.trusted_proxies": "127.0.0.1",
            "push.webhook.secret_file": tmp_path / "push",
            "push.webhook.hosts": "127.0.0.1",
        }
        cluster = await start_cluster(1, 8, config)
        cookie = next(pathlib.Path(cluster.directory).glob("node1/**/admin.cookie")).read_text()
        yield types.SimpleNamespace(
            cluster=cluster,
            provider=provider,
            cleanup=cleanup,
            healthy=1,
            gateway=1,
            down_partition=None,
            admin_headers={"Authorization": "Bearer " + cookie},
        )


def server_token(cluster):
    return cluster.token("backend", scope="server")


async def new_crowd(cluster, count):
    users, token = [f"member{number}" for number in range(count)], server_token(cluster)
    answers = await asyncio.gather(*(cluster.rest(1, "PUT", f"/v1/users/{user}", token=token) for user in users))
    assert {answer.status for answer in answers} == {200}
    return users


async def test_every_route_has_a_row(site):
    slots = asyncio.Semaphore(16)

    async def operation(number, case):
        async with slots:
            return (await Scene(site, number, None).run(case)).request.operation

    covered = await asyncio.gather(*(operation(number, case) for number, case in enumerate(ROUTES)))
    assert not OPERATIONS.keys() - set(covered), "add these routes to outage_cases.py"


def test_every_frame_has_a_row():
    document = yaml.load((ROOT / "Sources/Adapters/Gateway/Documents/asyncapi.yaml").read_text(), yaml.CSafeLoader)
    assert FRAMES.keys() == {each["$ref"].split("/")[-1] for each in document["operations"]["write"]["messages"]}


@pytest.mark.cluster(nodes=3, partitions=2, config={"limits.frame_rate_per_second": 1})
async def test_message_info_is_charged_for_its_rows(cluster):
    """The budget hardly refills. It holds 128,000 rows, or 1,000 requests if rows were free."""
    owner, *others = await new_crowd(cluster, 601)
    group = await create_group(cluster, cluster.token(owner), "Crowd", others)
    path = f"/v1/messages/{await send(cluster, cluster.token(owner), group, 'hello')}/info"

    # One node leads the group, and the others learn the rows from it.
    for node in cluster.numbers:
        answers = []
        while all(answer.status == 200 for answer in answers):
            asks = (cluster.rest(node, "GET", path, user=others[0], seconds=120) for _ in range(8))
            answers += await asyncio.gather(*asks)
            assert len(answers) < 300
        served = [answer for answer in answers if answer.status == 200]
        assert len(served) > 50 and {answer.status for answer in answers} == {200, 429}
        assert all(answer.json["error"]["retry_after_ms"] > 0 for answer in answers if answer.status == 429)
        assert [member["user_id"] for member in served[0].json["members"]] == sorted(others)
        assert (await cluster.rest(node, "GET", path, user=others[1])).status == 200
        for_user = await cluster.rest(node, "GET", f"{path}?sender_id={others[0]}", token=server_token(cluster))
        assert for_user.status == 200
    await send(cluster, cluster.token(others[0]), group, "a debt does not stop sends")


def http(method, target, headers, body=None):
    fields = {"Host": "x", **headers} | ({} if body is None else {"Content-Length": len(body)})
    lines = [f"{method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items()), "", ""]
    return "\r\n".join(lines).encode() + (body or b"")


async def route_floods(site, is_wanted):
    for number, case in enumerate(ROUTES + HEAVY):
        # Finds the operation without the crowd, which takes long to add.
        if case in ROUTES and not is_wanted((await Scene(site, 1000 + number, None).run(case)).request.operation):
            continue
        call = await CrowdedScene(site, number, None).run(case)
        request = call.request
        if is_wanted(request.operation):
            if call.given:
                await call.given
            name = request.operation + (" (heavy)" if case in HEAVY else f" (line {case.__code__.co_firstlineno})")
            yield name, Flood(http(request.method, request.target, request.headers, request.body))


async def frame_floods(site, is_wanted):
    upgrade = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
    }
    for name in filter(is_wanted, FRAMES):
        (user,) = await new_users(site.cluster, "greedy")
        group = await create_group(site.cluster, user.token, "Crowd", site.crowd)
        async with user.connect() as client:
            cursor = (await client.sync_done())["cursor"]
        frames = FRAMES[name](types.SimpleNamespace(token=user.token, group=group, members=site.crowd, cursor=cursor))
        is_login = name == "authenticate"
        batch = frames * (1 if is_login else 8) + [{"type": "ping", "ref": LAST_REF}]
        target = "/v1/ws?device=DEVICE" + ("&auth=frame" if is_login else "")
        headers = upgrade | ({} if is_login else {"Authorization": "Bearer " + user.token})
        data = b"".join(frame(1, json.dumps(each).encode()) for each in batch)
        yield name, Flood(http("GET", target, headers), data, reconnects=is_login)


@pytest.mark.slow
@pytest.mark.benchmark
@pytest.mark.timeout(3600)
async def test_no_request_slows_the_others_much(site):
    names = set(filter(None, os.environ.get("MARTLET_TEST_ROUTES", "").split(",")))
    assert names <= OPERATIONS.keys() | FRAMES.keys() | {"page", "nowhere"}
    site.crowd = await new_crowd(site.cluster, 1000)
    ann, bob = await new_users(site.cluster, "ann", "bob")
    loop, port = asyncio.get_running_loop(), site.cluster.client_port(1)

    async def send_time(client, count):
        times = []
        for _ in range(count):
            await asyncio.sleep(0.05)
            start = time.perf_counter()
            await client.sent(bob.id, "hello", seconds=60)
            times.append(time.perf_counter() - start)
        return statistics.median(times)

    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
        await loop.run_in_executor(process, greedy_client.run, port, Flood(b""), 0)
        async with ann.connect() as client:
            for floods in (route_floods, frame_floods):
                async for name, flood in floods(site, lambda name: not names or name in names):
                    alone = await send_time(client, 21)
                    flooding = loop.run_in_executor(process, greedy_client.run, port, flood, 2.5)
                    # The budget allows a burst, which is over by then.
                    await asyncio.sleep(1)
                    ratio = await send_time(client, 25) / alone
                    outcomes = await flooding
                    assert outcomes, f"{name} got no response"
                    goal(ratio <= 2, f"{name} slows others at most 2 times: {ratio:.1f}, with {outcomes}")
