"""Measures what a deletion and a restart cost one node as its history grows. Use an optimized build.

Tests/process/run history_cost [--sizes 200000,2000000,20000000] [--directory DIR]

`martlet bench` sends the messages through the client port. The deleted ones are among 3,000 in one conversation,
which is searched first so that it is indexed.
"""

import argparse
import asyncio
import json
import pathlib
import random
import re
import statistics
import subprocess
import time

from checks import check, figures, main, poll, say
from client import Client
from cluster import BINARY, Cluster
from processes import cpu_seconds, threads

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--sizes", default="200000,2000000", help="numbers of messages, ascending")
parser.add_argument("--directory", type=pathlib.Path, help="keep the node here, and continue with what it has")
parser.add_argument("--tiny", action="store_true", help="give each message a conversation of its own; fills slowly")
parser.add_argument("--deletions", type=int, default=3)
options = parser.parse_args()

SENTENCES = 3_000
# Longer than the indexer lets changes gather.
WINDOW_SECONDS = 6
ROWS = {
    "messages": "Messages",
    "delete_cpu_ms": "CPU to delete one message, ms",
    "restart_cpu_s": "CPU from a restart until idle, s",
    "restart_peak_mb": "Peak memory after that restart, MB",
    "kill_cpu_s": "CPU from a restart after SIGKILL, s",
    "kill_peak_mb": "Peak memory after that restart, MB",
    "search_mb": "Search index, MB",
    "state_mb": "State store, MB",
    "wal_mb": "Log, MB",
}


async def has_index_work(cluster: Cluster) -> bool:
    metrics = await cluster.http(cluster.admin_port(1), "GET", "/metrics")
    return bool(re.search(r"^martlet_search_(backlog_conversations|stale_volumes) [1-9]", metrics.text, re.MULTILINE))


async def until_idle(cluster: Cluster) -> None:
    pid = cluster.pid(1)

    async def is_idle() -> bool:
        before = cpu_seconds(pid)
        await asyncio.sleep(4)
        return cpu_seconds(pid) - before < 0.08 and not await has_index_work(cluster)

    await poll("the node is idle", 3_600, is_idle)


async def bench(cluster: Cluster, *arguments: object) -> dict:
    where = ["--endpoints", f"127.0.0.1:{cluster.client_port(1)}", "--secret-file", f"{cluster.directory}/auth.secret"]
    process = await asyncio.create_subprocess_exec(
        BINARY, "bench", *map(str, arguments), *where, "--json", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    )
    output, _ = await process.communicate()
    check(process.returncode == 0, "the load ran without errors", output)
    return json.loads(output)


async def fill(cluster: Cluster, count: int) -> int:
    """Sends about `count` messages, and returns how many."""
    if options.tiny and count > 1_000:
        await bench(cluster, "fill", "--users", max(1_000, count // 100), "--conversations", count)
        return count
    sent, rate = 0, 60_000
    while count - sent > max(1_000, count // 50):
        seconds = min(max((count - sent) / rate, 0.1), 120)
        result = await bench(cluster, "direct", "--pairs", 100, "--window", 64, "--warmup", 0, "--seconds", seconds)
        sent, rate = sent + result["messages"], max(result["messages"] / seconds, 1_000)
    return sent


async def write_sentences(cluster: Cluster) -> tuple[str, list[str]]:
    """Returns the sender, and the IDs of the messages."""
    chance = random.Random(1)
    words = ["".join(chance.choices("etaoinshrdlucmfwyp", k=chance.randint(2, 9))) for _ in range(5_000)]
    user, ids = f"writer{time.time_ns()}", []
    await cluster.rest(1, "PUT", "/v1/users/reader", user="reader")
    async with Client(cluster, user, 1, token=cluster.token(user, scope="server")) as client:
        for _ in range(SENTENCES):
            ids.append((await client.sent("reader", " ".join(chance.choices(words, k=8))))["message_id"])
    response = await cluster.rest(1, "GET", "/v1/search?query=absentword", user=user)
    check(response.status == 200 and not response.json["partial"], "the conversation is searched", response)
    return user, ids


def thread_seconds(pid: int) -> tuple[float, float]:
    """The CPU time of the event loops, and that of the other threads."""
    loops = sum(thread.cpu_seconds for thread in threads(pid).values() if thread.name.startswith("NIO-ELT"))
    return loops, cpu_seconds(pid) - loops


async def deletion_milliseconds(cluster: Cluster, user: str, ids: list[str]) -> float:
    """The median CPU time from the request until the text has left the index, less that of the idle node.

    The event loops count only around the request. Over the whole wait, their timers vary by more than a deletion costs.
    """
    pid = cluster.pid(1)

    async def cost(message: str | None) -> float:
        loops, others = thread_seconds(pid)
        if message:
            response = await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", user=user)
            check(response.status == 200, "a message is deleted", response)
        await asyncio.sleep(0.2)
        loops = thread_seconds(pid)[0] - loops
        await asyncio.sleep(WINDOW_SECONDS)
        while await has_index_work(cluster):
            await asyncio.sleep(1)
        return loops + thread_seconds(pid)[1] - others

    costs = [await cost(message) - await cost(None) for message in random.sample(ids, options.deletions)]
    return round(statistics.median(costs) * 1_000, 1)


async def restart(cluster: Cluster, how: str) -> tuple[float, int]:
    """The CPU seconds and the peak megabytes of the new process."""
    await cluster.tool(how, "1")
    await cluster.start(1)
    await cluster.ready(1, seconds=600)
    await until_idle(cluster)
    pid = cluster.pid(1)
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return round(cpu_seconds(pid), 2), int(status.split("VmHWM:")[1].split()[0]) // 1_024


async def measure(cluster: Cluster, user: str, ids: list[str]) -> dict[str, float]:
    await until_idle(cluster)
    result = {"delete_cpu_ms": await deletion_milliseconds(cluster, user, ids)}
    # The kill comes first, because a stop flushes the state.
    result["kill_cpu_s"], result["kill_peak_mb"] = await restart(cluster, "kill")
    result["restart_cpu_s"], result["restart_peak_mb"] = await restart(cluster, "stop")
    for name in ("search", "state", "wal"):
        files = pathlib.Path(cluster.directory, "node1", name).iterdir()
        result[f"{name}_mb"] = sum(path.stat().st_size for path in files) >> 20
    return result


async def run() -> None:
    cluster = Cluster(1, directory=options.directory and options.directory.resolve())
    notes = pathlib.Path(cluster.directory, "history_cost.json")
    kept = json.loads(notes.read_text()) if notes.exists() else {"messages": 0, "base_port": cluster.base_port}
    cluster.base_port = kept["base_port"]
    columns = []
    try:
        await cluster.up()
        for size in map(int, options.sizes.split(",")):
            say(f"filling from {kept['messages']:,} to {size:,} messages")
            kept["messages"] += await fill(cluster, size - SENTENCES - kept["messages"]) + SENTENCES
            notes.write_text(json.dumps(kept))
            columns.append({"messages": kept["messages"]} | await measure(cluster, *await write_sentences(cluster)))
            figures("history_cost", **columns[-1])
    finally:
        await (cluster.tool("down", may_fail=True) if options.directory else cluster.wipe())
    for key, title in ROWS.items():
        print(f"| {title} | " + " | ".join(f"{column[key]:,}" for column in columns) + " |")
        if key == "messages":
            print("|---" * (len(columns) + 1) + "|")


if __name__ == "__main__":
    main(run, 4 * 3_600)
