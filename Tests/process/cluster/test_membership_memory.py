"""Members remember each other's addresses, so seeds serve only the first join (rule Y1)."""

from checks import poll


async def test_members_meet_without_their_seed(fleet):
    await fleet.form(3)
    await fleet.kill(1)
    await fleet.delivers(2)
    await fleet.kill(2, 3)
    await fleet.start(2, 3)
    await fleet.delivers(3)
    assert (await fleet.members(2, "peer"))[1] == fleet.peer(1), "the status has the address of a node that is down"

    # Node 3 knows nobody now, so node 2 has to find it.
    await fleet.kill(2, 3)
    (fleet.data(3) / "MEMBERS").write_text("{ damaged")
    await fleet.start(2, 3)
    await fleet.delivers(3)
    assert "ignoring the stored addresses" in fleet.log(3)


async def test_a_member_that_was_down_meets_one_that_joined_meanwhile(fleet):
    await fleet.form(3)
    await fleet.kill(3)
    await fleet.delivers(1)
    # After this restart, gossip has no record of node 3.
    await fleet.kill(1, 2)
    await fleet.start(1, 2)
    await fleet.start(4)

    async def is_stored():
        return fleet.peer(3) in (fleet.data(4) / "MEMBERS").read_text()

    await poll("node 4 has stored the address of node 3", 60, is_stored)
    await fleet.kill(1, 2, 4)
    fleet.launch(3, 4)
    await fleet.logs(3, "node.name=node4")
    await fleet.start(2)
    await fleet.sees(3, "gossip", {2: "alive", 4: "alive"})
