"""The status and the commands name what an operator needs: nodes, addresses, mistakes and the way out."""

import re

from checks import poll


async def explains(servers, number, text):
    """Waits until a node that cannot join has this reason in /readyz, and checks that `status` has it too."""

    async def probe():
        answer = await servers.readiness(number)
        assert answer.status == 503 and any(text in reason for reason in answer.json["reasons"]), answer
        return True

    await poll(f"node {number} says {text!r}", 60, probe, every=0.2)
    status = await servers.run(number, "status")
    assert text in status.stdout + status.stderr, status


async def test_the_status_follows_a_cluster_from_its_first_node(servers):
    await servers.initialise(3)
    servers.launch(1)
    await servers.sees(1, "state", {1: "up"})
    status = await servers.run(1, "status", "--check")
    assert status.returncode == 69 and re.search("^NOT READY: .*1 of 3 nodes", status.stdout, re.MULTILINE), status
    assert "OUTAGE" not in status.stdout

    await servers.start(2, 3)
    await servers.settled()
    await servers.delivers(1)
    status = await servers.succeed(1, "status", "--check")
    header, *rows = (line.split() for line in status.strip().splitlines()[-4:])
    assert "NOT READY" not in status
    assert {row[1]: row[header.index("peer")] for row in rows} == {f"node{n}": servers.peer(n) for n in (1, 2, 3)}

    for command, state in (("drain", "draining"), ("undrain", "up")):
        await servers.succeed(1, command, "node2")
        await servers.sees(1, "state", {1: "up", 2: state})

    await servers.restart(3, {"node.name": "attic"})
    await servers.sees(1, "name", {1: "node1", 2: "node2", 3: "attic"})
    await servers.delivers(1)
    ids, located = await servers.members(1, "node_id"), await servers.succeed(1, "locate", "--user", "bob")
    assert re.search(r"leader \S+ \((node1|node2|attic)\)", located), located
    for number, name in ((1, "node1"), (2, "node2"), (3, "attic")):
        assert f"replica {ids[number]} ({name})" in located


async def test_a_node_names_its_own_wrong_addresses(servers):
    await servers.form(1)
    client = f"127.0.0.1:{servers.client_port(1)}"
    servers.configure(2, {"seeds": [client]})
    servers.launch(2)
    await explains(servers, 2, f"the seed {client} accepts connections, but does not respond like a peer port")

    await servers.kill(2)
    servers.configure(2, {"seeds": [servers.peer(1)], "advertise.peer": servers.peer(9)})
    servers.launch(2)
    await explains(servers, 2, f"none reaches it at its advertise.peer {servers.peer(9)}")
    await servers.delivers(1)

    await servers.restart(2, {"advertise.peer": None})
    await servers.settled()
    await servers.warns(2)


async def test_recover_is_named_when_a_second_node_was_abandoned(servers):
    await servers.form(1)
    await servers.start(2)
    await servers.settled()
    await servers.destroy(2)
    await servers.sees(1, "gossip", {2: "dead"})

    async def is_named():
        return "martlet recover" in (await servers.view(1))["advice"]

    await poll("the status names recover", 60, is_named, every=0.2)
    assert "martlet recover" in await servers.succeed(1, "status")
    for command in ("decommission", "replace"):
        refusal = await servers.refusal(1, command, "node2")
        assert "node2 is down" in refusal and "martlet recover" in refusal

    await servers.recover(1)
    await servers.settled()
    assert "1 replica each; 0 under-replicated" in await servers.succeed(1, "status", "--check")
    await servers.delivers(1)
