"""`martlet replicas` changes the replication factor of a running cluster."""

import asyncio
import contextlib
import os

from checks import poll
from client import Sender, verify
from media import Files
from stored_files import assert_served

NODES = (1, 2, 3, 4, 5)


def chunks(fleet, number, media):
    return list(fleet.data(number).glob(f"media/files/*/{media}/*"))


async def has_replicas(fleet, factor):
    async def probe():
        views = [await fleet.view(number) for number in fleet.numbers]
        return all(view["replication_factor"] == factor for view in views)

    await poll("all nodes know the factor", 60, probe)
    await fleet.settled()
    assert sum((await fleet.members(fleet.numbers[0], "replicas")).values()) == factor


@contextlib.asynccontextmanager
async def writing(fleet):
    """Yields two clients that keep sending, and a function that waits for their next messages."""
    senders = [Sender(fleet, user, "bob", node, pause=0.1) for user, node in (("cat", 1), ("dan", 4))]
    tasks = [asyncio.create_task(sender.run()) for sender in senders]

    async def progress():
        before = [len(sender.acknowledged) for sender in senders]

        async def probe():
            return all(len(sender.acknowledged) > count for sender, count in zip(senders, before, strict=True))

        await poll("the clients go on", 60, probe)

    try:
        await progress()
        yield senders, progress
    finally:
        for sender in senders:
            sender.stop()
        await asyncio.gather(*tasks)


async def test_from_three_replicas_to_five_to_one_without_a_loss(fleet):
    fleet.common["cluster.partitions"] = 1
    await fleet.form(5)
    await fleet.delivers(1)
    contents = [os.urandom(1_000) for _ in NODES]
    files = [((await Files(fleet).create(1, "ann", data))["media_id"], data, None) for data in contents]

    async def all_have_the_files():
        return all(chunks(fleet, number, media) for number in NODES for media, *_ in files)

    async with writing(fleet) as (senders, progress):
        said = await fleet.succeed(2, "replicas", 5)
        assert "5 replicas instead of 3, and the cluster survives the failure of 2 nodes" in said
        await has_replicas(fleet, 5)
        await poll("all nodes have the files", 60, all_have_the_files, every=0.2)
        await progress()

        # Each file is now on a bare majority, and each node lacks two.
        for index, (media, *_) in enumerate(files):
            for number in (NODES[index], NODES[index - 1]):
                for chunk in chunks(fleet, number, media):
                    chunk.unlink()
        said = await fleet.succeed(3, "replicas", 1)
        assert "1 replica instead of 5, and the cluster survives no node failure" in said
        await has_replicas(fleet, 1)
        await progress()

    [last] = [number for number, count in (await fleet.members(1, "replicas")).items() if count]
    assert all(chunks(fleet, last, media) for media, *_ in files)
    others = [number for number in NODES if number != last]
    for number in others:
        await fleet.succeed(last, "decommission", number)
    await fleet.sees(last, "state", dict.fromkeys(others, "left"))
    await fleet.destroy(*others)
    await fleet.restart(last)
    await has_replicas(fleet, 1)
    await assert_served(fleet, files, user="ann")
    assert await verify(fleet, senders) and not any(sender.errors for sender in senders)
    assert "has no effect" not in fleet.log(last), "the factor in the file no longer counts"


async def test_refusals_change_nothing_and_a_recovered_server_becomes_healthy(fleet):
    fleet.common |= {"cluster.replication_factor": 2, "cluster.partitions": 4}
    await fleet.form(3)
    await fleet.delivers(1)
    for factor in (0, 8):
        assert "between 1 and 7" in await fleet.refusal(1, "replicas", factor)
    assert (await fleet.http(fleet.admin_port(1), "POST", "/cluster/replicas?factor=two")).status == 400
    assert "4 replicas need 4 nodes that store data, and the cluster has 3" in await fleet.refusal(1, "replicas", 4)

    await fleet.kill(3)
    fleet.configure(3, {"limits.disk_low_bytes": 1 << 50})
    fleet.launch(3)
    await fleet.logs(3, "listening for clients")
    await fleet.settled()
    refusal = await fleet.refusal(1, "replicas", 3)
    assert "node3 needs about" in refusal and "limits.disk_low_bytes" in refusal
    assert (await fleet.view(1))["replication_factor"] == 2

    await fleet.restart(3, {"limits.disk_low_bytes": None})
    await fleet.settled()
    await fleet.succeed(1, "replicas", 3)
    await fleet.sees(1, "replicas", {1: 4, 2: 4, 3: 4})
    await fleet.settled()
    await fleet.destroy(3)
    await fleet.sees(1, "gossip", {3: "dead"})
    assert "node3 is down, and may hold the only copy of a file" in await fleet.refusal(1, "replicas", 1)
    assert (await fleet.view(1))["replication_factor"] == 3

    await fleet.destroy(2)
    await fleet.recover(1)
    assert "4 under-replicated" in await fleet.succeed(1, "status")
    await fleet.succeed(1, "replicas", 1)
    await fleet.settled()
    assert "1 replica each; 0 under-replicated" in await fleet.succeed(1, "status", "--check")
    await fleet.delivers(1)
