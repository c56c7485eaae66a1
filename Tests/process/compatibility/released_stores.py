"""Writes the file stores of martlet.js that test_released_stores.py opens, and the data directory that they belong to.

    MARTLET_BINARY=PATH/TO/RELEASED/martlet Tests/process/run released_stores OUTPUT.tar.xz [--sdk FOLDER]

Each fixtures/COMMIT-stores.tar.xz was written by that commit's martlet.js. Never regenerate one with a later SDK.
Those before 0.6.0 were written with `--sdk`, against a node of 0.6.0.

Ann and Cat use Node, and Bob uses Deno. Ann and Bob close their clients with something in the outbox, and miss a
message. As in released_data.py, all clocks are set back, so every token and key package has already expired.
"""

import argparse
import contextlib
import json
import os
import pathlib
import tarfile
import tempfile
import unittest.mock

from checks import equal, main, poll, say
from encrypted_clients import Clients, urls
from javascript import Program
from released_data import WRITTEN_AT, backdated_cluster, portable
from released_group import download_sdk

GROUP = ["one", "edited", "while closed", "unsent in Node"]
DIRECT = ["direct", "unsent in Deno"]


class Writer:
    """`facts` is expected.json."""

    def __init__(self, cluster, node, deno):
        self.cluster, self.node, self.deno = cluster, node, deno
        self.facts = {"address": f"127.0.0.1:{cluster.client_port(1)}"}

    async def write(self):
        await self.create_group()
        if self.facts["is_encrypted"]:
            await self.node.run("ann.encrypt(g).then(() => ann.encrypt(bob))")
        await self.first_messages()
        if self.facts["is_encrypted"]:
            await self.use_keys()
        await self.leave_unfinished()

    async def create_group(self):
        node, facts = self.node, self.facts
        facts["ann"], facts["cat"], facts["eve"] = await node.sign_up("ann", "cat", "eve")
        [facts["bob"]] = await self.deno.sign_up("bob")
        facts["is_encrypted"], facts["has_action"] = await node.run("[!!ann.encrypt, !!ann.queue]")
        members = [facts["bob"], facts["cat"]]
        facts["group"] = await node.run(f"ann.groups.create('G', {members}).then((group) => group.group_id)")
        await node.run(f"(globalThis.g = {{ group_id: '{facts['group']}' }}, globalThis.bob = '{facts['bob']}')")

    async def first_messages(self):
        node, deno = self.node, self.deno
        await node.run("ann.send(g, 'one').then((sent) => void (globalThis.first = sent))")
        await node.run("ann.send(g, 'two').then((sent) => ann.edit(sent, 'edited'))")
        await node.run("ann.send(bob, 'direct')")
        await deno.received("bob", "direct")
        await deno.until(f"texts(bob, {{ group_id: '{self.facts['group']}' }}).then((all) => all[1] === 'edited')")
        await node.until("texts(cat, g).then((all) => all[1] === 'edited')")

    async def use_keys(self):
        """Bob builds a search index, Ann verifies him, and Eve waits for admission."""
        node = self.node
        equal(await self.deno.run("bob.search('direct').then((hits) => hits.map(shown))"), ["direct"], "Bob searches")
        await node.run("ann.encryption.safetyNumber(bob).then(({ number }) => ann.encryption.verify(bob, number))")
        body = json.dumps({"user_ids": [self.facts["eve"]]})
        await node.run(f"ann.request('POST', `/v1/groups/${{g.group_id}}/members`, {body})")
        self.facts["code"] = await node.run("ann.encryption.recoveryCode()")

    async def is_stored(self, name, text):
        async def has_record():
            return text in (self.node.folder / name).read_text()

        await poll(f"the store of {name} has {text!r}", 30, has_record)

    async def leave_unfinished(self):
        node, deno = self.node, self.deno
        await self.cluster.tool("stop", "1")
        await node.run(f"void ann.send(g, '{GROUP[-1]}').catch(() => {{}})")
        await deno.run(f"void bob.send('{self.facts['ann']}', '{DIRECT[-1]}').catch(() => {{}})")
        await self.is_stored("ann", GROUP[-1])
        await self.is_stored("bob", DIRECT[-1])
        if self.facts["has_action"]:
            await node.run("void ann.queue('react', first, '👍').catch(() => {})")
            await self.is_stored("ann", "👍")
        await node.run("Promise.all([ann.close(), eve.close()])")
        await deno.run("bob.close()")
        await self.cluster.start(1)
        await self.cluster.ready(1)
        await node.run("cat.send(g, 'while closed').then(() => cat.close())", 60)


async def write(output, sdk, scratch):
    cluster = backdated_cluster(scratch, {})
    stores = scratch / "stores"
    stores.mkdir()
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=cluster.environment["LD_PRELOAD"]):
        async with cluster.running():
            module = sdk / "martlet.js" if sdk else await download_sdk(cluster, scratch)
            async with Program("node", module) as node, Program("deno", module) as deno:
                for program in (node, deno):
                    equal(await program.run("new Date().getFullYear()"), WRITTEN_AT.year, "the clock is set back")
                writer = Writer(cluster, *[await Clients(each, urls(cluster), stores).start() for each in (node, deno)])
                await writer.write()
            await cluster.tool("stop", "1")
            (scratch / "expected.json").write_text(json.dumps(writer.facts, indent=1))
            with tarfile.open(output, "w:xz") as archive:
                for name in ("expected.json", "stores"):
                    archive.add(scratch / name, name, filter=portable)
                for name in ("auth.secret", "gossip.key", "node1"):
                    archive.add(pathlib.Path(cluster.directory, name), f"cluster/{name}", filter=portable)
    say(f"{output}: {output.stat().st_size} bytes")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Writes the file stores of a released martlet.js.")
    parser.add_argument("output", type=os.path.abspath)
    parser.add_argument("--sdk", type=os.path.abspath, help="a folder with another martlet.js than the node's")
    options = parser.parse_args()
    folder = options.sdk and pathlib.Path(options.sdk)
    with tempfile.TemporaryDirectory() as temporary, contextlib.chdir(temporary):
        main(lambda: write(pathlib.Path(options.output), folder, pathlib.Path(temporary)), 300)
