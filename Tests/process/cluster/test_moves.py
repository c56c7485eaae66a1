"""A node joins a cluster whose logs are compacted while its partitions are being copied."""

import collections
import contextlib
import os
import signal

import pytest
from checks import Failed, poll
from moving import fill, load, metric, partition_copies, total

OLD_NODES = (1, 2, 3)


def in_flight(view):
    return [move for move in view["moves"] if move["stage"] != "queued"]


@pytest.mark.parametrize(
    ("partition_bytes", "move_rate", "message_rate", "message_bytes"),
    [
        # Long messages outgrow the log that a partition keeps within seconds.
        pytest.param(6_000_000, 1_500_000, 50, 40_000, id="small"),
        pytest.param(40_000_000, 524_288, 1_000, 100, id="full", marks=[pytest.mark.slow, pytest.mark.timeout(1200)]),
    ],
)
async def test_each_partition_is_copied_once(start_cluster, partition_bytes, move_rate, message_rate, message_bytes):
    cluster = await start_cluster(nodes=3, partitions=4, config={"limits.move_bytes_per_second": move_rate})
    # More than 512 entries for each partition, or its log would be sent instead of a snapshot.
    await fill(cluster, 4 * partition_bytes, message_bytes=6_000, conversations=128)

    async def is_copying():
        moves = in_flight(await cluster.admin(1, "/cluster"))
        return moves and all(move["stage"] != "planned" for move in moves) and await partition_copies(cluster, 4)

    # An overloaded machine can cause another copy for good reasons: a new leader starts its own, and a move that is
    # still only planned is aborted when its newcomer is missed.
    terms = collections.defaultdict(set)
    aborted = set()

    async def watch():
        view = await cluster.admin(1, "/cluster")
        for move in in_flight(view):
            partition = str(move["partition"])
            with contextlib.suppress(Failed):
                terms[partition].add((await cluster.admin(1, f"/cluster/partitions/{partition}"))["term"])
        return view

    async def is_given_up():
        view = await watch()
        aborted.update(str(move["partition"]) for move in view["moves"] if move["stage"] == "planned")
        members = view["members"]
        return any(member["number"] == 4 and member["gossip"] != "alive" for member in members)

    async def has_moved():
        view = await watch()
        return not view["moves"] and [member["replicas"] for member in view["members"]] == [3, 3, 3, 3]

    async with load(cluster, OLD_NODES, message_rate, message_bytes) as report:
        await cluster.tool("add")
        cluster.count = 4
        await poll("a copy is under way", 60, is_copying)
        # Its links close after a second of silence.
        newcomer = cluster.pid(4)
        os.kill(newcomer, signal.SIGSTOP)
        try:
            await poll("the paused node is missed", 15, is_given_up)
        finally:
            os.kill(newcomer, signal.SIGCONT)
        await poll("the moves have finished", 200 + 8 * partition_bytes // move_rate, has_moved, every=0.5)

    assert (report["lost"], report["gaps"], report["duplicates"]) == (0, 0, 0)
    copies = await partition_copies(cluster, 4)
    assert copies
    for partition, count in copies.items():
        assert count == 1 or len(terms[partition]) > 1 or partition in aborted, (copies, terms)
    await cluster.logs(4, "partition copied")
    assert await total(cluster, OLD_NODES, "snapshot_wire_bytes_total") > 0
    assert await metric(cluster, 1, "moves_stuck") == {"": 0}
