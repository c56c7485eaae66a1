"""The CPU that an idle node uses, in clusters of several sizes on this host.

    Tests/process/run idle_cpu [--nodes 3 12 30] [--partitions 256] [--seconds 20]

Prints the mean over all nodes, and its ratio to that of the first size. Every node has one event loop.
"""

import argparse
import asyncio
import time

from checks import figures, main, poll
from cluster import Cluster, is_free
from processes import cpu_seconds, threads

parser = argparse.ArgumentParser()
parser.add_argument("--nodes", type=int, nargs="+", default=[3, 12, 30])
parser.add_argument("--partitions", type=int, default=256)
parser.add_argument("--seconds", type=float, default=20)
options = parser.parse_args()


def usage(pids):
    """The CPU seconds of all processes, and the wakeups of each thread that is still running."""
    wakeups = {number: thread.wakeups for pid in pids for number, thread in threads(pid).items()}
    return sum(map(cpu_seconds, pids)), wakeups


async def settle(cluster):
    """Waits until all partitions have leaders, and the leaders have stayed put for five seconds."""
    last = None

    async def probe():
        nonlocal last
        view = await cluster.admin(1, "/cluster")
        before, last = last, [member["leaders"] for member in view["members"]]
        return before == last and sum(last) >= options.partitions and not view["moves"]

    await poll("the leaders have settled", 120, probe, every=5)


async def measure(count):
    cluster = Cluster(count, environment={"MARTLET_PARTITIONS": str(options.partitions), "MARTLET_SHARDS": "1"})
    while not all(is_free(cluster.client_port(n) + k) for n in cluster.numbers for k in range(3)):
        cluster.base_port += 100
    start = time.monotonic()
    async with cluster.running():
        ready = time.monotonic() - start
        await settle(cluster)
        pids = [cluster.pid(number) for number in cluster.numbers]
        cpu_before, wakeups_before = usage(pids)
        await asyncio.sleep(options.seconds)
        cpu_after, wakeups_after = usage(pids)
    node_seconds = options.seconds * count
    cpu = (cpu_after - cpu_before) / node_seconds
    wakeups = sum(after - wakeups_before.get(thread, 0) for thread, after in wakeups_after.items()) / node_seconds
    return {"cpu_percent": round(cpu * 100, 2), "wakeups_per_second": round(wakeups), "ready_seconds": round(ready, 1)}


async def test():
    first = None
    for count in options.nodes:
        result = await measure(count)
        first = first or result["cpu_percent"]
        ratio = round(result["cpu_percent"] / first, 2)
        figures("idle_cpu", nodes=count, partitions=options.partitions, **result, ratio=ratio)


if __name__ == "__main__":
    main(test, len(options.nodes) * (300 + options.seconds))
