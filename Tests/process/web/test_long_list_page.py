"""The web chat with thousands of chats: what a reload costs the cluster, and what the list shows after it."""

import asyncio
import re
from collections import Counter
from typing import Any
from urllib.parse import quote, urlsplit

import pytest

from checks import figures, poll
from cluster import Cluster
from page_users import Page, Stage, User

Json = dict[str, Any]

CATCH_TOKEN = """{
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (text) {
    window.token ??= JSON.parse(text).token;
    send.call(this, text);
  };
  0;
}"""

# The page acknowledges a message in every chat, and copies 500 chats for offline use.
CONFIG = {"encryption.default": False, "limits.frame_rate_per_second": 100_000, "limits.frame_burst": 100_000}
pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(nodes=1, partitions=4, config=CONFIG),
    pytest.mark.stage(on="cluster"),
]

READS_MAX, COPIES_MAX, GROUP_EVERY = 400, 500, 10
# The search index starts five seconds after a connection. That is the last work of a page load.
LOAD_SECONDS = 7
COPIES = "caches.match('stored?index').then((found) => found?.json()).then((index) => index?.length)"
IS_NEW = "!window.isOld && !!document.querySelector('.side .row')"
# Scrolls to the end, and returns the ID and the unread count of each row.
ALL_ROWS = """(async () => {
  const list = find('list', 'Chats'), box = list.parentElement, rows = new Map();
  for (let top = 0; top < box.scrollHeight; top += box.clientHeight) {
    box.scrollTop = top;
    box.dispatchEvent(new Event('scroll'));
    await new Promise((done) => setTimeout(done));
    for (const row of list.querySelectorAll('a.row')) {
      rows.set(row.hash.slice(1), Number(row.querySelector('.badge:not(.requests)')?.textContent ?? 0));
    }
  }
  return [...rows];
})()"""


class Account(User):
    """A user who signs up in the page. A page that has only a backend's token cannot be reloaded."""

    token = ""

    async def sign_up(self) -> Page:
        page = await self.stage.open("/")
        await page.run(CATCH_TOKEN)
        await page.fill("Your name", self.name)
        await page.click("Start chatting")
        self.id = await page.until("the page has signed up", "localStorage.getItem('martlet user')")
        self.token = await page.until("the page has connected", "window.token")
        return page

    async def call(self, method: str, path: str, body: Json | None = None) -> Json:
        answer = await self.stage.cluster.rest(1, method, "/v1" + path, body, token=self.token)
        assert answer.status < 300, f"{method} {path}: {answer!r}"
        return answer.json

    async def rows(self) -> list[Json]:
        rows, cursor = [], ""
        while True:
            page = await self.call("GET", "/conversations?limit=100" + cursor)
            rows += page["conversations"]
            if not page["next_cursor"]:
                return rows
            cursor = "&cursor=" + quote(page["next_cursor"], safe="")


async def add_chats(user: User, numbers: range) -> None:
    """Each gets one unread message from another sender."""
    slots = asyncio.Semaphore(16)

    async def add(number: int) -> None:
        async with slots:
            [sender] = await user.stage.users(f"Person {number}")
            place = user if number % GROUP_EVERY else await sender.group(f"Group {number}", user)
            await sender.send(place, f"Hello {number}")

    await asyncio.gather(*map(add, numbers))


async def rows_read(cluster: Cluster) -> float:
    page = await cluster.http(cluster.admin_port(1), "GET", "/metrics")
    [count] = re.findall(r'^martlet_store_operations_total{operation="read"} (\S+)$', page.text, re.M)
    return float(count)


async def reload(page: Page, unread: int) -> None:
    await page.run("window.isOld = true")
    assert await page.run("problems") == []
    await page.call("Page.reload")
    await page.until("the title counts all chats", f"{IS_NEW} && document.title.startsWith('({unread})')", 60)


async def cost_of_reload(cluster: Cluster, page: Page, chats: int, limit: float) -> float:
    await page.until("all messages have arrived", f"document.title.startsWith('({chats})')", 120)
    await reload(page, chats)
    await page.until("the offline copies exist", f"{COPIES}.then((n) => n >= {min(chats, COPIES_MAX)})", 120, 0.5)

    # Nothing is new only once the page has stored the list, and the node has written what it had delayed.
    async def measure() -> float:
        page.requested.clear()
        before = await rows_read(cluster)
        await reload(page, chats)
        await asyncio.sleep(LOAD_SECONDS)
        reads = await rows_read(cluster) - before
        paths = [urlsplit(url).path for url in page.requested.values() if "/v1/" in url]
        requests = Counter(re.sub(r"[0-9a-f-]{36}", "ID", path) for path in paths)
        figures("page reload", chats=chats, reads=reads, requests=requests)
        assert reads < limit, requests
        return reads

    return await poll(f"a reload with {chats} chats reads fewer than {limit} rows", 75, measure)


async def check_list(page: Page, user: Account) -> None:
    rows = [row for row in await user.rows() if not row["archived"]]
    # Beside other tests, scrolling through 3,000 rows can take longer than one call may.
    await page.run(f"window.allRows = null, void {ALL_ROWS}.then((rows) => allRows = rows)")
    shown = dict(await page.until("the list was scrolled through", "allRows", 180, 0.5))
    assert shown == {row["conversation_id"]: row["unread_count"] for row in rows}
    # Rows of the same millisecond can come in any order.
    times = {row["conversation_id"]: row["last_message_at"] for row in rows}
    assert [times[each] for each in shown] == list(times.values())
    for row in rows[-3:]:
        for text in (row["title"], row["last_message_preview"]):
            await page.shows(text, f'.row[href="#{row["conversation_id"]}"]')


@pytest.mark.timeout(900)
async def test_a_reload_reads_few_rows_and_shows_the_whole_list(stage: Stage, cluster: Cluster) -> None:
    ann = Account(stage, "Ann")
    page = await ann.sign_up()
    bob, cleo, dan = await stage.users("Bob", "Cleo", "Dan")
    club = await ann.group("Club", approve_joins=True)
    edited, read, archived = [await sender.send(ann, "Early") for sender in (bob, cleo, dan)]
    await add_chats(ann, range(3, 300))
    few = await cost_of_reload(cluster, page, 300, READS_MAX)
    await check_list(page, ann)
    await add_chats(ann, range(300, 3_000))
    await cost_of_reload(cluster, page, 3_000, min(READS_MAX, 1.5 * few))
    await check_list(page, ann)

    # The oldest rows change while the page is closed.
    await page.go(stage.origin + "/v1/server")
    await page.has(".side", False)
    await bob.call("PATCH", f"/messages/{edited['message_id']}", {"content": "Corrected"})
    await ann.call("POST", f"/messages/{read['message_id']}/status", {"status": "read"})
    await ann.call("PATCH", f"/conversations/{archived['conversation_id']}/settings", {"archived": True})
    code = (await ann.call("POST", f"/groups/{club}/invites", {}))["code"]
    await cleo.call("POST", f"/invites/{code}/join", {})
    await page.go(stage.origin)
    await page.until("the changes have arrived", "document.title.startsWith('(2998)')", 60)
    await reload(page, 2_998)
    await check_list(page, ann)
    await page.shows("Corrected", ".row")
    await page.shows("1 person wants to join", ".row")
