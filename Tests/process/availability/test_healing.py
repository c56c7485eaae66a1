"""Which node is set aside for which fault, and how it returns."""

import time
from collections.abc import AsyncIterator

import pytest

from checks import goal, poll
from fault_reports import logged, one_set_aside, reported, set_aside, soon
from partial_faults import FAULTS, cut_link, isolated, neighbour, no_udp, slow_disk
from routed_cluster import PACKAGES, PATIENCE, Node, RoutedCluster, routed_cluster
from steady_traffic import Traffic, steady_traffic

pytestmark = [pytest.mark.slow, pytest.mark.root("netns"), pytest.mark.packages(*PACKAGES)]


@pytest.fixture(params=[3, 5])
async def cluster(request: pytest.FixtureRequest) -> AsyncIterator[RoutedCluster]:
    async with routed_cluster(request.param, partitions=64) as cluster:
        yield cluster
        cluster.show_logs()


@pytest.fixture
async def traffic(cluster: RoutedCluster) -> AsyncIterator[Traffic]:
    async with steady_traffic(cluster, conversations=50, rate=50) as traffic:
        yield traffic


async def nobody_is_set_aside(witness: Node) -> None:
    """Watches for as long as the cluster may take to react to a fault."""
    end = time.monotonic() + 10
    seen = {}

    async def probe() -> bool:
        seen.update(set_aside(await witness.view()))
        return time.monotonic() > end

    await poll(f"{witness} responds", PATIENCE, probe, every=0.25)
    assert seen == {}


@pytest.mark.parametrize("fault", ["cut_link", "isolated", "slow_disk", "packet_loss", "lack_of_cpu"])
async def test_the_coordinator_can_be_the_sick_node(cluster: RoutedCluster, traffic: Traffic, fault: str) -> None:
    sick = await cluster.coordinator()
    suspects = [sick, neighbour(cluster, sick)] if fault == "cut_link" else [sick]
    witness, start = cluster.without(*suspects)[0], time.monotonic()
    async with FAULTS[fault](cluster, sick):
        await one_set_aside(witness, *suspects, serves_clients=fault == "slow_disk")
        seconds = time.monotonic() - start
        goal(seconds <= 10, f"the node leads nothing after {seconds:.1f} s; at most 10 s")
        await traffic.delivers()
        status = await witness.succeed("status", "--check")
        assert any(line.startswith("FAULT: ") and sick.name in line for line in status.splitlines()), status


async def test_a_repaired_node_serves_first_and_leads_after_probation(cluster: RoutedCluster, traffic: Traffic) -> None:
    witness, *_, sick = cluster.nodes
    async with isolated(cluster, sick):
        await one_set_aside(witness, sick)
        await reported(witness, "unreachable", sick)
        await reported(sick, "cut_off", sick)
        await logged(cluster.nodes, "detected", "unreachable")
    await reported(witness, "probation", sick)
    await one_set_aside(witness, sick, serves_clients=True)
    await cluster.settle()
    assert set_aside(await witness.view()) == {}
    await logged(cluster.nodes, "cleared", "unreachable")
    await traffic.delivers()


async def test_a_node_with_a_slow_disk_keeps_its_clients(cluster: RoutedCluster, traffic: Traffic) -> None:
    witness, *_, sick = cluster.without(await cluster.coordinator())
    async with slow_disk(cluster, sick):
        await reported(witness, "slow_disk", sick)
        await one_set_aside(witness, sick, serves_clients=True)
        await traffic.delivers()
        assert all([await node.is_ready() for node in cluster.nodes])
        assert all(phone.node is phone.home for phone in traffic.phones)


async def test_blocked_udp_is_reported_and_stops_nothing(cluster: RoutedCluster, traffic: Traffic) -> None:
    witness, *_, sick = cluster.nodes
    async with no_udp(cluster, sick):
        assert "UDP" in (await reported(witness, "udp", sick, witness))["summary"]
        await logged(cluster.nodes, "detected", "udp")
        await traffic.delivers()
        assert "UDP" in await witness.succeed("status", "--check")

        # The other end may have reported the fault first.
        async def the_witness_has_noticed_it_too() -> None:
            metrics = await witness.metrics()
            assert (metrics[f'peer_udp_up{{peer="{sick}"}}'], metrics[f'peer_link_up{{peer="{sick}"}}']) == (0, 1)

        await soon(the_witness_has_noticed_it_too)


async def test_without_healing_a_fault_is_only_reported(cluster: RoutedCluster, traffic: Traffic) -> None:
    witness, ends = cluster.nodes[0], cluster.nodes[-2:]
    await witness.succeed("healing", "off")
    async with cut_link(cluster, ends[-1]):
        await reported(witness, "tcp", *ends)
        await nobody_is_set_aside(witness)
        await witness.succeed("healing", "on")
        await one_set_aside(witness, *ends)
        await traffic.delivers()
