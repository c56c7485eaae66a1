"""A long encrypted history in Chromium. It prints the figures, and checks only that nothing is missing.

MARTLET_TEST_MISSED sets how many messages a page catches up with; 12,000 is the full size. MARTLET_TEST_SEARCHED sets
how many are searched; 100,000 is the full size.
"""

import os
import time

import pytest

from checks import figures, poll
from encrypted_clients import Clients, browser_clients, urls
from javascript import Program
from page_users import Stage

RATES = ["send_rate_per_second", "send_burst", "frame_rate_per_second", "frame_burst"]
pytestmark = [
    pytest.mark.slow,
    pytest.mark.full_browser,
    pytest.mark.timeout(7_200),
    pytest.mark.cluster(config={f"limits.{name}": 100_000 for name in RATES}),
]

MISSED = int(os.environ.get("MARTLET_TEST_MISSED", 500))
SEARCHED = int(os.environ.get("MARTLET_TEST_SEARCHED", 1_000))
PATIENCE = 3_600

# Message N has the word nNx, and eight of 5,000 others.
WRITE = """void (globalThis.write = async (to, first, count) => {
  const words = (n) => Array.from({ length: 8 }, (_, at) => "w" + (n * 7919 + at * 104729) % 5000).join(" ");
  const sent = await Promise.all(Array.from({ length: count }, (_, at) =>
    ann.send(to, `Note n${first + at}x ${words(first + at)}`)));
  return sent.at(-1).message_id;
})"""


@pytest.fixture
async def scene(cluster, browser):
    stage = Stage(cluster, browser)
    async with Program() as program:
        js = await Clients(program, urls(cluster)).start()
        await js.run(WRITE)
        await js.open("ann", token=cluster.token("ann"), store=None)
        yield stage, js


async def miss(stage, js, count, is_encrypted):
    """Ann writes while a new user's page is closed. Returns the user, the page and the last message's ID."""
    [user] = await stage.users("Bob")
    page = await user.open()
    if is_encrypted:

        async def encrypt():
            return await js.refusal(f"ann.encrypt('{user.id}')") == "accepted"

        await poll("the page has published its keys", 30, encrypt)
    await js.run(f"ann.send('{user.id}', 'Hello')")
    await page.shows("Hello", ".side")
    await page.go(stage.origin + "/v1/server")
    for first in range(0, count, 200):
        last = await js.run(f"write('{user.id}', {first}, {min(200, count - first)})", PATIENCE)
    return user, page, last


async def catch_up(stage, js, user, page, last, count):
    """The seconds until the page shows the newest message, and until it has acknowledged all."""
    began = time.monotonic()
    await page.go(f"{stage.origin}/#token={stage.cluster.token(user.id)}")
    await page.until("the newest is shown", f"document.body.textContent.includes('n{count - 1}x')", PATIENCE, 0.1)
    shown = time.monotonic() - began
    is_delivered = f"ann.info('{last}').then((info) => /delivered_at/.test(JSON.stringify(info)))"
    await poll("all are delivered", PATIENCE, lambda: js.run(is_delivered), 0.1)
    return shown, time.monotonic() - began


async def test_catching_up(scene):
    stage, js = scene
    times = []
    for is_encrypted in [False, True]:
        user, page, last = await miss(stage, js, MISSED, is_encrypted)
        times.append(await catch_up(stage, js, user, page, last, MISSED))
        await page.go(stage.origin + "/v1/server")
    (plain_shown, plain), (shown, encrypted) = times
    figures("catch_up", messages=MISSED, is_encrypted=False, newest_s=plain_shown, all_s=plain)
    figures("catch_up", messages=MISSED, is_encrypted=True, newest_s=shown, all_s=encrypted)


async def test_searching(scene, browser):
    stage, js = scene
    user, page, last = await miss(stage, js, SEARCHED, True)
    await catch_up(stage, js, user, page, last, SEARCHED)
    await page.go(stage.origin + "/v1/server")

    async def reloaded():
        tab = await browser_clients(browser, stage.cluster, page.context)
        await tab.open("bob", token=stage.cluster.token(user.id), store="martlet chat", search_index=True)
        return tab

    tab = await reloaded()
    await tab.until("bob.search('note').then(({ partial }) => !partial)", PATIENCE)
    for query, count in [("n0x", 1), ("note", 30), ("absent", 0)]:
        await tab.runtime.go("about:blank#")
        tab = await reloaded()
        result = await tab.run(f"""(async () => {{
          const began = performance.now(), hits = await bob.search('{query}', {{ limit: 30 }});
          return {{ ms: performance.now() - began, count: hits.length, partial: hits.partial }};
        }})()""")
        assert not result["partial"] and min(result["count"], 30) == count
        figures("first_search", messages=SEARCHED, query=query, ms=round(result["ms"]))
