"""Runs the life test (Tests/life) on three nodes. docs/testing.md describes it.

Tests/process/run life --seed 1-200                  seeds, or one
Tests/process/run life --swift-seed 1-40             other lives, in which some devices use the Swift SDK
Tests/process/run life --story 'STORY' --trace       the story that a failure printed, with the clients' requests
"""

import argparse
import asyncio
import collections
import json
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import uuid

from account_steps import operator
from backup import back_up, empty, restore, succeed
from checks import poll
from cluster import BINARY, ROOT, Cluster
from encrypted_clients import urls
from javascript import node
from lying_server import SOURCES, bundle_sdk, seed_range
from recover import quiet, whole
from reducers import Recording
from swift_device import KIT

HARNESS = ROOT / "Tests" / "life"
# Each person has an address of their own, because the nodes limit sign-ins by address.
ENVIRONMENT = {
    "MARTLET_PARTITIONS": "4",
    "MARTLET_ENCRYPTION_DEFAULT": "on",
    "MARTLET_LIMITS_TRUSTED_PROXIES": "127.0.0.1",
}
# `patience` and `shrink` are in seconds.
DEFAULTS = {"concurrency": 6, "patience": 45, "shrink": 240, "trace": False}
DEFAULTS |= {"seeds": [], "swift_seeds": [], "stories": []}


class Operations:
    """What the harness asks the cluster's operator to do."""

    def __init__(self, cluster, folder):
        self.cluster, self.folder, self.backups = cluster, folder, 0

    async def request(self, number, method, path, body):
        return await operator(self.cluster, method, path, body, number)

    async def kill(self, number):
        await self.cluster.kill(number)

    async def start(self, number):
        await self.cluster.start(number)
        await self.cluster.ready(number)

    async def back_up(self):
        self.backups += 1

        async def attempt():
            await back_up(self.cluster, self.folder / f"backup{self.backups}")
            return True

        # It gives up while a replica lags, as that of a restarted node can, and resumes when it is repeated.
        await poll("the backup succeeds", 120, attempt)

    async def restore(self):
        await self.cluster.kill(*self.cluster.numbers)
        await restore(self.cluster, self.folder / f"backup{self.backups}")

    def home(self, number):
        return pathlib.Path(self.cluster.directory, f"node{number}")

    async def fall_behind(self):
        """Keeps node 1's data as it is now. The node goes on, so that another can still be killed."""
        await poll("all replicas have everything", 120, lambda: quiet(self.cluster))
        await self.cluster.kill(1)
        shutil.rmtree(self.folder / "survivor", ignore_errors=True)
        shutil.copytree(self.home(1), self.folder / "survivor", ignore=shutil.ignore_patterns("*.log", "*pid"))
        await self.start(1)

    async def lose_majority(self):
        """Follows the runbook."""
        await self.cluster.kill(*self.cluster.numbers)
        for number in self.cluster.numbers:
            empty(self.home(number))
        shutil.copytree(self.folder / "survivor", self.home(1), dirs_exist_ok=True)
        plan = self.folder / f"plan-{uuid.uuid4()}.json"
        await succeed("recover", "plan", self.home(1), "--out", plan)
        await succeed("recover", "apply", "--plan", plan, "--data-dir", self.home(1), "--accept-data-loss")
        await self.start(1)
        await self.cluster.start(2, 3)
        await poll("every partition has three replicas again", 120, lambda: whole(self.cluster), every=0.5)
        await self.cluster.ready(*self.cluster.numbers)


async def run(cluster, recording, on_result=None, **work):
    """Returns the result of each life, and then the shorter stories of those that failed."""
    results = []
    with tempfile.TemporaryDirectory(prefix="martlet-life-") as folder:
        sdk = pathlib.Path(folder, "sdk")
        sdk.mkdir()
        bundle_sdk(recording.instrumented(SOURCES), sdk)
        job = DEFAULTS | {"urls": urls(cluster), "sdk": str(sdk), "swift": KIT} | work
        operations = Operations(cluster, pathlib.Path(folder))
        command = node("--no-warnings", recording.node_option, str(HARNESS / "main.js"))
        pipe = subprocess.PIPE
        process = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, limit=2**26)

        def answer(number, value):
            process.stdin.write(json.dumps({"id": number, "value": value}).encode() + b"\n")

        async def serve(request):
            answer(request["id"], await getattr(operations, request["call"])(*request["values"]))

        try:
            answer(0, job)
            async with asyncio.TaskGroup() as tasks:
                async for line in process.stdout:
                    record = json.loads(line)
                    if "call" in record:
                        tasks.create_task(serve(record))
                        continue
                    results.append(record["result"])
                    if on_result:
                        on_result(results[-1])
            if await process.wait() != 0:
                raise RuntimeError(f"the harness exited with status {process.returncode}")
        finally:
            if process.returncode is None:
                process.kill()
                await process.wait()
    return results


def describe(result):
    """A life's failure, and the command that repeats it."""
    title = f"seed {result['seed']}" if "seed" in result else "a story"
    command = shlex.join(["Tests/process/run", "life", "--story", result["story"]])
    return f"{'SHORTENED' if 'isShrunk' in result else 'FAILED'} {title}: {result['failure']['text']}\n  {command}"


def exemption_uses(results):
    lives = [result["exemptions"] for result in results if "isShrunk" not in result]
    return {name: sum(life[name]["uses"] for life in lives) for name in lives[0]}


def leniency(results):
    """By kind of check, the number of `checks` at the ends of these lives, and how many the model has `excused`."""
    kinds = collections.defaultdict(collections.Counter)
    for result in results:
        for kind, counts in result.get("leniency", {}).items():
            kinds[kind].update(counts)
    return kinds


def summary(results):
    lives = [result for result in results if "isShrunk" not in result]
    texts = {name: exemption["description"] for name, exemption in lives[0]["exemptions"].items()}
    lines = [f"{uses:6}  {name:<16} {texts[name]}" for name, uses in exemption_uses(results).items()]
    lines.append("Checks that the model would excuse:")
    lines += [f"{counts['excused']:6} of {counts['checks']:<6} {kind}" for kind, counts in leniency(lives).items()]
    failed = sum("failure" in result for result in lives)
    return "\n".join(["Uses of the model's exemptions:", *lines, f"{len(lives)} lives, {failed} failed"])


def show(result):
    print(describe(result) if "failure" in result else f"passed {result.get('seed', 'a story')}", flush=True)


async def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", dest="seeds", type=seed_range, action="extend")
    parser.add_argument("--swift-seed", dest="swift_seeds", type=seed_range, action="extend")
    parser.add_argument("--story", dest="stories", action="append")
    parser.add_argument("--concurrency", type=int, help="the number of lives at a time")
    parser.add_argument("--patience", type=int, help="seconds to wait for a client")
    parser.add_argument("--shrink", type=int, help="seconds to spend on shortening the stories that failed")
    parser.add_argument("--sdk", help="the absolute path of a folder with another martlet.js to test")
    parser.add_argument("--trace", action="store_true", help="print the requests and events of each life that fails")
    work = {name: value for name, value in vars(parser.parse_args()).items() if value is not None}
    if not work.keys() & {"seeds", "swift_seeds", "stories"}:
        parser.error("name a seed or a story")
    cluster = Cluster(3, environment={"MARTLET_BINARY": BINARY} | ENVIRONMENT)
    try:
        await cluster.up()
        with Recording() as recording:
            results = await run(cluster, recording, show, **work)
            # Another SDK is not instrumented, and a story need not have an encrypted chat.
            if not recording.is_empty:
                await recording.compare()
    finally:
        for number in cluster.numbers:
            await cluster.tool("kill", str(number), may_fail=True)
        await cluster.wipe()
    print(summary(results))
    return int(any("failure" in result for result in results))


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
