"""Machines with the addresses that the manual uses, which follow its blocks of commands. Needs root."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import textwrap

from checks import Failed, check, poll, say
from cluster import ROOT
from debian_roots import equipped
from machines import Machine

BLOCK = re.compile(r"^( *)```sh (\S+)\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
FOLLOWED = set()


def sections(page):
    """The text under each heading of a page, up to the next one."""
    parts = re.split(r"^###? (.*)\n", (ROOT / "docs" / f"{page}.md").read_text(), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


class Hosts:
    """Machines that are made when they are first named, on one network: hostN has 10.0.0.N."""

    def __init__(self, directory, package, release):
        self.directory, self.package = pathlib.Path(directory), package
        self.prefix = f"mg{os.getpid()}"
        self.machines, self.booted = {}, []
        self.root = equipped(release)
        self.ip(f"netns add {self.prefix}")
        self.ip(f"-n {self.prefix} link add bridge type bridge")
        self.ip(f"-n {self.prefix} link set bridge up")

    def ip(self, line):
        subprocess.run(["ip", *line.split()], check=True)

    def network(self, number):
        """Makes a network namespace with the address 10.0.0.NUMBER, and returns its path."""
        space = f"{self.prefix}-{number}"
        self.ip(f"netns add {space}")
        self.ip(f"link add eth0 netns {space} type veth peer name port{number} netns {self.prefix}")
        self.ip(f"-n {self.prefix} link set port{number} master bridge up")
        self.ip(f"-n {space} addr add 10.0.0.{number}/24 dev eth0")
        self.ip(f"-n {space} link set eth0 up")
        self.ip(f"-n {space} link set lo up")
        return f"/run/netns/{space}"

    def add(self, name, number, has_martlet):
        new = Machine(self.directory / f"{name}-{number}", self.root, self.network(number))
        self.machines[name] = new
        self.booted.append(new)
        if has_martlet:
            new.install(self.package)
        return new

    def __getitem__(self, name):
        if name not in self.machines:
            self.add(name, int(name.removeprefix("host")) if name.startswith("host") else 100, name != "server")
        return self.machines[name]

    def remove(self):
        for each in self.booted:
            each.stop()
        spaces = subprocess.run(["ip", "netns", "list"], capture_output=True, text=True, check=True).stdout.split()
        for space in spaces:
            if space.startswith(self.prefix):
                self.ip(f"netns delete {space}")

    def follow(self, page, heading, package=None):
        """Runs the blocks of one section of a page, after copying the packages that they name to the hosts.

        Returns what they print.
        """
        blocks = BLOCK.findall(sections(page)[heading])
        check(blocks, f"{page}.md, {heading}: {len(blocks)} blocks to follow")
        FOLLOWED.add((page, heading))
        for name in sorted({name for _, names, _ in blocks for name in names.split(",")}):
            self[name].run("true")
        printed = ""
        for _, names, script in blocks:
            script = textwrap.dedent(script)
            for name in names.split(","):
                for file in re.findall(r"martlet_[\d.]+_amd64\.deb", script):
                    self[name].put(package or self.package, f"/root/{file}")
                printed += self[name].run(script, seconds=600)
        return printed

    def members(self, name):
        """The members that a host's node sees."""
        return json.loads(self[name].run("curl -fs http://127.0.0.1:8412/cluster"))["members"]

    async def lose(self, name, node, witness):
        """Cuts a host's power, and waits until `witness` sees its node as dead, which is where the runbooks begin."""
        self[name].stop()

        async def is_dead():
            return [m["gossip"] for m in self.members(witness) if m["name"] == node] == ["dead"]
        await poll(f"{witness} sees {node} as dead", 60, is_dead)
        say(f"ok   {witness} sees {node} as dead")

    async def agree(self, name, states):
        """A host's node sees exactly these members; a state may take a moment to get there."""
        async def probe():
            found = {m["name"]: m["state"] for m in self.members(name)}
            if found != states:
                raise Failed(found)
            return True
        await poll(f"the members are {states}", 60, probe)
        say(f"ok   the members are {states}")


@contextlib.contextmanager
def hosts(package, release):
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as directory:
        made = Hosts(directory, package, release)
        try:
            yield made
        except Exception:
            for each in made.booted:
                if each.keeper.poll() is None:
                    say(f"{each.home.name}:\n" + each.run("journalctl --lines 25 --unit 'martlet*'", may_fail=True))
            raise
        finally:
            made.remove()
