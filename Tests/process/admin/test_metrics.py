"""Metrics count what their help texts say."""

import pathlib
import shutil
from collections.abc import Awaitable, Callable

import pytest

from api_steps import eventually
from checks import poll
from client import Client
from cluster import Cluster
from moving import total

pytestmark = pytest.mark.cluster(nodes=3, partitions=1)


async def watch(cluster: Cluster, name: str) -> Callable[[], Awaitable[list[float]]]:
    """Returns a function that tells by how much the counter has grown on each node."""
    before = [await total(cluster, [number], name) for number in cluster.numbers]

    async def growth() -> list[float]:
        return [await total(cluster, [number], name) - before[number - 1] for number in cluster.numbers]

    return growth


async def test_messages_are_counted_where_they_are_committed_and_written(module_cluster: Cluster) -> None:
    cluster = module_cluster
    async with Client(cluster, "bob", 3) as bob:
        await bob.sync_done()
    async with Client(cluster, "ann", 1) as ann, Client(cluster, "cat", 2) as cat:
        await cat.sync_done()
        conversation = (await ann.sent("cat", "first"))["conversation_id"]
        await cat.message("first")
        leader, _ = await cluster.leader(conversation)
        sent, delivered = await watch(cluster, "messages_sent_total"), await watch(cluster, "messages_delivered_total")
        await ann.sent("cat", "live")
        await cat.message("live")
        await ann.sent("bob", "missed")
        async with Client(cluster, "bob", 3) as bob:
            await bob.message("missed")
    await eventually("the sender's device gets no copy, and a catch-up counts", delivered, [0, 1, 1])
    assert await sent() == [2 if number == leader else 0 for number in cluster.numbers]


async def test_an_entry_is_counted_as_committed_once(module_cluster: Cluster) -> None:
    cluster = module_cluster
    async with Client(cluster, "dan", 1) as dan, Client(cluster, "eve", 2) as eve:
        await eve.sync_done()
        await dan.sent("eve", "hello")

    async def agrees() -> bool:
        replicas = [await cluster.admin(number, "/cluster/partitions/0") for number in cluster.numbers]
        [entries] = {replica["applied"] for replica in replicas}
        counted = await total(cluster, cluster.numbers, "commits_total")
        # A new leader applies its first entry, and any that it has inherited, before it counts as leading.
        assert entries / 2 <= counted <= entries
        return True

    await poll("the nodes' counters add up to the length of the log", 10, agrees)


async def test_a_repaired_chunk_is_counted_once(module_cluster: Cluster) -> None:
    cluster = module_cluster
    assert (await cluster.rest(1, "POST", "/v1/media", b"x" * 1000, user="ann")).status == 201
    media = pathlib.Path(cluster.directory) / "node3" / "media"

    async def is_held() -> bool:
        return any(media.glob("files/*/*/*")) and await total(cluster, [3], "media_missing_chunks") == 0

    await poll("node 3 has the file", 60, is_held)
    await cluster.kill(3)
    shutil.rmtree(media)
    await cluster.start(3)
    await poll("node 3 has the file again", 60, is_held)
    await eventually("the repair is counted", lambda: total(cluster, [3], "media_repaired_chunks_total"), 1)
