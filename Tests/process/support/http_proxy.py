"""A reverse proxy for HTTP and WebSockets in front of a node. Subclasses change what passes."""

import asyncio
import contextlib
import dataclasses
import http.client
import io
import json
import struct
import urllib.parse

TEXT, CLOSE = 0x81, 0x88


@dataclasses.dataclass
class Request:
    method: str
    # The path and the query, as they were sent.
    target: str
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def path(self):
        return urllib.parse.unquote(self.target.partition("?")[0])

    @property
    def is_upgrade(self):
        return self.headers.get("upgrade", "").lower() == "websocket"


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes
    # The reader and the writer of the node's connection, if the node has accepted a WebSocket.
    node: tuple | None = None


def page(status, content_type, body, *headers):
    """A response with these further header lines. `body` is text or bytes."""
    lines = "\r\n".join([f"content-type: {content_type}", *headers]).encode()
    return Response(status, parse_headers(lines), body.encode() if isinstance(body, str) else body)


def json_page(status, value, *headers):
    return page(status, "application/json", json.dumps(value), *headers)


def error_page(status, code, message="no"):
    return json_page(status, {"error": {"code": code, "message": message}})


class WebSocket:
    """The client's side of one connection."""

    def __init__(self, writer):
        self.writer = writer

    def send(self, frame):
        self.writer.write(encode_frame(TEXT, encode_json(frame)))

    def close(self, code=None, reason=""):
        """Sends a close frame only if there is a code."""
        if code:
            self.writer.write(encode_frame(CLOSE, struct.pack("!H", code) + reason.encode()))
        self.writer.close()


class HTTPProxy:
    """Listens at `origin`, and forwards to `port` on this host. Its hooks are `respond`, `to_node` and `to_client`.

    Each connection carries one request. Bodies are read whole, so a stream of server-sent events does not pass.
    """

    def __init__(self, port):
        self.port = port
        # The open WebSockets, oldest first.
        self.sockets = []
        self._tasks = set()

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._accept, "127.0.0.1", 0)
        self.origin = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"
        return self

    async def __aexit__(self, *_):
        self._server.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def respond(self, request):
        """Returns the response, or None to close the connection without one."""
        return await forward(request, self.port)

    def to_node(self, socket, text):
        """Gets the bytes of a text frame. Returns those to pass on, or None."""
        return text

    def to_client(self, socket, text):
        """Like `to_node`."""
        return text

    def _accept(self, reader, writer):
        task = asyncio.create_task(self._serve(reader, writer))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _serve(self, reader, writer):
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            (method, target, _), headers = await read_head(reader)
            response = await self.respond(Request(method, target, headers, await read_body(reader, headers)))
            if not response:
                return
            body = response.body if has_body(method, response.status) else None
            writer.write(encode_message(f"HTTP/1.1 {response.status} Proxy", response.headers, body, response.node))
            if response.node:
                await self._relay(reader, writer, *response.node)

    async def _relay(self, reader, writer, node_reader, node_writer):
        socket = WebSocket(writer)
        self.sockets.append(socket)
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(pass_frames(reader, node_writer, socket, self.to_node, is_masked=True))
                group.create_task(pass_frames(node_reader, writer, socket, self.to_client, is_masked=False))
        finally:
            self.sockets.remove(socket)


def without_nodes(text):
    """Removes from a `welcome` frame the addresses by which a client could avoid the proxy."""
    frame = json.loads(text)
    return encode_json(frame | {"nodes": []}) if frame.get("type") == "welcome" else text


async def forward(request, port):
    """The response of the node at this port."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    with contextlib.ExitStack() as stack:
        stack.callback(writer.close)
        is_framed = "content-length" in request.headers or "transfer-encoding" in request.headers
        line = f"{request.method} {request.target} HTTP/1.1"
        writer.write(encode_message(line, request.headers, request.body if is_framed else None, request.is_upgrade))
        (_, status, *_), headers = await read_head(reader)
        response = Response(int(status), headers, b"")
        if response.status == 101:
            response.node = reader, writer
            stack.pop_all()
        elif has_body(request.method, response.status):
            response.body = await read_body(reader, headers)
        return response


def has_body(method, status):
    return method != "HEAD" and status not in (101, 204, 304)


def parse_headers(lines):
    return http.client.parse_headers(io.BytesIO(lines))


async def read_head(reader):
    """The words of the first line, and the headers."""
    line, _, headers = (await reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")
    return line.decode().split(" "), parse_headers(headers)


async def read_body(reader, headers):
    if "transfer-encoding" not in headers:
        return await reader.readexactly(int(headers.get("content-length", 0)))
    chunks = []
    while size := int(await reader.readuntil(b"\r\n"), 16):
        chunks.append((await reader.readexactly(size + 2))[:-2])
    await reader.readuntil(b"\r\n")
    return b"".join(chunks)


def encode_message(line, headers, body, is_upgrade):
    """If `body` is None, the length in `headers` stays, as the response to a HEAD needs."""
    own = {"connection": "upgrade" if is_upgrade else "close"} | ({} if body is None else {"content-length": len(body)})
    kept = [(name, value) for name, value in headers.items() if name.lower() not in (*own, "transfer-encoding")]
    lines = [line, *(f"{name}: {value}" for name, value in [*kept, *own.items()]), "", ""]
    return "\r\n".join(lines).encode("latin-1") + (body or b"")


async def pass_frames(reader, writer, socket, alter, is_masked):
    """Only whole text frames go through `alter`. Closing `writer` ends the other direction too."""
    with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
        while True:
            first_byte, payload = await read_frame(reader)
            if first_byte != TEXT or (payload := alter(socket, payload)) is not None:
                writer.write(encode_frame(first_byte, payload, is_masked))
                await writer.drain()


async def read_frame(reader):
    first_byte, second_byte = await reader.readexactly(2)
    extended = await reader.readexactly({126: 2, 127: 8}.get(second_byte & 127, 0))
    mask = await reader.readexactly(4 if second_byte & 128 else 0)
    payload = await reader.readexactly(int.from_bytes(extended) if extended else second_byte & 127)
    return first_byte, bytes(byte ^ mask[at % 4] for at, byte in enumerate(payload)) if mask else payload


def encode_frame(first_byte, payload, is_masked=False):
    """The mask is zero, and so leaves the payload as it is."""
    size = len(payload)
    marker, width = (size, 0) if size < 126 else (126, 2) if size < 65_536 else (127, 8)
    extended = size.to_bytes(width) if width else b""
    return bytes([first_byte, marker | 128 * is_masked]) + extended + bytes(4 * is_masked) + payload


def encode_json(frame):
    return json.dumps(frame, separators=(",", ":")).encode()
