"""A proxy that makes a node look overloaded, with the server's rule for the sends of one WebSocket."""

import asyncio
import collections
import dataclasses
import json
import time

from checks import poll
from http_proxy import HTTPProxy, Request, Response, WebSocket, json_page, without_nodes

OVERLOADED = {"code": "overloaded", "message": "too busy", "retry_after_ms": 500}
UNKNOWN = {"code": "unknown", "message": "no response", "retry_after_ms": 500}
QUEUE_SECONDS = 0.3
RULE_SECONDS = 10


@dataclasses.dataclass
class Refused:
    """The refused sends of one connection to one recipient, oldest first."""

    ids: list[str] = dataclasses.field(default_factory=list)
    retried_at: float = 0


class OverloadProxy(HTTPProxy):
    """While `is_overloaded`, it refuses everything. Some sends get `unknown` instead, and are stored."""

    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.is_overloaded = False
        # When each send, by its ID, and each request, by its method and path, arrived.
        self.sends: dict[str, list[float]] = collections.defaultdict(list)
        self.requests: dict[str, list[float]] = collections.defaultdict(list)
        self.refused_receipts = 0
        # How often the rule ended because the oldest send was not retried in time.
        self.lapses = 0
        self._lanes: dict[tuple[WebSocket, str], Refused] = collections.defaultdict(Refused)
        # One `sent` frame is dropped for each of these IDs.
        self._hidden: list[tuple[WebSocket, str]] = []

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

    async def respond(self, request: Request) -> Response:
        self.requests[f"{request.method} {request.path}"].append(time.monotonic())
        if self.is_overloaded and request.path.startswith("/v1/") and request.target != "/v1/server":
            return json_page(503, {"error": OVERLOADED})
        return await super().respond(request)

    def to_node(self, socket: WebSocket, text: bytes) -> bytes | None:
        frame, error = json.loads(text), None
        if frame.get("type") == "status" and "ref" in frame and self.is_overloaded:
            self.refused_receipts += 1
            error = OVERLOADED
        elif frame.get("type") == "send":
            error = self._judge(frame, self._lanes[socket, frame["recipient_id"]])
        if error:
            names = {name: frame[name] for name in ("ref", "client_message_id") if name in frame}
            refusal = {"type": "error", "status": 504 if error is UNKNOWN else 503, **names, **error}
            asyncio.get_running_loop().call_later(QUEUE_SECONDS, socket.send, refusal)
        if error is UNKNOWN:
            self._hidden.append((socket, frame["client_message_id"]))
        return None if error is OVERLOADED else text

    def to_client(self, socket: WebSocket, text: bytes) -> bytes | None:
        frame = json.loads(text)
        if frame.get("type") == "sent" and (socket, frame["client_message_id"]) in self._hidden:
            self._hidden.remove((socket, frame["client_message_id"]))
            return None
        return without_nodes(text)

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
