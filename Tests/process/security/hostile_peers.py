"""H3, H4, H5: who has a dead node's address, who floods the peer port, and texts too long for the links between nodes."""

import asyncio
import contextlib
import json
import pathlib
import time

from attacks import attack
from checks import Failed, check, equal, poll, say
from client import Client, fresh_id, send_frame
from cluster import martlet
from flood import flood

# The longest text that a message may have.
LONG = "\N{BIRD}" * 65_536


def peer_port(cluster, number):
    return cluster.base_port + 10 * number + 1


def output_of(cluster, number):
    return (pathlib.Path(cluster.directory) / f"node{number}" / "output.txt").read_text(errors="replace")


@contextlib.asynccontextmanager
async def stranger(port, answers):
    """Listens at a node's peer port and gives each connection the next of the answers; counts the connections."""
    count = 0

    async def serve(reader, writer):
        nonlocal count
        answer = answers[count % len(answers)]
        count += 1
        with contextlib.suppress(OSError):
            await reader.read(1)
            writer.write(answer)
            await writer.drain()
            await asyncio.sleep(0.2)
            writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", port)
    try:
        yield lambda: count
    finally:
        server.close()


@attack("H5", "a stranger at a dead node's port cannot fence the others off", alone=True, measured=False)
async def refusals_from_a_dead_nodes_port(scene):
    cluster = scene.cluster
    await cluster.kill(3)
    pids = {number: cluster.pid(number) for number in (1, 2)}
    # Every refusal there is: "you have left" is 02 00 00 00 05 02, "a newer process is known" 03, and so on.
    refusals = [bytes([2, 0, 0, 0, 5, code]) for code in (2, 3, 7, 1, 4, 5, 6, 8)]
    async with stranger(peer_port(cluster, 3), refusals) as connections:
        async def heard():
            return connections() >= 3 * len(refusals)
        # Both dial once a second, and "two processes with one identity" has to be heard for three.
        await poll("the others dial the stranger again and again", 60, heard)
        equal({n: cluster.pid(n) for n in pids}, pids, "nodes 1 and 2 are the same processes as before")
        await cluster.ready(1, 2, seconds=10)
        say("ok   and they are ready")
        await cluster.kill(1)
        await cluster.start(1)
        await cluster.ready(1, 2)
        say("ok   a node starts while the stranger is at a seed's address")
    await cluster.start(3)
    await cluster.ready(1, 2, 3)
    say("ok   the real node 3 is taken back")


@attack("H4", "pages of the longest texts reach every node's clients", alone=True, measured=False)
async def pages_of_long_texts(scene):
    cluster = scene.cluster
    token = cluster.token("backend", scope="server")
    for user in ("ada", "bob"):
        async with Client(cluster, user, 1):
            pass
    conversation = None
    for number in range(100):
        body = {**send_frame("bob", LONG, f"long-{number}"), "sender_id": "ada"}
        answer = await cluster.rest(1 + number % 3, "POST", "/v1/messages", body, token=token, seconds=30)
        if answer.status != 201:
            raise Failed(f"long text {number}: {answer!r}")
        conversation = answer.json["conversation_id"]
    for number in cluster.numbers:
        for order in ("asc", "desc"):
            seqs, cursor, slowest = [], "", 0.0
            while True:
                path = f"/v1/conversations/{conversation}/messages?order={order}&limit=100{cursor}"
                started = time.monotonic()
                answer = await cluster.rest(number, "GET", path, user="ada", seconds=20)
                slowest = max(slowest, time.monotonic() - started)
                if answer.status != 200 or len(answer.text.encode()) > 1_000_000:
                    raise Failed(f"a page of node {number}: {answer.status}, {len(answer.text.encode())} bytes")
                seqs += [m["seq"] for m in answer.json["messages"]]
                if not answer.json["has_more"]:
                    break
                cursor = f"&cursor={answer.json['next_cursor']}"
            expected = list(range(1, 101))
            equal(seqs if order == "asc" else seqs[::-1], expected,
                  f"node {number} pages through all, {order}; the slowest page took {slowest * 1000:.0f} ms")
        # A new device gets what no device of its user has acknowledged.
        async with Client(cluster, "bob", number, device=f"phone{number}") as device:
            await device.sync_done(60)
            equal([m["seq"] for m in device.messages()], list(range(1, 101)), f"a device catches up on node {number}")
            page = await device.ask({"type": "history", "conversation_id": conversation, "limit": 100})
            check(page["next_cursor"] and len(json.dumps(page, ensure_ascii=False).encode()) <= 1_000_000,
                  "and its history comes in pages, too")
    logs = "".join(output_of(cluster, n) for n in cluster.numbers)
    check("Peer stalled" not in logs, "no link between nodes was closed for it")


@attack("H2", "strangers at the peer port keep no peer out")
async def strangers_at_the_peer_port(scene):
    port = peer_port(scene.cluster, 1)
    # Nothing, noise, half a hello, and a length that is never filled.
    for data in (b"", bytes(range(256)) * 256, bytes([100, 0, 0, 0, 1, 2]), bytes([255, 255, 255, 0]) + bytes(1 << 20)):
        # Some wait for seconds until the kernel asks the node again to accept them.
        found = await scene.apart(flood, port, 900, data, scene.seconds)
        # The others still have time to prove themselves (128 at most), or wait until the node accepts them.
        check(found["closed"] >= 600, f"most of 900 connections with {data[:6].hex() or 'nothing'} are closed", found)


class Constant:
    """A client that sends all the time and does not care for `draining`."""

    def __init__(self, cluster, number, node):
        self.client = Client(cluster, f"user{number}", node)
        self.accepted = {}
        self.open = {}
        self.refused = []

    async def run(self, recipient):
        number = 0
        while self.client.close_code is None:
            number += 1
            name = fresh_id()
            self.open[name] = None
            try:
                await self.client.write({**send_frame(recipient, f"{number}", name), "ref": name})
            except Exception:
                break
            await asyncio.sleep(0.02)

    def settle(self):
        """What became of every send that was read."""
        for frame in self.client.frames:
            if frame.get("ref") in self.open:
                del self.open[frame["ref"]]
                if frame["type"] == "sent":
                    self.accepted[frame["client_message_id"]] = frame
                else:
                    self.refused.append(frame)


@attack("H3", "a node that leaves answers what it accepted and closes with 4000", alone=True, nodes=4, measured=False)
async def clients_of_a_node_that_leaves(scene):
    cluster = scene.cluster
    async with Client(cluster, "target", 1):
        pass
    senders = [Constant(cluster, number, 4) for number in range(10)]
    for sender in senders:
        await sender.client.open()
    tasks = [asyncio.create_task(sender.run("target")) for sender in senders]
    async def busy():
        return all(len(sender.client.frames) > 20 for sender in senders)
    await poll("ten clients send", 30, busy)
    result = martlet("decommission", "4", "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}")
    equal(result.returncode, 0, f"the order is accepted {result.stderr}")
    async def left():
        view = await cluster.admin(1, "/cluster")
        return [m for m in view["members"] if m["number"] == 4 and m["state"] == "left"]
    await poll("node 4 has left", 60, left)
    codes = await asyncio.gather(*(sender.client.closed(15) for sender in senders))
    equal(codes, [4000] * 10, "its clients are told to go within 15 s")
    await asyncio.gather(*tasks)
    for sender in senders:
        sender.settle()
    refused = {frame.get("code") for sender in senders for frame in sender.refused}
    check(refused <= {"rate_limited"}, "no send is refused or in doubt", refused)
    # What is open was never read by the node: its answers come in order, so nothing behind it was answered.
    for sender in senders:
        names = list(sender.accepted)
        if len(names) < 20:
            raise Failed(f"{sender.client.user} sent only {len(names)} messages")
        conversation = sender.accepted[names[-1]]["conversation_id"]
        stored = await cluster.history(1, conversation, sender.client.user)
        stored = {m["client_message_id"] for m in stored}
        lost, silent = set(names) - stored, stored - set(names)
        if lost or silent:
            raise Failed(f"{sender.client.user}: {len(lost)} lost, {len(silent)} stored without an answer")
    say("ok   every message that is stored was answered, and every answered one is stored")
