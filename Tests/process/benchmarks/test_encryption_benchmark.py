"""What encryption costs in Chromium. MARTLET_TEST_DEVICES sets the size of the group; 500 is its full size."""

import asyncio
import json
import os
import statistics

import pytest

from checks import say
from encrypted_clients import Clients, browser_clients, urls
from javascript import Program

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

DEVICES = int(os.environ.get("MARTLET_TEST_DEVICES", 10))
ROUNDS = 100

# The pause keeps the sender within its rate limit.
TIMES = """(async (exchange) => {
  const times = [];
  for (let round = 0; round < ROUNDS; round++) {
    const began = performance.now();
    await exchange(round);
    times.push(performance.now() - began);
    await new Promise((resolve) => setTimeout(resolve, 70));
  }
  return times;
})""".replace("ROUNDS", str(ROUNDS))

# From the call of `send` to the other user's listener. The two take turns.
DIRECT = """(round) => new Promise((resolve) => {
  const [from, to] = round % 2 ? [ann, bob] : [bob, ann], stop = to.on("message", () => resolve(stop()));
  from.send(to.me, "Hello " + round);
})"""


async def test_benchmark(start_cluster, browser):
    cluster = await start_cluster(nodes=3)
    js = await browser_clients(browser, cluster)
    for user in ["ann", "bob"]:
        await js.open(user, token=cluster.token(user))
    plain = statistics.median(await js.run(f"{TIMES}({DIRECT})"))
    await js.run("ann.encrypt(bob.me)")
    encrypted = statistics.median(await js.run(f"{TIMES}({DIRECT})"))
    say(f"direct message, p50: {plain:.1f} ms plain, {encrypted:.1f} ms encrypted ({encrypted - plain:+.1f} ms)")

    users = [f"member{number}" for number in range(DEVICES - 2)]
    async with Program() as program:
        others = await Clients(program, urls(cluster)).start()
        for start in range(0, len(users), 10):
            await asyncio.gather(
                *(others.open(user, token=cluster.token(user), store=None) for user in users[start : start + 10])
            )
            await others.run(f"{json.dumps(users[start : start + 10])}.forEach((user) => globalThis[user].close())")
    await js.run(f"ann.groups.create('G', {json.dumps([*users, 'bob'])}).then((group) => globalThis.g = group)")
    setup = await js.run("((began) => ann.encrypt(g).then(() => performance.now() - began))(performance.now())")
    send = statistics.median(await js.run(f"{TIMES}((round) => ann.send(g, 'Group ' + round))"))
    say(f"group of {DEVICES} devices: {setup:.0f} ms to set up, then {send:.1f} ms to send at p50")
    await js.received("bob", f"Group {ROUNDS - 1}")
    assert await js.run("bob.encryption.conversation(g).then(({ readers }) => readers.length)") == DEVICES
