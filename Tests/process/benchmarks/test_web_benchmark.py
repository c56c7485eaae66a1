"""The web chat with many chats and a long history, in Chromium with its CPU slowed four times.

MARTLET_TEST_CHATS and MARTLET_TEST_MESSAGES set the sizes; the full ones are 500 and 20000.
"""

import asyncio
import json
import os
import statistics

import pytest

from checks import figures, goal
from encrypted_clients import Clients, urls
from javascript import Program
from page_steps import sign_up, start_chat
from page_users import PHONE, Stage

pytestmark = [pytest.mark.slow, pytest.mark.full_browser, pytest.mark.timeout(1800)]

CHATS = int(os.environ.get("MARTLET_TEST_CHATS", 20))
MESSAGES = int(os.environ.get("MARTLET_TEST_MESSAGES", 1_000))
ROUNDS = 60
SLOWDOWN = 4
LIMITS = {f"limits.{name}": 100_000 for name in ("send_rate_per_second", "send_burst")}
TO_END = f"find('button', 'Newest message')?.click(), bubbles().at(-1)?.[0].startsWith('{MESSAGES - 1} ')"

# A time ends when the next frame has been produced. The watcher must be there before the page opens its socket.
WATCHER = """
const afterFrame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(performance.now()))));
window.idle = async () => { for (let left = 12; left > 0; left--) await afterFrame(); };
window.nextKey = () => new Promise((done) => addEventListener(
  "keydown", ({ timeStamp }) => afterFrame().then((end) => done(end - timeStamp)), { once: true, capture: true }));
let arrival;
window.WebSocket = class extends WebSocket {
  constructor(...values) {
    super(...values);
    this.addEventListener("message", ({ data, timeStamp }) => /"type":"message"/.test(data) && (arrival = timeStamp));
  }
};
window.nextText = (selector, text) => new Promise((done) => {
  const watcher = new MutationObserver(() => {
    if (![...document.querySelectorAll(selector)].some((e) => e.textContent.includes(text))) return;
    watcher.disconnect();
    afterFrame().then((end) => done(end - arrival));
  });
  watcher.observe(document.body, { subtree: true, childList: true, characterData: true });
});
window.scrollUpTo = async (seq) => {
  const box = document.querySelector("[role=feed]"), end = performance.now() + 15000;
  const isThere = () => Number(box.querySelector("article")?.dataset.seq) <= seq;
  for (; !isThere() && performance.now() < end; await afterFrame()) box.scrollTop = 0;
  return isThere();
};
"""
DOWNLOADED = """performance.getEntries().filter((e) => e.encodedBodySize && !e.name.includes("/v1/"))
  .reduce((sum, e) => sum + e.encodedBodySize, 0)"""
LISTED_AT = """new MutationObserver(() => document.querySelector(".rows li") && (window.listedAt ??= performance.now()))
  .observe(document, { subtree: true, childList: true })"""


async def measure(page, start, cause):
    times = []
    for number in range(ROUNDS):
        await page.run(f"idle().then(() => void (window.time = {start(number)}))")
        await cause(number)
        times.append(await page.run("time"))
    return {"p50": round(statistics.median(times)), "p95": round(statistics.quantiles(times, n=20)[-1])}


async def reload(page, user, query):
    await page.go(f"{user.stage.origin}/?{query}#token={user.stage.cluster.token(user.id)}")
    await page.until("the list is back", f"location.search === '?{query}' && chats().length > 0")


async def heap_megabytes(page):
    await page.call("HeapProfiler.collectGarbage")
    return (await page.call("Runtime.getHeapUsage"))["usedSize"] / 1e6


@pytest.mark.parametrize("is_encrypted", [False, True], ids=["plain", "encrypted"])
async def test_benchmark(start_cluster, browser, is_encrypted):
    cluster = await start_cluster(nodes=1, config=LIMITS | {"encryption.default": is_encrypted})
    stage = Stage(cluster, browser)
    ann, bob, *others = await stage.users("Ann", "Bob", *(f"Person {number}" for number in range(CHATS - 1)))
    await asyncio.gather(*(other.send(ann, "Hello") for other in others))
    page = await ann.open()
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=WATCHER)
    await reload(page, ann, "watched")
    await ann.sees("/users/me/devices", lambda found: found["devices"])

    async with Program() as program:
        js = await Clients(program, urls(cluster)).start()
        await js.open("bob", token=cluster.token(bob.id), store=None)
        to_ann = json.dumps({"user_id": ann.id})
        if is_encrypted:
            await js.until(f"bob.encrypt({to_ann}).then(() => true, () => false)")
        await js.run(f"bob.send({to_ann}, 'First').then(() => 0)")
        await page.chat("Bob")
        for start in range(0, MESSAGES, 200):
            text = f"`${{{start} + at}} ` + 'and some more words '.repeat(at * 7 % 9)"
            await js.run(f"Promise.all([...Array(200).keys()].map((at) => bob.send({to_ann}, {text}))).then(() => 0)")
        await page.until("all have arrived", TO_END, 600, every=0.5)
        # A reload empties the SDK's caches, so that only scrolling fills them.
        await reload(page, ann, "empty")
        await page.chat("Bob")
        await page.until("the chat is back", TO_END)

        heaps = []
        for part in range(7, -1, -1):
            while not await page.run(f"scrollUpTo({MESSAGES * part // 8 + 3})"):
                pass
            heaps.append(round(await heap_megabytes(page), 1))

        # The worst case: the window is full and follows new messages.
        await page.until("the end is back", TO_END)
        await page.until("the window is full", f"scrollUpTo({MESSAGES - 150})")
        await page.click("Newest message")
        await page.run("find('textbox', 'Message').focus()")
        await page.call("Emulation.setCPUThrottlingRate", rate=SLOWDOWN)

        async def press(_):
            await page.call("Input.dispatchKeyEvent", type="keyDown", key="a", text="a")

        keystroke = await measure(page, lambda _: "nextKey()", press)
        assert await page.run("find('textbox', 'Message').value") == "a" * ROUNDS
        here = await measure(
            page,
            lambda number: f"nextText('article:last-child', 'New {number}.')",
            lambda number: js.run(f"bob.send({to_ann}, 'New {number}.').then(() => 0)"),
        )
        elsewhere = await measure(
            page,
            lambda number: f"nextText('.rows li:first-child', 'Other {number}.')",
            lambda number: others[number % len(others)].send(ann, f"Other {number}."),
        )
        times = {"keystroke_ms": keystroke, "open_chat_ms": here, "other_chat_ms": elsewhere}
        figures("long_chat", is_encrypted=is_encrypted, heap_mb_by_eighth=heaps, **times)
        goal(max(heaps) < 60, "the heap stays under 60 MB", max(heaps))
    await stage.close()


async def test_signing_up_and_a_second_visit(start_cluster, browser):
    stage = Stage(await start_cluster(nodes=1, config={"encryption.default": True}), browser)
    await sign_up(await stage.open("/"), "Bob")
    page = await stage.open("/", **PHONE)
    await page.until("the first screen is there", "!!find('textbox', 'Your name')")
    first_screen = await page.run(DOWNLOADED)
    await sign_up(page, "Ann")
    await start_chat(page, "Bob")
    first_chat = await page.run(DOWNLOADED)
    await page.say("Hello")
    await page.click("Send")
    await page.until("the list is saved", "localStorage.getItem('martlet view')?.includes('Hello')")
    await page.until("the page is cached", "caches.match('/martlet-mls.js').then(Boolean)")
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=LISTED_AT)
    await page.call("Emulation.setCPUThrottlingRate", rate=SLOWDOWN)
    slow = {"offline": False, "latency": 400, "downloadThroughput": 200_000, "uploadThroughput": 100_000}
    await page.call("Network.emulateNetworkConditions", **slow)
    times = []
    for _ in range(5):
        await page.call("Page.navigate", url="about:blank")
        await page.go(stage.origin + "/")
        times.append(await page.until("the list shows", "window.listedAt"))
    figures("visits", first_screen_bytes=first_screen, first_chat_bytes=first_chat, second_ms=statistics.median(times))
    await stage.close()
