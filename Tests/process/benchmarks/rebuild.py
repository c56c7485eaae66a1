"""Benchmark: rebuild a node under load, first at the default rate limit and then without a limit.

    Tests/process/run rebuild [--megabytes 5000] [--message-bytes 4000] [--words] [--rate 1000] [--no-search]

Reports how often partitions were copied, the speed against a plain file copy, the nodes' peak memory, and the p99 of
sends. It fails if a message is lost, or a partition is copied twice or to a healthy node. It needs about six times the
size in disk space.
--words stores English words instead of random letters, by default 50 MB in messages of 100 characters.
MARTLET_BINARY selects the program. Only the new node has search enabled, because older builds index all that is stored.
"""

import argparse
import asyncio
import os
import pathlib
import random
import re
import shutil
import time

from checks import check, figures, main, poll, say
from cluster import ROOT, Cluster
from moving import fill, load, partition_copies, total

SURVIVORS = (1, 2)
NO_LIMIT = 1 << 40
LIMIT = "MARTLET_LIMITS_MOVE_BYTES_PER_SECOND"
SEARCH = "MARTLET_SEARCH_ENABLED"
FILLING = {LIMIT: str(NO_LIMIT), SEARCH: "false"}


def english_words() -> bytes:
    """About 20 MB of the user guide's words, in random order."""
    words = re.findall(rb"[A-Za-z]+", (ROOT / "docs" / "guide.md").read_bytes())
    return b" ".join(random.choices(words, k=4_000_000))


def file_copy_speed(directory):
    """Copies and syncs the files of a state store. Returns its size, and bytes per second."""
    target = directory.with_name("copy")
    os.sync()
    started = time.monotonic()
    shutil.copytree(directory, target)
    os.sync()
    seconds = time.monotonic() - started
    size = sum(file.stat().st_size for file in target.glob("*.sst"))
    shutil.rmtree(target)
    return size, size / seconds


def peak_memory(cluster, number):
    status = pathlib.Path(f"/proc/{cluster.pid(number)}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024


async def rebuild(cluster, options):
    """Replaces the stopped node 3 by an empty one, and returns what was measured."""
    members = (await cluster.admin(1, "/cluster"))["members"]
    old = next(member["node_id"] for member in members if member["replicas"] and member["number"] not in SURVIVORS)
    home = pathlib.Path(cluster.directory) / "node3"
    (home / "CORRUPT").write_text("replaced by the benchmark\n")

    async def has_started():
        return await partition_copies(cluster, 3)

    async def is_rebuilt():
        view = await cluster.admin(1, "/cluster")
        left = next(member["replicas"] for member in view["members"] if member["node_id"] == old)
        return not (left or view["moves"] or view["under_replicated"])

    async with load(cluster, SURVIVORS, options.rate) as report:
        cluster.environment[SEARCH] = str(options.search).lower()
        replacement = asyncio.create_task(cluster.tool("rebuild", "3"))
        await poll("the first copy starts", 120, has_started, every=0.05)
        started = time.monotonic()
        await replacement
        await poll("the node is rebuilt", 300 + options.megabytes, is_rebuilt)
        seconds = time.monotonic() - started
    for damaged in home.glob("damaged-*"):
        shutil.rmtree(damaged)
    check(report["lost"] == report["gaps"] == 0, "no message is lost", report)
    for number in SURVIVORS:
        copies = await partition_copies(cluster, number)
        check(not any(copies.values()), f"nothing is copied to the healthy node {number}", copies)
    return {
        "seconds": round(seconds, 1),
        "sent_mb": round(await total(cluster, SURVIVORS, "snapshot_sent_bytes_total") / 1e6),
        "most_copies_of_a_partition": int(max((await partition_copies(cluster, 3)).values())),
        "peak_memory_mb": [round(peak_memory(cluster, number) / 1e6) for number in cluster.numbers],
        "send_p99_ms": report["send_to_sent_ms"]["p99"],
    }


async def store(cluster: Cluster, options: argparse.Namespace) -> None:
    """Fills one node and then adds two, because copying is much faster than sending."""

    async def is_replicated() -> bool:
        view = await cluster.admin(1, "/cluster")
        return not view["moves"] and [member["replicas"] for member in view["members"]] == [options.partitions] * 3

    say(f"storing {options.megabytes} MB")
    text = english_words() if options.words else None
    await fill(cluster, options.megabytes * 1_000_000, options.message_bytes, 32 * options.partitions, text)
    say("adding two nodes")
    for _ in range(2):
        await cluster.tool("add")
        cluster.count += 1
    await poll("every node has every partition", 300 + options.megabytes, is_replicated)


async def restart_without_node_3(cluster):
    """Also resets the survivors' counters and peak memory."""
    await cluster.tool("down")
    cluster.environment[SEARCH] = "false"
    await cluster.start(*SURVIVORS)
    await cluster.ready(*SURVIVORS, seconds=120)


async def test():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, help="message text that each node holds")
    parser.add_argument("--message-bytes", type=int, help="length of the stored messages")
    parser.add_argument("--words", action="store_true", help="store short messages of English words")
    parser.add_argument("--rate", type=int, default=1000, help="messages per second during the rebuild")
    parser.add_argument("--partitions", type=int, default=16)
    parser.add_argument("--search", action=argparse.BooleanOptionalAction, default=True, help="on the new node")
    options = parser.parse_args()
    options.megabytes = options.megabytes or (50 if options.words else 5000)
    options.message_bytes = options.message_bytes or (100 if options.words else 4000)
    environment = FILLING | {"MARTLET_PARTITIONS": str(options.partitions)}
    async with Cluster(count=1, environment=environment).running() as cluster:
        await store(cluster, options)
        del cluster.environment[LIMIT]
        await restart_without_node_3(cluster)
        size, copy_speed = file_copy_speed(pathlib.Path(cluster.directory) / "node3" / "state")
        say("rebuilding at the default limit")
        limited = await rebuild(cluster, options)
        cluster.environment[LIMIT] = str(NO_LIMIT)
        await restart_without_node_3(cluster)
        say("rebuilding without a limit")
        unlimited = await rebuild(cluster, options)
        # The files may also hold rows that were replaced, and the snapshots count bytes before compression.
        speed = min(size, unlimited["sent_mb"] * 1e6) / unlimited["seconds"]
        figures(
            "rebuild",
            state_mb=round(size / 1e6),
            file_copy_mb_per_second=round(copy_speed / 1e6),
            unlimited_mb_per_second=round(speed / 1e6, 1),
            share_of_file_copy=round(speed / copy_speed, 3),
            default_limit=limited,
            no_limit=unlimited,
        )
        copies = max(run["most_copies_of_a_partition"] for run in (limited, unlimited))
        check(copies == 1, "no partition is copied twice", copies)


main(test, 7200)
