"""Follows the operators' guides word for word, on machines of their own.

    Tests/process/run guides [dist/martlet_VERSION_ARCH.deb] [--page quick-start] [--story public]

Each block of a page that begins with ```sh HOST,... is run on these hosts, one after the other; it must succeed. The machines are
clean Debians in network namespaces, with the addresses that the pages use. Blocks without a host are for reading. Needs root.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import textwrap

import going_public
from checks import Failed, check, equal, main, poll, say
from cluster import ROOT
from machines import Machine, base, machine, newest_package, with_version
from tool_cache import cached

parser = argparse.ArgumentParser()
parser.add_argument("package", nargs="?", type=pathlib.Path)
parser.add_argument("--page", action="append", help="only the stories that this page is in")
parser.add_argument("--story", action="append", help="only the story of this name")
options = parser.parse_args()

BLOCK = re.compile(r"^( *)```sh (\S+)\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
FOLLOWED = set()
PREPARE = """
mkdir -p -m 700 .ssh
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d
apt-get update
apt-get install -y --no-install-recommends sudo curl openssl openssh-server ca-certificates prometheus libjemalloc2 \
    certbot qrencode pebble nginx-light caddy faketime
rm /usr/sbin/policy-rc.d
apt-get clean
ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
cp .ssh/id_ed25519.pub .ssh/authorized_keys
printf 'Host *\\n    StrictHostKeyChecking no\\n    LogLevel ERROR\\n' >.ssh/config
echo >/etc/resolv.conf
echo "127.0.1.1 $(hostname)" >>/etc/hosts
"""


def sections(page):
    """The text under each second-level heading of a page."""
    parts = re.split(r"^## (.*)\n", (ROOT / "docs" / f"{page}.md").read_text(), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2]))


def prepared():
    """What an administrator's machines have before Martlet comes, over the clean system."""
    def make(folder):
        say("installing sudo, ssh, certbot and other tools (once)")
        with tempfile.TemporaryDirectory(dir=folder.parent) as directory:
            with machine(f"{directory}/machine") as debian:
                debian.put("/etc/resolv.conf", "/etc/resolv.conf")
                debian.run(PREPARE, seconds=900)
            os.rename(f"{directory}/machine/files", folder)

    return f"{cached('debian-tools', base(), PREPARE, make=make)}:{base()}"


class Hosts:
    """Machines that are made when they are first named, on one network: hostN has 10.0.0.N."""

    def __init__(self, directory, package):
        self.directory, self.package = pathlib.Path(directory), package
        self.prefix = f"mg{os.getpid()}"
        self.machines = {}
        self.bare = prepared()
        # Unpacked once for all hosts of the cluster; `server` installs it as the guide says.
        with machine(f"{directory}/installed", lower=self.bare) as debian:
            debian.use_services()
            debian.put(package, "/root/martlet.deb")
            debian.run("apt-get install -y ./martlet.deb")
        self.installed = f"{directory}/installed/files:{self.bare}"
        self.ip(f"netns add {self.prefix}")
        self.ip(f"-n {self.prefix} link add bridge type bridge")
        self.ip(f"-n {self.prefix} link set bridge up")

    def ip(self, line):
        subprocess.run(["ip", *line.split()], check=True)

    def network(self, number):
        """Makes a network namespace with the address 10.0.0.NUMBER, and returns its name."""
        space = f"{self.prefix}-{number}"
        self.ip(f"netns add {space}")
        self.ip(f"link add eth0 netns {space} type veth peer name port{number} netns {self.prefix}")
        self.ip(f"-n {self.prefix} link set port{number} master bridge up")
        self.ip(f"-n {space} addr add 10.0.0.{number}/24 dev eth0")
        self.ip(f"-n {space} link set eth0 up")
        self.ip(f"-n {space} link set lo up")
        return space

    def add(self, name, number, has_martlet):
        new = Machine(self.directory / name, self.installed if has_martlet else self.bare, self.network(number))
        self.machines[name] = new
        new.use_services()
        new.run("mkdir -p /run/sshd && /usr/sbin/sshd")
        if has_martlet:
            # Each installation has secrets of its own.
            new.run("rm /etc/martlet/gossip.key /etc/martlet/auth.secret && dpkg-reconfigure martlet")
        return new

    def __getitem__(self, name):
        if name not in self.machines:
            self.add(name, int(name.removeprefix("host")) if name.startswith("host") else 100, name != "server")
        return self.machines[name]

    def remove(self):
        for each in self.machines.values():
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

    async def agree(self, name, states):
        """A host's node sees exactly these members; a state may take a moment to get there."""
        async def probe():
            view = json.loads(self[name].run("curl -fs http://127.0.0.1:8412/cluster"))
            found = {m["name"]: m["state"] for m in view["members"]}
            if found != states:
                raise Failed(found)
            return True
        await poll(f"the members are {states}", 60, probe)
        say(f"ok   the members are {states}")


@contextlib.contextmanager
def hosts(package):
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as directory:
        made = Hosts(directory, package)
        try:
            yield made
        finally:
            made.remove()


async def years(package, directory):
    """What happens to a cluster in its life."""
    with hosts(package) as all_hosts:
        all_hosts.follow("quick-start", "Install the package")
        all_hosts.follow("quick-start", "Run one server without a public name")
        all_hosts.follow("quick-start", "Run a cluster of three")
        await all_hosts.agree("host2", {"node1": "up", "node2": "up", "node3": "up"})
        all_hosts.follow("operations", "Monitoring")
        all_hosts.follow("runbooks", "A disk is full")
        all_hosts.follow("operations", "Upgrading", with_version(package, lambda version: f"{version}+next", directory))
        equal({all_hosts[f"host{n}"].run("dpkg-query -W -f '${Version}' martlet")[-5:] for n in (1, 2, 3)}, {"+next"},
              "all nodes are upgraded")
        all_hosts["host3"].stop()
        all_hosts.follow("runbooks", "A node is down")
        await all_hosts.agree("host4", {"node1": "up", "node2": "up", "node3": "left", "node4": "up"})


async def secured(package, _):
    with hosts(package) as all_hosts:
        all_hosts.follow("quick-start", "Run a cluster of three")
        all_hosts.follow("security", "TLS")
        page = all_hosts["host2"].run("curl -fs --cacert /etc/martlet/ca.pem https://10.0.0.1:8410/")
        check("<html" in page, "the web chat answers over https")


async def restored(package, _):
    with hosts(package) as all_hosts:
        all_hosts.follow("quick-start", "Run a cluster of three")
        all_hosts.follow("operations", "Backup and restore")
        await all_hosts.agree("host2", {"node1": "up", "node2": "up", "node3": "up"})


async def public(package, _):
    with hosts(package) as all_hosts:
        await going_public.from_the_package_to_three_servers(all_hosts)


async def obstacles(package, _):
    with hosts(package) as all_hosts:
        await going_public.with_obstacles(all_hosts)


async def proxied(package, _):
    with hosts(package) as all_hosts:
        await going_public.behind_a_proxy(all_hosts)


async def test():
    package = (options.package or newest_package()).resolve()
    stories = {years: ["quick-start", "operations", "runbooks"],
               secured: ["quick-start", "security"], restored: ["quick-start", "operations"]}
    stories |= {public: ["quick-start", "operations"], obstacles: ["quick-start"], proxied: ["quick-start"]}
    if options.story:
        stories = {story: pages for story, pages in stories.items() if story.__name__ in options.story}
        check(stories, "there is such a story")
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as directory:
        for story, pages in stories.items():
            if not options.page or set(options.page) & set(pages):
                await story(package, directory)
    if not options.page and not options.story:
        runnable = {(page.stem, heading) for page in (ROOT / "docs").glob("*.md")
                    for heading, text in sections(page.stem).items() if BLOCK.search(text)}
        equal(runnable - FOLLOWED, set(), "every section with runnable blocks was followed")


main(test, 3600)
