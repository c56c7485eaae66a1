"""A reverse proxy that serves nodes under path prefixes and can lose a response. It tells the nodes nothing."""

import asyncio
import collections
import contextlib


class PrefixProxy:
    """`routes` maps a prefix such as "/chat" (or "" for the root) to a node's port on this host."""

    def __init__(self, routes):
        self.routes = dict(sorted(routes.items(), reverse=True))
        self.unrouted = []
        # The bytes of the response bodies for each path, as they were sent.
        self.downloaded = collections.Counter()
        # The response to the next request that starts with these bytes is dropped.
        self.lose_response_to = None
        self._writers = set()

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        self.origin = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"
        return self

    async def __aexit__(self, *_):
        self._server.close()
        for writer in self._writers:
            writer.close()

    async def _serve(self, reader, writer):
        self._writers.add(writer)
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            method, path, rest = (await reader.readuntil(b"\r\n\r\n")).decode().split(" ", 2)
            prefix = next((each for each in self.routes if path.startswith(each + "/")), None)
            if prefix is None:
                self.unrouted.append(path)
                writer.write(b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n")
                return
            await self._forward(method, path.removeprefix(prefix), rest, self.routes[prefix], reader, writer)

    async def _forward(self, method, path, rest, port, reader, writer):
        version, *headers = rest.strip().split("\r\n")
        # One request for each connection, so that only the first line needs rewriting.
        connection = "upgrade" if "upgrade: websocket" in rest.lower() else "close"
        headers = [line for line in headers if not line.lower().startswith("connection:")]
        head = "\r\n".join([f"{method} {path} {version}", *headers, f"connection: {connection}", "", ""]).encode()
        node_reader, node_writer = await asyncio.open_connection("127.0.0.1", port)
        node_writer.write(head)
        sending = asyncio.create_task(copy(reader, node_writer))
        try:
            if self.lose_response_to and head.startswith(self.lose_response_to):
                self.lose_response_to = None
                await node_reader.read(1)
            else:
                writer.write(await node_reader.readuntil(b"\r\n\r\n"))
                await copy(node_reader, writer, lambda size: self.downloaded.update({path: size}))
        finally:
            sending.cancel()
            node_writer.close()


async def copy(reader, writer, count=lambda size: None):
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := await reader.read(65_536):
            count(len(data))
            writer.write(data)
            await writer.drain()
