"""100,000 requests and frames whose numbers nobody expects, on every route: no node exits, and no answer is 5xx.

Cursors carry the checksum that the server wants, message ids have the right layout, and bodies are valid JSON, so that
the values get past the checks and as far as a leader. The seed is printed; the same seed asks the same.

    Tests/process/run hostile_values [--requests 100000] [--seed N]

It is one of the attacks of `Tests/process/run hostile` too.
"""

import argparse
import asyncio
import base64
import json
import os
import random
import struct
import time

from attacks import attack
from checks import Failed, check, equal, figures, main, say
from client import Client
from cluster import Cluster

NUMBERS = [0, 1, 2, 9, 10, 11, 30, 31, 127, 2**16, 2**31 - 1, 2**31, 2**32, 2**47, 2**48 - 1, 2**48, 2**52, 2**53 - 1,
           2**53, 2**53 + 1, 2**62, 2**63 - 1, 2**63, 2**64 - 2, 2**64 - 1]
TEXTS = ["", "0", "x", "é", "e\u0301", "\u0000", "K", "\u212a", "😀" * 17, "a" * 65, "../..", "%00", "\ufeff",
         "1" * 400]
CONNECTIONS = 12
# Frames between two questions whether the server still answers.
BATCH = 32


# What a client could build from any cursor it was given.

def varint(number):
    data = bytearray()
    while number >= 0x80:
        data.append(number & 0x7F | 0x80)
        number >>= 7
    data.append(number)
    return bytes(data)


def time_field(milliseconds):
    return varint((milliseconds << 1 ^ milliseconds >> 63) & (2**64 - 1))


def seal(kind, fields):
    data = bytes([kind]) + fields
    total = 2_166_136_261
    for byte in data:
        total = (total ^ byte) * 16_777_619 & 0xFFFF_FFFF
    data += struct.pack("<H", (total ^ total >> 16) & 0xFFFF)
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Values:
    """Chance, and the things that exist in the cluster under attack."""

    def __init__(self, seed, conversations, groups, messages, users):
        self.random = random.Random(seed)
        self.conversations, self.groups, self.messages, self.users = conversations, groups, messages, users

    def pick(self, values):
        return self.random.choice(values)

    def number(self):
        if self.random.random() < 0.8:
            return self.pick(NUMBERS)
        return self.random.getrandbits(self.random.randrange(1, 65))

    def json_number(self):
        """Also what is no integer, or none that 64 bits hold."""
        return self.pick([self.number(), -self.number(), 1.5, 1e300, -1e300, 2**64, 10**30, None, "7", True])

    def identity(self, known):
        if self.random.random() < 0.85:
            return self.pick(known)
        return self.pick(["0" * 8 + "-0000-0000-0000-" + "0" * 12, "f" * 8 + "-ffff-ffff-ffff-" + "f" * 12, "x"])

    def conversation(self):
        return self.identity(self.conversations)

    def message(self):
        """A message's id with another seq, another conversation's bits, or bits that no id has."""
        number = int(self.pick(self.messages).replace("-", ""), 16)
        chance = self.random.random()
        if chance < 0.6:
            seq = self.number() & 2**48 - 1
            number = number & ~(2**62 - 1) | seq << 14
        elif chance < 0.9:
            number ^= 1 << self.random.randrange(128)
        text = f"{number:032x}"
        return "-".join((text[:8], text[8:12], text[12:16], text[16:20], text[20:]))

    def raw_identity(self):
        identity = self.pick(self.conversations)
        return bytes.fromhex(identity.replace("-", ""))

    def text_field(self):
        text = self.pick(TEXTS + self.users).encode()
        return varint(len(text)) + text

    def cursor(self, kind):
        if self.random.random() < 0.05:
            return seal(kind, self.random.randbytes(self.random.randrange(40)))
        if kind == 0xA1:
            count = self.pick([0, 1, 1, 2, 5])
            marks = b"".join(self.raw_identity() + varint(self.number()) + varint(self.number()) for _ in range(count))
            claimed = count if self.random.random() < 0.95 else self.number()
            return seal(kind, varint(self.number()) + varint(claimed) + marks)
        if kind == 0xA2:
            return seal(kind, varint(self.number()))
        if kind == 0xA3:
            at = self.pick([0, 1, -1, -2**63, 2**63 - 1, 2**53])
            return seal(kind, bytes([self.pick([0, 1, 1, 2])]) + time_field(at) + self.raw_identity())
        if kind == 0xAD:
            return seal(kind, self.raw_identity() + varint(self.number()))
        return seal(kind, self.text_field())


def requests(values):
    """Each route with its hostile values: a function that makes one request of it."""
    v = values

    def history():
        parts = [f"order={v.pick(['asc', 'desc'])}", f"limit={v.pick([1, 2, 50, 100])}"]
        if v.random.random() < 0.7:
            parts.append(f"cursor={v.cursor(0xA2)}")
        else:
            parts.append(f"around={v.pick([v.number(), v.message()])}")
        if v.random.random() < 0.2:
            parts += ["stale_ok=1", f"min_seq={v.number()}"]
        if v.random.random() < 0.2:
            parts.append("proof=1")
        return "GET", f"/v1/conversations/{v.conversation()}/messages?{'&'.join(parts)}", None

    def send():
        body = {"client_message_id": v.pick(["h", "é", "e\u0301"]) + str(v.random.getrandbits(40)),
                "recipient_type": "user", "recipient_id": v.pick(v.users), "message_type": "text",
                "content": v.pick(TEXTS) or "x", "timestamp": v.json_number()}
        if v.random.random() < 0.5:
            body["reply_to"] = v.message()
        if v.random.random() < 0.5:
            body["expires_in_ms"] = v.json_number()
        return "POST", "/v1/messages", body

    def group_settings():
        return "PATCH", f"/v1/groups/{v.identity(v.groups)}", {
            "settings": {"history": v.pick(["last", "all", "none"]), "history_last": v.json_number()}}

    def keys():
        return "PUT", "/v1/users/me/devices/phone/keys", {
            "identity_key": "aWQ=", "signed_prekey": {
                "key_id": v.json_number(), "public_key": "c3A=", "signature": "c2ln"},
            "one_time_prekeys": [{"key_id": v.json_number(), "public_key": "b3Q="}]}

    def quiet_hours():
        hours = [v.pick(["00:00", "23:59", "24:00", "-1:00", "é:00", "99:99"]) for _ in range(2)]
        return "PATCH", "/v1/users/me/settings", {
            "quiet_hours": {"start": hours[0], "end": hours[1], "time_zone": v.pick(["UTC", "Europe/Berlin", "x"])}}

    return [
        (30, history), (6, send), (1, group_settings), (1, keys), (1, quiet_hours),
        (6, lambda: ("GET", f"/v1/conversations?limit={v.pick([1, 2, 100])}&cursor={v.cursor(0xA3)}", None)),
        (4, lambda: ("GET", f"/v1/poll?device=poll{v.random.randrange(4)}&wait_ms=0&cursor={v.cursor(0xA1)}", None)),
        (1, lambda: ("GET", f"/v1/users/me/export?cursor={v.cursor(0xAD)}", None)),
        (3, lambda: ("GET", f"/v1/users/me/blocks?limit={v.pick([1, 100])}&cursor={v.cursor(0xA4)}", None)),
        (4, lambda: ("GET", f"/v1/groups/{v.identity(v.groups)}/members?limit=1&cursor={v.cursor(0xB1)}", None)),
        (1, lambda: ("GET", f"/v1/groups/{v.identity(v.groups)}/requests?limit=1&cursor={v.cursor(0xB1)}", None)),
        (4, lambda: ("GET", f"/v1/messages/{v.message()}/info", None)),
        (6, lambda: ("POST", f"/v1/messages/{v.message()}/status",
                     {"status": v.pick(["read", "delivered"]), "timestamp": v.json_number()})),
        (2, lambda: ("PATCH", f"/v1/messages/{v.message()}", {"content": v.pick(TEXTS) or "x"})),
        (2, lambda: ("PUT", f"/v1/messages/{v.message()}/reaction", {"emoji": v.pick(TEXTS) or "x"})),
        (1, lambda: ("DELETE", f"/v1/messages/{v.message()}?for=me", None)),
        (1, lambda: ("DELETE", f"/v1/conversations/{v.conversation()}?up_to_seq={v.number()}", None)),
        (3, lambda: ("PATCH", f"/v1/conversations/{v.conversation()}/settings", {
            v.pick(["muted_until", "disappearing_ms"]): v.json_number()})),
        (1, lambda: ("POST", f"/v1/groups/{v.identity(v.groups)}/invites", {
            v.pick(["expires_in_ms", "uses_max"]): v.json_number()})),
        (1, lambda: ("POST", "/v1/presence", {"user_ids": [v.pick(TEXTS + v.users)]})),
    ]


def frame(values):
    """One frame of a WebSocket."""
    v = values
    kind = v.random.randrange(8)
    conversation = v.conversation()
    if kind < 2:
        return {"type": "status", "status": v.pick(["read", "delivered"]), "conversation_id": conversation,
                "up_to_seq": v.json_number()}
    if kind == 2:
        return {"type": "status", "status": "read", "message_id": v.message()}
    if kind < 6:
        body = {"type": "history", "conversation_id": conversation, "limit": v.pick([1, 2, 50]),
                "order": v.pick(["asc", "desc"])}
        body[v.pick(["before", "min_seq", "around"])] = v.json_number()
        if v.random.random() < 0.3:
            body["cursor"] = v.cursor(0xA2)
        return body
    if kind == 6:
        return {"type": "typing", "conversation_id": conversation, "state": "started"}
    return {"type": "send", "client_message_id": f"w{v.random.getrandbits(48)}", "recipient_type": "user",
            "recipient_id": v.pick(v.users), "message_type": "text", "content": "x", "timestamp": v.json_number(),
            "expires_in_ms": v.json_number()}


class Caller:
    """A plain HTTP/1.1 client: 100,000 answers in a minute or two."""

    def __init__(self, cluster, token):
        self.cluster, self.token = cluster, token
        self.counts = {}

    async def work(self, node, make, count):
        """Asks `count` times, one request after the other."""
        reader = writer = None
        for _ in range(count):
            if writer is None:
                reader, writer = await asyncio.open_connection("127.0.0.1", self.cluster.client_port(node))
            request = make()
            try:
                writer.write(self.encode(*request))
                status, body, stays = await asyncio.wait_for(self.answer(reader), 30)
            except (OSError, EOFError, TimeoutError) as error:
                raise Failed(f"node {node} does not answer {request!r}: {error!r}") from None
            self.counts[status] = self.counts.get(status, 0) + 1
            if status >= 500:
                raise Failed(f"node {node} answers {request!r} with {status} {body[:300]!r}")
            if not stays:
                writer.close()
                writer = None
        if writer:
            writer.close()

    def encode(self, method, path, body):
        data = b"" if body is None else json.dumps(body).encode()
        head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {self.token}\r\n"
        return f"{head}Content-Length: {len(data)}\r\n\r\n".encode() + data

    async def answer(self, reader):
        head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
        length = int(head.split("content-length:", 1)[1].split("\r\n", 1)[0])
        return int(head.split(" ", 2)[1]), await reader.readexactly(length), "connection: close" not in head


async def frames(cluster, node, values, count):
    """Frames over one WebSocket; after each batch the server must still answer."""
    refused = 0
    async with Client(cluster, "alice", node, f"ws{node}", token=cluster.token("alice", scope="server")) as client:
        for start in range(0, count, BATCH):
            for _ in range(min(BATCH, count - start)):
                await client.write(frame(values))
            await client.ask({"type": "ping"})
            for answer in client.frames:
                if answer["type"] == "error":
                    refused += 1
                    if answer["status"] >= 500:
                        raise Failed(f"node {node} answers a frame with {answer!r}")
            client.frames.clear()
    return refused


async def prepare(cluster):
    """Two users, a direct conversation of thirty messages, a group; what exists."""
    backend = cluster.token("alice", scope="server")
    for user in ("bob", "carol"):
        await cluster.rest(1, "PUT", f"/v1/users/{user}", token=backend)
    messages, conversations = [], []
    for number in range(30):
        answer = await cluster.rest(1 + number % 3, "POST", "/v1/messages", {
            "client_message_id": f"first{number}", "recipient_type": "user", "recipient_id": "bob",
            "message_type": "text", "content": f"message {number}"}, token=backend)
        if answer.status != 201:
            raise Failed(f"message {number + 1}: {answer!r}")
        messages.append(answer.json["message_id"])
        conversations = [answer.json["conversation_id"]]
    group = await cluster.rest(2, "POST", "/v1/groups", {"name": "g", "member_ids": ["bob", "carol"]}, token=backend)
    groups = [group.json["group_id"]]
    await cluster.rest(1, "GET", "/v1/poll?device=phone&wait_ms=0", token=backend)
    return conversations + groups, groups, messages, ["alice", "bob", "carol"]


async def ask_all(cluster, total, seed):
    """Runs the attack on a cluster that is up."""
    things = await prepare(cluster)
    say(f"seed {seed}, {total} requests and frames")
    pids = [cluster.pid(n) for n in cluster.numbers]
    values = Values(seed, *things)
    # The two that took a whole cluster down, as they were reported.
    conversation = things[0][0]
    for path in (f"/v1/conversations/{conversation}/messages?order=asc&cursor=on8jqQ",
                 f"/v1/conversations/{conversation}/messages?order=asc&cursor=ov___________wH4ew",
                 "/v1/poll?device=x&wait_ms=0&cursor=of___________wEAY-s"):
        try:
            answer = await cluster.rest(1, "GET", path, user="alice")
        except OSError as error:
            raise Failed(f"GET {path}: {error!r}") from None
        if answer.status >= 500:
            raise Failed(f"GET {path}: {answer!r}")
    check([cluster.pid(n) for n in cluster.numbers] == pids, "the cursors that once ended every leader end none")
    caller = Caller(cluster, cluster.token("alice", scope="server"))
    weighted = [make for weight, make in requests(values) for _ in range(weight)]
    started = time.monotonic()
    by_frames = total // 5
    each = (total - by_frames) // CONNECTIONS
    results = await asyncio.gather(
        *(caller.work(1 + place % 3, lambda: values.pick(weighted)(), each) for place in range(CONNECTIONS)),
        *(frames(cluster, n, values, by_frames // 3) for n in cluster.numbers))
    say(f"answers by status: {dict(sorted(caller.counts.items()))}, frames refused: {sum(results[CONNECTIONS:])}")
    check(caller.counts.get(200, 0) > total // 10, "many of them got past the checks")
    equal([cluster.pid(n) for n in cluster.numbers], pids, "no node has exited")
    await cluster.ready(*cluster.numbers)
    found = [await cluster.history(n, conversation, "bob") for n in cluster.numbers]
    check(found[0] == found[1] == found[2], "the conversation is the same on all nodes")
    figures("hostile_values", requests=total, seed=seed, seconds=round(time.monotonic() - started, 1))


@attack("H1", "hostile numbers in cursors, ids and bodies end no node", alone=True, measured=False)
async def hostile_numbers(scene):
    await ask_all(scene.cluster, int(20_000 * scene.seconds), random.getrandbits(32))


async def test():
    parser = argparse.ArgumentParser()
    parser.add_argument("--requests", type=int, default=100_000)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    options = parser.parse_args()
    async with Cluster(3).running() as cluster:
        await ask_all(cluster, options.requests, options.seed)


if __name__ == "__main__":
    main(test, 900)
