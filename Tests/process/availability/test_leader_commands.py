"""`martlet leaders prefer` and `martlet healing`."""

from pathlib import Path

import pytest

from backup import run, succeed
from cluster import Cluster
from fault_reports import soon

PARTITIONS = 16


@pytest.fixture(scope="module")
async def cluster(start_module_cluster) -> Cluster:
    cluster = await start_module_cluster(nodes=3, partitions=PARTITIONS)
    for number, zone in enumerate(["east", "west", "north"], 1):
        file = Path(cluster.directory, f"node{number}", "node.yaml")
        file.write_text(file.read_text().replace("node:\n", f"node:\n  zone: {zone}\n", 1))
    await restart(cluster)

    async def the_zones_are_known() -> None:
        for number in cluster.numbers:
            assert len((await cluster.admin(number, "/cluster"))["survives"]["zones"]) == 3

    await soon(the_zones_are_known)
    return cluster


async def restart(cluster: Cluster) -> None:
    await cluster.kill(*cluster.numbers)
    await cluster.up()


def at(cluster: Cluster, number: int) -> list[str]:
    return ["--admin", f"http://127.0.0.1:{cluster.admin_port(number)}"]


async def shows(cluster: Cluster, key: str, value: object) -> None:
    async def all_nodes_show_the_setting() -> None:
        for number in cluster.numbers:
            assert (await cluster.admin(number, "/cluster")).get(key) == value

    await soon(all_nodes_show_the_setting)


async def leaders_move_to(cluster: Cluster, *zones: str) -> None:
    async def the_leaders_have_moved() -> None:
        members = (await cluster.admin(1, "/cluster"))["members"]
        assert {member["zone"] for member in members if member["leaders"]} == set(zones)
        assert sum(member["leaders"] for member in members) >= PARTITIONS

    await soon(the_leaders_have_moved)


async def test_an_unknown_zone_is_refused(cluster: Cluster) -> None:
    result = await run("leaders", "prefer", "moon", *at(cluster, 1))
    assert result.returncode != 0 and "moon" in result.stderr and "zone" in result.stderr, result
    await shows(cluster, "preferred_zone", None)


async def test_leaders_move_to_the_preferred_zone_and_back(cluster: Cluster) -> None:
    await succeed("leaders", "prefer", "west", *at(cluster, 1))
    await shows(cluster, "preferred_zone", "west")
    await leaders_move_to(cluster, "west")
    await succeed("leaders", "prefer", "--none", *at(cluster, 3))
    await shows(cluster, "preferred_zone", None)
    await leaders_move_to(cluster, "east", "west", "north")


async def test_healing_stays_off_across_a_restart_until_it_is_turned_on(cluster: Cluster) -> None:
    await shows(cluster, "healing", True)
    await succeed("healing", "off", *at(cluster, 2))
    await restart(cluster)
    await shows(cluster, "healing", False)
    await succeed("healing", "on", *at(cluster, 3))
    await shows(cluster, "healing", True)
