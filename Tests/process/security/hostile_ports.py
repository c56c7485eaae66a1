"""H2, H5: floods of sign-ins, handshakes that stall, requests that two servers read differently, datagrams that come again."""

import asyncio
import json
import os
import pathlib
import socket
import ssl
import subprocess
import time
import uuid

from attacks import attack, memory_mb
from checks import Failed, check, equal, poll, say
from cluster import ExtraNode, martlet, node_file
from flood import flood

SIGN_UP = {"MARTLET_ACCOUNTS_SIGN_UP": "open"}


def post(path, body, *headers):
    lines = [f"POST {path} HTTP/1.1", "Host: 127.0.0.1", f"Content-Length: {len(body)}", *headers, "", ""]
    return "\r\n".join(lines).encode() + body


@attack("H2", "wrong passwords without end hold nobody up", alone=True, environment=SIGN_UP)
async def wrong_passwords(scene):
    body = json.dumps({"user_id": "witness1", "password": "x" * 200}).encode()
    port = scene.cluster.client_port(1)
    await scene.apart(flood, port, 100, post("/v1/sessions", body) * 200, scene.seconds, True, True)


@attack("H2", "sign-ups without end hold nobody up", alone=True, environment=SIGN_UP)
async def endless_sign_ups(scene):
    bodies = [json.dumps({"request_id": str(uuid.uuid4()), "name": "Eve"}).encode() for _ in range(20_000)]
    data = b"".join(post("/v1/accounts", body) for body in bodies)
    await scene.apart(flood, scene.cluster.client_port(1), 20, data, scene.seconds, True, True)


@attack("H2", "TLS handshakes that nobody finishes cost little", measured=False)
async def stalled_tls_handshakes(scene):
    files = pathlib.Path(scene.cluster.directory)
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "tls.key", "-out", "tls.pem", "-days", "2",
         "-subj", "/CN=127.0.0.1"], check=True, capture_output=True, cwd=files)
    more = f"tls:\n  client:\n    cert: {files}/tls.pem\n    key: {files}/tls.key\n"
    configuration = node_file(scene.cluster, files / "tls-data", 8, seeds=(), more=more)
    equal(martlet("init", "--config", str(configuration)).returncode, 0, "a cluster of one with TLS")
    node, port = ExtraNode(configuration), scene.cluster.client_port(8)
    try:
        async def answers():
            try:
                return (await asyncio.to_thread(handshake, port)) is not None
            except OSError:
                return False
        await poll("it answers", 30, answers)
        before = memory_mb(node.process.pid)
        crowd = asyncio.create_task(scene.apart(flood, port, 4_000, hello(), max(4, scene.seconds)))
        peak, slowest = before, 0
        while not crowd.done():
            peak = max(peak, memory_mb(node.process.pid))
            await asyncio.sleep(0.2)
        await crowd
        say(f"     memory grew by {peak - before:.0f} MB")
        check(peak - before <= 60, "4,000 handshakes that stall take less than 60 MB", round(peak - before))
        slowest = await asyncio.to_thread(handshake, port)
        check(slowest < 1, "and whoever means it gets in", slowest)
    finally:
        node.kill()


def insecure():
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def handshake(port):
    """How long a handshake takes."""
    began = time.monotonic()
    with socket.create_connection(("127.0.0.1", port), timeout=5) as plain, insecure().wrap_socket(plain):
        return time.monotonic() - began


def hello():
    """How a handshake begins."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    try:
        insecure().wrap_bio(incoming, outgoing).do_handshake()
    except ssl.SSLWantReadError:
        return outgoing.read()


@attack("H2", "a request that a proxy may read differently is refused, and nothing is taken for a second one", measured=False)
async def smuggled_requests(scene):
    cluster = scene.cluster
    # Of all requests here only this one would be answered with 200, and both ports have it under a path of one length.
    ports = {"client": (cluster.client_port(1), b"/v1/server"), "admin": (cluster.admin_port(1), b"/healthz?x")}
    size = str(len(b"GET /v1/server HTTP/1.1\r\nHost: x\r\n\r\n")).encode()
    bearer = b"Authorization: Bearer " + cluster.token("mallory").encode() + b"\r\n"
    headers = {
        "both lengths": b"Content-Length: " + size + b"\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "two lengths": b"Content-Length: 0\r\nContent-Length: " + size + b"\r\n\r\n",
        "a signed length": b"Content-Length: +0\r\n\r\n",
        "a length with a space before the colon": b"Content-Length : " + size + b"\r\n\r\n",
        "an unknown encoding": b"Transfer-Encoding: xchunked\r\n\r\n",
        "chunked and more": b"Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n",
        "a folded header": b"X: y\r\n Transfer-Encoding: chunked\r\nContent-Length: " + size + b"\r\n\r\n",
        "a chunk size with a sign": b"Transfer-Encoding: chunked\r\n\r\n-1\r\n\r\n",
        "a chunk size that overflows": b"Transfer-Encoding: chunked\r\n\r\n" + b"f" * 17 + b"\r\n",
        "a chunk without its end": b"Transfer-Encoding: chunked\r\n\r\n1\r\nxx0\r\n\r\n",
        "a header with a zero byte": b"X: a\0b\r\n\r\n",
        "bare line feeds": b"X: y\nContent-Length: 0\n\n",
    }
    smuggled = []
    for name, (port, path) in ports.items():
        second = b"GET " + path + b" HTTP/1.1\r\nHost: x\r\n\r\n"
        equal(b" 200 " in await asyncio.to_thread(exchange, port, second), True, f"the {name} port answers the request alone")
        for what, lines in headers.items():
            for secret in (b"", bearer):
                data = b"POST /v1/messages HTTP/1.1\r\nHost: 127.0.0.1\r\n" + secret + lines + second
                answers = await asyncio.to_thread(exchange, port, data)
                if b"HTTP/1.1 200 " in answers:
                    smuggled.append((name, what, bool(secret)))
    check(not smuggled, "no port answers what stands behind an ambiguous request", smuggled)
    await cluster.ready(*cluster.numbers, seconds=5)


def exchange(port, data):
    """All that comes back within half a second."""
    answer = b""
    with socket.create_connection(("127.0.0.1", port), timeout=5) as plain:
        plain.sendall(data)
        plain.settimeout(0.5)
        try:
            while part := plain.recv(65_536):
                answer += part
        except OSError:
            pass
    return answer


@attack("H2", "the admin port keeps neither long bodies nor endless headers", memory_mb=40)
async def hostile_admin_requests(scene):
    port = scene.cluster.admin_port(1)
    host = "Host: 127.0.0.1\r\n"
    for start in (
            f"POST /cluster/drain HTTP/1.1\r\n{host}Content-Length: 900000000\r\n\r\n".encode() + bytes(2 << 20),
            f"POST /cluster/members HTTP/1.1\r\n{host}Transfer-Encoding: chunked\r\n\r\n200000\r\n".encode() + bytes(2 << 20),
            b"GET / HTTP/1.1\r\n" + b"x: y\r\n" * 200_000, b"GET /" + b"x" * 1_000_000):
        await scene.apart(flood, port, 200, start, scene.seconds / 4)


@attack("H5", "gossip that is sent again changes nothing")
async def replayed_gossip(scene):
    if os.geteuid() != 0:
        raise Failed("only root can record datagrams")
    cluster = scene.cluster
    ports = {cluster.client_port(n) + 1 for n in cluster.numbers}
    recorded = await asyncio.to_thread(record, ports, scene.seconds)
    check(len(recorded) > 5, f"{len(recorded)} datagrams are recorded", len(recorded))
    sent = await scene.apart(replay, recorded, scene.seconds)
    say(f"     {sent} datagrams were sent again")
    for number in cluster.numbers:
        members = (await cluster.admin(number, "/cluster"))["members"]
        equal([m["state"] for m in members], ["up"] * cluster.count, f"node {number} sees everybody")


def record(ports, seconds):
    """Datagrams to these ports of this host, with their port."""
    found = {}
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0800)) as listener:
        listener.bind(("lo", 0))
        listener.settimeout(0.2)
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            try:
                packet = listener.recv(65_536)
            except TimeoutError:
                continue
            start = 4 * (packet[0] & 15)
            port = int.from_bytes(packet[start + 2:start + 4])
            if packet[9] == 17 and port in ports:
                found[packet[start + 8:]] = port
    return list(found.items())


def replay(recorded, seconds):
    """Sends all of them over and over; returns how many."""
    sent, until = 0, time.monotonic() + seconds
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        while time.monotonic() < until:
            for payload, port in recorded:
                try:
                    sent += sender.sendto(payload, ("127.0.0.1", port)) > 0
                except OSError:
                    pass
    return sent
