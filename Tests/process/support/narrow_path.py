"""A proxy in front of a node's peer port, which can act like a path that drops large packets."""

import asyncio
import contextlib
import socket

PACKET_BYTES = 1_400


class NarrowPath:
    """While `is_narrow`, a connection stalls at its first large frame, as TCP does. Datagrams always pass."""

    def __init__(self, port, target):
        self.address, self.target = ("127.0.0.1", port), ("127.0.0.1", target)
        self.is_narrow, self.stalls = False, 0
        self._writers, self._sockets = set(), {}

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._serve, *self.address)
        self._front = self._open("front", self._forward)
        self._front.bind(self.address)
        return self

    async def __aexit__(self, *_):
        self._server.close()
        self.reset()
        for each in self._sockets.values():
            asyncio.get_running_loop().remove_reader(each)
            each.close()

    def reset(self):
        for writer in self._writers:
            writer.transport.abort()

    async def _serve(self, from_peer, to_peer):
        with contextlib.closing(to_peer), contextlib.suppress(OSError):
            from_node, to_node = await asyncio.open_connection(*self.target)
            self._writers |= {to_peer, to_node}
            await asyncio.gather(self._carry(from_peer, to_node), self._carry(from_node, to_peer))
            self._writers -= {to_peer, to_node}

    async def _carry(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            while True:
                head = await reader.readexactly(4)
                frame = head + await reader.readexactly(int.from_bytes(head, "little"))
                if self.is_narrow and len(frame) > PACKET_BYTES:
                    self.stalls += 1
                    await reader.read()
                    return
                writer.write(frame)

    def _open(self, name, on_datagram):
        opened = self._sockets[name] = socket.socket(type=socket.SOCK_DGRAM)
        opened.setblocking(False)

        def read():
            with contextlib.suppress(OSError):
                on_datagram(*opened.recvfrom(65_536))

        asyncio.get_running_loop().add_reader(opened, read)
        return opened

    def _forward(self, datagram, sender):
        back = self._sockets.get(sender) or self._open(sender, lambda reply, _: self._front.sendto(reply, sender))
        back.sendto(datagram, self.target)
