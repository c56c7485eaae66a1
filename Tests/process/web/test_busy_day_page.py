"""A new user's day in an encrypted group of thirty, on a phone whose line has 128 kbit/s and drops twice a minute.

Every message has a unique label, such as "Locked-7". The test records when each label is first on the screen, and
compares that with the read receipts that the other members get. Receipts are cumulative, so the user scrolls through
the messages and never jumps to the end.
"""

import collections
import json
import math
import traceback

import pytest

import test_bad_line_page
from checks import Failed, poll, say
from encrypted_clients import Clients, urls
from javascript import Program
from page_users import PHONE, Page
from test_bad_line_page import choose, delete, write
from test_history_page import STORED

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900), pytest.mark.stage(on="cluster_behind_line")]

line, cluster_behind_line = test_bad_line_page.line, test_bad_line_page.cluster_behind_line

OTHERS = 29
WAIT_SECONDS = 90
FEED = "document.querySelector('[role=feed]')"
WATCH_SCREEN = r"""{
  const isOnScreen = (article) => {
    const { top, bottom, x, width } = article.getBoundingClientRect();
    return [top + 4, bottom - 4].some((y) => article.contains(document.elementFromPoint(x + width / 2, y)));
  };
  const label = (article) => article.querySelector('.text')?.firstChild?.textContent.match(/^\w+-\d+/) ?? [];
  window.onScreen = () => document.hidden ? [] : articles().filter(isOnScreen).flatMap(label);
  // A receipt can overtake the frame that draws its message, so a frame counts from the one before it.
  let last, time = Date.now();
  document.addEventListener('visibilitychange', () => time = Date.now());
  const look = () => {
    const labels = onScreen();
    if (labels.join() !== last) tell(JSON.stringify({ labels, time }));
    last = labels.join();
    time = Date.now();
    requestAnimationFrame(look);
  };
  requestAnimationFrame(look);
}"""
# About 100 KB, because noise does not compress.
PHOTO = """(() => {
  const canvas = new OffscreenCanvas(440, 330), image = new ImageData(440, 330);
  image.data.forEach((_, at) => image.data[at] = at % 4 === 3 ? 255 : Math.random() * 256);
  canvas.getContext('2d').putImageData(image, 0, 0);
  return canvas.convertToBlob({ type: 'image/jpeg' }).then((blob) => new File([blob], 'noise.jpg', blob));
})()"""
START_CHATS = """async (user) => {
  Object.assign(globalThis, { sent: {}, reads: [] });
  globalThis.label = (m) => m.message_type === 'image' ? JSON.parse(m.content).text : shown(m);
  for (const member of members) {
    member.on('receipt', ({ status, conversation_id, seq }) => {
      if (status === 'read' && conversation_id === group) reads.push({ seq, time: Date.now() });
    });
  }
  const ids = [user, ...members.slice(1).map((member) => member.user_id)];
  globalThis.group = (await m0.groups.create('Club', ids)).group_id;
  globalThis.direct = (await m0.send({ user_id: user }, 'Direct-0')).conversation_id;
}"""
HISTORY = """async (member, place) => {
  const all = [];
  for (let page; !page || page.next_cursor; all.push(...page)) {
    page = await member.history(place, { limit: 100, cursor: page?.next_cursor });
  }
  return all.filter((message) => message.message_type !== 'system' && !message.deleted).reverse().map(label);
}"""


class Day:
    """Ann has the page. The others use the SDK on a good line, and send no read receipts."""

    def __init__(self, stage, line, js):
        self.stage, self.line, self.js = stage, line, js
        self.page = None
        # What the group must hold, when each label was first on the screen, and which were there twice.
        self.expected, self.seen_at, self.doubled = set(), {}, set()

    async def start(self):
        for number in range(OTHERS):
            await self.js.open(f"m{number}", name=f"Member {number}", store=None, encryption="required")
        await self.js.run(f"void (globalThis.members = [{', '.join(f'm{number}' for number in range(OTHERS))}])")
        self.line.bits_per_second, self.line.drop_seconds = 128_000, 30
        say("the first visit")
        await self.open()
        await self.page.fill("Your name", "Ann")
        await self.page.click("Start chatting")
        await self.page.until("Ann has signed up", "!!document.querySelector('.side .search')", WAIT_SECONDS)
        say("signed up")
        session = await self.page.run(f"{STORED}('martlet chat', (store) => store.get('session'))")
        ann = session["user_id"]
        await self.js.until(f"m0.encrypt({{ user_id: '{ann}' }}).then(() => true)", WAIT_SECONDS)
        say("Ann has keys")
        await self.js.run(f"({START_CHATS})('{ann}')", WAIT_SECONDS)

    async def open(self):
        browser, context = self.stage.browser, self.page and self.page.context
        self.page = await Page.open(browser, "data:text/html,", context=context, **PHONE)
        self.stage.pages[:] = [self.page]
        browser.listeners[self.page.session] = self._record
        await self.page.call("Runtime.addBinding", name="tell")
        await self.page.call("Page.addScriptToEvaluateOnNewDocument", source=WATCH_SCREEN)
        await self.page.go(self.line.origin + "/")

    def _record(self, screen):
        for label, count in collections.Counter(screen["labels"]).items():
            self.seen_at.setdefault(label, screen["time"])
            if count > 1:
                self.doubled.add(label)

    async def set_hidden(self, is_hidden):
        browser, bounds = self.stage.browser, {"windowState": "minimized" if is_hidden else "normal"}
        window = await browser.call("Browser.getWindowForTarget", targetId=self.page.target)
        await self.page.call("Emulation.setFocusEmulationEnabled", enabled=not is_hidden)
        await browser.call("Browser.setWindowBounds", windowId=window["windowId"], bounds=bounds)
        await self.page.until("the visibility changes", f"document.hidden === {json.dumps(is_hidden)}")

    async def burst(self, word, count, at_once=3):
        say(f"burst: {word}")
        for start in range(0, count, at_once):
            sends = []
            for number in range(start, min(count, start + at_once)):
                label, sender = f"{word}-{number}", f"m{number % OTHERS}"
                self.expected.add(label)
                sends.append(f"{sender}.send(group, '{label}').then((message) => void (sent['{label}'] = message))")
            await self.js.run(f"Promise.all([{', '.join(sends)}])", WAIT_SECONDS)

    async def revise(self, word):
        """Others edit one message of a burst and delete another."""
        await self.js.run(f"m1.edit(sent['{word}-1'], '{word}Edited-1').then(() => m2.remove(sent['{word}-2']))")
        self.expected ^= {f"{word}-1", f"{word}Edited-1", f"{word}-2"}

    async def write(self, label):
        await write(self.page, label)
        self.expected.add(label)

    async def arrives(self, label):
        await self.js.until(f"m0.got.message.map(label).includes('{label}')", WAIT_SECONDS)

    async def counts(self, unread):
        badge = "document.querySelector('.newest .badge')?.innerText"
        await self.page.until(f"{unread} are unread", f"{badge} === '{unread}'", WAIT_SECONDS)

    async def scroll_to(self, label, pixels):
        """Returns the labels that passed the screen, in the order of their appearance."""
        await self.page.run("void (window.passed = new Set())")
        step = f"""(async () => {{
          await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
          for (const each of {pixels} < 0 ? onScreen().reverse() : onScreen()) passed.add(each);
          {FEED}.scrollTop += {pixels};
          return passed.has('{label}') && [...passed];
        }})()"""
        return await self.page.until(f"{label} comes into view", step, WAIT_SECONDS, 0.2)

    async def catch_up(self):
        newest = "Object.values(sent).sort((a, b) => b.seq - a.seq)[0]"
        label, seq = await self.js.run(f"[{newest}.text, {newest}.seq]")
        await self.page.photograph(f"day-{label}")

        # A chat that is still loading can move back to its first unread message.
        async def is_read():
            await self.scroll_to(label, 300)
            return await self.js.run(f"reads.some((read) => read.seq >= {seq})")

        await poll(f"{label} is read", WAIT_SECONDS, is_read, 0.2)
        say(f"read up to {label}")

    async def history(self):
        return await self.js.run(f"({HISTORY})(m2, group)", WAIT_SECONDS)

    async def read_unseen(self):
        """The others' messages that a receipt covered before they were on the screen. Deleted ones do not count."""
        reads, unseen = await self.js.run("reads"), []
        for label, seq in await self.js.run("Object.values(sent).map(({ text, seq }) => [text, seq])"):
            versions = {label, label.replace("-", "Edited-")}
            read_at = min((read["time"] for read in reads if read["seq"] >= seq), default=math.inf)
            was_seen = any(self.seen_at[each] <= read_at for each in versions & self.seen_at.keys())
            if versions & self.expected and read_at < math.inf and not was_seen:
                unseen.append(label)
        return unseen


@pytest.fixture
async def day(stage, line):
    async with Program() as program:
        day = Day(stage, line, await Clients(program, urls(stage.cluster)).start())
        await day.start()
        yield day


async def join(day):
    await day.burst("Welcome", 20, at_once=1)
    await day.page.until("the group is listed", "openChat('Club')", WAIT_SECONDS)
    await day.catch_up()


async def talk(day):
    for label in ("Mine-0", "Typo-0", "Oops-0"):
        await day.write(label)
    await day.page.attach(PHOTO)
    await day.page.fill("Caption", "Photo-0")
    await day.page.click("Send")
    await day.page.has(".outbox", False)
    await day.page.tick("Oops-0", "delivered", WAIT_SECONDS)
    await choose(day.page, "Typo-0", "Edit")
    await day.write("Fixed-0")
    await delete(day.page, "Oops-0", "Delete for everyone")
    day.expected ^= {"Photo-0", "Typo-0", "Oops-0"}
    await day.burst("Visible", 30)
    await day.arrives("Photo-0")
    await day.burst("Flood", 29, at_once=29)
    await day.catch_up()


async def lock_the_phone(day):
    await day.set_hidden(True)
    await day.burst("Locked", 40)
    await day.counts(40)
    await day.revise("Locked")
    await day.set_hidden(False)
    await day.catch_up()


async def look_back(day):
    await day.scroll_to("Locked-15", -300)
    await day.page.has(".newest")
    place = await day.page.run("onScreen()")
    await day.burst("Scrolled", 25)
    await day.counts(25)
    assert await day.page.run("onScreen()") == place
    await day.catch_up()


async def visit_another_chat(day):
    await day.page.click("Back")
    await day.page.chat("Member 0")
    await write(day.page, "Direct-1")
    await day.burst("Elsewhere", 30)
    await day.revise("Elsewhere")
    await day.page.click("Back")
    await day.page.chat("Club")
    await day.catch_up()


async def close_the_page_in_a_tunnel(day):
    await day.write("Mine-1")
    day.line.cut()
    await day.write("Mine-2")
    await choose(day.page, "Elsewhere-29", "Forward")
    await day.page.tap('.chooser li[aria-label="Member 0"] button')
    await day.page.tap(".chooser footer button")
    await day.page.has("dialog[open]", False)
    await day.burst("Tunnel", 10)
    assert await day.page.run("problems") == []
    await day.page.close()
    await day.burst("Closed", 60)
    await day.revise("Closed")
    await day.revise("Scrolled")
    day.line.restore()
    await day.open()
    await day.page.chat("Club")
    await day.arrives("Mine-2")
    await day.burst("Evening", 3)
    await day.catch_up()


async def check_the_history(day):
    assert sorted(await day.history()) == sorted(day.expected)


async def check_the_direct_chat(day):
    assert await day.js.run(f"({HISTORY})(m0, direct)") == ["Direct-0", "Direct-1", "Elsewhere-29"]


async def check_what_the_others_got(day):
    from_ann = "member.got.message.filter((m) => m.conversation_id === group && m.sender.name === 'Ann' && m.encrypted)"
    for labels in await day.js.run(f"members.map((member) => {from_ann}.map(label))"):
        assert labels == ["Mine-0", "Typo-0", "Oops-0", "Photo-0", "Mine-1", "Mine-2"]
    photo = "m2.download(m2.got.message.find((message) => label(message) === 'Photo-0').media[0])"
    assert await day.js.run(f"{photo}.then((file) => file.size)") > 50_000


async def check_the_screen(day):
    history = await day.history()
    passed = await day.scroll_to(history[0], -400)
    say(f"{len(history)} messages, {day.line.drops} drops, bytes: {day.line.carried}")
    assert passed[::-1] == history


async def test_nothing_is_lost_doubled_or_read_unseen(day):
    parts = (join, talk, lock_the_phone, look_back, visit_another_chat, close_the_page_in_a_tunnel)
    checks = (check_the_history, check_the_direct_chat, check_what_the_others_got, check_the_screen)
    failed = []
    for part in parts + checks:
        try:
            await part(day)
        except (AssertionError, Failed):
            failed.append(part.__name__)
            say(traceback.format_exc())
        say(f"after {part.__name__}, read unseen: {await day.read_unseen()}")
    assert (failed, day.doubled, await day.read_unseen()) == ([], set(), [])
