"""Benchmark: restore a backup onto six nodes, and kill one of them now and then.

    Tests/process/run restore_share [--megabytes 5000] [--partitions 64] [--kills 3]

Reports the time, the nodes' peak memory, and the most disk space that a node took over its final share. It fails if a
history differs afterwards. It needs about five times the size in disk space.
"""

import argparse
import asyncio
import collections
import contextlib
import os
import pathlib
import re
import time

from backup import succeed
from checks import check, figures, goal, main, say
from cluster import Cluster
from moving import fill
from stored_files import config_of, prepare_restore

NODES = 6


def disk_use(cluster, number):
    """Bytes by top folder and file type, such as `state/*.sst`."""
    root, use = pathlib.Path(f"{cluster.directory}/node{number}"), collections.Counter()
    for folder, _, names in os.walk(root):
        for name in names:
            path = pathlib.Path(folder, name)
            with contextlib.suppress(FileNotFoundError):
                use[f"{path.relative_to(root).parts[0]}/*{path.suffix}"] += path.stat().st_blocks * 512
    return use


def megabytes(use):
    return {kind: round(size / 1e6) for kind, size in use.most_common() if size >= 1e6}


def peak_memory(cluster, number):
    status = pathlib.Path(f"/proc/{cluster.pid(number)}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024


async def sample(cluster):
    rows = (await cluster.rest(1, "GET", "/v1/conversations", user="reader0")).json["conversations"]
    return rows, await cluster.history(1, rows[0]["conversation_id"], "reader0")


async def test():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=5000, help="of message text")
    parser.add_argument("--partitions", type=int, default=64)
    parser.add_argument("--kills", type=int, default=3, help="of the first node and of others, in turn")
    options = parser.parse_args()
    environment = {"MARTLET_PARTITIONS": str(options.partitions), "MARTLET_LIMITS_MOVE_BYTES_PER_SECOND": str(1 << 40)}
    async with Cluster(count=1, environment=environment).running() as cluster:
        say(f"storing {options.megabytes} MB")
        await fill(cluster, options.megabytes * 1_000_000, 4_000, 32 * options.partitions)
        folder = f"{cluster.directory}/backup"
        backup = await succeed("backup", folder, "--config", config_of(cluster), "--json", seconds=3600)
        before = await sample(cluster)
        await cluster.tool("down")

        say("restoring")
        started = time.monotonic()
        await prepare_restore(cluster, NODES, folder)
        await cluster.start(*cluster.numbers)
        disk = {number: collections.Counter() for number in cluster.numbers}
        memory, kills = dict.fromkeys(cluster.numbers, 0), 0
        while (answer := await cluster.http(cluster.admin_port(1), "GET", "/readyz", seconds=60)).status != 200:
            for number in cluster.numbers:
                disk[number] = max(disk[number], disk_use(cluster, number), key=collections.Counter.total)
            loaded = re.search(r"restoring: (\d+) of", answer.text)
            if (
                loaded
                and kills < options.kills
                and int(loaded[1]) > options.partitions * (kills + 1) // (options.kills + 1)
            ):
                victim = 2 + kills % (NODES - 1) if kills % 2 else 1
                memory[victim] = max(memory[victim], peak_memory(cluster, victim))
                await cluster.kill(victim)
                await cluster.start(victim)
                kills += 1
            await asyncio.sleep(1)
        seconds = time.monotonic() - started
        await cluster.ready(*cluster.numbers, seconds=300)
        memory = [max(memory[number], peak_memory(cluster, number)) for number in cluster.numbers]
        check(await sample(cluster) == before, "a list of conversations and a history are as before")
        final = {number: disk_use(cluster, number) for number in cluster.numbers}
        worst = max(cluster.numbers, key=lambda number: disk[number].total() / final[number].total())
        ratio = round(max(1, disk[worst].total() / final[worst].total()), 2)
        figures(
            "restore_share",
            backup_mb=round(backup["bytes"] / 1e6),
            seconds=round(seconds),
            kills=kills,
            peak_over_final_share=ratio,
            worst_node_mb={"peak": megabytes(disk[worst]), "final": megabytes(final[worst])},
            final_mb=[round(use.total() / 1e6) for use in final.values()],
            peak_memory_mb=[round(size / 1e6) for size in memory],
        )
        goal(ratio <= 1.5, "no node holds more than 1.5 times its final share", ratio)


main(test, 7200)
