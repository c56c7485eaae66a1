"""Clients of the Swift SDK, each in a process of Tests/SwiftDeviceKit."""

import functools
import os
import pathlib

from checks import poll
from cluster import BINARY
from driver_process import DriverProcess, Refused

KIT = str(pathlib.Path(os.environ.get("MARTLET_KITS") or pathlib.Path(BINARY).resolve().parent) / "SwiftDeviceKit")
PATIENCE = 45


def shown(message):
    """Like `shown` in encrypted_clients.py."""
    if "unreadable" in message:
        return "?" + message["unreadable"]
    if message["deleted"]:
        return "-"
    return message["content"] if message["message_type"] == "text" else message["message_type"]


class SwiftDevice(DriverProcess):
    """`await device.send(user_id=bob, content="Hi")` runs the command `send` of the kit's Command.swift.

    `store` is a directory, or None. `updates` has those since the last `start`.
    """

    def __init__(self, urls, store=None, encryption="required"):
        super().__init__(PATIENCE)
        self.store = store
        self.user_id = self.device_id = None
        self._options = {"urls": urls, "store": store and str(store), "encryption": encryption}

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
        await self.launch(KIT)
        identity = await self.connect(**self._options | options)
        self.user_id, self.device_id = identity["user_id"], identity["device_id"]
        await self.listen()
        return self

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
