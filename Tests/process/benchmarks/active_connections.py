"""Benchmark: one node holds as many active connections as its open-file limit allows, and refuses the next.

    Tests/process/run active_connections [--files 20000]

The connections form pairs. Every 15 seconds, each pair exchanges a message and its `delivered` receipt.
Memory per connection is the node's whole growth, so it includes the users, their conversations and the store's caches.
"""

import argparse
import contextlib
import resource
import time

from websockets.exceptions import WebSocketException

from bench_process import bench
from checks import Failed, check, equal, figures, main, poll
from client import Client
from cluster import Cluster
from moving import metric

INTERVAL_SECONDS = 15
# With more files, the load generator would run out of local ports.
FILES_MIN, FILES_MAX = 2_048, 50_000


async def gauge(cluster: Cluster, name: str, label: str = "") -> int:
    return int((await metric(cluster, 1, name)).get(label, 0))


async def holds(cluster: Cluster, count: int) -> None:
    async def probe() -> bool:
        return await gauge(cluster, "connections") == count

    await poll(f"the node has {count} connections", 10, probe)


async def refusal_ms(cluster: Cluster) -> float:
    """The time until the node closes one more connection. If it leaves that waiting, the timeout fails the test."""
    before, start = await gauge(cluster, "connections_refused_total", "total"), time.monotonic()
    with contextlib.suppress(ConnectionError, EOFError, WebSocketException):
        await Client(cluster, "late", 1).open(seconds=5)
        raise Failed("the node accepted a connection beyond its limit")
    elapsed = time.monotonic() - start
    refused = await gauge(cluster, "connections_refused_total", "total") - before
    equal(refused, 1, "the next connection is closed, and counted as refused")
    return round(1000 * elapsed, 1)


async def measure(cluster: Cluster, files: int) -> None:
    limit = await gauge(cluster, "queue_limit", "client_connections")
    check(files // 4 <= limit < files // 2, f"{files} files allow {limit} connections")
    empty = await gauge(cluster, "memory_resident_bytes")
    # The last two or three connections are this script's, so that it can free one.
    pairs = limit // 2 - 1
    options = ("--pairs", pairs, "--rate", pairs / INTERVAL_SECONDS, "--warmup", INTERVAL_SECONDS, "--seconds", 3600)
    async with bench(cluster, "direct", *options) as load, contextlib.AsyncExitStack() as stack:
        await load.reach(INTERVAL_SECONDS - 2)
        own = [await stack.enter_async_context(Client(cluster, f"last{n}", 1)) for n in range(limit - 2 * pairs)]
        await holds(cluster, limit)
        await load.reach(2 * INTERVAL_SECONDS)
        refused = await refusal_ms(cluster)
        for sender, recipient in zip(own, own[1:] + own[:1], strict=True):
            await sender.sent(recipient.user, f"from {sender.user}")
            await recipient.message(f"from {sender.user}")
        await load.reach(3 * INTERVAL_SECONDS)
        await holds(cluster, limit)
        full = await gauge(cluster, "memory_resident_bytes")

        await own[-1].close()
        await holds(cluster, limit - 1)
        async with Client(cluster, "late", 1) as late:
            await late.sent(own[0].user, "there is room again")
            await own[0].message("there is room again")
        report = await load.stop()
    check(report["ok"], "no connection broke, and no message was lost, duplicated or reordered", report)
    check(report["messages"] >= 2 * pairs, "every pair exchanged messages", report)
    check(report["receipts"] > 0.9 * report["messages"], "the messages had receipts", report)
    figures(
        "active_connections",
        files=files,
        connections=limit,
        bytes_per_connection=round((full - empty) / limit),
        refusal_ms=refused,
        delivered_per_second=report["delivered_per_second"],
        send_to_deliver_ms=report["send_to_deliver_ms"],
    )


async def test(files: int) -> None:
    # The node and the load generator inherit it.
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    async with Cluster(1).running() as cluster:
        await measure(cluster, files)


if __name__ == "__main__":
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=min(hard, 20_000), help="the node's open-file limit")
    chosen = parser.parse_args().files
    if not FILES_MIN <= chosen <= min(hard, FILES_MAX):
        parser.error(f"--files must be between {FILES_MIN} and {FILES_MAX}, and at most `ulimit -Hn`, which is {hard}")
    main(lambda: test(chosen), 300)
