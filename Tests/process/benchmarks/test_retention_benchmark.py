"""How fast retention erases a backlog, and what that costs other chats. It fails only if messages remain.

MARTLET_EXPIRED_MESSAGES sets the size of the backlog; 1,000,000 is the full size.
"""

import asyncio
import os
import statistics
import time

import pytest

from administration import Operator
from api_steps import create_group, new_users
from checks import goal, poll, say

RATES = ["send_rate_per_second", "send_burst", "group_send_rate_per_second", "group_send_burst"]
RATES += ["frame_rate_per_second", "frame_burst"]
pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(7_200),
    pytest.mark.cluster(nodes=1, partitions=1, config={"insecure": True} | {f"limits.{n}": 100_000 for n in RATES}),
]

MESSAGES = int(os.environ.get("MARTLET_EXPIRED_MESSAGES", 50_000))
# Fifty times the 32 a second of version 0.6.0.
RATE_GOAL = 1_600
IN_FLIGHT = 50


async def fill(user, group):
    """A new connection now and then keeps the client's list of frames short."""
    for first in range(0, MESSAGES, 10 * IN_FLIGHT):
        async with user.connect() as client:
            for start in range(first, min(first + 10 * IN_FLIGHT, MESSAGES), IN_FLIGHT):
                numbers = range(start, min(start + IN_FLIGHT, MESSAGES))
                await asyncio.gather(*(client.sent(group, f"old {n}", group=True) for n in numbers))


async def latencies(client, peer, is_over):
    """The seconds that each send takes, at up to 100 sends a second."""
    found = []
    while len(found) < 20 or not is_over(found):
        began = time.monotonic()
        await client.sent(peer.id, "meanwhile")
        found.append(time.monotonic() - began)
        await asyncio.sleep(0.01)
    return found


async def test_a_backlog_is_erased_fast_beside_other_chats(cluster):
    ann, bob, cat = await new_users(cluster, "ann", "bob", "cat")
    group = await create_group(cluster, ann.token, "Records", [])
    await fill(ann, group)

    async with bob.connect() as client:
        usual = await latencies(client, cat, lambda found: len(found) == 500)
        began = time.monotonic()
        await Operator(cluster).ok("PATCH", "/groups/{}", group, body={"retention_ms": 1_000})
        erasure = asyncio.create_task(poll("the backlog is erased", 3_600, lambda: ann.is_erased(group), every=0.5))
        meanwhile = await latencies(client, cat, lambda _: erasure.done())
        await erasure
        rate = MESSAGES / (time.monotonic() - began)

    say(f"erased {MESSAGES:,} messages at {rate:,.0f} a second")
    goal(rate >= RATE_GOAL, f"at least {RATE_GOAL:,} messages are erased a second", round(rate))
    for name, index in (("median", 4), ("p90", 8)):
        before, during = (statistics.quantiles(each, n=10)[index] for each in (usual, meanwhile))
        say(f"another chat's {name}: {before * 1_000:.1f} ms, and {during / before:.2f} times that meanwhile")
        goal(during <= 2 * before, f"another chat's {name} at most doubles", round(during / before, 2))
