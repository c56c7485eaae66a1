"""The web chat on a phone with touch, under WebKit's rules, in encrypted chats."""

import json
import pathlib
import shutil

import pytest

from call_support import CHROMIUM_OPTIONS
from chromium import Browser
from page_steps import (
    create_group,
    send_picture,
    shows_messages,
    shows_picture,
    shows_results,
    sign_up,
)
from page_users import PHONE, Stage, picture
from test_call_page import OBSERVE, sounds

pytestmark = pytest.mark.cluster(nodes=1, config={"encryption.default": True, "limits.send_burst": 1_000})

RULES = pathlib.Path(__file__).with_name("webkit_rules.js").read_text()
HAS_COPY = """caches.open('martlet offline').then(async (cache) => {
  const all = await Promise.all((await cache.matchAll()).map((each) => each.text()));
  return all.some((text) => text.includes('"messages"') && text.includes(TEXT));
})"""
# By how many pixels the list's height changes while it scrolls up. Throws if a gap comes into view.
SCROLL_UP = """(async () => {
  const box = document.querySelector('[role=feed]'), heights = [];
  const isInView = (gap) => (({ top, bottom }) => bottom > 0 && top < innerHeight)(gap.getBoundingClientRect());
  for (let step = 0; step < 12; step++) {
    box.scrollTop -= 500;
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    if ([...box.querySelectorAll('.gap')].some(isInView)) throw new Error('a gap is in view');
    heights.push(box.scrollHeight);
  }
  return Math.max(...heights) - Math.min(...heights);
})()"""
# Lets this many further pages of history load, and then holds all requests until `release()`.
HOLD_HISTORY = """{
  const realFetch = fetch, released = new Promise((done) => window.release = done);
  window.pages = 0;
  window.fetch = async (url, options) => {
    if (String(url).includes('around=')) pages++;
    if (pages > %d) await released;
    return realFetch(url, options);
  };
}"""
FILM = """new Promise((done) => {
  const canvas = document.createElement('canvas'), context = canvas.getContext('2d');
  const painter = setInterval(() => context.fillRect(Math.random() * 300, 0, 9, 150), 40);
  const recorder = new MediaRecorder(canvas.captureStream(25), { mimeType: 'video/webm' }), parts = [];
  recorder.ondataavailable = ({ data }) => {
    parts.push(data);
    if (parts.filter(({ size }) => size).length === 3) recorder.stop();
  };
  recorder.onstop = () => (clearInterval(painter), done(new File(parts, 'film.webm', { type: 'video/webm' })));
  recorder.start(100);
})"""
# A notification is tapped as soon as the page listens, which is before it has a session.
EARLY_TAP = """navigator.serviceWorker.addEventListener = function (type, listener) {
  EventTarget.prototype.addEventListener.call(this, type, listener);
  queueMicrotask(() => listener(new MessageEvent(type, { data: { type: 'open', conversation_id: '%s' } })));
}"""


@pytest.fixture(scope="module")
async def browser(tmp_path_factory):
    two_cameras = [each + "=device-count=2" if "fake-device" in each else each for each in CHROMIUM_OPTIONS]
    chromium = Browser(tmp_path_factory.mktemp("chromium"), two_cameras, full=False)
    await chromium.start()
    yield chromium
    await chromium.stop()
    shutil.rmtree(chromium.directory, ignore_errors=True)


@pytest.fixture
async def own_stage(cluster, browser):
    """On a node that has no other users, and may be killed."""
    stage = Stage(cluster, browser)
    yield stage
    await stage.close()


async def phone(stage, name, path="/"):
    page = await stage.open(path, **PHONE)
    for script in (RULES, OBSERVE):
        await page.call("Page.addScriptToEvaluateOnNewDocument", source=script, runImmediately=True)
    await sign_up(page, name)
    return page


async def open_chat(page, other):
    user_id = await other.run("localStorage['martlet user']")
    await page.run(f"location.hash = '@{user_id}'")
    await page.until("the chat is open", "!document.querySelector('dialog[open]') && !!find('textbox', 'Message')")


async def new_pair(stage):
    ann, bob = await phone(stage, "Ann"), await phone(stage, "Bob")
    await open_chat(ann, bob)
    await ann.shows("end-to-end encrypted", ".notice")
    await ann.fill("Message", "Hello")
    await ann.click("Send")
    await bob.chat("Ann")
    await shows_messages(bob, "Hello")
    return ann, bob


@pytest.fixture(scope="module")
async def pair(module_cluster, browser):
    """The phones of Ann and Bob. A test finds their chat open, and leaves it so."""
    stage = Stage(module_cluster, browser)
    yield await new_pair(stage)
    await stage.close()


async def touch(page, kind, *points):
    await page.call("Input.dispatchTouchEvent", type=kind, touchPoints=[{"x": x, "y": y} for x, y in points])


async def drag(page, *steps):
    """Each step has the places of all fingers."""
    for number, step in enumerate(steps):
        await touch(page, "touchMove" if number else "touchStart", *step)
    await touch(page, "touchEnd")


async def photograph(page, name):
    for scheme in ("dark", "light"):
        await page.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        await page.photograph(f"phone-{name}-{scheme}")


async def test_what_is_done_offline_outlasts_a_closed_page(own_stage):
    stage = own_stage
    ann, bob = await new_pair(stage)
    await send_picture(ann, 300, "The lake")
    await shows_picture(bob, 300)
    await bob.back()
    await create_group(bob, "Club", "Ann")
    await bob.click("Attach")
    await bob.tap("[role=menuitem]", "Poll")
    for label, text in [("Question", "When?"), ("Option 1", "Monday"), ("Option 2", "Friday")]:
        await bob.fill(label, text)
    await bob.back()
    await bob.shows("Discard your changes?", "dialog")
    await bob.click("Cancel")
    await bob.tap("dialog button[type=submit]")
    for text in ("Bring tea", "Wrong chat"):
        await bob.fill("Message", text)
        await bob.click("Send")
    await ann.back()
    await ann.chat("Club")
    await shows_messages(ann, "When?", "Bring tea", "Wrong chat")
    for text in ("The lake", "Wrong chat"):
        await bob.until(f"{text!r} is stored", HAS_COPY.replace("TEXT", json.dumps(text)))
    await bob.until("the later code is cached", "caches.match('/martlet-mls.js').then(Boolean)")

    await stage.cluster.kill(1)
    await bob.tap(".poll-option", "Friday")
    await bob.menu("Bring tea")
    await bob.tap("[role=menuitem]", "Edit")
    await bob.fill("Message", "Bring cake")
    await bob.click("Send")
    await bob.menu("Wrong chat")
    await bob.tap("[role=menuitem]", "Delete for everyone")
    await bob.tap("dialog .danger")
    await bob.tick("Bring cake", "waiting")
    await bob.fill("Message", "Written offline")
    await bob.click("Send")
    await bob.tick("Written offline", "waiting")
    await bob.fill("Message", "A draft")
    await photograph(bob, "pending")
    await bob.go(stage.origin + "/?again")
    await bob.chat("Club")
    await bob.tick("Written offline", "waiting")
    assert await bob.run("find('textbox', 'Message').value") == "A draft"
    # The saved view would show the chats even without the stored copies.
    await bob.run("addEventListener('pagehide', () => localStorage.removeItem('martlet view'))")
    await bob.go(stage.origin + "/")
    await bob.shows("Offline", ".side")
    await bob.fill("Search", "lake")
    await bob.shows("The lake", ".hit")
    await photograph(bob, "offline-search")
    await bob.tap(".hit")
    await shows_picture(bob, 300)

    await stage.cluster.start(1)
    await shows_results(ann, "0,1")
    await shows_messages(ann, "When?", "Bring cake", "deleted", "Written offline")

    # A deletion that arrives while the page starts must reach the stored copy too.
    await bob.call("Page.navigate", url="about:blank")
    await ann.back()
    await ann.chat("Bob")
    await ann.menu("The lake")
    await ann.tap("[role=menuitem]", "Delete for everyone")
    await ann.tap("dialog .danger")
    await ann.tick("This message was deleted.", None)
    await bob.go(stage.origin + "/")
    await bob.until("its text is gone", HAS_COPY.replace("TEXT", '"The lake"') + ".then((has) => !has)")
    stored = "caches.open('martlet pictures').then((cache) => cache.keys())"
    await bob.until("its picture is gone", stored + ".then((keys) => !keys.length)")


async def test_pictures_form_an_album_and_a_video_loads(pair):
    ann, bob = pair
    await ann.click("Attach")
    await ann.shows("Camera", "[role=menuitem]")
    await photograph(ann, "attach")
    await ann.back()
    await ann.run(f"""Promise.all([{picture(400, 300)}, {picture(401, 300)}, {picture(402, 300)}]).then((files) => {{
      const data = new DataTransfer(), input = document.querySelector('.composer input[type=file]');
      for (const file of files) data.items.add(file);
      input.files = data.files;
      input.dispatchEvent(new Event('change'));
    }})""")
    await ann.tap(".outbox button[type=submit]")
    await bob.until("there is one album", "document.querySelectorAll('.album article img:not(.preview)').length === 3")
    await photograph(bob, "album")
    await bob.tap(".album .frame")
    await bob.shows("Ann", ".viewer header")
    width = "document.querySelector('.stage img').naturalWidth"
    await bob.until("the last picture shows", f"{width} === 402")
    await drag(bob, [(100, 400)], [(200, 400)], [(300, 400)])
    await bob.until("a swipe shows the one before", f"{width} === 401")
    await drag(bob, [(170, 400), (220, 400)], [(100, 400), (290, 400)])
    await bob.until("a pinch zooms", "document.querySelector('.stage img').getBoundingClientRect().width > 600")
    await photograph(bob, "viewer")
    await bob.click("Reply")
    await bob.has(".composer .about .thumbnail")

    await ann.attach(FILM)
    await ann.tap(".outbox button[type=submit]")
    await bob.has('.frame[aria-label="Play the video"]')
    await bob.run("articles()[0].scrollIntoView()")
    x, y = await bob.run("(({x, y}) => [x + 20, y + 10])(articles()[0].firstElementChild.getBoundingClientRect())")
    await touch(bob, "touchStart", (x, y))
    await bob.shows("Hello", ".menu .lifted")
    await touch(bob, "touchEnd")
    await photograph(bob, "long-press")
    await bob.press("Escape")
    await bob.has(".menu", False)


async def test_a_call_rings_and_pauses_a_recording(pair):
    ann, bob = pair
    await bob.click("Emoji")
    await bob.has(".composer .picker")
    await bob.back()
    await bob.has(".composer .picker", False)
    await drag(bob, [(200, 300)])
    await bob.click("Voice message")
    await bob.shows("0:01", ".speaking [role=timer]")
    await ann.click("Voice call")
    await sounds(bob, "ring")
    await bob.click("Answer")
    await bob.has(".speaking .voice")
    await bob.has(".call-screen [role=timer]")
    await bob.click("Hang up")
    await bob.reload()
    await bob.until("the draft can be heard", "document.querySelector('.speaking audio')?.duration > 0.5")
    await photograph(bob, "voice-draft")
    await bob.click("Resume recording")
    await bob.has(".speaking [role=timer]")
    await bob.back()
    await bob.has(".speaking .voice")
    await bob.tap(".speaking [aria-label=Send]")
    await ann.until("it can be played", "document.querySelector('article audio')?.duration > 0.5")

    await bob.back()
    await ann.click("Video call")
    await bob.has(".incoming")
    await ann.click("Hang up")
    await bob.shows("1", "#missed-calls")
    await photograph(bob, "missed-call")
    await bob.click("Calls")
    await bob.shows("Incoming", ".side .row")
    await photograph(bob, "calls")
    await bob.tap(".side .row", "Missed call")
    await ann.shows("Incoming video call", ".incoming")

    await ann.click("Answer")
    await bob.has(".call-screen [role=timer]")
    cameras = "[...document.querySelectorAll('video')].map((e) => e.srcObject?.getVideoTracks()[0]?.label)"
    await bob.until("the first camera is on", cameras + ".includes('fake_device_0')")
    await bob.click("Flip camera")
    await bob.until("the second camera is on", cameras + ".includes('fake_device_1')")
    await photograph(bob, "video-call")
    await bob.click("Call settings")
    await bob.pick("Speaker", "Fake Audio Output 2")
    chosen = await bob.run("document.querySelector('select[aria-label=Speaker]').value")
    await bob.click("Close")
    speaker = "[...document.querySelectorAll('audio')].find((e) => e.srcObject).sinkId"
    assert await bob.run(speaker) != chosen, "a script's choice is no gesture"
    await drag(bob, [(200, 300)])
    await bob.until("the next tap changes the speaker", f"{speaker} === {json.dumps(chosen)}")
    await bob.click("Hang up")
    for page, other in (pair, reversed(pair)):
        await page.has(".call-screen", False)
        await open_chat(page, other)


async def test_a_refusal_an_announcement_and_an_early_tap(pair):
    ann, bob = pair
    await bob.run("""window.heard = [], new MutationObserver(([{ target }]) => heard.push(target.textContent))
      .observe(document.querySelector('[role=log][aria-live]'), { childList: true })""")
    await ann.fill("Message", "Bring tea")
    await ann.click("Send")
    await bob.until("it is read out with its sender", "heard.some((text) => /Ann.*Bring tea/.test(text))")
    assert "Ann" in await bob.run("articles().at(-1).querySelector('.spoken').dataset.name")

    await ann.call("Network.setBlockedURLs", urls=["*/v1/messages/*"])
    await ann.menu("Bring tea")
    await ann.tap("[role=menuitem]", "Edit")
    await ann.fill("Message", "Bring cake")
    await ann.click("Send")
    await ann.tick("Bring cake", "waiting")
    await bob.info()
    await bob.tap("dialog button", "Block")
    await bob.tap("dialog .danger")
    await bob.shows("Unblock")
    chat = await ann.run("location.hash.slice(1)")
    await ann.call("Page.navigate", url="about:blank")
    await ann.call("Network.setBlockedURLs", urls=[])
    await ann.call("Page.addScriptToEvaluateOnNewDocument", source=EARLY_TAP % chat)
    await ann.go(await bob.run("location.origin"))
    await ann.shows("Your edit wasn't saved.", "article .failed")
    await ann.shows("Bring cake", ".failed q")
    await photograph(ann, "refused")
    await ann.tap(".failed button", "Dismiss")
    await ann.has(".failed", False)
    assert (await ann.run("articles().at(-1).innerText")).startswith("Bring tea")
    await bob.tap("dialog button", "Unblock")
    await bob.click("Close")
    await ann.reload()
    await ann.has(".composer textarea")


async def test_an_invited_friend_greets_and_the_used_link_says_so(own_stage):
    stage = own_stage
    ann = await phone(stage, "Ann")
    await ann.click("New chat")
    await ann.tap(".row.action", "Invite a friend")
    link = await ann.until("there is a link", "document.querySelector('.invite input')?.value")
    path = "/" + link[link.index("?") :]
    await phone(stage, "Jon", path)
    await ann.back()
    await ann.back()
    await ann.shows("I've joined with your invite.", ".preview")
    again = await stage.open(path, **PHONE)
    await again.shows("This invite has expired.")
    assert "You've been invited" not in await again.run("document.body.innerText")
    await again.shows("Already joined?")
    await photograph(again, "used-link")
    await ann.click("New chat")
    await ann.click("New group")
    await ann.shows("Jon", ".side li")
    assert "@" not in await ann.run("document.querySelector('.side').innerText")
    await photograph(ann, "new-group")


async def test_a_join_request_stays_in_the_askers_list(stage):
    [ann] = await stage.users("Ann")
    group = await ann.group("Club", approve_joins=True)
    code = (await ann.call("POST", f"/groups/{group}/invites", {}))["code"]
    page = await phone(stage, "Cat", f"/?invite={code}")
    await page.shows("Request sent")
    await page.call("Page.navigate", url="about:blank")
    await page.go(stage.origin + "/")
    await page.shows("Waiting for an admin's approval", ".row")
    await page.shows("Club", '[aria-label="Join requests"]')
    [request] = (await ann.call("GET", f"/groups/{group}/requests"))["requests"]
    await ann.call("POST", f"/groups/{group}/members", {"user_ids": [request["user_id"]]})
    await page.has('[aria-label="Join requests"]', False)
    await page.chat("Club")


async def test_a_long_list_has_only_the_rows_near_the_view(stage):
    ann, *others = await stage.users("Ann", *(f"Person {number}" for number in range(80)))
    for other in others:
        await other.send(ann, "Hello")
    page = await ann.open(**PHONE)
    await page.until("the newest is first", "chats()[0] === 'Person 79'")
    assert await page.run("chats().length") < 50
    to_end = "(e => e.scrollTop = e.scrollHeight)(document.querySelector('.rows'))"
    await page.until("scrolling reaches the oldest", f"{to_end}, chats().at(-1) === 'Person 0'")
    assert await page.run("chats().length") < 50


async def test_a_long_chat_has_only_the_messages_near_the_view(stage):
    ann, bob = await stage.users("Ann", "Bob")
    first = await bob.send(ann, "0 first")
    for number in range(1, 150):
        await bob.send(ann, f"{number} " + "and some more words " * (number * 7 % 9))
    await bob.send(ann, "150 last", reply_to=first["message_id"])
    page = await ann.open("Bob", **PHONE)
    await page.until("it opens at the first unread message", "bubbles()[0]?.[0] === '0 first'")
    await page.run("articles()[0].focus()")
    for number in range(1, 151):
        await page.until(f"{number} is drawn", f"bubbles().some(([text]) => parseInt(text) === {number})")
        await page.press("ArrowDown")
        assert await page.run("parseInt(document.activeElement.querySelector('.text').textContent)") == number
    assert await page.run("articles().length") < 50

    assert await page.run(SCROLL_UP) <= 1, "the rows that replace a gap fill it exactly"
    await page.click("Newest message")
    await page.tap(".quote")
    in_view = "(({ top }) => top > 0 && top < innerHeight)(document.activeElement.getBoundingClientRect())"
    await page.until("the quoted message shows", f"document.activeElement.innerText.startsWith('0 first') && {in_view}")
    assert await page.run("articles().length") < 50


async def test_the_newest_message_is_reached_while_the_list_still_scrolls(stage):
    ann, bob = await stage.users("Ann", "Bob")
    for number in range(360):
        await ann.send(bob, f"Message {number}")
    page = await ann.open("Bob", **PHONE)
    await page.shows("Message 359", "article")
    await page.run(HOLD_HISTORY % 3)
    feed = "find('feed', 'Messages')"
    await page.until("the window has dropped the newest messages", f"{feed}.scrollTop = 0, pages > 3")
    await page.click("Newest message")
    await page.run(f"{feed}.dispatchEvent(new Event('scroll')), release()")
    await page.until("the end is shown", f"{feed}.ariaBusy !== 'true' && bubbles().at(-1)[0] === 'Message 359'")
    await bob.send(ann, "Next")
    await page.until("the view follows", "bubbles().at(-1)[0] === 'Next' && !find('button', 'Newest message')")

    await page.run(HOLD_HISTORY % 0)
    top = "(window.oldest ??= articles()[0]).getBoundingClientRect().top"
    is_drawn = "articles()[0].getBoundingClientRect().top < innerHeight / 2"
    await page.until("an older page is requested", f"{feed}.scrollTop = 0, pages > 0 && {is_drawn}")
    before = await page.run(top)
    await page.run("release()")
    await page.until("it is put in above", f"articles()[0] !== oldest && {feed}.ariaBusy !== 'true'")
    assert await page.run(top) == pytest.approx(before, abs=2), "what is being read stays in its place"
    await page.until("scrolling reaches the first message", f"{feed}.scrollTop = 0, bubbles()[0][0] === 'Message 0'")
