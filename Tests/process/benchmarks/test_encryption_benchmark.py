"""What encryption costs for a direct message in Chromium."""

import statistics

import pytest

from checks import figures
from encrypted_clients import browser_clients

pytestmark = [pytest.mark.slow, pytest.mark.full_browser, pytest.mark.timeout(900)]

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
    figures("direct_message", plain_ms=round(plain, 1), encrypted_ms=round(encrypted, 1))
