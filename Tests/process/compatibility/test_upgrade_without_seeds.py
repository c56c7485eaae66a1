"""Nodes of the released program have stored no addresses, and learn them during the upgrade (rule Y1).

The first run builds the released package, unless MARTLET_OLD_BINARY names a released program.
"""

import os

import pytest

from client import Client
from cluster import BINARY
from released_build import released_program

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3 * 3600)]

LONG = "long " * 4_000


async def change_program(fleet, number, program):
    fleet.programs[number] = program
    await fleet.restart(number)
    await fleet.settled()
    other = number % 3 + 1
    await fleet.ready(other)
    async with Client(fleet, "ann", number) as ann, Client(fleet, "bob", other) as bob:
        for sender, recipient in ((ann, bob), (bob, ann)):
            sent = await sender.sent(recipient.user, LONG)
            await recipient.wait("the message", lambda frame, sent=sent: frame.get("message_id") == sent["message_id"])


async def test_upgraded_members_meet_without_their_seed(fleet):
    old = os.environ.get("MARTLET_OLD_BINARY") or str(released_program())
    fleet.programs = dict.fromkeys((1, 2, 3), old)
    fleet.common["limits.retention_ms"] = 86_400_000
    await fleet.form(3)
    level = (await fleet.view(1))["feature_level"]

    for number, program in ((2, BINARY), (2, old), (2, BINARY), (3, BINARY)):
        await change_program(fleet, number, program)
    [paused] = await fleet.warns(2, "retention is paused, because the settings of node1 are not known")
    assert "Finish the upgrade" in paused["advice"]
    assert "not been upgraded" in await fleet.refusal(2, "replicas", 1)

    await fleet.kill(1, 2, 3)
    await fleet.start(2, 3)
    await fleet.delivers(2)

    fleet.programs[1] = BINARY
    await fleet.start(1)
    await fleet.warns(2)
    assert (await fleet.view(2))["feature_level"] == level
    await change_program(fleet, 3, old)

    # A new name needs the next feature level, so until then it is only reported.
    await fleet.restart(2, {"node.name": "attic"})
    await fleet.logs(2, "node.name is 'attic', but the cluster calls this node 'node2'")
