"""Ready means that a node can deliver a message, and refused sends are an outage (rule Y5)."""

from checks import poll
from client import Client, fresh_id, send_frame
from moving import metric
from narrow_path import NarrowPath


async def outage(servers, number, reason):
    """Waits for an outage with this reason, or for none."""

    async def probe():
        view = await servers.view(number)
        assert view["outage"] == bool(reason) and (reason or "") in view.get("outage_reason", ""), view
        return True

    await poll(f"node {number} reports the outage {reason!r}", 60, probe, every=0.2)


async def test_a_link_that_drops_large_frames_is_not_up(servers):
    async def is_link_up(expected):
        return [(await metric(servers, number, "peer_link_up"))["node3"] for number in (1, 2)] == [expected] * 2

    async def is_avoided():
        assert any("reach node3" in fault["summary"] for fault in (await servers.view(1))["faults"])
        assert (await servers.readiness(3)).status == 503
        return path.stalls >= 4 and await is_link_up(0)

    servers.configure(3, {"advertise.peer": servers.peer(9)})
    async with NarrowPath(servers.client_port(9) + 1, servers.client_port(3) + 1) as path:
        await servers.form(3)
        await poll("the links work through the proxy", 60, lambda: is_link_up(1), every=0.2)
        path.is_narrow = True
        path.reset()
        await poll("new connections do not make node 3 ready", 60, is_avoided, every=0.2)

        await outage(servers, 1, None)
        await servers.delivers(1)
        async with Client(servers, "ann", 1) as ann, Client(servers, "bob", 2) as bob:
            await ann.sent("bob", "long " * 2_000)
            await bob.message("long " * 2_000)
        path.is_narrow = False
        await poll("the links come back", 60, lambda: is_link_up(1), every=0.2)


async def test_low_disks_everywhere_are_an_outage(servers):
    await servers.form(2)
    await servers.delivers(1)
    frame = send_frame("bob", "stored while there was room", fresh_id())
    stored = await servers.rest(1, "POST", "/v1/messages", frame, user="ann")
    assert stored.status == 201, stored
    await servers.kill(1, 2)
    for number in (1, 2):
        servers.configure(number, {"limits.disk_low_bytes": 1 << 50})
    servers.launch(1, 2)

    # Until a node has heard of both disks, it hands its partitions to the other one and sees no outage.
    async def both_are_known():
        views = [await servers.view(number) for number in (1, 2)]
        return all(sum("nearly full" in fault["summary"] for fault in view["faults"]) == 2 for view in views)

    await poll("both nodes know of both disks", 60, both_are_known, every=0.2)
    for number in (1, 2):
        await outage(servers, number, "2 of 2 partitions refuse sends, because their leader's disk is nearly full")
    answer = await servers.rest(1, "POST", "/v1/messages", send_frame("bob", "refused", fresh_id()), user="ann")
    assert (answer.status, answer.code) == (507, "storage_full"), answer
    retry = await servers.rest(1, "POST", "/v1/messages", frame, user="ann")
    assert (retry.status, retry.json.get("seq")) == (200, stored.json["seq"]), retry
    assert (await servers.history(2, stored.json["conversation_id"], "ann"))[-1]["content"] == frame["content"]
    status = await servers.run(1, "status", "--check")
    assert status.returncode == 69 and "OUTAGE: " in status.stdout and "nearly full" in status.stderr, status
    assert await metric(servers, 1, "outage") == {"": 1}

    # One node with space can lead everything.
    await servers.restart(2, {"limits.disk_low_bytes": None})
    await servers.delivers(2)
    await outage(servers, 2, None)


async def test_a_single_server_that_is_drained_is_an_outage(servers):
    await servers.form(1)
    await servers.succeed(1, "drain")
    await outage(servers, 1, "no node accepts clients; 'martlet undrain'")
    await servers.succeed(1, "undrain")
    await outage(servers, 1, None)
    await servers.delivers(1)
