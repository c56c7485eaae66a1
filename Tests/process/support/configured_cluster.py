"""A cluster whose nodes each have their own settings, seeds and program, and whose exit codes a test can see."""

import asyncio
import json
import pathlib
import secrets
import shutil
import subprocess

from checks import poll, say
from client import fresh_id, send_frame
from cluster import BINARY, Cluster, ExtraNode

# Seconds to wait for anything.
PATIENCE = 60


class ConfiguredCluster(Cluster):
    """Use the fixture `servers`. Settings are configuration keys with dots, and None removes one."""

    def __init__(self, directory):
        super().__init__(0, directory)
        self.settings, self.processes, self.programs = {}, {}, {}
        # What a node gets when it is first configured. All join through node 1.
        self.common = {
            "shards": 1,
            "seeds": [self.peer(1)],
            "cluster.partitions": 2,
            "cluster.gossip_key_file": self.file("gossip.key", secrets.token_hex(32)),
            "auth.hs256_secret_file": self.file("auth.secret", secrets.token_hex(32)),
            "encryption.default": "off",
            "previews.enabled": False,
        }

    @property
    def numbers(self):
        """The nodes that run."""
        return sorted(number for number, node in self.processes.items() if node.process.poll() is None)

    def peer(self, number):
        return f"127.0.0.1:{self.client_port(number) + 1}"

    def data(self, number):
        return pathlib.Path(self.directory, f"node{number}")

    def config(self, number):
        return pathlib.Path(self.directory, f"node{number}.yaml")

    def log(self, number):
        """What the node has written since its last start."""
        return self.processes[number].output

    def file(self, name, content):
        path = pathlib.Path(self.directory, name)
        path.touch(0o600)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return str(path)

    def configure(self, number, settings=None):
        own = {
            "node.name": f"node{number}",
            "data_dir": str(self.data(number)),
            "listen.client": f"127.0.0.1:{self.client_port(number)}",
            "listen.peer": self.peer(number),
            "listen.admin": f"127.0.0.1:{self.admin_port(number)}",
        }
        merged = self.settings[number] = self.settings.get(number, self.common | own) | (settings or {})
        lines = [f"{key}: {json.dumps(value)}\n" for key, value in merged.items() if value is not None]
        self.config(number).write_text("".join(lines))

    # Processes

    def launch(self, *numbers):
        for number in numbers:
            self.configure(number)
            self.processes[number] = ExtraNode(self.config(number), self.programs.get(number, BINARY))

    async def initialise(self, expected):
        self.configure(1)
        await self.succeed(1, "init", "--expect-nodes", expected)

    async def form(self, count):
        await self.initialise(count)
        await self.start(*range(1, count + 1))
        await self.settled()

    async def start(self, *numbers):
        self.launch(*numbers)
        await self.ready(*numbers, seconds=PATIENCE)

    async def kill(self, *numbers):
        for number in numbers:
            self.processes[number].process.kill()
        for number in numbers:
            await asyncio.to_thread(self.processes[number].process.wait)

    async def restart(self, number, settings=None):
        await self.kill(number)
        self.configure(number, settings)
        await self.start(number)

    async def destroy(self, *numbers):
        await self.kill(*numbers)
        for number in numbers:
            shutil.rmtree(self.data(number))

    async def recover(self, survivor):
        """Follows the runbook for a lost majority."""
        await self.kill(survivor)
        data, plan = self.data(survivor), pathlib.Path(self.directory, "plan.json")
        for words in (
            ["plan", data, "--out", plan],
            ["apply", "--plan", plan, "--data-dir", data, "--accept-data-loss"],
        ):
            result = await completed(BINARY, "recover", *words)
            assert result.returncode == 0, result
        await self.start(survivor)

    def show_logs(self, lines=25):
        for number in self.processes:
            say("\n    ".join([f"end of the log of node {number}:", *self.log(number).splitlines()[-lines:]]))

    # Commands

    async def run(self, number, *words):
        return await completed(self.programs.get(number, BINARY), *words, "--config", self.config(number))

    async def succeed(self, number, *words):
        result = await self.run(number, *words)
        assert result.returncode == 0, result
        return result.stdout

    async def refusal(self, number, *words):
        result = await self.run(number, *words)
        assert result.returncode > 0 and not result.stdout, result
        return result.stderr

    # What the nodes say

    async def members(self, number, field):
        return {member["number"]: member[field] for member in (await self.view(number))["members"]}

    async def readiness(self, number):
        return await self.http(self.admin_port(number), "GET", "/readyz")

    async def sees(self, number, field, expected):
        """Waits until the members in `expected` have these values."""

        async def probe():
            found = await self.members(number, field)
            assert expected.items() <= found.items(), found
            return True

        await poll(f"node {number} sees the {field} {expected}", PATIENCE, probe, every=0.2)

    async def warns(self, number, *summaries):
        """Waits until the node has one warning that contains each text, and no other. Returns them in this order."""

        async def probe():
            warnings = (await self.view(number))["warnings"]
            found = [warning for text in summaries for warning in warnings if text in warning["summary"]]
            assert len(found) == len(warnings) == len(summaries) and all(each in found for each in warnings), warnings
            return [found]

        return (await poll(f"node {number} warns of {summaries}", PATIENCE, probe, every=0.2))[0]

    async def delivers(self, number):
        """Waits until a message that is sent on this node is stored."""
        frame = send_frame("bob", "hello", fresh_id())

        async def probe():
            await self.rest(number, "GET", "/v1/users/me", user="bob")
            answer = await self.rest(number, "POST", "/v1/messages", frame, user="ann")
            assert answer.status < 300, answer
            return True

        await poll(f"node {number} accepts a message", PATIENCE, probe, every=0.2)


async def completed(*command):
    options = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True, "timeout": PATIENCE}
    return await asyncio.to_thread(subprocess.run, list(map(str, command)), **options)
