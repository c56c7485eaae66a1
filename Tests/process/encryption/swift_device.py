"""Clients of the Swift SDK, each in a process of Tests/SwiftDeviceKit."""

import asyncio
import functools
import itertools
import json
import os
import pathlib
import subprocess

from checks import Failed, poll
from cluster import BINARY

KIT = str(pathlib.Path(os.environ.get("MARTLET_KITS") or pathlib.Path(BINARY).resolve().parent) / "SwiftDeviceKit")
PATIENCE = 45


class Refused(Failed):
    def __init__(self, op, code, message):
        super().__init__(f"{op} failed with {code}: {message}")
        self.code = code


def shown(message):
    """Like `shown` in encrypted_clients.py."""
    if "unreadable" in message:
        return "?" + message["unreadable"]
    if message["deleted"]:
        return "-"
    return message["content"] if message["message_type"] == "text" else message["message_type"]


class SwiftDevice:
    """`await device.send(user_id=bob, content="Hi")` runs the command `send` of the kit's Command.swift.

    `store` is a directory, or None. `updates` has those since the last `start`.
    """

    def __init__(self, urls, store=None, encryption="required"):
        self.store = store
        self.process = self.user_id = self.device_id = None
        self.updates = []
        self._options = {"urls": urls, "store": store and str(store), "encryption": encryption}
        self._numbers = itertools.count(1)
        self._responses = {}

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        await self.kill()

    def __getattr__(self, op):
        if op.startswith("_"):
            raise AttributeError(op)
        return functools.partial(self.call, op)

    async def start(self, **options):
        """Kills any earlier process, and connects. Without `options`, it resumes the stored session."""
        await self.kill()
        self.updates = []
        pipe = subprocess.PIPE
        self.process = await asyncio.create_subprocess_exec(KIT, stdin=pipe, stdout=pipe, limit=2**26)
        self._reading = asyncio.create_task(self._read())
        identity = await self.connect(**self._options | options)
        self.user_id, self.device_id = identity["user_id"], identity["device_id"]
        await self.listen()
        return self

    async def kill(self):
        if self.process:
            if self.process.returncode is None:
                self.process.kill()
            await self.process.wait()
            await self._reading

    async def _read(self):
        async for line in self.process.stdout:
            record = json.loads(line)
            if "update" in record:
                self.updates.append(record["update"])
            elif record["id"] in self._responses:
                self._responses[record["id"]].put_nowait(record)
        for response in self._responses.values():
            response.put_nowait({"error": {"code": "ended", "message": "the program has ended"}})

    async def call(self, op, **fields):
        number = next(self._numbers)
        response = self._responses[number] = asyncio.Queue()
        self.process.stdin.write(json.dumps({"id": number, "op": op, **fields}).encode() + b"\n")
        try:
            record = await asyncio.wait_for(response.get(), PATIENCE)
        except TimeoutError:
            raise Failed(f"no response to {op} within {PATIENCE} s") from None
        finally:
            del self._responses[number]
        if "error" in record:
            raise Refused(op, **record["error"])
        return record.get("value")

    async def refusal(self, op, **fields):
        """The code with which a command fails, or "accepted"."""
        try:
            await self.call(op, **fields)
        except Refused as error:
            return error.code
        return "accepted"

    async def update(self, of_type, **fields):
        """Waits for an update with these fields, and returns the first."""
        wanted = {"type": of_type, **fields}

        async def find():
            found = [update for update in self.updates if wanted.items() <= update.items()]
            assert found, self.updates[-5:]
            return found[0]

        return await poll(f"the update {wanted}", PATIENCE, find, every=0.02)

    async def received(self, text):
        """Waits for a text that arrives encrypted and without a doubt."""
        message = await self.update("message", content=text)
        assert message["encrypted"] and "unverified" not in message, message
        return message

    async def messages(self, **chat):
        """The members' messages, oldest first."""
        return [message for message in reversed(await self.history(**chat)) if message["message_type"] != "system"]

    async def texts(self, **chat):
        return [shown(message) for message in await self.messages(**chat)]

    async def sees(self, texts, **chat):
        async def compare():
            found = await self.texts(**chat)
            assert found == texts, found
            return True

        await poll(f"the history {texts}", PATIENCE, compare)
