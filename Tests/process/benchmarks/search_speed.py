"""Measures message search. Use an optimized build on an idle machine.

Tests/process/run search_speed first [--own N]                  the first page of searches in unindexed messages
Tests/process/run search_speed queries [--own N] [--others N]   query latency, and the time until a message is found
Tests/process/run search_speed cost [--seconds N]               the highest send rate with and without search enabled
"""

import argparse
import asyncio
import itertools
import json
import pathlib
import random
import re
import shutil
import statistics
import subprocess
import time
import urllib.parse

from websockets.asyncio.client import connect

from checks import check, goal, main, poll, say
from client import Client, fresh_id, send_frame
from cluster import BINARY, Cluster

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("part", choices=["first", "queries", "cost"])
parser.add_argument("--own", type=int, default=100_000, help="messages of the user who searches")
parser.add_argument("--others", type=int, default=1_000_000, help="messages of other users, added afterwards")
parser.add_argument("--conversations", type=int, default=200, help="conversations of each user")
parser.add_argument("--queries", type=int, default=300)
parser.add_argument("--nodes", type=int, help="default: 3 for cost, otherwise 1")
parser.add_argument("--seconds", type=int, default=12, help="length of each of the four runs of cost")
options = parser.parse_args()

WINDOW = 64
chance = random.Random(1)
WORDS = ["".join(chance.choices("etaoinshrdlucmfwyp", k=chance.randint(2, 9))) for _ in range(30_000)]
HAN_WORDS = ["".join(chr(0x4E00 + chance.randrange(2_500)) for _ in range(2)) for _ in WORDS]
ZIPF = list(itertools.accumulate(1 / rank for rank in range(1, len(WORDS) + 1)))


def sentence(count):
    """Words with the frequencies of a natural language. One sentence in five is Chinese."""
    if chance.random() < 0.2:
        return "".join(chance.choices(HAN_WORDS, cum_weights=ZIPF, k=count))
    return " ".join(chance.choices(WORDS, cum_weights=ZIPF, k=count))


def queries():
    kinds = [
        lambda: sentence(1),
        lambda: sentence(2),
        lambda: f'"{sentence(2)}"',
        lambda: chance.choice(WORDS)[:2],
        lambda: chance.choice(WORDS),
        lambda: "absent" + chance.choice(WORDS),
    ]
    return [kinds[number % len(kinds)]() for number in range(options.queries)]


async def fill(cluster, user, count, peers):
    url = f"ws://127.0.0.1:{cluster.client_port(1)}/v1/ws?device=fill"
    headers = {"Authorization": "Bearer " + cluster.token(user, scope="server")}
    async with connect(url, additional_headers=headers, compression=None, ping_interval=None) as socket:
        sent = stored = 0
        while stored < count:
            while sent < count and sent - stored < WINDOW:
                text = sentence(chance.randint(2, 14))
                await socket.send(json.dumps(send_frame(chance.choice(peers), text, fresh_id())))
                sent += 1
            frame = json.loads(await socket.recv())
            if frame["type"] == "error":
                raise RuntimeError(frame)
            stored += frame["type"] == "sent"


async def indexed(cluster):
    """Waits until no node has reported a backlog for two seconds, and returns how long that took."""
    start = busy = time.monotonic()

    async def is_idle():
        nonlocal busy
        for number in cluster.numbers:
            metrics = await cluster.http(cluster.admin_port(number), "GET", "/metrics")
            if re.search(r"search_backlog_conversations [1-9]", metrics.text):
                busy = time.monotonic()
        return time.monotonic() - busy > 2

    await poll("everything is indexed", 3_600, is_idle, every=0.25)
    return round(busy - start, 1)


async def first_page(cluster: Cluster, text: str) -> dict:
    path = "/v1/search?" + urllib.parse.urlencode({"query": text})
    response = await cluster.rest(1, "GET", path, token=cluster.token("reader", scope="server"))
    if response.status != 200 or response.json["partial"]:
        raise RuntimeError(response)
    return response.json


async def search(cluster, text):
    return (await first_page(cluster, text))["messages"]


async def index_everything(cluster: Cluster) -> float:
    """A search for a word that does not occur reads every conversation. Returns the seconds until they are indexed."""
    start = time.monotonic()
    while (await first_page(cluster, "absentword"))["next_cursor"]:
        await indexed(cluster)
    return round(time.monotonic() - start + await indexed(cluster), 1)


def percentiles(milliseconds):
    cuts = statistics.quantiles(milliseconds, n=20, method="inclusive")
    return {"p50": round(cuts[9], 1), "p95": round(cuts[18], 1), "max": round(max(milliseconds), 1)}


async def latencies(cluster, texts):
    times = []
    for text in texts:
        start = time.perf_counter()
        await search(cluster, text)
        times.append((time.perf_counter() - start) * 1_000)
    return percentiles(times)


async def time_until_found(cluster, peers):
    times = []
    async with Client(cluster, "reader", 1, token=cluster.token("reader", scope="server")) as client:
        for number in range(40):
            await client.sent(chance.choice(peers), f"fresh{number}x")
            start = time.perf_counter()
            await poll("the message is found", 30, lambda text=f"fresh{number}x": search(cluster, text), every=0.01)
            times.append((time.perf_counter() - start) * 1_000)
    return percentiles(times)


async def fill_own(cluster: Cluster) -> list[str]:
    """Stores the messages of the user who searches, and returns their recipients."""
    peers = [f"peer{number}" for number in range(options.conversations)]
    for peer in peers:
        await cluster.rest(1, "PUT", f"/v1/users/{peer}", user=peer)
    await fill(cluster, "reader", options.own, peers)
    return peers


async def measure_first() -> dict:
    """Each search follows a restart without an index, so the caches are empty too."""
    rare = max(WORDS[9_900:9_999], key=len)
    texts = {"common": WORDS[0], "rare": rare, "absent": "absentword", "chinese": HAN_WORDS[999]}
    pages = {}
    async with Cluster(options.nodes or 1).running() as cluster:
        await fill_own(cluster)
        for name, text in texts.items():
            await cluster.tool("down")
            for folder in pathlib.Path(cluster.directory).glob("node*/search"):
                shutil.rmtree(folder)
            await cluster.start(*cluster.numbers)
            await cluster.ready(*cluster.numbers)
            # Waits for leaders. A search for punctuation reads no messages.
            await poll("every partition answers", 60, lambda: first_page(cluster, "*"))
            start = time.perf_counter()
            page = await first_page(cluster, text)
            milliseconds = round((time.perf_counter() - start) * 1_000)
            pages[name] = {"ms": milliseconds, "hits": len(page["messages"]), "has_more": bool(page["next_cursor"])}
        goal(all(page["ms"] < 1_000 for page in pages.values()), "the first page takes less than a second", pages)
        return {"own": options.own, "first_page": pages, "indexing_s": await index_everything(cluster)}


async def measure_queries():
    async with Cluster(options.nodes or 1).running() as cluster:
        texts = queries()
        peers = await fill_own(cluster)
        await index_everything(cluster)
        result = {"own": options.own, "others": options.others, "query_ms": await latencies(cluster, texts)}
        say(json.dumps(result))
        if options.others:
            await asyncio.gather(*(fill(cluster, f"other{n}", options.others // 10, peers) for n in range(10)))
            for number in range(10):
                token = cluster.token(f"other{number}", scope="server")
                await cluster.rest(1, "GET", "/v1/search?query=absentword", token=token)
            result["catch_up_s"] = await indexed(cluster)
            result["query_ms_with_others"] = await latencies(cluster, texts)
        return result | {"sent_to_found_ms": await time_until_found(cluster, peers)}


async def highest_rate(has_search):
    cluster = Cluster(options.nodes or 3, environment={"MARTLET_SEARCH_ENABLED": str(has_search).lower()})
    async with cluster.running():
        endpoints = ",".join(f"127.0.0.1:{cluster.client_port(number)}" for number in cluster.numbers)
        arguments = ["--endpoints", endpoints, "--secret-file", f"{cluster.directory}/auth.secret", "--json"]
        arguments += ["--seconds", str(options.seconds), "--warmup", "3"]
        bench = await asyncio.create_subprocess_exec(BINARY, "bench", "direct", *arguments, stdout=subprocess.PIPE)
        output, _ = await bench.communicate()
        check(bench.returncode == 0, "the load ran without errors", output)
        return json.loads(output)["sent_per_second"]


async def measure_cost():
    runs = [await highest_rate(has_search) for has_search in (False, True, True, False)]
    without, enabled = (runs[0] + runs[3]) / 2, (runs[1] + runs[2]) / 2
    return {
        "sends_per_second": round(without),
        "sends_per_second_with_search": round(enabled),
        "cost_percent": round(100 * (1 - enabled / without), 1),
    }


async def run():
    parts = {"first": measure_first, "queries": measure_queries, "cost": measure_cost}
    print(json.dumps(await parts[options.part]()))


if __name__ == "__main__":
    main(run, 3_600)
