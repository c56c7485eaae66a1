"""A DNS server for A records that can be made slow, or made to fail."""

import asyncio
import socket
import struct

HEADER_BYTES = 12
TYPE_A = CLASS_INTERNET = 1
AUTHORITATIVE_RESPONSE, SERVER_FAILURE, NO_SUCH_NAME = 0x8480, 2, 3
NAME_OF_QUESTION = 0xC000 | HEADER_BYTES


class NameServer(asyncio.DatagramProtocol):
    def __init__(self) -> None:
        self.records: dict[bytes, bytes] = {}
        self.delay = 0.0
        self.is_failing = False

    def add(self, name: str, address: str) -> None:
        encoded = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
        self.records[encoded] = socket.inet_aton(address)

    def connection_made(self, transport: asyncio.DatagramTransport) -> None:
        self.transport = transport

    def datagram_received(self, query: bytes, client: tuple[str, int]) -> None:
        asyncio.get_running_loop().call_later(self.delay, self._respond, query, client)

    def _respond(self, query: bytes, client: tuple[str, int]) -> None:
        if self.transport.is_closing():
            return
        name, _, rest = query[HEADER_BYTES:].partition(b"\0")
        error = SERVER_FAILURE if self.is_failing else 0 if name in self.records else NO_SUCH_NAME
        answers = []
        if not error and int.from_bytes(rest[:2]) == TYPE_A:
            answers.append(struct.pack("!HHHIH4s", NAME_OF_QUESTION, TYPE_A, CLASS_INTERNET, 0, 4, self.records[name]))
        header = struct.pack("!2sHHH4x", query, AUTHORITATIVE_RESPONSE | error, 1, len(answers))
        self.transport.sendto(b"".join([header, name, b"\0", rest[:4], *answers]), client)
