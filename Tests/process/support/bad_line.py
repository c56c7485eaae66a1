"""A TCP proxy that acts as one device's poor connection to a local port."""

import asyncio
import contextlib
import re
import socket
import struct
import time

PACKET_BYTES = 1_400


class BadLine:
    """All connections share the line. Its settings can be changed at any time, and None turns one off.

    A drop resets every connection: after each `drop_bytes` in both directions together, and every `drop_seconds`.
    `bits_per_second` limits each direction.

    Clients go around the line unless the node's `advertise.client_url` is its `origin`. So open the line first, start
    the node, and then set `port`.
    """

    def __init__(self, port=None, drop_bytes=None, drop_seconds=None, bits_per_second=None):
        self.drop_bytes, self.drop_seconds, self.bits_per_second = drop_bytes, drop_seconds, bits_per_second
        self.carried, self.drops = {"up": 0, "down": 0}, 0
        # How much of an upload the server has, according to each of its responses.
        self.upload_offsets = []
        self.port, self._is_cut, self._writers = port, False, set()
        self._since_drop, self._free_at = 0, {"up": 0, "down": 0}

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        self.origin = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"
        self._timer = asyncio.create_task(self._drop_on_time())
        return self

    async def __aexit__(self, *_):
        self._timer.cancel()
        self._server.close()
        self.cut()

    def cut(self):
        """Lets nothing through until `restore`."""
        self._is_cut = True
        self.drop()

    def restore(self):
        self._is_cut = False

    def drop(self):
        self.drops, self._since_drop = self.drops + 1, 0
        for writer in self._writers:
            with contextlib.suppress(OSError):
                writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            writer.transport.abort()

    async def _drop_on_time(self):
        while True:
            seconds = self.drop_seconds
            await asyncio.sleep(seconds or 0.1)
            if seconds and self.drop_seconds:
                self.drop()

    async def _serve(self, from_client, to_client):
        with contextlib.closing(to_client), contextlib.suppress(OSError):
            if self._is_cut:
                return
            from_node, to_node = await asyncio.open_connection("127.0.0.1", self.port)
            self._writers |= {to_client, to_node}
            await asyncio.gather(self._carry(from_client, to_node, "up"), self._carry(from_node, to_client, "down"))
            self._writers -= {to_client, to_node}

    async def _carry(self, reader, writer, direction):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(PACKET_BYTES if self.bits_per_second else 16_384):
                if direction == "down":
                    self.upload_offsets += map(int, re.findall(rb"\nupload-offset: (\d+)\r", data))
                if self.bits_per_second:
                    start = max(self._free_at[direction], time.monotonic())
                    self._free_at[direction] = start + 8 * len(data) / self.bits_per_second
                    await asyncio.sleep(self._free_at[direction] - time.monotonic())
                if self._is_cut or writer.is_closing():
                    return
                writer.write(data)
                await writer.drain()
                self.carried[direction] += len(data)
                self._since_drop += len(data) if self.drop_bytes else 0
                if self.drop_bytes and self._since_drop >= self.drop_bytes:
                    self.drop()
