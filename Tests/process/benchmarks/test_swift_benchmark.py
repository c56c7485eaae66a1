"""The Swift SDK beside martlet.js on Node, in encrypted groups. Each keeps its keys in files.

MARTLET_TEST_MESSAGES and MARTLET_TEST_PEOPLE set the sizes. Swift goes first, so Node finds the server's caches warm.
Only Swift's times include starting the process and printing each message.
"""

import asyncio
import json
import os
import pathlib
import re
import subprocess
import time

import pytest

from checks import figures, goal, poll
from cluster import ROOT
from conformance import Device
from encrypted_clients import Clients, urls
from javascript import Program
from large_group import publish_crowd
from swift_device import SwiftDevice

MESSAGES = int(os.environ.get("MARTLET_TEST_MESSAGES", 12_000))
PEOPLE = int(os.environ.get("MARTLET_TEST_PEOPLE", 200))
PATIENCE = 900

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(3600),
    pytest.mark.cluster(config={"limits.send_rate_per_second": 10_000, "limits.send_burst": 10_000}),
]

READ = """(async (options, count) => {
  const chat = globalThis.chat = await connect(options), texts = [];
  if (count === 0) return chat.encryption.recoveryCode().then(() => texts);
  return new Promise((done) => chat.on("message", (message) => {
    if (texts.push(message.encrypted && !message.unverified && message.text) === count) done(texts);
  }));
})"""


@pytest.fixture(autouse=True)
def optimized_sdk(monkeypatch, tmp_path):
    """The development build does not optimize the SDK, but an app's release build does."""
    if "MARTLET_KITS" not in os.environ:
        copy = ["bash", "-c", 'cp "$SWIFT_SCRATCH/release/SwiftDeviceKit" "$0"', tmp_path]
        subprocess.run([ROOT / "tools/build", "--package", "--product", "SwiftDeviceKit", "--", *copy], check=True)
        monkeypatch.setattr("swift_device.KIT", str(tmp_path / "SwiftDeviceKit"))


def cost(process, began):
    seconds = time.monotonic() - began
    peak = re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())
    return {"seconds": round(seconds, 3), "peak_mb": round(int(peak[1]) * 1024 / 1e6)}


async def in_swift(cluster, folder, texts=(), reply_in=None):
    """Connects, reads these texts, and replies if a group is given. Returns the cost."""

    def received():
        messages = (update for update in device.updates if update["type"] == "message")
        return [each["encrypted"] and "unverified" not in each and each["content"] for each in messages]

    async def has_all():
        return len(device.updates) >= len(texts) and len(received()) >= len(texts)

    async with SwiftDevice(urls(cluster), folder / "swift") as device:
        began = time.monotonic()
        await device.start(token=cluster.token("swift"))
        await poll("all messages arrive", PATIENCE, has_all, every=0.005)
        assert received() == list(texts)
        if reply_in:
            await device.send(group_id=reply_in, content="from swift")
        return cost(device.process, began)


async def in_node(cluster, folder, texts=(), reply_in=None):
    options = {"url": urls(cluster), "store": str(folder / "node"), "token": cluster.token("node")}
    options["encryption"] = "required"
    async with Program() as program:
        await program.run("0")
        began = time.monotonic()
        assert await program.run(f"{READ}({json.dumps(options)}, {len(texts)})", PATIENCE) == list(texts)
        if reply_in:
            await program.run(f"chat.send({{ group_id: '{reply_in}' }}, 'from node')", PATIENCE)
        result = cost(program.process, began)
        await program.run("chat.close()")
        return result


READERS = {"swift": in_swift, "node": in_node}


@pytest.fixture
async def js(cluster, tmp_path):
    """Ann is online. Both readers have published their keys, and are offline."""
    await asyncio.gather(*(read(cluster, tmp_path) for read in READERS.values()))
    async with Program() as program:
        clients = await Clients(program, urls(cluster)).start()
        await clients.open("ann", token=cluster.token("ann"), store=None, encryption="required")
        yield clients


async def create_group(js, members):
    created = f"ann.groups.create('G', {json.dumps(members)})"
    return await js.run(f"{created}.then((group) => globalThis.g = group.group_id)", PATIENCE)


def report(name, costs, **size):
    ratio = round(costs["swift"]["seconds"] / costs["node"]["seconds"], 3)
    figures(name, **size, **costs, ratio=ratio)
    goal(ratio <= 0.5, f"{name} takes at most half the time of martlet.js", ratio)
    goal(costs["swift"]["peak_mb"] < 200, f"{name} takes under 200 MB", costs["swift"]["peak_mb"])


async def send_all(js, texts):
    for start in range(0, len(texts), 200):
        batch = json.dumps(texts[start : start + 200])
        await js.run(f"Promise.all({batch}.map((text) => ann.send(g, text))).then(() => 0)", PATIENCE)


async def open_push(cluster, js, folder, group):
    """What a new process takes to open Ann's next message. Anonymous memory is closest to what iOS limits."""
    message = await js.run("ann.send(g, 'Pushed').then(({ message_id }) => message_id)", PATIENCE)
    extension = Device("swift")
    began = time.monotonic()
    await extension.start()

    def memory(name):
        status = pathlib.Path(f"/proc/{extension.process.pid}/status").read_text()
        return int(re.search(name + r":\s+(\d+)", status)[1]) * 1024 / 1e6

    push = {"url": urls(cluster)[0], "store": str(folder / "swift"), "group": group, "message": message}
    opening, anonymous = asyncio.create_task(extension.openPush(token=cluster.token("swift"), **push)), 0
    try:
        while not opening.done():
            anonymous = max(anonymous, memory("RssAnon"))
            await asyncio.sleep(0.002)
        assert opening.result()[1:] == ["G", "Pushed"]
        anonymous = max(anonymous, memory("RssAnon"), memory("VmHWM") - memory("RssFile"))
        return cost(extension.process, began) | {"anonymous_mb": round(anonymous, 1)}
    finally:
        await extension.kill()


async def test_opening_a_push(cluster, js, tmp_path):
    """A backlog is what has arrived since the app last ran."""

    async def run_app(last):
        async def has_read():
            return any(update.get("content") == last for update in app.updates)

        await send_all(js, [last])
        async with SwiftDevice(urls(cluster), tmp_path / "swift") as app:
            await app.start(token=cluster.token("swift"))
            await poll("the app catches up", PATIENCE, has_read)

    costs, group = {}, await create_group(js, ["swift"])
    texts = [f"Message {number}" for number in range(MESSAGES)]
    await run_app("First")
    costs["small"] = await open_push(cluster, js, tmp_path, group)
    await send_all(js, texts)
    costs["backlog"] = await open_push(cluster, js, tmp_path, group)
    await run_app("Second")
    costs["history"] = await open_push(cluster, js, tmp_path, group)
    group = await create_group(js, [*await publish_crowd(cluster, PEOPLE - 2, 1), "swift"])
    await run_app("Third")
    costs["history_and_large_group"] = await open_push(cluster, js, tmp_path, group)
    figures("swift_push", messages=MESSAGES, people=PEOPLE, **costs)
    for name, each in costs.items():
        goal(each["anonymous_mb"] < 20, f"opening a push takes under 20 MB ({name})", each["anonymous_mb"])


async def test_catching_up(cluster, js, tmp_path):
    await create_group(js, list(READERS))
    texts = [f"Message {number}" for number in range(MESSAGES)]
    await send_all(js, texts)
    await js.runtime.kill()
    costs = {name: await read(cluster, tmp_path, texts) for name, read in READERS.items()}
    report("swift_catch_up", costs, messages=MESSAGES)


async def test_joining(cluster, js, tmp_path):
    """Until the first reply is stored. Each member has a device and a standby."""
    crowd, costs = await publish_crowd(cluster, PEOPLE - 2, 1), {}
    for name, read in READERS.items():
        group = await create_group(js, [*crowd, name])
        await js.run("ann.send(g, 'Welcome')", PATIENCE)
        costs[name] = await read(cluster, tmp_path, ["Welcome"], reply_in=group)
        await js.received("ann", f"from {name}")
        assert await js.run("ann.encryption.conversation(g).then(({ readers }) => readers.length)") == PEOPLE
    report("swift_join", costs, people=PEOPLE)
