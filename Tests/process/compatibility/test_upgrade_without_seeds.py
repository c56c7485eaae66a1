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


async def change_program(servers, number, program):
    servers.programs[number] = program
    await servers.restart(number)
    await servers.settled()
    other = number % 3 + 1
    await servers.ready(other)
    async with Client(servers, "ann", number) as ann, Client(servers, "bob", other) as bob:
        for sender, recipient in ((ann, bob), (bob, ann)):
            sent = await sender.sent(recipient.user, LONG)
            await recipient.wait("the message", lambda frame, sent=sent: frame.get("message_id") == sent["message_id"])


async def test_upgraded_members_meet_without_their_seed(servers):
    old = os.environ.get("MARTLET_OLD_BINARY") or str(released_program())
    servers.programs = dict.fromkeys((1, 2, 3), old)
    servers.common["limits.retention_ms"] = 86_400_000
    await servers.form(3)
    level = (await servers.view(1))["feature_level"]

    for number, program in ((2, BINARY), (2, old), (2, BINARY), (3, BINARY)):
        await change_program(servers, number, program)
    [paused] = await servers.warns(2, "retention is paused, because the settings of node1 are not known")
    assert "Finish the upgrade" in paused["advice"]
    assert "not been upgraded" in await servers.refusal(2, "replicas", 1)

    await servers.kill(1, 2, 3)
    await servers.start(2, 3)
    await servers.delivers(2)

    servers.programs[1] = BINARY
    await servers.start(1)
    await servers.warns(2)
    assert (await servers.view(2))["feature_level"] == level
    await change_program(servers, 3, old)

    # A new name needs the next feature level, so until then it is only reported.
    await servers.restart(2, {"node.name": "attic"})
    await servers.logs(2, "node.name is 'attic', but the cluster calls this node 'node2'")
