"""How much of the web chat a message and a keystroke draw again. The benchmark has the times."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from chromium import Browser
from cluster import Cluster
from page_users import Page, Stage

CHATS, MESSAGES = 12, 90

# Every bubble and every row of the list formats its time once, so that counts their renders.
WATCH = """{
  const count = (owner, name, counter) => {
    const { get } = Object.getOwnPropertyDescriptor(owner, name);
    Object.defineProperty(owner, name, { get() { return work[counter]++, get.call(this); } });
  };
  window.reset = () => void (window.work = { renders: 0, lookups: 0, badges: 0, bubbles: new Set(), rows: new Set() });
  window.counts = () => ({ ...work, bubbles: work.bubbles.size, rows: work.rows.size });
  window.moved = 0;
  reset();
  count(Intl.DateTimeFormat.prototype, 'format', 'renders');
  count(Notification, 'permission', 'lookups');
  new MutationObserver((changes) => changes.forEach(({ target, addedNodes, removedNodes }) => {
    for (const node of [target, ...addedNodes]) {
      const element = node instanceof Element ? node : node.parentElement;
      if (element?.closest('article')) work.bubbles.add(element.closest('article'));
      if (element?.closest('.rows li')) work.rows.add(element.closest('.rows li'));
      if (element?.matches('.badge, title')) work.badges++;
    }
    moved += [...removedNodes].filter((node) => node.isConnected && node.matches?.('article')).length;
  })).observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
}"""
# The page fetches its list and the other chats in the background, and may draw what it gets. Once `only` is set,
# requests that do not name that conversation never start.
ISOLATE = """{
  const realFetch = fetch, { parse } = JSON;
  window.fetching = 0;
  window.fetch = async (url, options) => {
    if (window.only && !String(url).includes(only)) await new Promise(() => {});
    fetching++;
    try {
      const response = await realFetch(url, options);
      await response.clone().arrayBuffer();
      return response;
    } finally {
      fetching--;
    }
  };
  window.frameTypes = new Set();
  JSON.parse = (...args) => {
    const value = parse(...args);
    frameTypes.add(value?.type);
    return value;
  };
}"""
FEED = "document.querySelector('[role=feed]')"
HISTORY_FETCHED = "performance.getEntriesByType('resource').some(({ name }) => name.includes('/messages?limit=60'))"


async def costs_at_most(page: Page, action: Callable[[], Awaitable[Any]], **budget: int) -> None:
    await page.run("reset()")
    await action()
    counts = await page.run("counts()")
    assert all(count <= budget.get(name, 0) for name, count in counts.items()), (action.__name__, counts)


async def test_a_message_draws_its_own_rows_and_a_keystroke_none(shared_cluster: Cluster, browser: Browser) -> None:
    stage = Stage(shared_cluster, browser)
    ann, bob, *others = await stage.users("Ann", "Bob", *(f"Person {number}" for number in range(CHATS - 1)))
    await asyncio.gather(*(other.send(ann, "Hello") for other in others))
    for number in range(MESSAGES):
        last = await (ann.send(bob, f"Old {number}") if number % 2 else bob.send(ann, f"Old {number}"))
    chat = f"/conversations/{last['conversation_id']}"
    page = await stage.open("/v1/server")
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=ISOLATE)
    await page.go(f"{stage.origin}/#token={shared_cluster.token(ann.id)}")
    await page.chat("Bob")
    await page.shows(f"Old {MESSAGES - 1}", "article")
    # Live events can fill the chat first. When its history arrives, the list goes to the end again.
    await page.until("the history is there", f"{HISTORY_FETCHED} && {FEED}.ariaBusy === 'false'")
    await page.run(WATCH)

    only_the_start = """!!document.querySelector('[data-seq="1"] ~ .gap')"""
    await page.until("only the start is drawn", f"{FEED}.scrollTop = 0, {only_the_start}")
    await page.click("Newest message")
    await page.has(".gap ~ article")
    assert await page.run("moved") == 0, "a bubble that is moved loses its focus"

    async def message() -> None:
        text = f"New {await page.run('performance.now()')}"
        await bob.send(ann, text)
        await page.shows(text, "article")
        await page.shows(text, ".row")
        await ann.sees(chat, lambda row: not row["unread_count"])

    async def keystroke() -> None:
        await page.run("find('textbox', 'Message').focus()")
        await page.call("Input.insertText", text="a")
        draft = "find('textbox', 'Message').value"
        await page.until("the draft is saved", f"Object.values(localStorage).includes({draft})")

    await page.until("it has caught up", "frameTypes.has('sync_done') && frameTypes.has('presence')")
    await page.run(f"void (window.only = '{last['conversation_id']}')")
    await page.until("no request is in flight", "fetching === 0")
    # The page has dealt with all earlier events once it has read this message.
    await message()
    await page.until("no request is in flight", "fetching === 0")
    await costs_at_most(page, keystroke)
    # The bubble before the new one changes a corner. The row renders again if the server's copy of it arrives.
    await costs_at_most(page, message, bubbles=2, rows=1, renders=4)
    await stage.close()
