"""Builds requests from the operations of the OpenAPI document, and sends many of them at once."""

import asyncio
import contextlib
import dataclasses
import http.client
import json
import re
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import quote, urlencode

import yaml

from checks import poll
from cluster import ROOT, Answer

DOCUMENT = yaml.load((ROOT / "Sources/Adapters/Gateway/Documents/openapi.yaml").read_text(), yaml.CSafeLoader)
OPERATIONS = {
    operation["operationId"]: (method.upper(), path)
    for path, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
    if method != "parameters"
}
# The default pool is too small for requests that mostly wait.
THREADS = ThreadPoolExecutor(64)
STREAM_SECONDS = 3


@dataclasses.dataclass
class Request:
    """Awaiting it retries until it succeeds, and returns the response's JSON."""

    operation: str
    method: str
    target: str
    headers: dict[str, str]
    port: int
    body: bytes | None = None

    def __await__(self) -> Any:
        return (yield from self.succeed().__await__()).json

    async def succeed(self) -> Answer:
        answer = await self.settle()
        assert answer.status < 400, (self.operation, answer)
        return answer

    async def settle(self) -> Answer:
        """The first response that is neither a temporary error nor partial."""

        async def probe() -> Answer:
            answer = await self.send()
            assert answer.status not in (429, 503, 504) and not is_partial(answer), answer
            return answer

        return await poll(self.operation, 60, probe, every=0.3)

    async def send(self, port: int | None = None) -> Answer:
        return await asyncio.get_running_loop().run_in_executor(THREADS, self._exchange, port or self.port)

    def _exchange(self, port: int) -> Answer:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
            connection.request(self.method, self.target, self.body, self.headers)
            socket, response = connection.sock, connection.getresponse()
            if response.headers.get_content_type() == "text/event-stream":
                socket.settimeout(STREAM_SECONDS)
                answer = Answer(response.status, catch_up(response))
            else:
                answer = Answer(response.status, response.read())
            answer.headers = response.headers
            return answer


def catch_up(stream: http.client.HTTPResponse) -> bytes:
    """The events up to `sync_done`, in the form of a poll's response. They are partial if it does not arrive."""
    events = []
    with contextlib.suppress(TimeoutError), stream:
        for line in stream:
            if line.startswith(b"data:"):
                events.append(json.loads(line.removeprefix(b"data:")))
                if events[-1]["type"] == "sync_done":
                    return json.dumps({"events": events}).encode()
    return json.dumps({"events": events, "partial": True}).encode()


def is_partial(answer: Answer) -> bool:
    return isinstance(answer.json, dict) and answer.json.get("partial") is True


class Caller:
    """`caller.editMessage(id, content="Hi")` builds a request. Keywords form its body, or else its query."""

    def __init__(self, port: int, address: str, session: dict[str, str] | None = None) -> None:
        self.port, self.session = port, session or {}
        self.id, self.device = self.session.get("user_id"), self.session.get("device_id")
        self.headers = {"X-Forwarded-For": address}
        if session:
            self.headers["Authorization"] = "Bearer " + session["token"]

    def __getattr__(self, operation: str) -> Any:
        if operation not in OPERATIONS:
            raise AttributeError(f"the OpenAPI document has no operation {operation}")
        method, path = OPERATIONS[operation]

        def build(*parts: str, headers: dict | None = None, body: bytes | None = None, **fields: Any) -> Request:
            target = re.sub(r"\{\w+\}", "{}", path).format(*(quote(part, safe="") for part in parts))
            headers = self.headers | (headers or {})
            if fields and "requestBody" in DOCUMENT["paths"][path][method.lower()]:
                body, headers["Content-Type"] = json.dumps(fields).encode(), "application/json"
            elif fields:
                target += "?" + urlencode(fields)
            return Request(operation, method, target, headers, self.port, body)

        return build
