"""A proxy that makes a node look overloaded, with the server's rule for the sends of one WebSocket."""

import asyncio
import collections
import dataclasses
import json
import struct
import time

from checks import poll
from prefix_proxy import PrefixProxy

OVERLOADED = {"code": "overloaded", "message": "too busy", "retry_after_ms": 500}
UNKNOWN = {"code": "unknown", "message": "no response", "retry_after_ms": 500}
QUEUE_SECONDS = 0.3
RULE_SECONDS = 10
TEXT = 0x81


@dataclasses.dataclass
class Refused:
    """The refused sends of one connection to one recipient, oldest first."""

    ids: list[str] = dataclasses.field(default_factory=list)
    retried_at: float = 0


class OverloadProxy(PrefixProxy):
    """While `is_overloaded`, it refuses everything. Some sends get `unknown` instead, and are stored."""

    def __init__(self, port: int) -> None:
        super().__init__({"": port})
        self.is_overloaded = False
        # When each send, by its ID, and each request, by its method and path, arrived.
        self.sends: dict[str, list[float]] = collections.defaultdict(list)
        self.requests: dict[str, list[float]] = collections.defaultdict(list)
        self.refused_receipts = 0
        # How often the rule ended because the oldest send was not retried in time.
        self.lapses = 0

    async def recover_after(self, seconds: float) -> None:
        """Ends the overload once a client has kept retrying one send or request for this long."""

        async def has_lasted() -> bool:
            return any(times[-1] - times[0] >= seconds for times in [*self.sends.values(), *self.requests.values()])

        await poll(f"a client retries for {seconds} s", seconds + 20, has_lasted)
        self.is_overloaded = False

    def overload(self) -> None:
        self.is_overloaded = True
        self.sends.clear()
        self.requests.clear()

    async def _forward(
        self, method: str, path: str, rest: str, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.requests[f"{method} {path.split('?')[0]}"].append(time.monotonic())
        if self.is_overloaded and path.startswith("/v1/") and path != "/v1/server":
            await refuse_request(method, rest, reader, writer)
        elif "upgrade: websocket" not in rest.lower():
            await super()._forward(method, path, rest, port, reader, writer)
        else:
            node_reader, node_writer = await asyncio.open_connection("127.0.0.1", port)
            node_writer.write(f"{method} {path} {rest}".encode())
            writer.write(await node_reader.readuntil(b"\r\n\r\n"))
            hidden: list[str] = []
            events = asyncio.create_task(pass_events(node_reader, writer, hidden))
            try:
                await self._pass_requests(reader, node_writer, writer, hidden)
            finally:
                events.cancel()
                node_writer.close()

    async def _pass_requests(
        self, reader: asyncio.StreamReader, node: asyncio.StreamWriter, client: asyncio.StreamWriter, hidden: list[str]
    ) -> None:
        lanes: dict[str, Refused] = collections.defaultdict(Refused)

        def refuse(frame: dict, error: dict) -> None:
            names = {name: frame[name] for name in ("ref", "client_message_id") if name in frame}
            text = text_frame({"type": "error", "status": 504 if error is UNKNOWN else 503, **names, **error})
            asyncio.get_running_loop().call_later(QUEUE_SECONDS, client.write, text)

        while True:
            raw, frame = await read_frame(reader)
            if frame.get("type") == "status" and "ref" in frame and self.is_overloaded:
                self.refused_receipts += 1
                refuse(frame, OVERLOADED)
                continue
            error = self._judge(frame, lanes[frame["recipient_id"]]) if frame.get("type") == "send" else None
            if error:
                refuse(frame, error)
            if error is UNKNOWN:
                hidden.append(frame["client_message_id"])
            if error is not OVERLOADED:
                node.write(raw)

    def _judge(self, frame: dict, refused: Refused) -> dict | None:
        """The error for a send, if there is one."""
        name, now = frame["client_message_id"], time.monotonic()
        self.sends[name].append(now)
        if refused.ids and now - refused.retried_at > RULE_SECONDS:
            self.lapses += 1
            refused.ids.clear()
        if name not in refused.ids:
            refused.ids.append(name)
        if name != refused.ids[0]:
            return OVERLOADED
        refused.retried_at = now
        if self.is_overloaded:
            return UNKNOWN if len(self.sends[name]) == 2 else OVERLOADED
        refused.ids.pop(0)
        return None


async def refuse_request(method: str, rest: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    headers = dict(line.lower().split(": ", 1) for line in rest.strip().split("\r\n")[1:])
    await reader.readexactly(int(headers.get("content-length", 0)))
    body = json.dumps({"error": OVERLOADED})
    head = f"HTTP/1.1 503 Busy\r\ncontent-type: application/json\r\ncontent-length: {len(body)}\r\nconnection: close"
    writer.write(f"{head}\r\n\r\n{'' if method == 'HEAD' else body}".encode())


async def pass_events(reader: asyncio.StreamReader, client: asyncio.StreamWriter, hidden: list[str]) -> None:
    """Drops one `sent` for each ID in `hidden`, and the addresses by which a client could avoid the proxy."""
    try:
        while True:
            raw, frame = await read_frame(reader)
            if frame.get("type") == "sent" and frame["client_message_id"] in hidden:
                hidden.remove(frame["client_message_id"])
            else:
                client.write(text_frame(frame | {"nodes": []}) if frame.get("type") == "welcome" else raw)
    except (OSError, asyncio.IncompleteReadError):
        client.close()


async def read_frame(reader: asyncio.StreamReader) -> tuple[bytes, dict]:
    """A WebSocket frame as it came, and its JSON if it is a whole text."""
    head = await reader.readexactly(2)
    extended = await reader.readexactly({126: 2, 127: 8}.get(head[1] & 127, 0))
    mask = await reader.readexactly(4 if head[1] & 128 else 0)
    payload = await reader.readexactly(int.from_bytes(extended, "big") if extended else head[1] & 127)
    text = bytes(byte ^ mask[at % 4] for at, byte in enumerate(payload)) if mask else payload
    return head + extended + mask + payload, json.loads(text) if head[0] == TEXT else {}


def text_frame(frame: dict) -> bytes:
    text = json.dumps(frame, separators=(",", ":")).encode()
    return (bytes([TEXT, len(text)]) if len(text) < 126 else struct.pack("!BBH", TEXT, 126, len(text))) + text
