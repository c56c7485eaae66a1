"""Conversations that send at a fixed rate whatever the cluster does, and record when each message arrives."""

import asyncio
import contextlib
import itertools
import json
import math
import random
import socket
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import WebSocketException

from checks import poll
from client import send_frame
from routed_cluster import CLIENT, PATIENCE, Json, Node, RoutedCluster

PING_SECONDS = 5


@contextlib.asynccontextmanager
async def connection_to(node: Node, user: str) -> AsyncIterator[ClientConnection]:
    with node.cluster.network.socket(kind=socket.SOCK_STREAM) as stream:
        stream.setblocking(False)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await asyncio.get_running_loop().sock_connect(stream, (node.address, CLIENT))
        url = f"ws://{node.address}:{CLIENT}/v1/ws?device=phone&access_token={node.cluster.token(user)}"
        connection = await connect(url, sock=stream.dup(), compression=None, ping_interval=None, open_timeout=PATIENCE)
    try:
        yield connection
    finally:
        # Like the SDKs, do not wait for a sick node's closing handshake.
        connection.transport.abort()


@dataclass
class Message:
    recipient: str
    # The nodes to which the sender and the recipient connected first.
    homes: set[Node]
    sent_at: float
    seconds: float = math.inf
    seq: int | None = None


class Phone:
    """Does only what released clients do: it repeats failed sends, and moves when it is told to or disconnected."""

    def __init__(self, traffic: "Traffic", user: str, home: Node) -> None:
        self.traffic, self.user = traffic, user
        self.home = self.node = home
        self.unconfirmed: dict[str, Json] = {}
        self.outgoing: asyncio.Queue[Json] = asyncio.Queue()
        self.has_synced = False
        self.last_seq = 0

    def send(self, recipient: str, name: str) -> None:
        self.unconfirmed[name] = send_frame(recipient, name, name, ref=name)
        self._attempt(name)

    def _attempt(self, name: str | None) -> None:
        if name in self.unconfirmed:
            self.outgoing.put_nowait(self.unconfirmed[name])

    async def run(self) -> None:
        while True:
            others, offered = self.node.cluster.without(self.node), []
            try:
                async with connection_to(self.node, self.user) as connection:
                    offered = await self._converse(connection)
            except (OSError, WebSocketException):
                await asyncio.sleep(0.1)
            self.node = random.choice([node for node in others if node.url in offered] or others)

    async def _converse(self, connection: ClientConnection) -> list[str]:
        """Returns the addresses of the `draining` frame."""
        self.outgoing = asyncio.Queue()
        for name in self.unconfirmed:
            self._attempt(name)
        writer = asyncio.create_task(self._write(connection))
        try:
            while (frame := json.loads(await connection.recv()))["type"] != "draining":
                self._receive(frame)
            return frame["reconnect_to"]
        finally:
            writer.cancel()

    async def _write(self, connection: ClientConnection) -> None:
        with contextlib.suppress(WebSocketException):
            while True:
                frame = {"type": "ping"}
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(PING_SECONDS):
                        frame = await self.outgoing.get()
                await connection.send(json.dumps(frame))

    def _receive(self, frame: Json) -> None:
        match frame["type"]:
            case "sync_done":
                self.has_synced = True
            case "sent":
                self.unconfirmed.pop(frame["ref"], None)
            case "error":
                pause = frame.get("retry_after_ms", 500) / 1000
                asyncio.get_running_loop().call_later(pause, self._attempt, frame.get("ref"))
            case "message" if frame["sender_id"] != self.user:
                self._record(self.traffic.messages[int(frame["content"])], frame["seq"])
                self.outgoing.put_nowait({"type": "status", "status": "delivered", "message_id": frame["message_id"]})

    def _record(self, message: Message, seq: int) -> None:
        if message.seq is None:
            message.seq, message.seconds = seq, time.monotonic() - message.sent_at
        if message.seq != seq:
            self.traffic.violations.append(f"{self.user} got one message as seq {message.seq} and {seq}")
        if seq > self.last_seq + 1:
            self.traffic.violations.append(f"{self.user} got seq {seq} after {self.last_seq}")
        self.last_seq = max(self.last_seq, seq)


class Traffic:
    def __init__(self, homes: list[Node], conversations: int) -> None:
        self.messages: list[Message] = []
        self.violations: list[str] = []
        routes = itertools.islice(itertools.cycle(itertools.product(homes, homes)), conversations)
        self.pairs = [(Phone(self, f"from{n}", a), Phone(self, f"to{n}", b)) for n, (a, b) in enumerate(routes)]
        self.phones = list(itertools.chain(*self.pairs))

    async def send_forever(self, rate: float) -> None:
        for sender, recipient in itertools.cycle(self.pairs):
            sender.send(recipient.user, str(len(self.messages)))
            self.messages.append(Message(recipient.user, {sender.home, recipient.home}, time.monotonic()))
            await asyncio.sleep(self.messages[0].sent_at + len(self.messages) / rate - time.monotonic())

    async def connects(self) -> None:
        async def probe() -> bool:
            return all(phone.has_synced for phone in self.phones)

        await poll("all clients connect", PATIENCE, probe)

    async def delivers(self) -> None:
        """Waits for all messages so far, and for a new one in every conversation."""
        count = len(self.messages) + len(self.pairs)

        async def probe() -> bool:
            stuck = {message.recipient for message in self.messages[:count] if message.seq is None}
            assert not stuck, f"{len(stuck)} of {len(self.pairs)} conversations are stuck"
            return len(self.messages) >= count

        await poll("every conversation delivers", PATIENCE, probe)
        assert not self.violations, self.violations


@contextlib.asynccontextmanager
async def steady_traffic(
    cluster: RoutedCluster, conversations: int = 27, rate: float = 20, homes: list[Node] | None = None
) -> AsyncIterator[Traffic]:
    """The conversations start out between all pairs of `homes`, which are by default all nodes."""
    traffic = Traffic(homes or cluster.nodes, conversations)
    tasks = [asyncio.create_task(phone.run()) for phone in traffic.phones]
    try:
        await traffic.connects()
        tasks.append(asyncio.create_task(traffic.send_forever(rate)))
        await traffic.delivers()
        yield traffic
    finally:
        for task in tasks:
            task.cancel()
        for outcome in await asyncio.gather(*tasks, return_exceptions=True):
            if isinstance(outcome, Exception):
                raise outcome
