"""Rule B5: clients that do not read stay within the node's budget of bytes, and those that read are still served."""

import asyncio
import contextlib
import http.client
import json
import pathlib
import re
import secrets
import socket
import ssl

import pytest
from websockets.asyncio.client import connect

from checks import poll
from client import fresh_id, send_frame
from configured_cluster import PATIENCE
from hostile_users import frame, request, upgrade
from moving import metric
from signing_keys import SigningKey

MIB = 1 << 20
BUDGET = 8 * MIB
READERS = [f"reader{number}" for number in range(48)]
MESSAGES = 32


class Node:
    """One node with a small budget, whose client port may use TLS."""

    def __init__(self, servers, tls):
        self.servers, self.tls, self.port = servers, tls, servers.client_port(1)

    def call(self, user, method, path, body=None, **claims):
        options = {"context": self.tls} if self.tls else {}
        kind = http.client.HTTPSConnection if self.tls else http.client.HTTPConnection
        with contextlib.closing(kind("127.0.0.1", self.port, timeout=PATIENCE, **options)) as line:
            data = body if body is None or isinstance(body, bytes) else json.dumps(body)
            line.request(method, path, data, {"Authorization": f"Bearer {self.servers.token(user, **claims)}"})
            response = line.getresponse()
            content = response.read()
        assert response.status < 300, (method, path, response.status, content[:200])
        return json.loads(content) if "json" in response.getheader("content-type", "") else content

    def fill(self, chat):
        for _ in range(MESSAGES):
            message = send_frame(chat, secrets.token_hex(30_000), fresh_id(), group=True)
            self.call("honest", "POST", "/v1/messages", message, scope="server")

    def stall(self, stack, opening, then=b""):
        """Opens a socket that reads at most its handshake. Small segments keep the kernel from buffering megabytes."""
        line = stack.enter_context(socket.socket())
        line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
        line.settimeout(PATIENCE)
        line.connect(("127.0.0.1", self.port))
        if self.tls:
            line = stack.enter_context(self.tls.wrap_socket(line, server_hostname="127.0.0.1"))
        line.sendall(opening)
        if b"Upgrade" in opening:
            assert b" 101 " in line.recv(64)
            line.sendall(then)

    def memory(self, field):
        status = pathlib.Path(f"/proc/{self.servers.processes[1].process.pid}/status").read_text()
        return int(re.search(field + r":\s+(\d+)", status)[1]) << 10

    async def reserved(self):
        return (await metric(self.servers, 1, "queue_depth"))["client_bytes"]

    async def closed(self):
        return (await metric(self.servers, 1, "connections_refused_total")).get("bytes", 0)

    async def catch_up(self):
        """Receives all messages on a new device."""
        url = f"{'wss' if self.tls else 'ws'}://127.0.0.1:{self.port}/v1/ws?device=new"
        headers = {"Authorization": f"Bearer {self.servers.token('late')}"}
        count = 0
        async with connect(url, additional_headers=headers, ssl=self.tls, proxy=None) as line:
            while count < MESSAGES:
                event = json.loads(await asyncio.wait_for(line.recv(), PATIENCE))
                count += event["type"] == "message" and len(event["content"]) == 60_000


async def start(servers, is_secure=False):
    settings = {"limits.client_bytes_in_flight_max": BUDGET, "limits.cache_bytes": 8 * MIB, "search.enabled": False}
    tls = None
    if is_secure:
        key = SigningKey("client", "ES256")
        certificate = servers.file("client.pem", key.certificate())
        settings |= {"tls.client.cert": certificate, "tls.client.key": servers.file("client.key", key.pem())}
        tls = ssl.create_default_context(cafile=certificate)
    servers.configure(1, settings)
    await servers.form(1)
    return Node(servers, tls)


@pytest.mark.parametrize(
    ("transport", "is_secure"),
    [(name, False) for name in ("frames", "live", "events", "poll", "rest", "download")]
    + [("frames", True), ("rest", True)],
)
async def test_clients_that_do_not_read_stay_within_the_budget(servers, transport, is_secure):
    node = await start(servers, is_secure)
    for user in [*READERS, "late"]:
        node.call(user, "GET", "/v1/conversations")
    chat = node.call("honest", "POST", "/v1/groups", {"name": "long", "member_ids": [*READERS, "late"]})["group_id"]
    history = f"/v1/conversations/{chat}/messages?limit=16"
    paths = {"events": "/v1/events?device=d", "poll": "/v1/poll?device=d", "rest": history}
    if transport != "live":
        node.fill(chat)
    if transport == "download":
        media = node.call("honest", "POST", "/v1/media?name=a.bin", secrets.token_bytes(4 * MIB))["media_id"]
    asks = frame(1, json.dumps({"type": "history", "conversation_id": chat, "limit": 16}).encode()) * 4

    def stall_all(stack):
        for user in READERS:
            if transport == "download":
                node.stall(stack, request(servers, "honest", f"GET /v1/media/{media}"))
                node.stall(stack, request(servers, "honest", f"GET /v1/media/{media}"))
            elif transport in paths:
                node.stall(stack, request(servers, user, f"GET {paths[transport]}"))
            else:
                node.stall(stack, upgrade(servers, user), asks if transport == "frames" else b"")
        if transport == "live":
            node.fill(chat)

    async def read():
        assert len((await asyncio.to_thread(node.call, "honest", "GET", history))["messages"]) == 16
        await node.catch_up()

    before, samples = node.memory("RssAnon"), []

    async def sample_until(is_done):
        async def probe():
            samples.append((await node.reserved(), node.memory("RssAnon") - before))
            return await is_done()

        await poll("the samples are complete", PATIENCE, probe)

    with contextlib.ExitStack() as stack:
        await asyncio.to_thread(stall_all, stack)
        await sample_until(node.closed)
        reading = asyncio.create_task(read())
        await sample_until(lambda: asyncio.sleep(0, reading.done()))
        await reading

    assert 0 < max(reserved for reserved, _ in samples) <= BUDGET + MIB
    assert max(grown for _, grown in samples) <= 8 * BUDGET
    await servers.logs(1, "closed a slow consumer")

    async def is_released():
        return await node.reserved() == 0

    await poll("all bytes are released", PATIENCE, is_released)


@pytest.mark.parametrize("field", ["people", "columns"])
async def test_an_import_over_a_limit_is_refused_before_it_is_parsed(servers, field):
    node = await start(servers)
    people = [{"name": f"Person {number}", "email": f"p{number}@example.org"} for number in range(100_001)]
    body = json.dumps({field: people if field == "people" else [[0]] * 1_000_000}).encode()
    cookie = (servers.data(1) / "admin.cookie").read_text().strip()
    before = node.memory("VmHWM")
    answer = await servers.http(servers.admin_port(1), "POST", "/users", body, cookie, PATIENCE)
    assert answer.status == 400 and "more than" in answer.text, answer
    assert node.memory("VmHWM") - before <= 10 * len(body)
