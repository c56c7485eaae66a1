"""Benchmark: three nodes that are offered more than they can do.

    Tests/process/run overload [twice] [starved] [--seconds 15]

twice     Finds the highest rate, then offers twice as much.
starved   Offers 3,000 messages a second to 1,024 partitions, while the nodes share one core with three busy processes.

Reports the messages delivered per second, the nodes' peak memory and the elections. It fails if a message is lost or
duplicated, or overtakes one that was refused as `overloaded`.
"""

import argparse
import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from bench_process import bench
from checks import check, figures, goal, main
from cluster import Cluster
from moving import total
from peer_traffic import settle

WARMUP_SECONDS = 3


def peak_megabytes(cluster: Cluster) -> list[int]:
    """The most resident memory that each node has had."""
    texts = [pathlib.Path(f"/proc/{cluster.pid(number)}/status").read_text() for number in cluster.numbers]
    return [int(re.findall(r"VmHWM:\s+(\d+)", text)[0]) * 1024 // 10**6 for text in texts]


def pin(pids: list[int], cores: set[int]) -> None:
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread), cores)


@contextlib.contextmanager
def starving(cluster: Cluster) -> Iterator[None]:
    cores = os.sched_getaffinity(0)
    nodes = [cluster.pid(number) for number in cluster.numbers]
    # Each has a session of its own, like the nodes: Linux may share a core by session and not by process.
    busy = [subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True) for _ in range(3)]
    try:
        pin(nodes + [process.pid for process in busy], {min(cores)})
        yield
    finally:
        for process in busy:
            process.kill()
            process.wait()
        pin(nodes, cores)


async def offer(cluster: Cluster, rate: int, seconds: int, is_starved: bool = False) -> dict[str, Any]:
    """A rate of 0 sends as fast as the cluster answers."""
    elections = await total(cluster, cluster.numbers, "elections_total")
    options = ("--rate", rate, "--warmup", WARMUP_SECONDS, "--seconds", 3600, "--drop-backlog")
    async with bench(cluster, "direct", *options) as load:
        await load.reach(WARMUP_SECONDS - 1)
        with starving(cluster) if is_starved else contextlib.nullcontext():
            await load.reach(WARMUP_SECONDS + seconds)
        report = await load.stop()
    result = {
        "offered_per_second": rate,
        "delivered_per_second": round(report["delivered_per_second"]),
        "send_to_deliver_ms": report["send_to_deliver_ms"],
        "retries": report["retries_by"],
        "elections": round(await total(cluster, cluster.numbers, "elections_total") - elections),
        "peak_mb": peak_megabytes(cluster),
    }
    figures("overload", starved=is_starved, **result)
    check(report["ok"], "every message that was sent is delivered once", report)
    # A send that ends as `unknown` or `unavailable` may be overtaken.
    if report["retries_by"].keys() <= {"overloaded"}:
        check(report["overtaken"] == 0, "messages arrive in the order in which they were sent", report)
    return result


async def twice(seconds: int) -> None:
    async with Cluster(3, environment={"MARTLET_PARTITIONS": "64"}).running() as cluster:
        await settle(cluster, 64)
        highest = await offer(cluster, 0, seconds)
        overloaded = await offer(cluster, 2 * highest["delivered_per_second"], seconds)
    share = overloaded["delivered_per_second"] / highest["delivered_per_second"]
    goal(share >= 0.9, f"offered twice its highest rate, the cluster delivers {share:.2f} of that rate; at least 0.9")
    goal(overloaded["elections"] == 0, "overload causes no elections", overloaded["elections"])


async def starved(seconds: int) -> None:
    async with Cluster(3, environment={"MARTLET_PARTITIONS": "1024"}).running() as cluster:
        await settle(cluster, 1024)
        result = await offer(cluster, 3000, seconds, is_starved=True)
    goal(result["elections"] == 0, "a lack of CPU causes no elections", result["elections"])


async def test() -> None:
    cases = {"twice": twice, "starved": starved}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=list(cases), help="twice, starved, or by default both")
    parser.add_argument("--seconds", type=int, default=15, help="length of each measurement")
    options = parser.parse_args()
    if not set(options.cases) <= cases.keys() or not 1 <= options.seconds <= 600:
        parser.error("the cases are twice and starved, and --seconds must be between 1 and 600")
    for name in options.cases:
        await cases[name](options.seconds)


main(test, 2400)
