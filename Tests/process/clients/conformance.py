"""The drivers through which both SDKs run the same scenarios.

A scenario is a test in a test_conformance_*.py file that takes the fixture `sdk`, and so runs once for each SDK. A
command is a function in conformance.mjs, and conformance_swift.py translates it for Tests/SwiftDeviceKit.
"""

import asyncio
import json
import pathlib
import tempfile
import time

import pytest

import swift_device
from checks import poll
from cluster import BINARY
from conformance_swift import SwiftCommands, event_of
from driver_process import DriverProcess, Refused
from javascript import bundle, node

PATIENCE = 90


def built(name):
    """The path of a program that is built together with `martlet`."""
    return str(pathlib.Path(BINARY).resolve().parent / name)


class Device(DriverProcess):
    """One process of the SDK "swift" or "js". `await device.send(user="bob", text="Hi")` runs the command `send`."""

    def __init__(self, sdk, tokens=None):
        super().__init__(PATIENCE, tokens)
        self.is_swift = sdk == "swift"

    async def start(self):
        if self.is_swift:
            await self.launch(swift_device.KIT)
        else:
            await self.launch(*node("--no-warnings", pathlib.Path(__file__).with_name("conformance.mjs"), bundle()))

    def __getattr__(self, op):
        if self.is_swift:
            return lambda **fields: SwiftCommands(self.call).run(op, fields)
        return lambda **fields: self.call(op, **fields)

    def seen(self, event, **fields):
        events = filter(None, map(event_of, self.updates)) if self.is_swift else self.updates
        return [line for line in events if ({"event": event} | fields).items() <= line.items()]

    async def sees(self, event, **fields):
        async def probe():
            return self.seen(event, **fields)

        return (await poll(f"the event {event} {fields}", PATIENCE, probe, every=0.02))[-1]


async def rejection(call):
    """The error code with which a command fails."""
    try:
        return f"no rejection: {await call}"
    except Refused as error:
        return error.code


class SDK:
    """One SDK, for one scenario. Its devices are killed when the scenario ends."""

    def __init__(self, name, cluster, folder):
        self.name, self.cluster, self.folder = name, cluster, folder
        self.url = f"http://127.0.0.1:{cluster.client_port(1)}"
        self.devices = []

    async def device(self, tokens=None):
        """A process that has not connected. `tokens` is its backend, and returns None while that is down."""
        device = Device(self.name, tokens)
        await device.start()
        self.devices.append(device)
        return device

    async def user(self, name=None, tokens=None, **options):
        """A connected device with a store and with encryption. With a name it signs up."""
        device = await self.device(tokens)
        defaults = {"url": self.url, "store": self.store(), "encryption": "required", "provider": bool(tokens)}
        device.options = defaults | ({"name": name} if name else {}) | options
        device.store = device.options["store"]
        device.id = await device.connect(**device.options)
        return device

    async def restart(self, device, tokens=None, **changes):
        """Kills the device, and starts the same program again."""
        await device.kill()
        return await self.user(tokens=tokens or device.tokens, **device.options | changes)

    def store(self):
        """The path of a new store. Its parent folder holds all files of the store, and nothing else."""
        return tempfile.mkdtemp(dir=self.folder, prefix=self.name) + "/store"

    def session(self, store):
        """The session in a store, or None."""
        if self.name == "swift":
            path = pathlib.Path(store, "session.json")
            return json.loads(path.read_text())["session"] if path.exists() else None
        lines = map(json.loads, pathlib.Path(store).read_text().splitlines())
        return {key: value[0] if value else None for key, *value in lines}.get("session")

    def expire(self, store):
        """Makes the next start renew the stored access token."""
        past = int(time.time() * 1000) - 60_000
        if self.name == "swift":
            path = pathlib.Path(store, "session.json")
            stored = json.loads(path.read_text())
            stored["obtainedAt"] = stored["session"]["expires_at"] = past
            path.write_text(json.dumps(stored))
        else:
            line = json.dumps(["session", self.session(store) | {"until": past}])
            with open(store, "a") as file:
                file.write(line + "\n")

    async def stop(self):
        await asyncio.gather(*(device.kill() for device in self.devices))


@pytest.fixture(params=["swift", "js"])
async def sdk(request, shared_cluster, tmp_path):
    sdk = SDK(request.param, shared_cluster, tmp_path)
    yield sdk
    await sdk.stop()
