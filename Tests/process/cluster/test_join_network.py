"""A server on loopback is opened, and others join it through firewalls. Each is a network namespace."""

import contextlib
import json
import os
import shlex

import pytest

from checks import poll
from join_steps import joins, launch, new_token, refusal, run
from networks import Host

pytestmark = [pytest.mark.root("netns"), pytest.mark.packages("nftables")]


@pytest.fixture
def hosts():
    switch, *servers = made = [Host() for _ in range(4)]
    switch.add_switch("10.0.0.254/24")
    for number, host in enumerate(servers, 1):
        switch.plug(host)
        host.configure(f"10.0.0.{number}", "10.0.0.254")
    yield dict(enumerate(servers, 1))
    for host in made:
        os.close(host.handle)


@contextlib.contextmanager
def firewall(host, rule):
    host.nft(f"table inet test {{\nchain input {{\ntype filter hook input priority 0\n{rule}\n}}\n}}")
    yield
    host.nft("flush ruleset")


async def test_servers_join_once_the_peer_port_and_the_firewalls_are_open(servers, hosts):
    async def start(number, members):
        with hosts[number].entered():
            launch(servers, number)

        async def is_member():
            with hosts[number].entered():
                ready = run("wait", "--config", servers.config(number), "--seconds", 0)
                view = json.loads(run("status", "--json", "--config", servers.config(number)).stdout)
            states = [member["state"] for member in view["members"]]
            assert ready.returncode == 0 and states == ["up"] * members and not view["warnings"], view
            return True

        await poll(f"node {number} is one of {members} members", 60, is_member, every=0.5)

    servers.configure(1, {"seeds": None})
    await servers.initialise(1)
    await start(1, members=1)
    with hosts[1].entered():
        printed = run("join-token", "--config", servers.config(1))
    with hosts[2].entered():
        assert "open-peer-port" in refusal(servers, 2, stdin=printed.stdout)

    program, *words = shlex.split(printed.stderr.splitlines()[-1])
    assert (program, *words[:2]) == ("martlet", "open-peer-port", "10.0.0.1")
    with hosts[1].entered():
        assert "Set tls.peer.ca_key" in run(*words).stdout
        opened = servers.config(1).read_text()
        assert run(*words).returncode == 0 and servers.config(1).read_text() == opened
    await servers.kill(1)
    await start(1, members=1)

    with hosts[1].entered():
        piped, third = run("join-token", "--config", servers.config(1)), new_token(servers)["token"]
    assert piped.stderr == "", "a pipe leaves the operator nothing to run"
    second = piped.stdout.split()[-1]
    one, two, three = (servers.client_port(number) + 1 for number in (1, 2, 3))
    for number, rule, words in (
        (1, f"tcp dport {one} reject with tcp reset", f"cannot connect to the member at 10.0.0.1:{one} over TCP"),
        (2, f"tcp dport {two} reject with tcp reset", f"cannot connect to this server at 10.0.0.2:{two} over TCP"),
        (2, f"udp dport {two} ct state new drop", f"does not arrive at 10.0.0.2:{two}"),
        (1, f"udp dport {one} drop", f"node1 (10.0.0.1:{one}) does not respond to UDP"),
    ):
        with firewall(hosts[number], rule), hosts[2].entered():
            assert words in refusal(servers, 2, second)
    with hosts[2].entered():
        joins(servers, 2, second)
    await start(2, members=2)

    async def is_known():
        with hosts[1].entered():
            view = json.loads(run("status", "--json", "--config", servers.config(1)).stdout)
        return [member["state"] for member in view["members"]] == ["up", "up"]

    await poll("the first node sees the second", 60, is_known)
    with firewall(hosts[2], "ip saddr 10.0.0.3 tcp flags syn reject with tcp reset"), hosts[3].entered():
        assert f"cannot connect to node2 (10.0.0.2:{two})" in refusal(servers, 3, third)
    with firewall(hosts[2], "ip saddr 10.0.0.3 meta length > 1200 drop"), hosts[3].entered():
        assert f"the exchange with node2 (10.0.0.2:{two}) did not finish" in refusal(servers, 3, third)
    with hosts[3].entered():
        assert f"10.0.0.3:{three}" in joins(servers, 3, third).stdout
    await start(3, members=3)
