"""Runs the lying-server test (Tests/lying-server) against one node. docs/testing.md describes it.

    Tests/process/run lying_server --seed 17             the adversaries' story for a seed, or a range such as 1-500
    Tests/process/run lying_server --story 'STORY'       the story that a failure printed
    Tests/process/run lying_server --scenario NAME       a named scenario, or all
    Tests/process/run lying_server --lie 'LIE'           one lie in a scripted conversation
    Tests/process/run lying_server --every-field 1       one lie about every field; another number gives other lies

Without any of these, it makes an honest run and lists the routes and frames that the script never meets.
MARTLET_SDK_SOURCES names another copy of Sources/Web to test. One of release 0.3.0 needs `--encryption default`.
"""

import argparse
import asyncio
import functools
import importlib.machinery
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
import types

import yaml

from cluster import BINARY, ROOT, Cluster
from javascript import node

HARNESS = ROOT / "Tests" / "lying-server"
TOOLS = ROOT / "Sources" / "Web"
SOURCES = pathlib.Path(os.environ.get("MARTLET_SDK_SOURCES", TOOLS)).resolve()
DOCUMENTS = ROOT / "Sources" / "Adapters" / "Gateway" / "Documents"
# The clients' clocks are virtual, so they cannot wait for a rate limit. The mock is a proxy for many devices.
ENVIRONMENT = {
    "MARTLET_ENCRYPTION_DEFAULT": "on",
    "MARTLET_LIMITS_TRUSTED_PROXIES": "127.0.0.1",
    "MARTLET_LIMITS_SEND_RATE_PER_SECOND": "1000",
    "MARTLET_LIMITS_SEND_BURST": "1000",
    "MARTLET_LIMITS_FRAME_RATE_PER_SECOND": "100000",
    "MARTLET_LIMITS_FRAME_BURST": "100000",
}
FAILURES_SHOWN = 3


def bundle_sdk(sources, folder):
    """Bundles the SDK in `sources` as the build does."""
    tool = types.ModuleType("bundle_pages")
    tool.__file__ = str(ROOT / "tools" / "bundle-pages")
    importlib.machinery.SourceFileLoader(tool.__name__, tool.__file__).exec_module(tool)
    tool.SOURCES = sources
    cache = ROOT / ".build" / "bundle-pages"
    cache.mkdir(parents=True, exist_ok=True)
    for name, entry in tool.BUNDLES.items():
        (folder / name).write_bytes(tool.bundle(tool.find_esbuild(cache), entry))


@functools.cache
def documents():
    return {name: yaml.safe_load((DOCUMENTS / f"{name}.yaml").read_text()) for name in ("openapi", "asyncapi")}


async def run(url, sources=SOURCES, on_result=None, recording=None, **work):
    """Returns the result of each run. `work` has fields of main.js's job. `sources` can be a changed copy."""
    job = {"concurrency": 4, "honest": False, "seeds": [], "sweeps": [], "match": "", "lies": [], "scenarios": []}
    job |= {"stories": [], "encryption": "required", "shrinks": False}
    results = []
    with tempfile.TemporaryDirectory(prefix="martlet-sdk-") as folder:
        bundle_sdk(recording.instrumented(sources) if recording else sources, pathlib.Path(folder))
        job |= work | {"url": url, "bundle": folder, "sources": str(TOOLS), "documents": documents()}
        options = ["--no-warnings", *([recording.node_option] if recording else [])]
        process = await asyncio.create_subprocess_exec(
            *node(*options, str(HARNESS / "main.js")), stdin=subprocess.PIPE, stdout=subprocess.PIPE, limit=2**26
        )
        try:
            process.stdin.write(json.dumps(job).encode())
            process.stdin.close()
            async for line in process.stdout:
                results.append(json.loads(line))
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
    """A run's failures, and the command that repeats it."""
    if "lie" in result:
        title, options = result["lie"], ["--lie", result["lie"]]
    elif "story" in result:
        title = f"seed {result['seed']}" if "seed" in result else "a story"
        options = ["--story", result["story"]]
    elif "scenario" in result:
        title, options = f"scenario {result['scenario']}", ["--scenario", result["scenario"]]
    else:
        title, options = "the honest run", []
    lines = [f"FAILED {title}"]
    for failure in result["failures"][:FAILURES_SHOWN]:
        name = f"property {failure['property']}" if isinstance(failure["property"], int) else failure["property"]
        lines.append(f"  {name}{' in step ' + failure['step'] if failure['step'] else ''}: {failure['text']}")
    if result.get("setbacks"):
        lines.append("  steps that failed: " + ", ".join(dict.fromkeys(result["setbacks"])))
    return "\n".join([*lines, "  repeat: " + shlex.join(["Tests/process/run", "lying_server", *options])])


def summary(results):
    failed = sum(bool(result["failures"]) for result in results)
    untold = sum(result.get("told") == 0 for result in results)
    remark = f"; in {untold}, the lie found nothing to change" if untold else ""
    return f"{len(results)} runs, {failed} failed{remark}"


def show(result):
    if result["failures"]:
        print(describe(result), flush=True)


def seed_range(text):
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


async def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", dest="seeds", type=seed_range, action="extend", default=[])
    parser.add_argument("--story", dest="stories", action="append", default=[])
    parser.add_argument("--no-shrinking", dest="shrinks", action="store_false", help="prints whole stories")
    parser.add_argument("--encryption", default="required", help="the option with which a story's people connect")
    parser.add_argument("--lie", dest="lies", action="append", default=[])
    parser.add_argument("--scenario", dest="scenarios", action="append", default=[])
    parser.add_argument("--every-field", dest="sweeps", type=seed_range, action="extend", default=[])
    parser.add_argument("--match", default="", help="limits --every-field to the fields that match this expression")
    parser.add_argument("--concurrency", type=int, default=4, help="the number of runs at a time")
    work = vars(parser.parse_args())
    is_survey = not any(work[name] for name in ("seeds", "stories", "lies", "scenarios", "sweeps"))
    cluster = Cluster(1, environment={"MARTLET_BINARY": BINARY, "MARTLET_PARTITIONS": "4"} | ENVIRONMENT)
    try:
        await cluster.up()
        results = await run(f"http://127.0.0.1:{cluster.client_port(1)}", on_result=show, honest=is_survey, **work)
    finally:
        await cluster.tool("kill", "1", may_fail=True)
        await cluster.wipe()
    if is_survey:
        print(f"{results[0]['targets']} fields and frames can be altered. Never met:", *results[0]["unmet"], sep="\n  ")
    print(summary(results))
    return int(any(result["failures"] for result in results))


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
