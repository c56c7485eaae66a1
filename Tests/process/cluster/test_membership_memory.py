"""Members remember each other's addresses, so seeds serve only the first join (rule Y1)."""

from checks import poll


async def has_stored(servers, number, other):
    async def probe():
        return servers.peer(other) in (servers.data(number) / "MEMBERS").read_text()

    await poll(f"node {number} has stored the address of node {other}", 60, probe)


async def test_members_meet_without_their_seed(servers):
    await servers.form(3)
    await servers.kill(1)
    await servers.delivers(2)
    await servers.kill(2, 3)
    await servers.start(2, 3)
    await servers.delivers(3)
    assert (await servers.members(2, "peer"))[1] == servers.peer(1), "the status has the address of a node that is down"

    # Node 3 knows nobody now, so node 2 has to find it.
    await servers.kill(2, 3)
    (servers.data(3) / "MEMBERS").write_text("{ damaged")
    await servers.start(2, 3)
    await servers.delivers(3)
    await servers.logs(3, "ignoring the stored addresses")


async def test_a_member_that_was_down_meets_one_that_joined_meanwhile(servers):
    await servers.form(3)
    await servers.kill(3)
    await servers.delivers(1)
    # After this restart, gossip has no record of node 3.
    await servers.kill(1, 2)
    await servers.start(1, 2)
    await servers.start(4)
    await has_stored(servers, 4, 3)
    await servers.kill(1, 2, 4)
    servers.launch(3, 4)
    await servers.logs(3, "node.name=node4")
    await servers.start(2)
    await servers.sees(3, "gossip", {2: "alive", 4: "alive"})


async def test_a_rebuilt_first_server_joins_again_without_seeds(servers):
    servers.configure(1, {"seeds": None})
    await servers.form(3)
    await has_stored(servers, 1, 2)
    await servers.kill(1)
    assert "martlet replace" in await servers.succeed(1, "rebuild", "--force")
    await servers.start(1)
    await servers.sees(2, "gossip", {1: "dead", 4: "alive"})
    await servers.succeed(2, "replace", 1)
    await servers.sees(1, "replicas", {1: 0, 4: servers.common["cluster.partitions"]})
    await servers.delivers(1)
