"""Runs every list, admin command and erasure at a size and at ten times it, and compares the rows (rule B4).

The table is in tenfold_table.py. To see the counts, run `Tests/process/run test_tenfold -s`.
"""

import asyncio
import inspect
import json
import re

import pytest

from api_steps import store_postponed_writes
from checks import figures
from cluster import ROOT, martlet
from documented_api import OPERATIONS, is_partial
from tenfold_table import NOT_RUN, ROWS
from tenfold_world import PAGE, World

SMALL, LARGE = 100, 1_000
RATES = [f"{kind}_{limit}" for kind in ("send", "group_send", "frame") for limit in ("rate_per_second", "burst")]


def admin_routes():
    """A part of a path that the code fills in from a loop counts as a parameter."""
    code = "".join(path.read_text() for path in (ROOT / "Sources/Adapters/Admin").rglob("*.swift"))
    routes = re.findall(r'\.(get|head|post|put|patch|delete)\(\s*"(/[^"]*)"', code)
    return {method.upper() + " " + re.sub(r"\\\((\w+)\)", r":\1", path) for method, path in routes}


def commands(command, words="martlet"):
    children = [child for child in command.get("subcommands", []) if child["commandName"] != "help"]
    return {name for child in children for name in commands(child, f"{words} {child['commandName']}")} or {words}


def test_every_route_and_command_has_a_row():
    help_tree = json.loads(martlet("--experimental-dump-help").stdout)["command"]
    existing = set(OPERATIONS) | admin_routes() | commands(help_tree)
    lists = [row.covers for row in ROWS] + list(NOT_RUN.values())
    covered = {name.strip() for names in lists for name in names.split(",") if name}
    assert not existing - covered, "add a row for each of these to tenfold_table.py"
    assert not covered - existing, "these no longer exist; remove them from tenfold_table.py"


@pytest.fixture(scope="module")
async def worlds(start_module_cluster):
    """With one partition, no count depends on a hash, and one log entry stores all postponed writes."""
    config = {f"limits.{name}": 1_000_000 for name in RATES}
    clusters = [await start_module_cluster(partitions=1, config=config) for _ in range(2)]
    return await asyncio.gather(World(clusters[0], SMALL).build(), World(clusters[1], LARGE).build())


async def perform(row, world):
    """Sends each request once, because a retry would count too."""
    work = row.run(world)
    if inspect.iscoroutine(work):
        return await work
    for request in work if isinstance(work, list) else [work]:
        answer = await request.send()
        assert answer.status < 300, answer
        if row.full:
            assert len(answer.json[row.full]) == PAGE and not is_partial(answer), answer


async def cost(row, world):
    if row.given:
        await row.given(world)
        await store_postponed_writes(world.cluster)
    before = await world.rows()
    await perform(row, world)
    if row.leaves:
        await store_postponed_writes(world.cluster)
    if row.leaves == "work":
        await world.rest()
    return await world.rows() - before


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.title)
async def test_cost_grows_no_faster_than_expected(worlds, row):
    small, large = await asyncio.gather(*(cost(row, world) for world in worlds))
    figures("tenfold", row=row.title, small=small, large=large)
    assert large - small <= row.growth * (LARGE - SMALL), f"{small} rows at size {SMALL}, and {large} at {LARGE}"
