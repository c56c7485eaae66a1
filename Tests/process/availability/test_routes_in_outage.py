"""Calls every route while a partition is down. Each response must be right, marked as partial, or a temporary error.

To cover a new route, add a case to `outage_cases.py`. Each case runs once with all of its data available, and once for
each role of `Scene` that it uses, with that role's data on the failed partition.
"""

import asyncio
import collections
import contextlib
import pathlib

import pytest

from checks import Failed, say
from documented_api import OPERATIONS
from mock_provider import MockProvider
from outage_cases import CASES
from outage_scene import ROLES, Scene


class Site:
    """Three nodes: one with the partition that fails, one with the other, and a gateway that gives up quickly."""

    def __init__(self, cluster, provider, down_partition, cleanup):
        self.cluster, self.provider, self.down_partition, self.cleanup = cluster, provider, down_partition, cleanup

    async def start(self):
        cluster = self.cluster
        numbers = {each["node_id"]: each["number"] for each in (await cluster.admin(1, "/cluster"))["members"]}
        owners = [numbers[each["voters"][0]] for each in (await cluster.admin(1, "/cluster/partitions"))["partitions"]]
        self.failing, self.healthy = owners[self.down_partition], owners[1 - self.down_partition]
        (self.gateway,) = set(cluster.numbers) - set(owners)
        await cluster.kill(self.gateway)
        cluster.environment["MARTLET_LIMITS_SEND_HOLD_MS"] = "1000"
        await cluster.start(self.gateway)
        del cluster.environment["MARTLET_LIMITS_SEND_HOLD_MS"]
        cookie = next(pathlib.Path(cluster.directory).glob(f"node{self.gateway}/**/admin.cookie")).read_text()
        self.admin_headers = {"Authorization": "Bearer " + cookie}
        return self


# Indexes and settings have a fixed partition, so each of the two partitions takes a turn.
@pytest.fixture(params=[0, pytest.param(1, marks=pytest.mark.slow)])
async def site(request, start_cluster, tmp_path):
    async with contextlib.AsyncExitStack() as cleanup:
        provider = MockProvider(tmp_path)
        cleanup.callback(provider.stop)
        (tmp_path / "push").write_text("ab" * 32)
        (tmp_path / "push").chmod(0o600)
        config = provider.config | {
            "cluster.replication_factor": 1,
            "advertise.client_url": "https://chat.example.org",
            "accounts.member_invites": True,
            "limits.trusted_proxies": "127.0.0.1",
            "push.webhook.secret_file": tmp_path / "push",
            "push.webhook.hosts": "127.0.0.1",
        }
        yield await Site(await start_cluster(3, 2, config), provider, request.param, cleanup).start()


async def for_each(items, step):
    """Runs the step concurrently, and reports all failures together, each with its key."""
    failures, slots = [], asyncio.Semaphore(64)

    async def attempt(key, item):
        try:
            async with slots:
                await step(item)
        except (AssertionError, Failed, OSError) as error:
            failures.append(f"{key}: {error}")

    await asyncio.gather(*(attempt(key, item) for key, item in items.items()))
    if failures:
        pytest.fail("\n".join(sorted(failures)), pytrace=False)


async def prepare(site):
    """The calls, by operation, line of the case, and the role that is down."""
    calls = {}

    async def add(case, role):
        scene = Scene(site, CASES.index(case) * 10 + (None, *ROLES).index(role), role)
        call = await scene.run(case)
        if call.given:
            await call.given
        calls[call.request.operation, case.__code__.co_firstlineno, role] = call
        return scene.roles

    async def add_all(case):
        for role in await add(case, None):
            await add(case, role)

    await for_each({f"outage_cases.py:{case.__code__.co_firstlineno}": case for case in CASES}, add_all)
    return calls


async def test_every_route_is_right_partial_or_unavailable(site):
    async def send(call):
        is_public = call.request.operation in OPERATIONS
        call.answer = await call.request.send(site.cluster.client_port(site.gateway) if is_public else None)

    calls = await prepare(site)
    assert not OPERATIONS.keys() - {operation for operation, _, _ in calls}, "add these routes to outage_cases.py"
    await for_each(calls, lambda call: call.before())
    say(f"{len(calls)} calls are prepared")
    await site.cluster.kill(site.failing)
    await for_each(calls, send)
    outcomes = collections.Counter((role, call.outcome) for (_, _, role), call in calls.items())
    say(f"outcomes by the role that is down: {dict(outcomes)}")
    await site.cluster.start(site.failing)
    await for_each(calls, lambda call: call.judge())

    assert outcomes[None, "complete"] > len(CASES) / 2, "the outage was not partial"
    assert all(outcomes[role, "unavailable"] for role in ROLES), "the outage missed a role"
    assert outcomes["peer", "complete"] and outcomes["chat", "partial"]
