"""No error of the network ends a service for good (rule B6). The nodes have network namespaces without a way out."""

import asyncio
import contextlib
import http.client
import json
import pathlib

import pytest

from checks import poll
from cluster import BINARY
from configured_cluster import PATIENCE
from networks import Internet

pytestmark = [pytest.mark.root("netns"), pytest.mark.packages("iproute2")]

PEER_PORT = 8411


def gossip(host, port):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=5)) as connection:
        with host.entered():
            connection.connect()
        connection.request("GET", "/cluster")
        return sorted(member["gossip"] for member in json.load(connection.getresponse())["members"])


async def test_gossip_outlasts_an_interface_that_was_down(servers):
    with contextlib.closing(Internet()) as internet:
        hosts = {number: internet.host() for number in (1, 2)}
        peers = {number: f"{host.address}:{PEER_PORT}" for number, host in hosts.items()}
        for number in hosts:
            servers.configure(number, {"insecure": True, "listen.peer": peers[number], "seeds": [peers[1]]})
        hosts[1].run(BINARY, "init", "--expect-nodes", "2", "--config", servers.config(1))
        for number, host in hosts.items():
            with host.entered():
                servers.launch(number)

        async def sees(number, states):
            async def probe():
                found = await asyncio.to_thread(gossip, hosts[number], servers.admin_port(number))
                assert found == states, found
                return True

            await poll(f"node {number} sees {states}", PATIENCE, probe, every=0.2)

        for number in hosts:
            await sees(number, ["alive", "alive"])
        hosts[1].ip("link set eth0 down")
        await sees(1, ["alive", "dead"])
        hosts[1].ip("link set eth0 up")
        for number in hosts:
            await sees(number, ["alive", "alive"])
        # Members also exchange their states over TCP, so those alone would not show a closed port.
        assert f":{PEER_PORT:04X} " in pathlib.Path(f"/proc/{servers.processes[1].process.pid}/net/udp").read_text()
