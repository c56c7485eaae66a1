"""Writes the data directory and the key stores that test_released_group.py opens.

    MARTLET_BINARY=PATH/TO/RELEASED/martlet Tests/process/run released_group OUTPUT.tar.xz

The release's SwiftDeviceKit must be beside its program, or in MARTLET_KITS. Each fixtures/COMMIT-group.tar.xz was
written by that commit's build. Never regenerate one with a later build.

Ann, Bob and Eve use the node's martlet.js, Sam the Swift SDK, and Tom the terminal chat. Eve is removed from their
encrypted group. Sam's process is then killed with an unsent message and a pending notice, and misses a message and a
new member, Cat. As in released_data.py, all clocks are set back, so every token and key package has already expired.
"""

import argparse
import contextlib
import json
import os
import pathlib
import tarfile
import tempfile
import unittest.mock

from checks import check, equal, main, say
from client import send_frame
from cluster import BINARY
from encrypted_clients import urls
from javascript import Program
from released_data import WRITTEN_AT, backdated_cluster, call, portable, restart
from swift_device import SwiftDevice
from test_swift_encryption import HELPERS, Web, to
from test_terminal_encryption import script

FILE_CONTENT = "The minutes of the meeting"
POLL = "📊 When?\n1. now\n2. later"
BEFORE_THE_REMOVAL = ["Welcome", "From Ann 🎉", "Corrected by Sam", "From Tom", "From Eve", "file", POLL, "-"]
BEFORE_THE_KILL = [*BEFORE_THE_REMOVAL, "Without Eve", "With Bob's new keys"]
MISSED = ["While Sam was away", "From Cat"]
UNSENT = "Written offline"
DIRECT = ["Only for Ann", "Only for Sam"]


def terminal_chat(cluster, stores):
    return [BINARY, "chat", "--url", urls(cluster)[0], "--store", stores / "tom", "--token", cluster.token("tom")]


async def download_sdk(cluster, folder):
    for name in ("martlet.js", "martlet-mls.js"):
        (folder / name).write_text((await cluster.rest(1, "GET", f"/{name}")).text)
    return folder / "martlet.js"


def readdress(stores, old_address, cluster):
    """Clients remember the node's address, whose port is now a different one."""
    old, new = old_address.encode(), f"127.0.0.1:{cluster.client_port(1)}".encode()
    for path in filter(pathlib.Path.is_file, stores.rglob("*")):
        path.write_bytes(path.read_bytes().replace(old, new))
    return stores


class Writer:
    """`facts` is expected.json."""

    def __init__(self, cluster, js, sam, stores):
        self.cluster, self.js, self.sam, self.stores = cluster, js, sam, stores
        self.facts = {"address": f"127.0.0.1:{cluster.client_port(1)}"}

    async def write(self):
        await self.create_group()
        await self.add_device()
        await self.first_messages()
        await self.other_chats()
        await restart(self.cluster)
        await self.change_keys()
        await self.leave_unfinished()

    async def as_tom(self, request):
        done = await script([*terminal_chat(self.cluster, self.stores), "--encrypt"], request)
        equal(done.returncode, 0, f"the terminal chat carries out {request}")

    async def create_group(self):
        self.ann, self.bob, self.eve, self.cat = [await self.js.person(name) for name in ("ann", "bob", "eve", "cat")]
        await self.sam.start(name="Sam")
        await self.cluster.rest(1, "PATCH", "/v1/users/me", {"name": "Tom"}, user="tom")
        await self.as_tom({"encryption": "recovery_code"})
        self.group = await self.js.group(self.bob, self.eve, to(self.sam), {"user_id": "tom"})
        people = {"ann": self.ann, "bob": self.bob, "eve": self.eve, "cat": self.cat, "sam": to(self.sam)}
        self.facts |= people | {"group": self.group, "sam_device": self.sam.device_id}

    async def add_device(self):
        """For ten minutes after another device has signed in, martlet.js uploads each key to the archive at once."""
        codes = {"sam": await self.sam.recovery_code(), "ann": await self.js.run("ann.encryption.recoveryCode()")}
        self.facts["codes"] = codes
        async with SwiftDevice(urls(self.cluster), pathlib.Path("tablet").resolve()) as tablet:
            await tablet.start(recovery_code=codes["ann"])
            equal(await tablet.status(), "ready", "Ann has a second device")
        await self.js.call("bob.send", self.group, "Welcome")
        await self.js.until("ann.got.encryption.some(({ kind }) => kind === 'device_added')")

    async def first_messages(self):
        js, sam, group = self.js, self.sam, self.group
        first = await js.call("ann.send", group, "From Ann 🎉")
        await sam.received("From Ann 🎉")
        await sam.react(message=first, emoji="👍")
        await sam.star(message=first)
        await sam.edit(message=await sam.send(**group, content="tpyo"), content="Corrected by Sam")
        await self.as_tom({"to": group["group_id"], "group": True, "text": "From Tom"})
        await js.call("eve.send", group, "From Eve")
        pathlib.Path("minutes.txt").write_text(FILE_CONTENT)
        await sam.send(**group, path="minutes.txt")
        question = await sam.send(**group, poll="When?", options=["now", "later"])
        await sam.vote(message=question, choices=[0])
        await js.call("ann.vote", await js.find("ann", question), [1])
        await sam.delete(message=await sam.send(**group, content="oops"))
        await js.sees("eve", group, BEFORE_THE_REMOVAL)

    async def other_chats(self):
        """An encrypted direct chat, and Sam's consent to an unencrypted one."""
        await self.sam.send(**self.ann, content=DIRECT[0])
        await self.js.call("ann.send", to(self.sam), DIRECT[1])
        await self.sam.sees(DIRECT, **self.ann)
        body = {"name": "Unencrypted", "member_ids": [self.sam.user_id]}
        group_id = (await self.cluster.rest(1, "POST", "/v1/groups", body, user="backend")).json["group_id"]
        self.facts["unencrypted"] = {"group_id": group_id}
        # Sam would encrypt a group that has no message yet.
        await call(self.cluster, "backend", "POST", "/v1/messages", send_frame(group_id, "open", "first", group=True))
        equal(await self.sam.refusal("send", group_id=group_id, content="no"), "plaintext_not_allowed", "Sam is asked")
        await self.sam.allow_plaintext(group_id=group_id)

    async def change_keys(self):
        js, sam, group = self.js, self.sam, self.group
        await js.call("ann.groups.remove", group, self.eve["user_id"])
        await sam.send(**group, content="Without Eve")
        await js.run("bob.encryption.replaceKeys()")
        await js.call("bob.send", group, "With Bob's new keys")
        await sam.update("encryption", kind="keys_changed", user_ids=[self.bob["user_id"]])
        await sam.sees(BEFORE_THE_KILL, **group)
        self.facts["safety_number"] = await sam.safety_number(**self.ann)

    async def leave_unfinished(self):
        js, sam, group = self.js, self.sam, self.group
        await sam.suspend()
        await sam.enqueue(**group, content=UNSENT)
        await sam.kill()
        await js.call("ann.send", group, MISSED[0])
        await js.call("ann.groups.add", group, [self.cat["user_id"]])
        await js.call("cat.send", group, MISSED[1])
        for name in ("ann", "bob"):
            await js.sees(name, group, BEFORE_THE_KILL + MISSED)
        await js.run("Promise.all([ann, bob, eve, cat].map((chat) => chat.close()))")


async def write(output, scratch):
    cluster = backdated_cluster(scratch, {"MARTLET_ENCRYPTION_DEFAULT": "on"})
    stores = scratch / "stores"
    stores.mkdir()
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=cluster.environment["LD_PRELOAD"]):
        async with cluster.running():
            module = await download_sdk(cluster, scratch)
            async with Program(module=module) as program, SwiftDevice(urls(cluster), stores / "sam") as sam:
                check(await program.run("new Date().getFullYear()") == WRITTEN_AT.year, "Node's clock is set back")
                await program.run(HELPERS)
                writer = Writer(cluster, await Web(program, urls(cluster), stores).start(), sam, stores)
                await writer.write()
            await cluster.kill(1)
            (scratch / "expected.json").write_text(json.dumps(writer.facts, indent=1))
            with tarfile.open(output, "w:xz") as archive:
                for name in ("expected.json", "stores"):
                    archive.add(scratch / name, name, filter=portable)
                for name in ("auth.secret", "gossip.key", "node1"):
                    archive.add(pathlib.Path(cluster.directory, name), f"cluster/{name}", filter=portable)
    say(f"{output}: {output.stat().st_size} bytes")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Writes a data directory and key stores with a released build.")
    parser.add_argument("output", type=pathlib.Path)
    destination = parser.parse_args().output.resolve()
    with tempfile.TemporaryDirectory() as temporary, contextlib.chdir(temporary):
        main(lambda: write(destination, pathlib.Path(temporary)), 300)
