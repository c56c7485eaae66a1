"""`martlet replicas` changes the replication factor of a running cluster."""

import asyncio
import base64
import contextlib
import hashlib
import http.client
import os

from api_steps import eventually
from checks import poll
from client import Sender, verify
from media import Files
from stored_files import MEBIBYTE, assert_served

NODES = (1, 2, 3, 4, 5)
TUS = {"Tus-Resumable": "1.0.0", "Content-Type": "application/offset+octet-stream"}


def chunks(servers, number, media):
    return list(servers.data(number).glob(f"media/files/*/{media}/*"))


async def has_replicas(servers, factor):
    async def probe():
        views = [await servers.view(number) for number in servers.numbers]
        return all(view["replication_factor"] == factor for view in views)

    await poll("all nodes know the factor", 60, probe)
    await servers.settled()
    assert sum((await servers.members(servers.numbers[0], "replicas")).values()) == factor


@contextlib.asynccontextmanager
async def writing(servers):
    """Yields two clients that keep sending, and a function that waits for their next messages."""
    senders = [Sender(servers, user, "bob", node, pause=0.1) for user, node in (("cat", 1), ("dan", 4))]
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


async def transfer_leadership(servers):
    """`martlet transfer` works through a node that has no replica, but cannot make that node the leader."""
    node_ids = await servers.members(1, "node_id")
    partition = await servers.admin(1, "/cluster/partitions/0")
    outsider = next(number for number in NODES if node_ids[number] not in partition["voters"])
    heir = next(node for node in partition["voters"] if node != partition["leader"])

    async def leader():
        return (await servers.admin(outsider, "/cluster/partitions/0")).get("leader")

    await eventually("the outsider knows the leader", leader, partition["leader"])
    assert "not a live voter" in await servers.refusal(outsider, "transfer", 0, "--to", node_ids[outsider])
    await servers.succeed(outsider, "transfer", 0, "--to", heir)
    await eventually("the chosen node leads", leader, heir)


async def test_from_three_replicas_to_five_to_one_without_a_loss(servers):
    servers.common["cluster.partitions"] = 1
    await servers.form(5)
    await servers.delivers(1)
    contents = [os.urandom(1_000) for _ in NODES]
    files = [((await Files(servers).create(1, "ann", data))["media_id"], data, None) for data in contents]

    async def all_have_the_files():
        return all(chunks(servers, number, media) for number in NODES for media, *_ in files)

    async with writing(servers) as (senders, progress):
        await transfer_leadership(servers)
        await progress()

        said = await servers.succeed(2, "replicas", 5)
        assert "5 replicas instead of 3, and the cluster survives the failure of 2 nodes" in said
        await has_replicas(servers, 5)
        await poll("all nodes have the files", 60, all_have_the_files, every=0.2)
        await progress()

        # Each file is now on a bare majority, and each node lacks two.
        for index, (media, *_) in enumerate(files):
            for number in (NODES[index], NODES[index - 1]):
                for chunk in chunks(servers, number, media):
                    chunk.unlink()
        said = await servers.succeed(3, "replicas", 1)
        assert "1 replica instead of 5, and the cluster survives no node failure" in said
        await has_replicas(servers, 1)
        await progress()

    [last] = [number for number, count in (await servers.members(1, "replicas")).items() if count]
    assert all(chunks(servers, last, media) for media, *_ in files)
    others = [number for number in NODES if number != last]
    for number in others:
        await servers.succeed(last, "decommission", number)
    await servers.sees(last, "state", dict.fromkeys(others, "left"))
    await servers.destroy(*others)
    await servers.restart(last)
    await has_replicas(servers, 1)
    await assert_served(servers, files, user="ann")
    assert await verify(servers, senders) and not any(sender.errors for sender in senders)
    assert "has no effect" not in servers.log(last), "the factor in the file no longer counts"


async def test_refusals_change_nothing_and_a_recovered_server_becomes_healthy(servers):
    servers.common |= {"cluster.replication_factor": 2, "cluster.partitions": 4}
    await servers.form(3)
    await servers.delivers(1)
    for factor in (0, 8):
        assert "between 1 and 7" in await servers.refusal(1, "replicas", factor)
    assert (await servers.http(servers.admin_port(1), "POST", "/cluster/replicas?factor=two")).status == 400
    assert "4 replicas need 4 nodes that store data, and the cluster has 3" in await servers.refusal(1, "replicas", 4)

    await servers.kill(3)
    servers.configure(3, {"limits.disk_low_bytes": 1 << 50})
    servers.launch(3)
    await servers.logs(3, "listening for clients")
    await servers.settled()
    refusal = await servers.refusal(1, "replicas", 3)
    assert "node3 needs about" in refusal and "limits.disk_low_bytes" in refusal
    assert (await servers.view(1))["replication_factor"] == 2

    await servers.restart(3, {"limits.disk_low_bytes": None})
    await servers.settled()
    await servers.succeed(1, "replicas", 3)
    await servers.sees(1, "replicas", {1: 4, 2: 4, 3: 4})
    await servers.settled()
    await servers.destroy(3)
    await servers.sees(1, "gossip", {3: "dead"})
    assert "node3 is down, and may hold the only copy of a file" in await servers.refusal(1, "replicas", 1)
    assert (await servers.view(1))["replication_factor"] == 3

    await servers.destroy(2)
    await servers.recover(1)
    assert "4 under-replicated" in await servers.succeed(1, "status")
    await servers.succeed(1, "replicas", 1)
    await servers.settled()
    assert "1 replica each; 0 under-replicated" in await servers.succeed(1, "status", "--check")
    await servers.delivers(1)


@contextlib.asynccontextmanager
async def paused_upload(servers, node, holder):
    """Sends all but the last byte of a file, and yields a function that sends the rest and returns the file.

    The request has a checksum, so the log records none of its chunks before the end.
    """
    files, data = Files(servers), os.urandom(2 * MEBIBYTE + 100)
    _, headers, _ = await files.asked(node, "POST", "/v1/media/uploads", "ann", b"", TUS | {"Upload-Length": len(data)})
    place = headers["location"]
    media = place.rsplit("/", 1)[1]
    checksum = "sha256 " + base64.b64encode(hashlib.sha256(data).digest()).decode()
    headers = TUS | {"Content-Length": len(data), "Upload-Offset": 0, "Upload-Checksum": checksum}
    connection = http.client.HTTPConnection("127.0.0.1", servers.client_port(node), timeout=60)

    async def is_stored():
        return len(chunks(servers, holder, media)) == 2

    async def offset():
        return int((await files.asked(node, "HEAD", place, "ann"))[1]["upload-offset"])

    async def finish():
        connection.send(data[-1:])
        status = (await asyncio.to_thread(connection.getresponse)).status
        if status != 204:
            assert (status, await offset()) == (503, 0)
            assert (await files.asked(node, "PATCH", place, "ann", data, TUS | {"Upload-Offset": 0}))[0] == 204
        return media, data, None

    with contextlib.closing(connection):
        await asyncio.to_thread(connection.request, "PATCH", place, data[:-1], headers | files.headers("ann"))
        await poll("the replica has the full chunks", 60, is_stored)
        assert await offset() == 0
        yield finish


async def test_an_upload_that_spans_a_move_is_whole_or_can_be_resumed(servers):
    servers.common["cluster.partitions"] = 1
    await servers.form(1)
    await servers.succeed(1, "replicas", 1)
    # The uploads arrive at a gateway, which never holds the partition.
    servers.configure(3, {"node.weight": 0})
    await servers.start(2)
    await servers.start(3)
    await has_replicas(servers, 1)
    await servers.delivers(3)
    replicas = await servers.members(3, "replicas")
    heir, holder = sorted((1, 2), key=replicas.get)

    async with paused_upload(servers, 3, holder) as early, paused_upload(servers, 3, holder) as late:
        await servers.succeed(3, "decommission", f"node{holder}")
        await servers.sees(3, "state", {holder: "left"})
        files = [await early()]
        await servers.destroy(holder)
        # The second upload has now lost every copy of its first chunks.
        for chunk in servers.data(3).glob("media/chunks/*/*"):
            chunk.unlink(missing_ok=True)
        files.append(await late())
    await servers.destroy(3)
    await assert_served(servers, files, user="ann", nodes=[heir])
