"""Reads and writes the heads of HTTP/1.1 messages."""

import asyncio
import dataclasses

Headers = list[tuple[str, str]]


@dataclasses.dataclass
class Head:
    """A request line or status line, and the headers with their names in lower case."""

    line: str
    headers: Headers

    @classmethod
    async def read(cls, reader: asyncio.StreamReader) -> "Head":
        line, *rest = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")[:-2]
        fields = (each.partition(":") for each in rest)
        return cls(line, [(name.lower(), value.strip()) for name, _, value in fields])

    def get(self, wanted: str) -> str:
        return ", ".join(value for name, value in self.headers if name == wanted)

    def without(self, *names: str) -> Headers:
        return [(name, value) for name, value in self.headers if name not in names]

    def encode(self) -> bytes:
        lines = [self.line, *(f"{name}: {value}" for name, value in self.headers), "", ""]
        return "\r\n".join(lines).encode("latin-1")


def response(request: Head, status: str, headers: Headers, body: bytes) -> bytes:
    """A complete response, after which the connection closes."""
    head = Head(f"HTTP/1.1 {status}", [*headers, ("content-length", str(len(body))), ("connection", "close")])
    has_body = not request.line.startswith("HEAD ") and not status.startswith("304")
    return head.encode() + (body if has_body else b"")
