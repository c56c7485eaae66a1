"""The latency of live messages, alone and while others scroll through history that is not in memory.

    Tests/process/run test_cold_history -m slow -s

One node has one shard, a cache of 2 MiB and a disk that takes 1 ms more for each read. Three conditions take turns:
nobody scrolls, people reread cached pages, and people scroll through old ones. The second is as much work as the
third, so their difference is the wait for the disk. Times are only printed. MARTLET_BINARY may name a released program.
"""

import asyncio
import collections
import contextlib
import itertools
import pathlib
import random
import struct
import subprocess
import time
from collections.abc import Awaitable, Callable

import pytest

from checks import figures, quantile
from client import Client
from cluster import ROOT, Cluster

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

RATES = ["send_rate_per_second", "send_burst", "frame_rate_per_second", "frame_burst"]
CONFIG = {"shards": 1, "limits.cache_bytes": 2 << 20, "limits.drain_ms": 2_000}
# The history is five times the size of the cache. Its messages are long, like encrypted ones.
CHATS, MESSAGES, CHARACTERS = 10, 1_000, 1_000
PAGE, PAGES_PER_SECOND = 50, 15
PAIRS, MESSAGES_PER_SECOND = 10, 50
ROUNDS, TURN_SECONDS = 4, 5


class SlowDisk:
    def __init__(self, directory: pathlib.Path) -> None:
        library, self.file = directory / "slow_reads.so", directory / "reads"
        source = ROOT / "Tests" / "process" / "support" / "slow_reads.c"
        subprocess.run(["cc", "-O1", "-shared", "-fPIC", "-o", library, source], check=True)
        self.file.write_bytes(bytes(16))
        self.environment = {"LD_PRELOAD": str(library), "SLOW_READ_COUNTERS": str(self.file)}

    def reads(self) -> collections.Counter[str]:
        everywhere, on_loops = struct.unpack("QQ", self.file.read_bytes())
        return collections.Counter(disk_reads=everywhere, disk_reads_on_loops=on_loops)


async def write_history(cluster: Cluster, user: str) -> str:
    """Returns the conversation's ID."""
    chance = random.Random(user)
    async with Client(cluster, user, 1) as client:
        for _ in range(MESSAGES // 10):
            texts = [chance.randbytes(CHARACTERS // 2).hex() for _ in range(10)]
            sent = await asyncio.gather(*(client.sent("absent", text, seconds=60) for text in texts))
    return str(sent[0]["conversation_id"])


async def paced(rate: int, action: Callable[[], Awaitable[None]]) -> list[float]:
    """Starts the action at random times for one turn, without waiting for earlier ones. Returns their milliseconds."""

    async def timed(delay: float) -> float:
        await asyncio.sleep(delay)
        start = time.monotonic()
        await action()
        return (time.monotonic() - start) * 1_000

    return await asyncio.gather(*(timed(random.uniform(0, TURN_SECONDS)) for _ in range(rate * TURN_SECONDS)))


class People:
    def __init__(self, pairs: list[tuple[Client, Client]], readers: list[tuple[Client, str]]) -> None:
        self.pairs, self.readers = itertools.cycle(pairs), readers
        self.numbers = itertools.count()
        self.pages = itertools.cycle(itertools.product(range(MESSAGES, PAGE, -PAGE), readers))

    async def chat(self) -> None:
        (sender, recipient), text = next(self.pairs), f"Live message {next(self.numbers)}"
        since = len(recipient.frames)
        await sender.sent(recipient.user, text)
        await recipient.wait(text, lambda frame: frame.get("content") == text, since=since)

    async def reread(self) -> None:
        await self.read(*self.readers[0], before=MESSAGES)

    async def scroll(self) -> None:
        before, reader = next(self.pages)
        await self.read(*reader, before=before)

    async def read(self, client: Client, conversation: str, before: int) -> None:
        query = {"conversation_id": conversation, "before": before, "limit": PAGE, "stale_ok": random.random() < 0.2}
        page = await client.ask({"type": "history", **query})
        # The client keeps its frames, and a growing heap would pause this process.
        seqs = [message["seq"] for message in page.pop("messages", [])]
        assert seqs == list(range(before - 1, before - 1 - PAGE, -1)), page


async def test_live_messages_while_others_scroll(
    start_cluster: Callable[..., Awaitable[Cluster]], tmp_path: pathlib.Path
) -> None:
    cluster = await start_cluster(config=CONFIG | {f"limits.{name}": 100_000 for name in RATES})
    async with Client(cluster, "absent", 1):
        pass
    chats = await asyncio.gather(*(write_history(cluster, f"reader{n}") for n in range(CHATS)))
    disk = SlowDisk(tmp_path)
    # A stop writes all rows to table files.
    await cluster.tool("stop", "1")
    cluster.environment |= disk.environment
    await cluster.start(1)
    await cluster.ready(1)

    live: dict[str, list[float]] = collections.defaultdict(list)
    pages: dict[str, list[float]] = collections.defaultdict(list)
    reads: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    async with contextlib.AsyncExitStack() as stack:

        async def connect(user: str) -> Client:
            return await stack.enter_async_context(Client(cluster, user, 1))

        people = People(
            [(await connect(f"ann{n}"), await connect(f"bob{n}")) for n in range(PAIRS)],
            [(await connect(f"reader{n}"), chat) for n, chat in enumerate(chats)],
        )
        await paced(MESSAGES_PER_SECOND, people.chat)
        for name in ["alone", "cached", "cold"] * ROUNDS:
            await people.reread()
            before = disk.reads()
            delivered, read = await asyncio.gather(
                paced(MESSAGES_PER_SECOND, people.chat),
                paced(0 if name == "alone" else PAGES_PER_SECOND, people.scroll if name == "cold" else people.reread),
            )
            live[name] += delivered
            pages[name] += read
            reads[name].update({key: count - before[key] for key, count in disk.reads().items()})
    metrics = await cluster.http(cluster.admin_port(1), "GET", "/metrics")

    for name, times in live.items():
        figures(
            "cold_history",
            condition=name,
            messages=len(times),
            **{f"p{percent}_ms": round(quantile(times, percent / 100), 1) for percent in (50, 90, 99)},
            p99_over_alone=round(quantile(times, 0.99) / quantile(live["alone"], 0.99), 2),
            pages=len(pages[name]),
            page_p50_ms=round(quantile(pages[name], 0.5) or 0, 1),
            **reads[name],
        )
    # A page fills about twelve blocks.
    extra = reads["cold"]["disk_reads"] - reads["cached"]["disk_reads"]
    assert extra > 5 * len(pages["cold"]), "scrolling did not read from the disk"
    # Released programs do not prefetch.
    if 'operation="prefetch"' in metrics.text:
        on_loops = reads["cold"]["disk_reads_on_loops"] - reads["cached"]["disk_reads_on_loops"]
        assert on_loops < extra / 4, "the event loop waited for old pages"
