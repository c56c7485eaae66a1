"""Version 0.4.0, which does not compress with Zstandard, reads the tables that this program has compressed with it.

The first run builds the released package, unless MARTLET_OLD_BINARY names a released program.
"""

import os
import pathlib
from collections.abc import Awaitable, Callable

import pytest

from checks import poll
from client import Client
from cluster import BINARY, Cluster
from encrypted_clients import files_with
from released_build import EARLIER_RELEASE, released_program
from zstandard_blocks import zstandard_blocks

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3 * 3600)]

# Each stop writes a table, and a node merges its tables when it has 14 to 18.
RESTARTS = 19


async def test_a_rollback_keeps_the_oldest_messages(start_cluster: Callable[..., Awaitable[Cluster]]) -> None:
    old = os.environ.get("MARTLET_OLD_BINARY") or str(released_program(EARLIER_RELEASE))
    cluster = await start_cluster(config={"limits.drain_ms": 2_000}, environment={"MARTLET_BINARY": old})
    state = pathlib.Path(cluster.directory, "node1", "state")
    texts: list[str] = []

    async def write() -> str:
        async with Client(cluster, "ann", 1) as ann:
            for _ in range(10):
                texts.append(f"Message {len(texts)} is" + " very" * 20 + " old")
                sent = await ann.sent("bob", texts[-1])
        return str(sent["conversation_id"])

    async def restart(binary: str) -> None:
        await cluster.tool("stop", "1")
        cluster.environment["MARTLET_BINARY"] = binary
        await cluster.start(1)
        await cluster.ready(1)

    async def is_compressed() -> bool:
        blocks = [block for path in state.glob("*.sst") for block in zstandard_blocks(path.read_bytes())]
        return any(texts[0].encode() in block for block in blocks)

    async with Client(cluster, "bob", 1):
        pass
    for _ in range(RESTARTS):
        await write()
        await restart(BINARY)
    await poll("the first message is compressed with Zstandard", 120, is_compressed)

    for binary in (old, BINARY):
        await restart(binary)
        assert files_with(texts[0], state), "tests that search for leaked text can read these tables"
        history = await cluster.history(1, await write(), "bob")
        assert [message["content"] for message in history] == texts
