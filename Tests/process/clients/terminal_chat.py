"""`martlet chat`: on a terminal and for a script, against three real nodes.

    Tests/process/run terminal_chat
"""

import asyncio
import contextlib
import fcntl
import json
import os
import pty
import re
import pathlib
import struct
import subprocess
import tempfile
import termios
import urllib.request

from checks import check, equal, main, poll, say
from client import Client
from cluster import BINARY, Cluster

ROWS, COLUMNS = 20, 70


def command(cluster, user, *more):
    ports = ",".join(f"127.0.0.1:{cluster.client_port(n)}" for n in cluster.numbers)
    return [BINARY, "chat", "--as", user, "--url", ports, "--secret-file", f"{cluster.directory}/auth.secret", *more]


class Terminal:
    """A program on a pseudo terminal, and what is on its screen."""

    def __init__(self, arguments, rows=ROWS, columns=COLUMNS, patience=10):
        self.written, self.patience = b"", patience
        self.end, inner = pty.openpty()
        fcntl.ioctl(inner, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
        self.process = subprocess.Popen(arguments, stdin=inner, stdout=inner, stderr=inner, start_new_session=True)
        os.close(inner)
        asyncio.get_running_loop().add_reader(self.end, self._read)

    def _read(self):
        try:
            self.written += os.read(self.end, 65_536)
        except OSError:
            asyncio.get_running_loop().remove_reader(self.end)

    def type(self, text):
        os.write(self.end, text.encode())

    @property
    def lines(self):
        """The last whole screen, without colours."""
        text = self.written.decode("utf-8", "replace").split("\x1b[H")[-1]
        return [re.sub(r"\x1b\[\d*[mK]", "", line).rstrip() for line in text.split("\r\n")]

    async def shows(self, pattern, seconds=None):
        async def found():
            return next((line for line in self.lines if re.search(pattern, line)), None)
        try:
            return await poll(f"the terminal shows {pattern!r}", seconds or self.patience, found)
        except Exception:
            say("\n".join(self.lines))
            raise

    async def lacks(self, text):
        async def is_gone():
            return self.lines[-1].startswith(">") and not any(text in line for line in self.lines)
        await poll(f"the terminal no longer shows {text!r}", self.patience, is_gone)

    def stop(self):
        with contextlib.suppress(ValueError, OSError):
            asyncio.get_running_loop().remove_reader(self.end)
        self.process.kill()
        self.process.wait()
        os.close(self.end)


async def person(cluster):
    async with Client(cluster, "bob", 2) as bob:
        terminal = Terminal(command(cluster, "ann", "--with", "bob"))
        try:
            await terminal.shows(r"bob, online")
            terminal.type("hello from a terminal\r")
            message = await bob.message("hello from a terminal")
            await terminal.shows(r"hello from a terminal ✓$")
            await bob.acknowledge(message["conversation_id"], message["seq"])
            await terminal.shows(r"hello from a terminal ✓✓$")
            say("ok   a typed line is sent, and has its ticks")
            await bob._socket.send(json.dumps(
                {"type": "typing", "conversation_id": message["conversation_id"], "state": "started"}))
            await terminal.shows("bob is typing")
            await bob.sent("ann", "\x1b[2J\x1b]0;title\x07boo\u202e")
            await terminal.shows("bob: .*boo$")
            check(b"\x1b[2J" not in terminal.written and b"\x07" not in terminal.written,
                  "a stranger's text cannot command the terminal")
            await bob.receipt("read", "ann", 2)
            terminal.type("zwei Zeilen äöü 你好 👍")
            await terminal.shows("> zwei Zeilen äöü 你好 👍")
            # Its node dies while something is half written.
            await cluster.kill(1)
            terminal.type("!\r")
            await bob.message("zwei Zeilen äöü 你好 👍!", 30)
            await terminal.shows("👍! ✓")
            say("ok   a node's death ends nothing")
            await cluster.start(1)
            await cluster.ready(1)
            terminal.type("\x03")
            equal(await asyncio.to_thread(terminal.process.wait, 10), 0, "Ctrl+C ends it")
        finally:
            terminal.stop()
        again = Terminal(command(cluster, "ann", "--with", "bob"))
        try:
            await again.shows("hello from a terminal")
            say("ok   history is there the next time")
        finally:
            again.stop()


def media(cluster, user, path, data=None):
    """One request about a file, as `curl` would make it."""
    headers = {"authorization": "Bearer " + cluster.token(user), "content-type": "text/plain"}
    request = urllib.request.Request(f"http://127.0.0.1:{cluster.client_port(2)}/v1/media{path}", data, headers)
    with urllib.request.urlopen(request, timeout=20) as answer:
        return answer.read()


async def files(cluster):
    with tempfile.TemporaryDirectory() as directory:
        place = pathlib.Path(directory, "sounds of größe.bin")
        place.write_bytes(bytes(range(256)) * 20_000)
        async with Client(cluster, "cat", 3) as cat:
            terminal = Terminal(command(cluster, "dan", "--with", "cat"))
            try:
                await terminal.shows("cat, online")
                terminal.type(f"/send {place}\r")
                message = await cat.wait("the file's message", lambda f: f.get("message_type") == "file")
                equal(json.loads(message["content"]), {"name": place.name, "size": 5_120_000}, "/send sends a file with its name and size")
                received = await asyncio.to_thread(media, cluster, "cat", "/" + message["media"][0])
                check(received == place.read_bytes(), "all of it arrives")
                made = json.loads(await asyncio.to_thread(media, cluster, "cat", "?name=x", b"a note"))
                content = json.dumps({"name": "../../note.txt", "size": 6})
                await cat.sent("dan", content, message_type="file", media=[made["media_id"]])
                await terminal.shows(r"\[../../note.txt\]")
                terminal.type(f"/save {directory}\r")
                await terminal.shows("saved as")
                equal(pathlib.Path(directory, "_.._note.txt").read_text(), "a note", "/save keeps to the folder, whatever a file is called")
            finally:
                terminal.stop()


async def script(cluster):
    robot = await asyncio.create_subprocess_exec(
        *command(cluster, "robot", "--json"), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    frames = []

    async def read():
        async for line in robot.stdout:
            frames.append(json.loads(line))
    reading = asyncio.create_task(read())

    async def frame(**fields):
        async def found():
            return next((f for f in frames if fields.items() <= f.items()), None)
        return await poll(f"the line {fields}", 10, found)
    try:
        equal((await frame(type="welcome"))["user_id"], "robot", "a script hears who it is")
        async with Client(cluster, "bob", 3) as bob:
            await bob.sent("robot", "2 + 3")
            question = await frame(type="message", sender_id="bob", content="2 + 3")
            await bob.receipt("delivered", "robot", question["seq"])
            robot.stdin.write(b'{"to":"bob","text":"5","id":"answer-1"}\n{"to":"nobody-here","text":"5"}\nnonsense\n')
            await bob.message("5")
            equal((await frame(type="sent", client_message_id="answer-1"))["seq"], 2, "it answers, and is told the place")
            await frame(type="error", code="recipient_unknown")
            await frame(type="error", code="invalid_request")
            robot.stdin.close()
            equal(await asyncio.wait_for(robot.wait(), 10), 1, "it exits with 1, because two requests failed")
    finally:
        if robot.returncode is None:
            robot.kill()
        await reading


async def test():
    async with Cluster(3).running() as cluster:
        await cluster.ready(*cluster.numbers)
        await script(cluster)
        await person(cluster)
        await files(cluster)


if __name__ == "__main__":
    main(test, 300)
