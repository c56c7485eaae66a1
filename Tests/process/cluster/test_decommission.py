"""Removing a node says what it costs and what remains to be done (rule Y6). A removed node has no voice (rule Y4)."""

import asyncio
import configparser
import contextlib

from checks import Failed, poll
from cluster import ROOT
from media import Files
from moving import metric

EXCLUDED = 77


async def assert_excluded(servers, number):
    assert await servers.processes[number].ended(60) == EXCLUDED, servers.log(number)
    assert "has left the cluster permanently" in servers.log(number) and "empty data directory" in servers.log(number)


def test_systemd_does_not_restart_an_excluded_node():
    unit = configparser.ConfigParser(interpolation=None, strict=False)
    unit.read(ROOT / "cluster-configs" / "systemd" / "martlet.service")
    assert str(EXCLUDED) in unit["Service"]["RestartPreventExitStatus"].split()


async def test_a_removed_node_causes_no_fault_and_exits(servers):
    await servers.form(2)
    assert "each partition has 1 replica instead of 2" in await servers.succeed(2, "leave")
    for number in (2, 1):
        await servers.sees(number, "state", {2: "left"})

    views = {1: [], 2: []}
    async with asyncio.timeout(60):
        while 2 in servers.numbers:
            views[1].append(await servers.view(1))
            with contextlib.suppress(OSError, Failed):
                views[2].append(await servers.view(2))
            await asyncio.sleep(0.5)
    for view in views[1] + views[2]:
        # A busy machine can cause these two for real.
        assert not view["outage"] and {fault["kind"] for fault in view["faults"]} <= {"slow_disk", "stalls"}, view
    assert "ask another node" in views[2][-1]["advice"]
    await assert_excluded(servers, 2)
    await servers.succeed(1, "status", "--check")
    for command, *options in (["decommission", "--cancel"], ["replace"], ["drain"]):
        assert "has already left" in await servers.refusal(1, command, "node2", *options)

    # It needs no other node to know that.
    await servers.kill(1)
    servers.launch(2)
    await assert_excluded(servers, 2)


async def test_nothing_is_moving_only_at_the_end(servers):
    partitions = servers.common["cluster.partitions"] = 16
    await servers.form(1)
    servers.launch(2)
    views = []

    async def has_ended():
        view = await servers.view(1)
        views.extend([view] if len(view["members"]) == 2 else [])
        return views and not view["moves"]

    await poll("no move is listed", 60, has_ended, every=0.02)
    *during, last = views
    assert [member["replicas"] for member in last["members"]] == [partitions] * 2
    assert last["replicas_to_move"] == 0 and all(0 < view["replicas_to_move"] <= partitions for view in during)
    assert any(move["stage"] == "queued" for view in during for move in view["moves"])
    assert "0 unavailable, 0 moving" in await servers.succeed(1, "status")

    async def leaders_are_even():
        leaders = await servers.members(1, "leaders")
        assert all(abs(count - partitions / 2) <= 1 for count in leaders.values()), leaders
        return True

    await poll("the new node leads its share", 60, leaders_are_even)


async def test_a_decommission_beside_a_dead_node_is_refused(servers):
    await servers.form(3)
    assert "is alive; decommission it instead" in await servers.refusal(1, "replace", "node3")
    await servers.kill(3)
    await servers.sees(1, "gossip", {3: "dead"})
    await servers.logs(1, "member is not responding")

    async def has_counted_the_death():
        return any([(await metric(servers, number, "gossip_events_total"))["deaths"] for number in (1, 2)])

    await poll("a node counts the death", 60, has_counted_the_death)
    assert "only 1 of 2 remaining members are alive" in await servers.refusal(1, "decommission", "node2")
    await servers.succeed(1, "replace", "node3")
    await servers.sees(1, "state", {3: "dead"})
    refusal = await servers.refusal(1, "decommission", "node2")
    assert "node2 cannot leave while node3 is down" in refusal and "decommission node3 first" in refusal
    assert (await servers.members(1, "state"))[2] == "up"

    # The advice works, and the dead node learns of it when it comes back.
    await servers.succeed(1, "decommission", "node3")
    await servers.sees(1, "state", {3: "left"})
    servers.launch(3)
    await assert_excluded(servers, 3)
    await servers.succeed(1, "decommission", "node2")
    await servers.sees(1, "state", {2: "left"})


async def waits(servers, number, reason):
    async def probe():
        view = await servers.view(number)
        assert reason in view.get("moves_wait", ""), view["moves"]
        return True

    await poll(f"the status says {reason!r}", 60, probe, every=0.2)


async def test_a_decommission_says_why_it_waits_and_is_cancelled_from_another_node(servers):
    # Node 2 cannot leave before node 3 has the file, for which that has no space.
    servers.common["cluster.partitions"] = 1
    await servers.form(3)
    await servers.kill(3)
    await servers.delivers(1)
    await Files(servers).create(1, "ann", b"only on two nodes")
    servers.configure(3, {"limits.disk_low_bytes": 1 << 50})
    servers.launch(3)
    await servers.settled()
    assert "node2 is not leaving" in await servers.refusal(1, "decommission", "node2", "--cancel")

    said = await servers.succeed(3, "decommission", "node2")
    assert "2 replicas instead of 3, and the cluster survives no node failure (before: the failure of one node)" in said
    assert "martlet decommission node2 --cancel" in said
    await waits(servers, 1, "disk space on node3")
    await servers.kill(3)
    await waits(servers, 1, "node2 cannot leave because node3 is down")
    status = await servers.succeed(1, "status")
    assert "\nWAITING: node2 cannot leave because node3 is down" in status and ", 1 moving" in status
    assert await metric(servers, 1, "replicas_to_move") == {"": 1}

    assert "node2 stays a member" in await servers.succeed(1, "decommission", "node2", "--cancel")
    await servers.sees(2, "state", {2: "up"})
    await servers.ready(2)
    await servers.delivers(2)
