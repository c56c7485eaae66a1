"""A cheap client that repeats one request as fast as the node responds. It runs in a process of its own."""

import collections
import contextlib
import dataclasses
import itertools
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor

# Replaced with a new number in every request.
FRESH = "########"
CONNECTIONS = 4
# Ends every batch of frames, because some frames get no response.
LAST_REF = "last-of-batch"
NUMBERS = itertools.count()


@dataclasses.dataclass
class Flood:
    """`request` is HTTP, and may name the connection with `DEVICE`. If there are `frames`, it opens a WebSocket."""

    request: bytes
    frames: bytes = b""
    reconnects: bool = False


def fresh(data: bytes) -> bytes:
    return re.sub(FRESH.encode(), lambda _: b"%08x" % next(NUMBERS), data)


def receive(line: socket.socket, data: bytes, end: bytes) -> bytes:
    while end not in data:
        if not (part := line.recv(1 << 16)):
            raise ConnectionResetError
        data = data[-4096:] + part
    return data


def exchange(line: socket.socket, request: bytes, room: bytearray) -> tuple[str, bool]:
    """Returns the status, and whether the connection can take another request."""
    line.sendall(fresh(request))
    head, _, body = receive(line, b"", b"\r\n\r\n").partition(b"\r\n\r\n")
    status, length = head[9:12].decode(), re.search(rb"content-length: (\d+)", head)
    left = int(length[1]) - len(body) if length and not request.startswith(b"HEAD") else 0
    while left > 0:
        if not (count := line.recv_into(room)):
            raise ConnectionResetError
        left -= count
    if b"text/event-stream" in head:
        receive(line, body, b"sync_done")
        return status, False
    return status, b"connection: close" not in head


def repeat(port: int, flood: Flood, until: float, number: int) -> collections.Counter[str]:
    outcomes: collections.Counter[str] = collections.Counter()
    request, room = flood.request.replace(b"DEVICE", b"d%d" % number), bytearray(1 << 20)
    while time.monotonic() < until:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=5) as line:
            is_open, status = True, ""
            while is_open and status != "101" and time.monotonic() < until:
                status, is_open = exchange(line, request, room)
                outcomes[status] += 1
            while status == "101" and time.monotonic() < until:
                line.sendall(fresh(flood.frames))
                is_limited = b"rate_limited" in receive(line, b"", LAST_REF.encode())
                outcomes["limited" if is_limited else "batches"] += 1
                if flood.reconnects:
                    break
                if is_limited:
                    # A client that ignores the limit is disconnected at once, and would then cause no load.
                    time.sleep(0.3)
    return outcomes


def run(port: int, flood: Flood, seconds: float) -> dict[str, int]:
    """Counts the responses by status."""
    until = time.monotonic() + seconds
    with ThreadPoolExecutor(CONNECTIONS) as threads:
        counts = threads.map(lambda number: repeat(port, flood, until, number), range(CONNECTIONS))
        return dict(sum(counts, collections.Counter()))
