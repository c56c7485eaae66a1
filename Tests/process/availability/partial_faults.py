"""Faults of a routed cluster. `async with fault(cluster, node)` begins one, and repairs it at the end of the block."""

import asyncio
import contextlib
import signal
import subprocess
from collections.abc import AsyncIterator, Awaitable, Callable

from routed_cluster import Node, RoutedCluster

Fault = Callable[[RoutedCluster, Node], contextlib.AbstractAsyncContextManager[None]]
FAULTS: dict[str, Fault] = {}
PAUSE_SECONDS = 1.5
# The site of each node, and the round trips between sites in seconds.
SITES = "abcab"
ROUND_TRIPS = {"ab": 0.03, "ac": 0.06, "bc": 0.08}


def fault(function: Callable[[RoutedCluster, Node], AsyncIterator[None]]) -> Fault:
    FAULTS[function.__name__] = contextlib.asynccontextmanager(function)
    return FAULTS[function.__name__]


def packets_of(node: Node, match: str = "") -> list[str]:
    return [f"ip {end} {node.address} {match}" for end in ("saddr", "daddr")]


def neighbour(cluster: RoutedCluster, node: Node) -> Node:
    """The other end of `cut_link`."""
    return cluster.without(node)[-1]


@contextlib.asynccontextmanager
async def repeating(action: Callable[[], Awaitable[None]], rest: float) -> AsyncIterator[None]:
    async def repeat() -> None:
        while True:
            await action()
            await asyncio.sleep(rest)

    task = asyncio.create_task(repeat())
    try:
        yield
    finally:
        task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await task


async def suspend(node: Node, seconds: float) -> None:
    node.process.send_signal(signal.SIGSTOP)
    try:
        await asyncio.sleep(seconds)
    finally:
        node.process.send_signal(signal.SIGCONT)


async def interrupt(cluster: RoutedCluster, matches: list[str], seconds: float) -> None:
    with cluster.network.dropping(*matches):
        await asyncio.sleep(seconds)


@fault
async def healthy(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """No fault"""
    yield


@fault
async def cut_link(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """The link between two nodes is cut"""
    ends = f"{{ {node.address}, {neighbour(cluster, node).address} }}"
    with cluster.network.dropping(f"ip saddr {ends} ip daddr {ends}"):
        yield


@fault
async def isolated(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node is cut off from its peers, but not from its clients"""
    with cluster.network.dropping(*packets_of(node)):
        yield


@fault
async def no_tcp(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """TCP is blocked between all nodes"""
    with cluster.network.dropping("ip protocol tcp"):
        yield


@fault
async def no_udp(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node's UDP is blocked"""
    with cluster.network.dropping(*packets_of(node, "ip protocol udp")):
        yield


@fault
async def packet_loss(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node loses 10% of its packets"""
    with cluster.network.dropping(*packets_of(node, "numgen random mod 10 == 0")):
        yield


@fault
async def flapping(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node is cut off for 4 s in every 14 s"""
    async with repeating(lambda: interrupt(cluster, packets_of(node), 4), rest=10):
        yield


@fault
async def slow_dns(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """DNS takes 1.2 s, and the network fails for 2 s"""
    cluster.dns.delay = 1.2
    await interrupt(cluster, ["ip protocol { tcp, udp }"], 2)
    yield
    cluster.dns.delay = 0


@fault
async def no_dns(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """Every DNS query fails"""
    cluster.dns.is_failing = True
    yield
    cluster.dns.is_failing = False


@fault
async def slow_disk(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node's syncs take 200 ms"""
    node.slow_sync_flag.touch()
    yield
    node.slow_sync_flag.unlink()


@fault
async def low_disks(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """Every disk has less than 2 GiB free"""

    def resize(size: str) -> None:
        for each in cluster.nodes:
            subprocess.run(each.on_host("mount", "-o", f"remount,size={size}", f"{each.home}/data"), check=True)

    resize("1900M")
    yield
    resize("32G")


@fault
async def lack_of_cpu(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node runs for only 20 ms in every 200 ms"""
    async with repeating(lambda: suspend(node, 0.18), rest=0.02):
        yield


@fault
async def one_pause(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """A node pauses once, for 1.5 s"""
    await suspend(node, PAUSE_SECONDS)
    yield


@fault
async def three_sites(cluster: RoutedCluster, node: Node) -> AsyncIterator[None]:
    """Three sites are 30, 60 and 80 ms apart"""

    def one_way(*numbers: int) -> float:
        return ROUND_TRIPS.get("".join(sorted(SITES[number - 1] for number in numbers)), 0) / 2

    with cluster.network.delaying(one_way):
        yield
