"""A full encrypted group in Chromium, with two devices and a standby for each of MARTLET_TEST_PEOPLE, or of 1,024."""

import os
import statistics

import pytest

from checks import figures
from encrypted_clients import browser_clients
from large_group import LargeGroup, publish_crowd
from test_encryption_benchmark import ROUNDS, TIMES

pytestmark = [pytest.mark.slow, pytest.mark.full_browser, pytest.mark.timeout(1800)]

PEOPLE = int(os.environ.get("MARTLET_TEST_PEOPLE", 1024))


async def test_benchmark(start_cluster, browser):
    cluster = await start_cluster(nodes=3)
    crowd = await publish_crowd(cluster, PEOPLE - 3, 2)
    js = await browser_clients(browser, cluster)
    group = LargeGroup(js)
    await group.sign_up()

    seconds = {"set_up": await group.create(crowd)}
    assert await group.devices() == 3 * PEOPLE
    seconds["first_message"] = await group.send("ann", "first", "bob")
    seconds["add_device"] = await group.add_device()
    seconds["remove_member"] = await group.remove(crowd[0])
    await group.send("ann", "last", "bob")
    seconds["read_as_standby"] = await group.read_as_standby(["first", "from the tablet", "last"])
    seconds["new_generation"] = await group.start_generation()
    assert await group.devices() == 3 * (PEOPLE - 1) + 2, "with the tablet and the phone"
    times = await js.run(f"{TIMES}((round) => ann.send(g, 'Group ' + round))")
    await group.arrival("bob", f"Group {ROUNDS - 1}")
    commits = {"count": await js.run("commits.length"), "largest_bytes": await group.largest_commit()}
    figures("large_group", people=PEOPLE, seconds=seconds, send_p50_ms=statistics.median(times), commits=commits)
    assert await js.run("bob.encryption.conversation(g).then(({ readers }) => readers.length)") == PEOPLE - 1
