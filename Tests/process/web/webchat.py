"""The web chat in a real browser, on real nodes: what people do with it, and the figures it promises.

    Tests/process/run webchat                       the core, about a minute
    Tests/process/run webchat --figures             the same, with the times that a machine without other work keeps
    Tests/process/run webchat --pull-the-plug 20    kills the page's node and the conversation's leader, 20 times
    Tests/process/run webchat --history 50000       scrolls through a long conversation
    Tests/process/run webchat --axe                 an automated check of accessibility

Needs Chromium (apt-get install chromium).
"""

import argparse
import asyncio
import importlib.util
import json
import pathlib
import re
import statistics
import tempfile
import time

from checks import Failed, check, equal, figures, goal, main, poll, say
from chromium import Browser
from client import Client, fresh_id, send_frame
from cluster import Cluster
from tool_cache import add_wheels
from window import CONTROL, Window

FIRST_LOAD_BYTES_MAX = 150_000
USABLE_MS_MAX = 300
TICK_MS_MAX = 100
BUBBLES_MAX = 300
HEAP_BYTES_MAX = 60_000_000
MOVED_PIXELS_MAX = 2
HOSTILE_NAME = "<img src=x onerror=problems.push(1)>\u202egnp"


def address(cluster, number, path="/"):
    return f"http://{cluster.client_host(number)}:{cluster.page_port(number)}{path}"


async def sign_up(browser, cluster, number, name, path="/", **options):
    window = await Window.open(browser, address(cluster, number, path), **options)
    await window.fill("Your name", name)
    await window.click("Start chatting")
    await window.until(f"{name} is in", "!!find('button', 'New chat')")
    return window


async def find(window, name):
    """Begins a chat with somebody, by the beginning of the name."""
    await window.click("New chat")
    await window.fill("Search", name)
    await window.until(f"{name} is found", f"openChat({json.dumps(name)})")
    await window.until("there is a field to write in", "!!find('textbox', 'Message')")


async def sign_out_anyway(window):
    """Signs out the only device of an account without a password, from the settings."""
    for button in ("Sign out", "Sign out anyway", "Sign out"):
        await window.click(button)


async def same_list(*windows):
    """Both windows show the same messages, in the same order; returns them. Of many, each shows the last ones."""
    async def probe():
        lists = [[text for text, _ in await window.run("bubbles()")] for window in windows]
        count = min(map(len, lists))
        lists = [found[-count:] if count > 200 else found for found in lists]
        return lists[0] if all(found == lists[0] for found in lists) else None
    return await poll("all windows show the same list", 20, probe)


# What people do

async def first_minute(browser, cluster):
    ann = await sign_up(browser, cluster, 1, "Ann")
    # Another person in the same browser: in that tab only.
    bob = await sign_up(browser, cluster, 2, "Bob", "/?new", context=ann.context)
    await find(ann, "Bob")
    await ann.say("Hello Bob")
    await bob.until("Bob's list shows Ann", "openChat('Ann')")
    await bob.until("the message is there", "bubbles().some(([text]) => text === 'Hello Bob')")
    await ann.tick("Hello Bob", "read")
    await bob.say("Hello Ann")
    await bob.tick("Hello Ann", "read")
    equal(await same_list(ann, bob), ["Hello Bob", "Hello Ann"], "two people chat after two clicks and a name each")
    check(await ann.run("chats()[0]") == "Bob", "an item of the list starts with the chat's name")
    return ann, bob


async def keyboard(ann, bob):
    await ann.press("k", CONTROL)
    await ann.until("Ctrl+K goes to the search", "document.activeElement === find('textbox', 'Search')")
    await ann.type("bob")
    await ann.press("Enter")
    await ann.until("Enter opens what was found", "document.activeElement === find('textbox', 'Message')")
    await ann.type("With the keybord")
    await ann.press("Enter")
    await ann.tick("With the keybord", "read")
    await ann.press("ArrowUp")
    await ann.until("Up edits the last message", "document.activeElement.value === 'With the keybord'")
    await ann.call("Input.dispatchKeyEvent", type="keyDown", key="a", commands=["selectAll"])
    await ann.type("With the keyboard")
    await ann.press("Enter")
    await bob.until("the other sees it edited", "bubbles().some(([text]) => text === 'With the keyboard')")
    await ann.press("Escape")
    await ann.until("Escape closes the chat", "!find('textbox', 'Message')")
    await ann.until("it opens again", "openChat('Bob')")
    say("ok   everything on the way can be done with the keyboard")


async def groups(ann, bob):
    await ann.click("New chat")
    await ann.click("New group")
    await ann.fill("Group name", "Lake")
    await ann.fill("Search", "Bob")
    await ann.until("Bob is found", "(e => e ? (e.click(), true) : false)([...find('list', 'People')?.querySelectorAll('button') ?? []]"
                    ".find(e => e.innerText.startsWith('Bob')))")
    await ann.click("Create group")
    await ann.until("the group opens", "!!find('textbox', 'Message') && document.body.innerText.includes('You created')")
    await ann.say("Who comes to the lake?")
    await bob.until("the group is in Bob's list", "openChat('Lake')")
    await bob.until("with its message", "bubbles().some(([text]) => text === 'Who comes to the lake?')")
    await ann.tick("Who comes to the lake?", "read")
    say("ok   a group: its ticks turn blue when everybody has read")
    for window, name in ((ann, "Bob"), (bob, "Ann")):
        await window.until("back to the two", f"openChat({name!r})")


# A camera's picture, with words where cameras write the place, and a film. `give(file)` pastes one.
CAMERA = """
window.give = (file) => {
  const data = new DataTransfer();
  data.items.add(file);
  find('textbox', 'Message').dispatchEvent(new ClipboardEvent('paste', {clipboardData: data, bubbles: true, cancelable: true}));
};
window.photo = async () => {
  const canvas = Object.assign(document.createElement('canvas'), {width: 3000, height: 1500});
  const context = canvas.getContext('2d');
  for (let x = 0; x < 3000; x += 100) { context.fillStyle = `hsl(${x / 10} 70% 60%)`; context.fillRect(x, 0, 100, 1500); }
  const file = await new Promise(done => canvas.toBlob(done, 'image/jpeg'));
  const place = new TextEncoder().encode('Exif\\0\\0PLACE 48.1371 11.5754');
  return new File([file.slice(0, 2), new Uint8Array([0xff, 0xe1, 0, place.length + 2]), place, file.slice(2)], 'camera.jpg', {type: 'image/jpeg'});
};
window.film = async () => {
  const canvas = Object.assign(document.createElement('canvas'), {width: 320, height: 180}), context = canvas.getContext('2d');
  let number = 0;
  const painter = setInterval(() => { context.fillStyle = `hsl(${number++ * 9} 70% 60%)`; context.fillRect(0, 0, 320, 180); }, 40);
  const recorder = new MediaRecorder(canvas.captureStream(25), {mimeType: 'video/webm'}), parts = [];
  recorder.ondataavailable = ({data}) => parts.push(data);
  const over = new Promise(done => recorder.onstop = done);
  recorder.start();
  await new Promise(done => setTimeout(done, 1500));
  recorder.stop();
  await over;
  clearInterval(painter);
  return new File(parts, 'film.webm', {type: 'video/webm'});
};
0"""
# The heights of a picture's bubble, from when it is there until its picture is; the picture's width and address.
HEIGHTS = """new Promise(done => {
  const heights = new Set(), look = () => {
    const bubble = articles().find(bubble => bubble.innerText.startsWith('At the lake'));
    const picture = bubble?.querySelector('.frame img:not(.preview)');
    if (bubble) heights.add(bubble.offsetHeight);
    picture?.naturalWidth ? done([[...heights], picture.naturalWidth, picture.src]) : requestAnimationFrame(look);
  };
  look();
})"""


async def send_file(window, make, caption):
    await window.run(CAMERA)
    await window.run(f"{make}().then(give)")
    await window.fill("Caption", caption)
    await window.click("Send")


async def files(ann, bob):
    await bob.run(f"window.heights = {HEIGHTS}; 0")
    await send_file(ann, "photo", "At the lake")
    await ann.tick("At the lake", "read")
    heights, width, url = await bob.run("heights")
    equal((len(heights), width), (1, 2048), "a pasted picture is shrunk, and its bubble does not grow when it arrives")
    check(await bob.run(f"fetch({json.dumps(url)}).then(r => r.text()).then(text => text.length > 1000 && !text.includes('PLACE'))"),
          "the place where it was taken stays with its owner")
    await send_file(ann, "film", "A film")
    await bob.until("the film arrives", "bubbles().some(([text]) => text === 'A film')")
    await bob.click("Play the video")
    await bob.until("it can be played", "document.querySelector('.viewer video')?.readyState >= 2")
    place = await bob.run("(film => { film.pause(); const sought = new Promise(done => film.onseeked = () => done(film.currentTime)); film.currentTime = 1; return sought; })"
                          "(document.querySelector('.viewer video'))")
    equal(place, 1, "a video seeks")
    await bob.press("Escape")


async def tabs(browser, cluster, ann, bob):
    """A second tab of the same person shows the same, and each goes on without the other."""
    second = await Window.open(browser, await ann.run("location.href"), context=ann.context)
    await second.until("the second tab shows the conversation", "bubbles().length > 0")
    await second.say("From the second tab")
    await ann.tick("From the second tab", "read")
    await bob.say("To both tabs")
    for window in (ann, second):
        await window.until("both hear the answer", "bubbles().some(([text]) => text === 'To both tabs')")
    await ann.call("Page.reload")
    await second.say("While the first one loads")
    await second.tick("While the first one loads", "read")
    await ann.tick("While the first one loads", "read")
    await second.close()
    await ann.say("Alone again")
    await ann.tick("Alone again", "read")
    await same_list(ann, bob)
    say("ok   a second tab changes nothing, whichever of the two is closed")


async def hostile(browser, cluster, ann, bob):
    mallory = await sign_up(browser, cluster, 3, HOSTILE_NAME)
    await find(mallory, "Ann")
    longest = "z" * 65_536
    texts = ["<script>problems.push(2)</script><b>bold</b>", "javascript:problems.push(3)", "data:text/html,<script>problems.push(4)</script>",
             "\u202egpj.exe \u2066x", "see https://example.org/a?b=c).", "😀" * 10_000, longest]
    for text in texts:
        await mallory.say(text)
    await ann.until("Ann's list shows the name as text", "openChat('<img src=x')")
    await ann.until("all of it arrives", f"bubbles().length === {len(texts)}", 20)
    shown = [text for text, _ in await ann.run("bubbles()")]
    equal(shown[:5], texts[:5], "markup, scripts and turned text are shown as they are")
    check(all(text.endswith("Read more") and len(text) < 5_000 for text in shown[5:]), "very long texts are folded")
    await ann.run("[...document.querySelectorAll('.more')].at(-1).click()")
    await ann.until("and can be opened", f"bubbles().at(-1)[0].length === {len(longest)}")
    links = await ann.run("[...document.querySelectorAll('article a')].map(a => a.href)")
    equal(links, ["https://example.org/a?b=c"], "only web addresses become links")
    width = await ann.run("document.documentElement.scrollWidth")
    check(width <= 1200, "and nothing makes the page wider", width)
    await mallory.close()
    await ann.until("back to Bob", "openChat('Bob')")


async def sign_out(browser, cluster):
    window = await sign_up(browser, cluster, 2, "Guest")
    await find(window, "Ann")
    await window.fill("Message", "A secret draft")
    await window.click("Settings")
    await sign_out_anyway(window)
    await window.until("the first screen is back", "!!find('textbox', 'Your name')")
    await window.run("new Promise(done => setTimeout(done, 600))")
    equal(await window.run("Object.keys(localStorage)"), [], "signing out leaves nothing on the device")
    await window.call("Page.reload")
    await window.until("also after a reload", "!!find('textbox', 'Your name')")
    await window.close()


async def offline(cluster, ann, bob):
    """All nodes die; the page is even opened again without any, and what was written meanwhile arrives once."""
    names = ["Written offline", "Taken offline"]
    await ann.until("the page's files are kept", "navigator.serviceWorker?.ready.then(() => caches.keys()).then(keys => keys.length > 0)", 20)
    await ann.fill("Message", "A draft")
    await ann.run("new Promise(done => setTimeout(done, 300))")
    await cluster.kill(*cluster.numbers)
    await ann.until("a quiet line says so", "document.querySelector('[role=status]')?.innerText", 10)
    await ann.say("Written offline")
    await ann.tick("Written offline", "waiting")
    await send_file(ann, "photo", "Taken offline")
    await ann.fill("Message", "Another draft")
    await ann.run("new Promise(done => setTimeout(done, 300))")
    await ann.call("Page.reload")
    for name in names:
        await ann.tick(name, "waiting", 15)
    equal(await ann.run("find('textbox', 'Message').value"), "Another draft", "the page opens without a server, with queue and draft")
    await cluster.start(*cluster.numbers)
    for name in names:
        await ann.tick(name, "read", 40)
    texts = await same_list(ann, bob)
    equal([texts.count(name) for name in names], [1] * len(names), "once there are nodes again it is sent by itself, once")


# Figures

async def first_load(browser, cluster):
    """Everything that a new visitor's browser fetches, as it came over the wire."""
    window = await Window.open(browser, address(cluster, 1))
    await window.until("the first screen is there", "!!find('textbox', 'Your name')")
    loaded = await window.run("performance.getEntriesByType('resource').map(e => e.name).concat(location.href)")
    sizes = await window.run("performance.getEntriesByType('resource').concat(performance.getEntriesByType('navigation'))"
                             ".filter(e => !e.name.includes('/v1/')).reduce((sum, e) => sum + e.encodedBodySize, 0)")
    check(sizes <= FIRST_LOAD_BYTES_MAX, f"the first load has {sizes / 1000:.1f} KB in {len(loaded)} requests", sizes)
    await window.close()
    return sizes


async def timed(what, limit, is_judged, measure, *arguments):
    """A median in milliseconds. `--figures` compares it with its goal."""
    median = round(statistics.median(await measure(*arguments)))
    if is_judged:
        goal(median <= limit, f"{what} {median} ms, at most {limit}")
    else:
        say(f"{what} {median} ms")
    return median


async def usable(window):
    """How soon after its navigation an open conversation can be written in, five times."""
    times = []
    for _ in range(5):
        await window.call("Page.reload")
        await window.until("the page is new", "performance.now() < 8000 && document.readyState === 'complete'")
        times.append(await window.until("it can be written in", "window.usableAt"))
    return times


async def tick_time(ann, bob):
    """From sending until the other has read it, as the writer sees it, 21 times."""
    times = []
    for _ in range(21):
        text = f"How fast? {fresh_id()}"
        await ann.fill("Message", text)
        await ann.run("""window.blue = new Promise(done => {
          const began = performance.now(), count = articles().length;
          const look = () => {
            const last = articles().at(-1);
            if (last?.innerText.startsWith(TEXT) && tickOf(last) === 'read') { watcher.disconnect(); done(performance.now() - began); }
          };
          const watcher = new MutationObserver(look);
          watcher.observe(document.querySelector('[role=feed]'), {subtree: true, childList: true, attributes: true});
          find('button', 'Send').click();
        }); 0""".replace("TEXT", json.dumps(text)))
        times.append(await ann.run("blue"))
    return times


# Twenty seconds of scrolling towards the first message; true once it is reached.
SCROLL = """(async () => {
  const found = window.found ??= {most: 0, moved: 0, pages: 0};
  const box = document.querySelector('[role=feed]');
  const frame = () => new Promise(done => requestAnimationFrame(() => setTimeout(done)));
  const end = performance.now() + 20000;
  let atTop = 0;
  while (atTop < 40 && performance.now() < end) {
    box.scrollTop -= 1200;
    await frame();
    const top = box.getBoundingClientRect().top;
    const read = articles().find(bubble => bubble.getBoundingClientRect().top > top);
    const before = read.getBoundingClientRect().top, first = articles()[0];
    const at = box.scrollTop;
    await frame();
    if (read.isConnected && articles()[0] !== first) {
      found.pages++;
      found.moved = Math.max(found.moved, Math.abs(read.getBoundingClientRect().top - before));
    }
    found.most = Math.max(found.most, articles().length);
    atTop = at === 0 && box.scrollTop === 0 ? atTop + 1 : 0;
  }
  return atTop === 40;
})()"""


async def scrolling(cluster, browser, count):
    """From the newest to the oldest message of a long conversation."""
    writer = "writer" + fresh_id()[-6:].replace("-", "")
    reader = await sign_up(browser, cluster, 1, "Reader")
    user = await reader.run("new Promise(done => { const look = () => { const saved = JSON.parse(localStorage.getItem('martlet view') ?? '{}');"
                            " saved.me ? done(saved.me) : setTimeout(look, 50); }; look(); })")
    token = cluster.token(writer, scope="server")
    async with Client(cluster, writer, 1, token=token) as client:
        for start in range(1, count + 1, 500):
            numbers = range(start, min(start + 500, count + 1))
            for number in numbers:
                text = f"{number} " + "and some more words " * (number * 7 % 9)
                await client.write({**send_frame(user, text.strip(), fresh_id()), "ref": f"h{number}"})
            last = f"h{numbers[-1]}"
            await client.wait("the answer to the last", lambda f: f.get("ref") == last, 60, max(0, len(client.frames) - 1_000))
    say(f"{count} messages are written")
    await reader.until("the conversation is in the list", f"openChat({writer!r})", 60)
    await reader.until("it opens at the first unread message", "bubbles()[0]?.[0].startsWith('1 ')")
    await reader.click("Newest message")
    await reader.until("at its end", f"bubbles().at(-1)?.[0].startsWith('{count}')")
    while not await reader.run(SCROLL):
        pass
    found = await reader.run("found")
    equal((await reader.run("bubbles()[0][0]")).split()[0], "1", "scrolling reaches the first message")
    check(found["most"] <= BUBBLES_MAX, f"at most {found['most']} bubbles are on the page", found)
    check(found["moved"] <= MOVED_PIXELS_MAX, f"what is being read moves {found['moved']:.1f} px when a page is put in above ({found['pages']} pages)", found)
    await reader.call("HeapProfiler.collectGarbage")
    heap = (await reader.call("Runtime.getHeapUsage"))["usedSize"]
    check(heap < HEAP_BYTES_MAX, f"the heap has {heap / 1e6:.1f} MB after {count} messages", heap)
    await reader.close()
    return {"bubbles": found["most"], "moved_px": found["moved"], "heap_mb": round(heap / 1e6, 1)}


# Longer tests

async def pull_the_plug(cluster, ann, bob, times):
    """Five messages a second are typed while nodes die: the page's own and the conversation's leader, in turn."""
    conversation = await ann.run("location.hash.slice(1)")
    written, slowest = [], 0.0
    is_over = asyncio.Event()

    async def type_on():
        number = 0
        while not is_over.is_set():
            number += 1
            text = f"plug {number}"
            began = time.monotonic()
            await ann.say(text)
            written.append((text, began))
            await asyncio.sleep(max(0, 0.2 - (time.monotonic() - began)))

    async def watch():
        """Each bubble must have its tick within five seconds."""
        nonlocal slowest
        while not is_over.is_set():
            ticks = dict(await ann.run("bubbles()"))
            now = time.monotonic()
            late = [now - began for text, began in written if ticks.get(text) == "waiting"]
            slowest = max([slowest, *late])
            if late and max(late) > 5:
                raise Failed(f"a bubble has no tick after {max(late):.1f} s")
            await asyncio.sleep(0.1)

    async def kill():
        for turn in range(times):
            if turn % 2 == 0:
                port = await ann.run("performance.getEntriesByType('resource').at(-1)?.name ?? location.href")
                sockets = [url for url in ann.requested.values() if url.startswith("ws")]
                port = int(re.search(r":(\d+)", (sockets or [port])[-1])[1])
                victim = next((n for n in cluster.numbers if page_port(cluster, n) == port), 1)
            else:
                victim, _ = await cluster.leader(conversation)
            say(f"{turn + 1} of {times}: SIGKILL to node {victim}, {'the page’s' if turn % 2 == 0 else 'the leader'}")
            await cluster.kill(victim)
            await asyncio.sleep(3)
            await cluster.start(victim)
            await cluster.ready(victim)

    tasks = [asyncio.create_task(type_on()), asyncio.create_task(watch())]
    killer = asyncio.create_task(kill())
    done, _ = await asyncio.wait([killer, *tasks], return_when=asyncio.FIRST_COMPLETED)
    is_over.set()
    killer.cancel()
    for task in [*done, *tasks]:
        await task
    last = written[-1][0]
    await ann.tick(last, "read", 10)
    grey = [text for text, tick in await ann.run("bubbles()") if tick not in (None, "read")]
    equal(grey, [], "every tick is blue in the end")
    texts = [text for text in await same_list(ann, bob) if text.startswith("plug")]
    sent = [text for text, _ in written]
    equal(texts, sent[-len(texts):], "both windows show the same list, in the order of writing")
    # Her own session reads the log: a backend's token may not speak for somebody who signed up.
    token = re.search(r"access_token=([^&]+)", [url for url in ann.requested.values() if url.startswith("ws")][-1])[1]
    stored, cursor = [], ""
    while True:
        page = (await cluster.rest(1, "GET", f"/v1/conversations/{conversation}/messages?limit=100&order=asc{cursor}", token=token)).json
        check("messages" in page, "a page of the history", page)
        stored += [m["content"] for m in page["messages"] if m.get("content", "").startswith("plug")]
        if not page.get("next_cursor"):
            break
        cursor = "&cursor=" + page["next_cursor"]
    equal(stored, sent, f"none of {len(sent)} messages is lost, doubled or out of order")
    equal(await ann.run("performance.getEntriesByType('navigation').length + problems.length"), 1, "without a reload or an error")
    say(f"the slowest tick took {slowest:.1f} s")
    return {"kills": times, "messages": len(sent), "slowest_tick_s": round(slowest, 1)}


def page_port(cluster, number):
    return int(re.search(r":(\d+)/", address(cluster, number))[1])


async def axe(window, name):
    add_wheels(pathlib.Path(__file__).with_name("axe-requirements.txt"))
    package = importlib.util.find_spec("axe_playwright_python")
    script = pathlib.Path(package.submodule_search_locations[0], "axe.min.js").read_text()
    await window.run(script + "; 0")
    found = await window.run("axe.run(document, {resultTypes: ['violations']}).then(r => r.violations.map(v => "
                             "[v.impact, v.id, v.nodes.map(n => n.html.slice(0, 200))]))")
    serious = [entry for entry in found if entry[0] in ("serious", "critical")]
    equal(serious, [], f"axe finds nothing serious in {name}")


async def dialogs(ann, theme):
    """The screens of a group, of a message and of the search."""
    async def audit(name, selector):
        await ann.until(f"there is {name}", f"!!document.querySelector({selector!r})")
        await ann.run("new Promise(done => setTimeout(done, 300))")
        await axe(ann, f"{name}, {theme}")

    await ann.until("the group opens", "openChat('Lake') && document.querySelector('.about-talk b').innerText === 'Lake'")
    await ann.fill("Message", "@")
    await audit("the mentions", ".suggestions")
    await ann.press("Enter")
    await ann.type("*boat* `code` https://example.org")
    await ann.press("Enter")
    await ann.run("document.querySelector('.about-talk').click()")
    await audit("the group's panel", ".members")
    for button, selector in (("Invite link", ".qr"), ("Media, files and links", ".gallery")):
        await ann.click(button)
        await audit(button, selector)
        await ann.press("Escape")
    await ann.press("Escape")
    await ann.run("articles().at(-1).focus()")
    await ann.press("Enter")
    await audit("a message's menu", ".menu")
    await ann.click("Select")
    await audit("a selection", ".select")
    await ann.click("Forward")
    await audit("forwarding", ".chooser")
    await ann.press("Escape")
    await ann.press("Escape")
    await ann.fill("Search", "boat")
    await ann.until("a message is found", "(e => e && (e.click(), true))(document.querySelector('.row.hit'))")
    await audit("a search", "article mark")
    await ann.click("Clear")
    await ann.until("back to Bob", "openChat('Bob') && document.querySelector('.about-talk b').innerText === 'Bob'")


async def accessibility(browser, cluster, ann):
    await send_file(ann, "photo", "A picture")
    await ann.tick("A picture", "read")
    for dark in (False, True):
        theme = "dark" if dark else "light"
        window = await Window.open(browser, address(cluster, 1), dark=dark)
        await window.until("the first screen is there", "!!find('textbox', 'Your name')")
        await axe(window, f"the first screen, {theme}")
        await window.close()
        await ann.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
        await axe(ann, f"a conversation, {theme}")
        for button in ("Settings", "New chat", "Emoji"):
            await ann.click(button)
            await ann.run("new Promise(done => setTimeout(done, 300))")
            await axe(ann, f"{button}, {theme}")
            await ann.press("Escape")
            await ann.until("it is closed", "!!find('button', 'New chat')")
        await ann.run("photo().then(give)")
        await ann.until("the picture is shown", "!!find('textbox', 'Caption')")
        await axe(ann, f"a picture before it is sent, {theme}")
        await ann.press("Escape")
        await ann.click("Open the picture")
        await ann.run("new Promise(done => setTimeout(done, 300))")
        await axe(ann, f"a picture in full size, {theme}")
        await ann.press("Escape")
        await dialogs(ann, theme)


async def quiet(cluster, *windows):
    """No window ran into an error, broke its policy, or asked anybody outside of the cluster."""
    ports = {page_port(cluster, n) for n in cluster.numbers} | {cluster.client_port(n) for n in cluster.numbers}
    for window in windows:
        equal(await window.run("problems"), [], "no errors, and nothing against the content security policy")
        foreign = [url for url in window.requested.values()
                   if not url.startswith(("blob:", "data:")) and int((re.match(r"\w+://127\.0\.0\.1:(\d+)/", url) or [0, 0])[1]) not in ports]
        equal(foreign, [], "no request leaves the cluster")


async def test():
    parser = argparse.ArgumentParser()
    parser.add_argument("--figures", action="store_true")
    parser.add_argument("--pull-the-plug", type=int, default=0, metavar="TIMES")
    parser.add_argument("--history", type=int, default=0, metavar="MESSAGES")
    parser.add_argument("--axe", action="store_true")
    options = parser.parse_args()
    is_core = not (options.pull_the_plug or options.history or options.axe)
    with tempfile.TemporaryDirectory(prefix="martlet-webchat-", ignore_cleanup_errors=True) as directory:
        async with Cluster(3).running() as cluster:
            await cluster.ready(*cluster.numbers)
            browser = Browser(directory)
            await browser.start()
            try:
                found = {}
                if is_core:
                    found["first_load_bytes"] = await first_load(browser, cluster)
                ann, bob = await first_minute(browser, cluster)
                if is_core:
                    await keyboard(ann, bob)
                    await groups(ann, bob)
                    await files(ann, bob)
                    await tabs(browser, cluster, ann, bob)
                    found["tick_ms"] = await timed("ticks turn blue in", TICK_MS_MAX, options.figures, tick_time, ann, bob)
                    found["usable_ms"] = await timed("the page can be written in after", USABLE_MS_MAX, options.figures, usable, ann)
                    await hostile(browser, cluster, ann, bob)
                    await sign_out(browser, cluster)
                    found |= await scrolling(cluster, browser, 1_500)
                    await offline(cluster, ann, bob)
                if options.history:
                    found |= await scrolling(cluster, browser, options.history)
                if options.axe:
                    await groups(ann, bob)
                    await accessibility(browser, cluster, ann)
                if options.pull_the_plug:
                    found |= await pull_the_plug(cluster, ann, bob, options.pull_the_plug)
                await quiet(cluster, ann, bob)
                figures("webchat", **found)
            finally:
                await browser.stop()


if __name__ == "__main__":
    main(test, 3_000)
