"""Gateways hold no data and do not vote; storage nodes take no clients."""

import pathlib

import pytest

from checks import poll
from client import Client
from stored_files import assert_served, share

ROLES = {1: "weight: 0", 2: "clients: false", 3: "clients: false", 4: "clients: false", 5: "weight: 0"}


async def test_gateways_in_front_of_storage_nodes(start_cluster):
    cluster = await start_cluster(nodes=5)
    await cluster.tool("down")
    for number, role in ROLES.items():
        file = pathlib.Path(cluster.directory, f"node{number}", "node.yaml")
        file.write_text(file.read_text().replace("node:\n", f"node:\n  {role}\n", 1))
    await cluster.start(*cluster.numbers)

    async def is_settled():
        view = await cluster.admin(2, "/cluster")
        return [member["replicas"] for member in view["members"]] == [0, 8, 8, 8, 0] and not view["moves"]

    await poll("only the storage nodes have replicas", 120, is_settled)
    await cluster.ready(*cluster.numbers)
    with pytest.raises(ConnectionRefusedError):
        await cluster.rest(3, "GET", "/v1/server")
    async with Client(cluster, "bob", 5) as bob, Client(cluster, "ann", 1) as ann:
        assert sorted(bob.frames[0]["nodes"]) == [f"ws://127.0.0.1:{cluster.client_port(n)}/v1/ws" for n in (1, 5)]
        await ann.sent("bob", "through two gateways")
        await bob.message("through two gateways")
    await assert_served(cluster, [await share(cluster, 2_000_000)], nodes=[1, 5])

    # Of five voters, these three would be a majority.
    await cluster.kill(1, 4, 5)

    async def has_quorum():
        answers = [await cluster.http(cluster.admin_port(n), "GET", "/cluster?consistency=committed") for n in (2, 3)]
        return any(answer.status == 200 for answer in answers)

    await poll("group 0 has a quorum without the gateways", 30, has_quorum)
