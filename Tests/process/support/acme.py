"""The internet for a test's machines: a DNS server, Debian's Pebble as the certificate authority, and a browser.

Pebble really validates: it looks the name up, and fetches the challenge from port 80.
"""

import contextlib
import ctypes
import json
import os
import shutil
import subprocess
from unittest import mock

from checks import Failed, poll
from chromium import Browser
from cluster import ROOT

ADDRESS = "10.0.0.53"
DIRECTORY = f"https://{ADDRESS}:14000/dir"
PEBBLE = {
    "pebble": {
        "listenAddress": f"{ADDRESS}:14000",
        "managementListenAddress": f"{ADDRESS}:15000",
        "certificate": "api.pem",
        "privateKey": "api.key",
        "httpPort": 80,
        "tlsPort": 443,
    }
}
START = f"""
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=pebble \
    -addext subjectAltName=IP:{ADDRESS} -keyout api.key -out api.pem
echo '{json.dumps(PEBBLE)}' >pebble.json
pebble-challtestsrv -dns01 {ADDRESS}:53 -management 127.0.0.1:8055 -defaultIPv4 '' -defaultIPv6 '' \
    -http01 '' -https01 '' -tlsalpn01 '' >dns.log 2>&1 &
PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 PEBBLE_WFE_NONCEREJECT=0 \
    pebble -config pebble.json -dnsserver {ADDRESS}:53 >pebble.log 2>&1 &
"""
CHALLENGE = "Attempting to validate w/ HTTP"
CLONE_NEWNET = 0x40000000


class Internet:
    @classmethod
    async def start(cls, hosts):
        self = cls()
        self.hosts, self.machine = hosts, hosts.add("authority", 53, has_martlet=False)
        self.machine.run(START)

        async def root():
            return self.machine.run(f"curl -fsS --cacert api.pem https://{ADDRESS}:15000/roots/0")

        self.root = await poll("Pebble answers", 60, root)
        return self

    def point(self, name, *addresses):
        """Replaces the A records of a name."""
        for action, more in [("clear-a", {})] + [("add-a", {"addresses": addresses})] * bool(addresses):
            self.machine.run(f"curl -fsS -d '{json.dumps({'host': name} | more)}' http://127.0.0.1:8055/{action}")

    def with_challenge(self, machine, command):
        """Repeats a successful certbot command if Pebble made no challenge: even with reuse turned off, it reuses one
        valid authorization in a hundred."""
        before = self.machine.read("pebble.log").count(CHALLENGE)
        for _ in range(5):
            machine.run(command)
            if self.machine.read("pebble.log").count(CHALLENGE) > before:
                return
        raise Failed("Pebble made no challenge")

    def connect(self, machine, default_authority=DIRECTORY):
        """The machine asks this DNS server and trusts Pebble. certbot's default is never the real Let's Encrypt."""
        machine.run(
            f"""
            echo 'nameserver {ADDRESS}' >/etc/resolv.conf
            echo 'server = {default_authority}' >>/etc/letsencrypt/cli.ini
            echo "$ROOT" >/usr/local/share/ca-certificates/pebble.crt
            echo "$API" >/usr/local/share/ca-certificates/pebble-api.crt
            update-ca-certificates""",
            ROOT=self.root,
            API=self.machine.read("api.pem"),
        )

    @contextlib.asynccontextmanager
    async def browser(self):
        """A Chromium at 10.0.0.200 that verifies certificates, and knows Pebble's root as it knows the public ones."""
        subprocess.run(
            [ROOT / "tools" / "install-packages", "chromium", "fonts-dejavu-core", "libnss3-tools"], check=True
        )
        home = self.hosts.directory / "visitor"
        store = home / ".pki" / "nssdb"
        store.mkdir(parents=True)
        subprocess.run(["certutil", "-d", f"sql:{store}", "-N", "--empty-password"], check=True)
        subprocess.run(
            ["certutil", "-d", f"sql:{store}", "-A", "-t", "C,,", "-n", "pebble", "-a"],
            input=self.root,
            text=True,
            check=True,
        )
        (home / "resolv.conf").write_text(f"nameserver {ADDRESS}\n")
        (home / "chromium").write_text(
            f"#!/bin/sh\nHOME={home} exec unshare --mount sh -c "
            f'\'mount --bind {home}/resolv.conf /etc/resolv.conf && exec "$0" "$@"\' '
            f'{shutil.which("chromium")} "$@"\n'
        )
        (home / "chromium").chmod(0o755)
        browser = Browser(home / "profile", ["--no-proxy-server", "--disable-background-networking"])
        with inside(self.hosts.network(200)), mock.patch.dict(os.environ, PATH=f"{home}:{os.environ['PATH']}"):
            await browser.start()
        try:
            yield browser
        finally:
            await browser.stop()


@contextlib.contextmanager
def inside(network):
    """Sockets and processes that this thread makes meanwhile belong to the network namespace at this path."""

    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")

    with open("/proc/thread-self/ns/net") as own, open(network) as other:
        enter(other)
        try:
            yield
        finally:
            enter(own)
