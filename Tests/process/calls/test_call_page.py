"""Calls in the web chat, mostly in encrypted chats."""

import asyncio
import base64
import contextlib
import io
import json
import os
import shutil
import socket
import zipfile

import pytest

from call_support import CHROMIUM_OPTIONS, devices_script, plays
from checks import poll
from chromium import Browser
from client import Client
from notifications import notifications
from page_users import PHONE, Stage
from test_polls_page import DOWNLOAD, KEEP_DOWNLOAD
from test_zoom_page import FAULTS, ZOOMED

pytestmark = pytest.mark.cluster(config={"encryption.default": True})

INSECURE_HOST = "chat.test"
# Without the fake dialog, a test can deny a permission.
OPTIONS = [
    *(option for option in CHROMIUM_OPTIONS if "fake-ui" not in option),
    f"--host-resolver-rules=MAP {INSECURE_HOST} 127.0.0.1",
]
# `tone()` is the tone that the page plays, known by its length in seconds.
OBSERVE = """(() => {
  const sources = [], { start, stop } = AudioBufferSourceNode.prototype;
  AudioBufferSourceNode.prototype.stop = function () {
    sources.splice(sources.indexOf(this), 1);
    stop.call(this);
  };
  AudioBufferSourceNode.prototype.start = function () {
    sources.push(this);
    start.call(this);
  };
  const names = { 3: 'ring', 4: 'ringback', 5: 'waiting' };
  window.tone = () => sources.filter((e) => e.context.state === 'running').map((e) => names[e.buffer.duration]).join();
})()"""
LINES = "[...document.querySelectorAll('.notice.call')].map((e) => e.innerText)"


@pytest.fixture(scope="module")
async def browser(tmp_path_factory):
    chromium = Browser(tmp_path_factory.mktemp("chromium"), OPTIONS)
    await chromium.start()
    yield chromium
    await chromium.stop()
    shutil.rmtree(chromium.directory, ignore_errors=True)


@pytest.fixture
async def plain_stage(start_cluster, browser, tmp_path):
    """Chats are not encrypted, and the relay is a socket that never answers."""
    (tmp_path / "turn.secret").write_text("s" * 32)
    (tmp_path / "turn.secret").chmod(0o600)
    with socket.socket(type=socket.SOCK_DGRAM) as relay:
        relay.bind(("127.0.0.1", 0))
        config = {
            "encryption.default": False,
            "calls.turn_urls": [f"turn:127.0.0.1:{relay.getsockname()[1]}"],
            "calls.turn_secret_file": tmp_path / "turn.secret",
        }
        stage = Stage(await start_cluster(partitions=1, config=config), browser)
        yield stage
        await stage.close()


async def permit(page, setting, *names):
    for name in names:
        await page.browser.call(
            "Browser.setPermission", permission={"name": name}, setting=setting, browserContextId=page.context
        )


async def device(user, number=None, chat=None, **options):
    """With a number, it has that person's tone and colour. Otherwise it has Chromium's own fake devices."""
    page = await user.open(chat, **options)
    await permit(page, "granted", "microphone", "camera", "notifications")
    await page.run(OBSERVE)
    if number is not None:
        await page.run(devices_script(number))
    return page


async def open_chat(page, other):
    await page.run(f"location.hash = '@{other.id}'")
    await page.shows(other.name, ".about-talk")


async def sounds(page, tone):
    await page.until(f"the tone is {tone!r}", f"tone() === {json.dumps(tone)}")


async def connected(page, count=1):
    async def probe():
        states = await page.run("[...document.querySelectorAll('li.call-tile:not(.own)')].map((e) => e.dataset.state)")
        assert states == ["connected"] * count, await page.run("document.body.innerText")
        return True

    await poll(f"{count} are connected", 30, probe)


async def notifies(page, *expected):
    async def probe():
        assert await notifications(page, "title", "body") == list(expected)
        return True

    await poll(f"the notifications are {expected}", 30, probe)


async def resize(page, width, height, **_):
    metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 700}
    await page.call("Emulation.setDeviceMetricsOverride", **metrics)
    await page.run("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")


async def inspect(page, name):
    """Checks that the screen fits a zoomed phone, and saves its pictures if MARTLET_TEST_PICTURES is set."""
    await resize(page, **ZOOMED)
    await page.photograph(f"{name}-zoomed")
    # A short name in the chat's header is narrow by itself.
    assert [fault for fault in await page.run(FAULTS) if not fault.startswith("squeezed: <span><b>")] == [], name
    for scheme in ("dark", "light") if os.environ.get("MARTLET_TEST_PICTURES") else ():
        await page.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        for width in (PHONE["width"], 1200):
            await resize(page, width, PHONE["height"])
            await page.photograph(f"{name}-{width}-{scheme}")
    await resize(page, 1200, 800)


async def second_device(user, first):
    await first.tap(".account-banner button", "Save your recovery code")
    code = await first.until("the recovery code", "document.querySelector('.secret')?.textContent")
    await first.press("Escape")
    second = await device(user, 2, lean=True)
    await second.tap(".side button", "Unlock")
    await second.fill("Recovery code", code)
    await second.tap("dialog button[type=submit]")
    await second.has("dialog", False)
    return second


async def test_a_video_call_in_an_encrypted_chat_with_a_second_device(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await device(ann, 0), await device(bob, 1)
    await open_chat(anns, bob)
    await anns.say("Can we talk?")
    await bobs.chat("Ann")
    second = await second_device(bob, bobs)
    assert not await anns.run("performance.getEntriesByType('resource').some((e) => e.name.includes('calls'))")

    await anns.click("Video call")
    for page in (bobs, second):
        await page.shows("Incoming video call", ".incoming")
        await sounds(page, "ring")
    await anns.shows("Calling…", ".call-screen")
    await sounds(anns, "ringback")
    await bobs.press("Enter")
    assert await bobs.run("fake.requests") == [], "nothing is captured before the answer, and typing does not answer"
    await inspect(bobs, "incoming")
    await bobs.click("Answer")
    await second.has(".incoming", False)
    for page in (second, anns, bobs):
        await sounds(page, "")
    for page, other in ((anns, 1), (bobs, 0)):
        await plays(page, [other], [other])
        await page.shows("End-to-end encrypted", ".call-screen")
    await inspect(anns, "video-call")

    await bobs.click("Turn microphone off")
    await anns.has('.call-tile[aria-label="Bob, Microphone off"]')
    await bobs.click("Turn camera off")
    await plays(anns, [], [])
    await bobs.click("Turn microphone on")

    await anns.press("Escape")
    await anns.has(".call-bar [role=timer]")
    await anns.say("Here is the address")
    await bobs.shows("Here is the address", "article")
    await plays(anns, [1])
    await inspect(anns, "minimised")
    await anns.click("Return to call")

    await second.chat("Ann")
    await second.shows("You're in this call on another device.", ".call-banner")
    await inspect(second, "elsewhere")
    assert await second.run("fake.requests") == []
    await second.click("Move here")
    await bobs.has(".call-screen", False)
    await plays(second, [0], [0])
    await plays(anns, [2], [2])

    await anns.click("Hang up")
    await second.shows("This call has ended.", ".toast")
    for page in (anns, bobs, second):
        await page.until("all capturing has stopped", "fake.live() + fake.open() === 0")
        await page.until("the call has one line", f"/^Video call · \\d:\\d\\d [^|]+$/.test({LINES}.join('|'))")
        await page.shows("Video call · ", ".preview")


@pytest.mark.slow
async def test_missed_and_declined_calls_with_two_tabs(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await device(ann, 0), await device(bob, 1)
    await bobs.run("localStorage.setItem('martlet notify', 'on'), document.hasFocus = () => false")
    tab = await bob.open(context=bobs.context)
    stage.pages.remove(tab)
    await tab.run(OBSERVE)
    await anns.run(f"location.hash = '@{ann.id}'")
    await anns.shows("Notes to myself", ".about-talk")
    await anns.has('[aria-label="Voice call"]', False)

    # The call is the first thing in this chat.
    await open_chat(anns, bob)
    await anns.shows("end-to-end encrypted", ".notice")
    await notifies(bobs)
    await anns.click("Voice call")
    for page in (bobs, tab):
        await page.shows("Ann", ".incoming")
    await notifies(bobs, ["Ann", "Voice call"])
    await anns.shows("End-to-end encrypted", ".call-screen")
    await inspect(anns, "calling")
    assert sorted([await page.run("tone()") for page in (bobs, tab)]) == ["", "ring"]
    await anns.click("Hang up")
    await notifies(bobs, ["Ann", "Missed call"])
    await anns.shows("Voice call · No answer", ".notice")
    await tab.shows("Missed call", ".preview .error")
    await bobs.chat("Ann")
    await notifies(bobs)

    await anns.click("Voice call")
    await notifies(bobs, ["Ann", "Voice call"])
    await tab.click("Decline")
    await anns.shows("Call declined", ".toast")
    await bobs.has(".incoming", False)
    await notifies(bobs)
    await bobs.shows("Voice call · Declined", ".notice")
    await inspect(bobs, "history")
    await anns.click("Calls")
    for outcome in ("Outgoing · No answer", "Outgoing · Declined"):
        await anns.shows(outcome, ".side .rows")
    await inspect(anns, "recent")

    await bobs.info()
    await bobs.run(KEEP_DOWNLOAD)
    await bobs.click("Export chat")
    data = base64.b64decode((await bobs.until("the archive is saved", DOWNLOAD)).partition(",")[2])
    exported = zipfile.ZipFile(io.BytesIO(data)).read("chat.html").decode()
    assert [exported.count(text) for text in ("Missed call", "Declined", "started a call")] == [1, 1, 0]
    # The server's list has no preview for a call.
    await (await bob.open()).shows("Voice call · Declined", ".preview")


async def test_reloading_or_leaving_the_page_hangs_up(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await device(ann, 0), await device(bob, 1)
    await open_chat(anns, bob)
    await anns.click("Voice call")
    await bobs.click("Answer")
    await connected(anns)
    await bobs.call("Page.reload")
    # The seat would time out only after 45 s.
    await anns.until("the call has ended", "!document.querySelector('.call-screen')", 15)

    # A page forgets its token when it is reloaded.
    bobs = await device(bob)
    await anns.click("Voice call")
    await bobs.has(".incoming")
    await anns.go(stage.origin + "/guide.html")
    await bobs.until("the ring has stopped", "!document.querySelector('.incoming')", 15)
    await bobs.shows("Missed call", ".preview")


@pytest.mark.slow
async def test_a_group_call_with_a_shared_screen_and_a_second_call(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    anns, bobs, cleos = [await device(user, number) for number, user in enumerate((ann, bob, cleo))]
    await ann.group("Family", bob, cleo)
    await anns.chat("Family")
    await anns.say("Shall we talk?")
    await cleos.chat("Family")
    await cleos.shows("Shall we talk?", "article")
    await anns.click("Voice call")
    await bobs.shows("Ann started a call", ".incoming")
    await bobs.click("Answer")
    await cleos.click("Ignore")
    await sounds(cleos, "")
    await cleos.shows("In the call: Ann and Bob", ".call-banner")
    await inspect(cleos, "banner")
    await cleos.click("Join call")
    await connected(cleos, 2)
    await cleos.click("Turn camera on")
    for page, heard, seen in ((anns, [1, 2], [2]), (bobs, [0, 2], [2]), (cleos, [0, 1], [])):
        await plays(page, heard, seen)
    await inspect(anns, "group")

    await bobs.click("Share screen")
    await bobs.shows("You're sharing your screen.")
    await anns.shows("Bob is sharing their screen")
    await anns.until("the screen is shown", "fake.screens().length === 1")
    # The row of people below the screen scrolls sideways, which `inspect` would report.
    await anns.photograph("shared-screen")
    await bobs.click("Stop sharing")
    await anns.has(".call-tile.shared", False)

    await cleos.click("Hang up")
    await cleos.has(".call-banner")
    await open_chat(cleos, ann)
    await cleos.click("Voice call")
    await anns.shows("Answering ends your current call.", ".incoming")
    await sounds(anns, "waiting")
    await inspect(anns, "second-call")
    await anns.click("Answer")
    await anns.shows("Cleo", ".call-screen h2")
    await plays(anns, [2])
    await bobs.shows("Waiting for others…", ".call-screen")


@pytest.mark.slow
async def test_missing_denied_and_chosen_devices(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await device(ann), await device(bob, language="ar")
    await open_chat(anns, bob)
    await anns.run("""window.capture = navigator.mediaDevices.getUserMedia;
      navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', 'NotFoundError')), 0""")
    await anns.click("Voice call")
    await anns.shows("No microphone was found.", ".toast")
    await anns.run("navigator.mediaDevices.getUserMedia = capture, 0")

    await permit(anns, "denied", "camera")
    await permit(bobs, "denied", "microphone")
    await anns.click("Video call")
    await anns.shows("Can't use the camera.", ".call-problem")
    await anns.has(".toast", False)
    await bobs.click("رد")
    await bobs.shows("تعذّر استخدام الميكروفون.", ".incoming")
    await inspect(bobs, "denied-arabic")
    await permit(bobs, "granted", "microphone")
    await bobs.click("دون فيديو")
    await connected(bobs)
    await inspect(bobs, "call-arabic")
    await anns.click("Call settings")
    await anns.pick("Microphone", "Fake Audio Input 2")
    await anns.until("it is kept", "JSON.parse(localStorage.getItem('martlet calls'))?.microphone_id")
    await anns.pick("Speaker", "Fake Audio Output 2")
    await anns.until("it is used", "document.querySelector('#app > audio').sinkId.length > 8")
    await anns.has("[role=switch]", False)
    await inspect(anns, "call-settings")
    await bobs.back()
    await bobs.has(".call-bar")
    await inspect(bobs, "minimised-arabic")


async def test_the_service_worker_shows_and_withdraws_a_ring(stage):
    [bob] = await stage.users("Bob")
    page = await device(bob, language="de")
    registrations = asyncio.Queue()

    def on_event(method, parameters):
        if method == "ServiceWorker.workerRegistrationUpdated":
            for registration in parameters["registrations"]:
                registrations.put_nowait(registration["registrationId"])

    stage.browser.handlers[page.session] = on_event
    await page.until("the catalogue is cached", "caches.match('/language-de.json').then(Boolean)")
    await page.call("ServiceWorker.enable")
    worker = {"origin": stage.origin, "registrationId": await registrations.get()}

    async def push(call_id, state):
        payload = {"type": "call", "conversation_id": "c", "call_id": call_id, "video": True, "state": state}
        data = json.dumps(payload | {"title": "Ann", "body": "The server's words"})
        await page.call("ServiceWorker.deliverPushMessage", **worker, data=data)

    await push("first", "ringing")
    await notifies(page, ["Ann", "Videoanruf"])
    await push("first", "missed")
    await notifies(page, ["Ann", "Verpasster Anruf"])
    await push("second", "ringing")
    await notifies(page, ["Ann", "Videoanruf"])
    await push("second", "elsewhere")
    await notifies(page, ["Ann", "Angenommen oder abgelehnt"])
    await notifies(page)


@pytest.mark.slow
async def test_a_full_call_without_encryption_and_an_insecure_page(plain_stage):
    stage = plain_stage
    ann, *others = await stage.users("Ann", "Bob", "Cleo", "Dev", "Eli", "Fay", "Gus", "Hana", "Ivo")
    group = await ann.group("Choir", *others)
    anns = await device(ann, 0, "Choir")
    async with contextlib.AsyncExitStack() as stack:
        join = {"type": "call_join", "conversation_id": group, "call_id": "choir", "video": False, "hello": "{}"}
        for user in others:
            client = await stack.enter_async_context(Client(stage.cluster, user.id, 1))
            await client.ask(join | {"session_id": user.id})
        await anns.shows("Hide my IP address", ".incoming")
        await anns.click("Answer")
        await anns.shows("This call is full. Up to 8 people can take part.", ".incoming")
        await inspect(anns, "full")
        await client.ask({"type": "call_leave"})
        await anns.click("Answer")
        await anns.until("there are eight tiles", "document.querySelectorAll('.call-tile').length === 8")
        await anns.has(".call-lock", False)
        await inspect(anns, "eight")
        await anns.click("Hang up")

    stage.origin = stage.origin.replace("127.0.0.1", INSECURE_HOST)
    insecure = await ann.open()
    await open_chat(insecure, others[0])
    await insecure.click("Voice call")
    await insecure.shows("Calls need an HTTPS connection.", ".toast")


@pytest.mark.slow
async def test_a_connection_that_cannot_be_made_is_explained(plain_stage):
    ann, bob = await plain_stage.users("Ann", "Bob")
    anns, bobs = await device(ann, 0), await device(bob, 1)
    await anns.click("Settings")
    await anns.tap("summary", "Privacy")
    await anns.switch("Hide my IP address")
    await anns.click("Back")
    await open_chat(anns, bob)
    await anns.click("Voice call")
    await bobs.click("Answer")
    await anns.until("it says why", "document.querySelector('.call-problem')?.innerText.includes('firewall')", 60)
    await anns.has('.call-tile[aria-label="Bob, Not connected"]')
    await inspect(anns, "not-connected")


async def test_a_server_without_calls_has_no_buttons(start_cluster, browser):
    stage = Stage(await start_cluster(partitions=1, config={"calls.enabled": False}), browser, lean=True)
    ann, bob = await stage.users("Ann", "Bob")
    await bob.send(ann, "Hello")
    page = await ann.open("Bob")
    await page.has('.composer input[type=file]')
    await page.has('[aria-label="Voice call"], [aria-label="Video call"]', False)
    await stage.close()
