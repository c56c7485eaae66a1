"""H3 and H7: a user with a token can neither fill a node's memory nor have it work for nobody else."""

import asyncio
import base64
import http.client
import itertools
import json
import pathlib

from attacks import attack
from checks import check, equal
from client import fresh_id, send_frame
from flood import Socket, drive, flood

LONG = "\N{GRINNING FACE}" * 65_536


def request(cluster, user, line, *headers, body=b""):
    lines = [f"{line} HTTP/1.1", "Host: x", f"Authorization: Bearer {cluster.token(user)}", *headers]
    if body:
        lines.append(f"Content-Length: {len(body)}")
    return "\r\n".join([*lines, "", ""]).encode() + body


def upgrade(cluster, user, device="phone"):
    return request(
        cluster, user, f"GET /v1/ws?device={device}", "Connection: Upgrade", "Upgrade: websocket",
        "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==")


def frame(opcode, payload=b"", last=True):
    """A masked frame; the mask is zero, so that the payload stays as it is."""
    size = len(payload)
    length = bytes([0x80 | size]) if size < 126 else b"\xfe" + size.to_bytes(2) if size < 65_536 else (
        b"\xff" + size.to_bytes(8))
    return bytes([opcode | (0x80 if last else 0)]) + length + bytes(4) + payload


def sessions(port, openings, data, seconds, repeats=True):
    """WebSockets that send `data` over and over, or once, when they are open, and never read."""
    sockets = []
    for opening in openings:
        each = Socket(port, data, repeats=repeats)
        each.socket.setblocking(True)
        each.socket.settimeout(10)
        each.socket.sendall(opening)
        each.received = each.socket.recv(4096)
        each.socket.setblocking(False)
        sockets.append(each)
    return drive(sockets, seconds)


async def long_conversation(scene, count=50):
    """A conversation of long texts, made once in a cluster."""
    cluster = scene.cluster
    known = getattr(cluster, "long_conversation", None)
    if known:
        return known
    backend = cluster.token("mallory", scope="server")
    for user in ("mallory", "trent"):
        equal((await cluster.rest(1, "PUT", f"/v1/users/{user}", token=backend)).status, 200, f"{user} exists")
    for number in range(count):
        body = send_frame("trent", LONG, fresh_id())
        answer = await cluster.rest(1, "POST", "/v1/messages", body, token=backend)
        equal(answer.status, 201, f"long text {number + 1}") if number == 0 else None
    cluster.long_conversation = answer.json["conversation_id"]
    return cluster.long_conversation


@attack("H3", "1,000 reads on a WebSocket that is never read are not answered into memory",
        prepare=long_conversation)
async def pipelined_history_frames(scene):
    conversation = await long_conversation(scene)
    text = json.dumps({"type": "history", "conversation_id": conversation, "limit": 50}).encode()
    opening = upgrade(scene.cluster, "mallory")
    await scene.apart(
        sessions, scene.cluster.client_port(2), [opening], frame(1, text) * 1_000, scene.seconds)


@attack("H3", "the same with requests, on one connection and on many",
        prepare=long_conversation)
async def pipelined_history_requests(scene):
    conversation = await long_conversation(scene)
    one = request(scene.cluster, "mallory", f"GET /v1/conversations/{conversation}/messages?limit=50")
    export = request(scene.cluster, "mallory", "GET /v1/users/me/export")
    poll = request(scene.cluster, "trent", "GET /v1/poll?device=slow&wait_ms=1000")
    port = scene.cluster.client_port(2)
    for data, count in ((one * 1_000, 1), (one, 300), (export, 100), (poll * 100, 20)):
        await scene.apart(flood, port, count, data, scene.seconds / 2)


@attack("H3", "devices that never read what they have missed cost little",
        prepare=long_conversation)
async def event_streams_that_are_never_read(scene):
    await long_conversation(scene)
    openings = [request(scene.cluster, "trent", f"GET /v1/events?device=stream{n}") for n in range(10)]
    sockets = [upgrade(scene.cluster, "trent", f"socket{n}") for n in range(10)]
    for each in (openings, sockets):
        await scene.apart(sessions, scene.cluster.client_port(3), each, b"", scene.seconds / 2)


@attack("H3", "large bodies that come slowly do not add up")
async def slow_bodies(scene):
    start = request(scene.cluster, "mallory", "POST /v1/messages", "Content-Length: 900000")
    await scene.apart(flood, scene.cluster.client_port(1), 300, start + bytes(890_000), scene.seconds)


@attack("H3", "messages that begin on many WebSockets and never end do not add up")
async def unfinished_messages(scene):
    half = b"\x81\xff" + (990_000).to_bytes(8) + bytes(4) + b" " * 980_000
    fragment = frame(1, b" " * 980_000, last=False)
    for data in (half, fragment):
        openings = [
            upgrade(scene.cluster, f"sybil{user}", f"d{device}") for user in range(30) for device in range(8)]
        await scene.apart(sessions, scene.cluster.client_port(2), openings, data, scene.seconds, False)


@attack("H7", "empty pings, pongs, fragments and tiny texts are work")
async def control_frames(scene):
    port = scene.cluster.client_port(1)
    for data in (frame(9), frame(10), frame(1, b"{}")):
        openings = [upgrade(scene.cluster, "mallory", f"d{n}") for n in range(4)]
        await scene.apart(sessions, port, openings, data * 5_000, scene.seconds / 4)
    openings = [upgrade(scene.cluster, "oscar", f"d{n}") + frame(1, b"{", last=False) for n in range(4)]
    await scene.apart(sessions, port, openings, frame(0, last=False) * 5_000, scene.seconds / 4)


@attack("H7", "large key uploads are work")
async def key_uploads(scene):
    cluster, user = scene.cluster, "mallory"
    await cluster.rest(1, "GET", "/v1/poll?device=keys&wait_ms=0", user=user)
    ids = itertools.count(1)

    def upload():
        keys = [{"id": next(ids), "public_key": "k" * 4_000} for _ in range(100)]
        return json.dumps({
            "identity_key": "i" * 40, "signed_prekey": {"id": 1, "public_key": "s" * 40, "signature": "s" * 80},
            "one_time_prekeys": keys}).encode()

    data = b"".join(request(cluster, user, "PUT /v1/users/me/devices/keys/keys", body=upload()) for _ in range(100))
    await scene.apart(flood, cluster.client_port(1), 8, data, scene.seconds, False, True)


@attack("H7", "a new device for every poll has a limit")
async def polls_with_new_devices(scene):
    cluster = scene.cluster
    data = b"".join(request(cluster, "mallory", f"GET /v1/poll?device=n{n}&wait_ms=0") for n in range(2_000))
    found = await scene.apart(flood, cluster.client_port(1), 4, data, scene.seconds, False, True)
    check("429" in str(found["answers"]) or found["closed"], "the rate is limited", found)


QUOTA = 32 << 20


@attack("H7", "parts of uploads that come to nothing fill no disk", alone=True,
        environment={"MARTLET_LIMITS_MEDIA_BYTES_PER_USER": str(QUOTA)})
async def wasted_uploads(scene):
    def stored(number):
        chunks = (pathlib.Path(scene.cluster.directory) / f"node{number}/media/chunks").glob("*/*")
        return sum(path.stat().st_size for path in chunks if path.exists())

    def waste(user, checksum):
        """Parts until one is refused for good: one byte behind a long chunk, or 1 MB that is not what its checksum says."""
        headers = {"Authorization": f"Bearer {scene.cluster.token(user)}", "Tus-Resumable": "1.0.0",
                   "Content-Type": "application/offset+octet-stream"}
        connection = http.client.HTTPConnection("127.0.0.1", scene.cluster.client_port(1), timeout=30)

        def ask(method, path, body=None, **more):
            connection.request(method, path, body, {**headers, **{k.replace("_", "-"): v for k, v in more.items()}})
            response = connection.getresponse()
            response.read()
            return response
        place = ask("POST", "/v1/media/uploads", Upload_Length=str(2 << 20)).getheader("Location")
        offset = 0
        for number in range(1_000):
            if checksum:
                body = number.to_bytes(4) + bytes((1 << 20) - 4)
                more = {"Upload_Checksum": f"sha1 {base64.b64encode(bytes(20)).decode()}"}
            else:
                body, more = bytes(800_000) if number == 0 else b"x", {}
            status = ask("PATCH", place, body, Upload_Offset=str(offset), **more).status
            if status == 507:
                return number
            if status == 204:
                offset += len(body)
            elif status != 460:
                equal(status, 429, "otherwise it is only too fast")
        return None

    for user, checksum in (("mallory", False), ("oscar", True)):
        parts = await asyncio.to_thread(waste, user, checksum)
        check(parts is not None, f"{user}'s parts are refused in the end", parts)
    disks = {number: stored(number) >> 20 for number in scene.cluster.numbers}
    check(max(disks.values()) < 2 * 1.6 * (QUOTA >> 20), "two users have not much more on any disk than they may", disks)
