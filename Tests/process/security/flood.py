"""Plain sockets for attacks: many connections that send as much as the server takes, and may never read.

Every function runs to its end by itself, for `Scene.apart`.
"""

import contextlib
import errno
import selectors
import socket
import time


class Socket:
    """One connection of an attacker: sends `data` over and over, or once."""

    def __init__(self, port, data, repeats=False, reads=False, host="127.0.0.1", source=None):
        self.data, self.repeats, self.reads = memoryview(data), repeats, reads
        self.place, self.taken, self.received = 0, 0, b""
        self.is_open = True
        self.socket = socket.socket()
        self.socket.setblocking(False)
        if source:
            # IP_BIND_ADDRESS_NO_PORT: the port is chosen when it connects.
            self.socket.setsockopt(socket.IPPROTO_IP, 24, 1)
            self.socket.bind((source, 0))
        # Nobody waits: a port under attack may take a second to answer each.
        self.socket.connect_ex((host, port))

    @property
    def is_done(self):
        return not self.data or not self.repeats and self.place >= len(self.data)

    @property
    def events(self):
        return (0 if self.is_done else selectors.EVENT_WRITE) | (selectors.EVENT_READ if self.reads else 0)

    def write(self):
        with contextlib.suppress(BlockingIOError):
            count = self.socket.send(self.data[self.place:self.place + 65_536])
            self.place += count
            self.taken += count
            if self.repeats and self.place >= len(self.data):
                self.place = 0

    def read(self):
        with contextlib.suppress(BlockingIOError):
            part = self.socket.recv(65_536)
            if not part:
                self.is_open = False
            self.received = (self.received + part)[-65_536:]

    def is_closed_by_server(self):
        """Whether the server has closed, looked up without taking what it sent."""
        if not self.is_open:
            return True
        try:
            while part := self.socket.recv(65_536):
                self.received = (self.received + part)[-65_536:]
            return True
        except BlockingIOError:
            return False
        except OSError as error:
            # Not connected yet.
            return error.errno not in (errno.ENOTCONN, errno.EINPROGRESS)


def flood(port, count, data, seconds, repeats=False, reads=False):
    """Opens `count` connections, each of which sends `data`, and holds them for `seconds`.

    Returns the bytes that the server took, how many connections it closed, and the start of what it answered.
    """
    sockets = []
    for number in range(count):
        # One address has 28,000 ports, and the last of them are found slowly.
        source = f"127.0.1.{1 + number % 200}" if count > 5_000 else None
        # One that is refused at once counts as closed.
        with contextlib.suppress(OSError):
            sockets.append(Socket(port, data, repeats, reads, source=source))
    return drive(sockets, seconds, count)


def drive(sockets, seconds, count=None):
    count = len(sockets) if count is None else count
    until = time.monotonic() + seconds
    with selectors.DefaultSelector() as selector:
        for each in sockets:
            if each.events:
                selector.register(each.socket, each.events, each)
        while time.monotonic() < until:
            if not selector.get_map():
                time.sleep(max(0, until - time.monotonic()))
                break
            for key, events in selector.select(0.1):
                each = key.data
                try:
                    if events & selectors.EVENT_WRITE:
                        each.write()
                    if events & selectors.EVENT_READ:
                        each.read()
                except OSError:
                    each.is_open = False
                if not each.is_open or not each.events:
                    selector.unregister(each.socket)
                elif each.events != key.events:
                    selector.modify(each.socket, each.events, each)
    closed = count - len(sockets) + sum(each.is_closed_by_server() for each in sockets)
    answers = [each.received[:200].decode("latin-1") for each in sockets[:3]]
    taken = sum(each.taken for each in sockets)
    for each in sockets:
        each.socket.close()
    return {"taken": taken, "closed": closed, "answers": answers}


def datagrams(port, payload, seconds):
    """Sends the same datagram as fast as it can; returns how many."""
    sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sender.connect(("127.0.0.1", port))
    until, sent = time.monotonic() + seconds, 0
    while time.monotonic() < until:
        for _ in range(100):
            with contextlib.suppress(OSError):
                sent += sender.send(payload) > 0
    return sent
