"""H2: a stranger, who has no token, uses almost no resources of any port."""

import asyncio
import os
import uuid

from attacks import attack
from checks import Failed, check, say
from flood import datagrams, flood


def head(line, *headers):
    return "\r\n".join([f"{line} HTTP/1.1", "Host: x", *headers, "", ""]).encode()


@attack("H2", "what follows a bogus upgrade is not kept")
async def bytes_after_a_bogus_upgrade(scene):
    request = head("GET /v1/openapi.yaml", "Connection: Upgrade", "Upgrade: x")
    found = await scene.apart(flood, scene.cluster.client_port(1), 4, request + bytes(100 << 20), scene.seconds)
    check(found["closed"] == 4, "the server closes such connections", found)


@attack("H2", "bodies of requests without a token are not kept")
async def bodies_without_a_token(scene):
    body = bytes(890_000)
    port = scene.cluster.client_port(1)
    for request in (
            head("POST /v1/messages", "Content-Length: 900000") + body,
            head("POST /v1/messages", "Transfer-Encoding: chunked") + b"d9000\r\n" + body,
            head("GET /v1/ws?device=x", "Content-Length: 900000") + body):
        await scene.apart(flood, port, 300, request, scene.seconds / 3)


@attack("H2", "headers without an end are not kept")
async def endless_headers(scene):
    port = scene.cluster.client_port(1)
    for start in (b"GET /v1/messages HTTP/1.1\r\n" + b"x: y\r\n" * 200_000, b"GET /" + b"x" * 1_000_000):
        # They have a second to read why.
        found = await scene.apart(flood, port, 300, start, max(4, scene.seconds))
        check(found["closed"] == 300, "the server closes such connections", found["answers"][:1])


@attack("H2", "requests in one piece are not all answered into memory")
async def pipelined_requests_without_a_token(scene):
    request = head("GET /v1/openapi.yaml") * 20_000
    await scene.apart(flood, scene.cluster.client_port(1), 200, request, scene.seconds)


@attack("H2", "21,000 silent connections leave descriptors for storage, peers and clients")
async def silent_connections(scene):
    cluster = scene.cluster
    for port in (cluster.client_port(1), cluster.admin_port(1), cluster.client_port(1) + 1):
        # Two processes: each may have as many files as a node.
        await asyncio.gather(*(scene.apart(flood, port, 10_500, b"", scene.seconds / 2) for _ in range(2)))
    await cluster.ready(1, seconds=5)


@attack("H2", "whoever asks the admin port whether the node is well keeps no probe out")
async def connections_to_the_admin_port(scene):
    cluster = scene.cluster
    port = cluster.admin_port(1)
    crowd = asyncio.create_task(scene.apart(flood, port, 400, head("GET /healthz"), max(6, scene.seconds)))
    await asyncio.sleep(2)
    while not crowd.done():
        answer = await cluster.http(port, "GET", "/readyz", seconds=2)
        if answer.status != 200:
            raise Failed(f"a probe got {answer!r}")
        await asyncio.sleep(0.2)
    check((await crowd)["closed"] >= 200, "probes are answered, and the oldest of the crowd made room")


@attack("H2", "datagrams that nobody sealed cost the gossip port little")
async def unsealed_datagrams(scene):
    cluster = scene.cluster
    # Every node tells a stranger which cluster it belongs to: the start of a datagram can be right.
    start = b"\x01" + uuid.UUID((await cluster.admin(1, "/cluster"))["cluster_id"]).bytes
    for size in (100, 1_400):
        payload = start + os.urandom(size)
        sent = await scene.apart(datagrams, cluster.client_port(1) + 1, payload, scene.seconds / 2)
        say(f"     {sent} datagrams of {len(payload)} bytes")
