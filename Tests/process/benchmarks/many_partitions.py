"""4,096 partitions under load, while a node stops, comes back, and a fourth one joins.

    Tests/process/run many_partitions [--rate 500] [--moves 60]

Work that grows with the number of partitions holds up event loops here, and with them heartbeats and messages.
"""

import argparse
import asyncio
import json
import os
import signal
import subprocess

from checks import Failed, check, figures, goal, main, poll, say
from cluster import BINARY, Cluster

parser = argparse.ArgumentParser()
parser.add_argument("--rate", type=int, default=500)
parser.add_argument("--moves", type=int, default=60, help="replicas that the fourth node must get")
options = parser.parse_args()

PARTITIONS = 4096
os.environ.update(MARTLET_PARTITIONS=str(PARTITIONS), MARTLET_LIMITS_DRAIN_MS="5000")


async def members(cluster):
    return {member["number"]: member for member in (await cluster.admin(2, "/cluster"))["members"]}


async def leaders_are_even(cluster, *numbers):
    async def probe():
        known = await members(cluster)
        counts = [known[number]["leaders"] for number in numbers]
        if sum(counts) < PARTITIONS or min(counts) < 0.85 * PARTITIONS / len(numbers):
            raise Failed(f"they lead {counts}")
        return counts
    say(f"nodes {numbers} lead {await poll('leaders are even', 45, probe, every=2)}")


async def change(cluster):
    await cluster.tool("stop", "1")
    await leaders_are_even(cluster, 2, 3)
    await cluster.start(1)
    await leaders_are_even(cluster, 1, 2, 3)
    await cluster.tool("add")

    async def probe():
        return (await members(cluster))[4]["replicas"] >= options.moves
    await poll(f"node 4 has {options.moves} replicas", 30 + options.moves, probe, every=2)


async def test():
    async with Cluster().running() as cluster:
        environment = dict(os.environ, MARTLET_CLUSTER_DIR=str(cluster.directory), MARTLET_BASE_PORT=str(cluster.base_port))
        load = await asyncio.create_subprocess_exec(
            BINARY, "bench", "direct", "--roam", "--rate", str(options.rate), "--seconds", "3600",
            env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        try:
            async for line in load.stderr:
                if b"p99" in line and b"warming up" not in line:
                    break
            output = asyncio.create_task(load.communicate())
            await change(cluster)
        finally:
            if load.returncode is None:
                load.send_signal(signal.SIGINT)
        result = json.loads((await output)[0].splitlines()[-1])
        figures("many_partitions", **result["send_to_deliver_ms"])
        check(result["ok"], "no message is lost, doubled or out of order", result)
        goal(result["send_to_deliver_ms"]["p99"] < 1000, "99 of 100 messages arrive within a second", result)


if __name__ == "__main__":
    main(test, 240 + options.moves)
