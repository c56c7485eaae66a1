"""On a phone, in an encrypted chat: what counts as read, what another chat keeps, and what notifications show."""

import json

import pytest

from checks import poll
from encrypted_clients import Clients, urls
from javascript import Program
from notifications import notifications
from page_steps import sign_up
from page_users import PHONE, Stage, picture
from push import configure
from test_history_page import STORED
from web_push import SUBSCRIPTION, Payloads

pytestmark = pytest.mark.cluster(nodes=1, config={"encryption.default": True, "limits.send_burst": 1_000})

FEED = "document.querySelector('[role=feed]')"
IN_VIEW = f"""articles().filter((each) => {{
  const view = {FEED}.getBoundingClientRect(), {{ top, bottom }} = each.getBoundingClientRect();
  return bottom > view.top && top < view.bottom - 16;
}}).map((each) => each.querySelector('.text').firstChild.textContent)"""
HIDE = """Object.defineProperty(document, 'hidden', { value: %s, configurable: true });
document.dispatchEvent(new Event('visibilitychange'))"""
HOLD_REQUESTS = """{
  const send = fetch, held = new Promise((done) => window.release = done);
  window.fetch = (url, options) => /%s/.test(url) ? held.then(() => send(url, options)) : send(url, options);
}"""
# Two minutes of silence as a WAV file.
SEND_VOICE = """(() => {
  const size = 960_000, words = (...values) => new Uint32Array(values);
  const format = words(16, 0x10001, 8_000, 8_000, 0x80001), samples = new Uint8Array(size).fill(128);
  const parts = ['RIFF', words(size + 36), 'WAVEfmt ', format, 'data', words(size), samples];
  const files = [new File(parts, 'voice.wav', { type: 'audio/wav' })];
  return ann.send(g, { duration: 120 }, { message_type: 'audio', files }).then((sent) => void (globalThis.m = sent));
})()"""


class Club:
    """A group of Ann, who uses the SDK, and Bob, who has the page."""

    def __init__(self, stage, js, page):
        self.stage, self.js, self.page = stage, js, page

    async def start(self):
        await sign_up(self.page, "Bob")
        session = await self.page.run(f"{STORED}('martlet chat', (store) => store.get('session'))")
        self.bob, self.token = session["user_id"], session["token"]
        await self.js.open("ann", name="Ann", store=None)
        self.id = await self.js.run(
            f"ann.groups.create('Club', ['{self.bob}']).then((made) => (globalThis.g = made).group_id)"
        )
        await self.js.until("ann.encrypt(g).then(() => ann.send(g, 'Hello')).then(() => true, () => false)")
        await self.page.chat("Club")
        await self.page.shows("Hello", "article")
        await self.has_unread(0)

    async def send(self, text):
        await self.js.run(f"ann.send(g, '{text}').then((sent) => void (globalThis.m = sent))")

    async def burst(self, word):
        await self.js.run(
            f"Promise.all(Array.from({{ length: 40 }}, (_, at) => ann.send(g, '{word} ' + at))).then(() => 0)"
        )

    async def has_unread(self, count, word=None):
        """With `word`, less the messages in view that begin with it."""

        async def probe():
            seen = sum(text.startswith(word) for text in await self.page.run(IN_VIEW)) if word else 0
            row = await self.stage.cluster.rest(1, "GET", f"/v1/conversations/{self.id}", token=self.token)
            assert row.json.get("unread_count") == count - seen, row
            return True

        await poll(f"{count} are unread", 30, probe)

    async def stays_at(self, word):
        """The view has the start of a burst, and only that is read. Then goes to the end."""
        await self.page.until("the first unread message shows", f"{IN_VIEW}.includes('{word} 0')")
        await self.page.has(".newest .badge")
        await self.has_unread(40, word)
        await self.page.photograph(f"reading-{word}")
        await self.page.click("Newest message")
        await self.has_unread(0)

    async def allow_notifications(self):
        profile = {"origin": self.stage.origin, "browserContextId": self.page.context}
        await self.stage.browser.call("Browser.grantPermissions", permissions=["notifications"], **profile)
        await self.page.click("Back")
        await self.page.click("Settings")
        await self.page.tap("summary", "Notifications")
        await self.page.switch("Notify me of new messages")
        await self.page.until(
            "the worker decrypts", "navigator.serviceWorker.controller?.scriptURL.endsWith('?decrypts')"
        )
        await self.notifies()

    async def notifies(self, *bodies):
        async def probe():
            assert await notifications(self.page, "body") == [[body] for body in bodies]
            return True

        await poll(f"the notifications are {bodies}", 30, probe)


@pytest.fixture
async def club(cluster, browser):
    stage = Stage(cluster, browser)
    async with Program() as program:
        club = Club(stage, await Clients(program, urls(cluster)).start(), await stage.open("/", **PHONE))
        await club.start()
        yield club
    await stage.close()


async def test_a_locked_phone_reads_nothing_and_another_chat_loses_nothing(club):
    page = club.page
    await page.run(HIDE % "true")
    await club.burst("Locked")
    await page.until("all are counted", "document.title.startsWith('(40)')")
    await page.run(HIDE % "false")
    await page.shows("Locked 0", ".divider + article")
    await club.stays_at("Locked")

    await page.fill("Message", "Mine")
    await page.click("Send")
    await page.tick("Mine", "delivered")
    await club.js.run(SEND_VOICE)
    await page.call("Runtime.evaluate", expression="0", userGesture=True)
    await page.click("Play")
    await page.until("it plays", "(window.voice = document.querySelector('audio')).currentTime > 0")
    await page.fill("Message", "A draft")
    await page.menu("Mine")
    await page.tap("[role=menuitem]", "Edit")
    await page.shows("Edit message", ".composer")
    await page.fill("Message", "Mine, changed")
    await page.run(f"{FEED}.scrollTop = 500; {FEED}.dispatchEvent(new Event('scroll'))")
    await page.has(".newest")
    place = await page.run(IN_VIEW)
    await page.click("Back")
    await page.shows("Ann", ".voice-bar")
    await page.run(f"location.hash = '@{club.bob}'")
    await page.shows("Notes to myself", ".about-talk")
    position = await page.run("voice.currentTime")
    await page.until("it plays on", f"voice.currentTime > {position} && !voice.paused")
    await page.photograph_sizes("voice-bar")
    await page.back()
    await page.chat("Club")
    await page.until("the place is kept", f"{IN_VIEW}.join() === {json.dumps(','.join(place))}")
    assert await page.run("!voice.paused && !!voice.closest('article')")
    await page.click("Send")
    await page.shows("Mine, changed", "article")
    assert await page.run("find('textbox', 'Message').value") == "A draft"

    await page.click("Back")
    await page.click("Stop playing")
    assert await page.run("voice.paused")
    await page.chat("Club")
    await page.click("Newest message")
    await page.click("Play")
    assert await page.run("(window.voice = document.querySelector('audio')).currentTime") > position
    await club.js.run("ann.remove(m).then(() => 0)")
    await page.until("a deleted message is silent", "voice.paused && !document.querySelector('audio, .voice-bar')")


async def test_a_finished_upload_does_not_move_the_reader(club):
    page = club.page
    await page.run(HOLD_REQUESTS % "v1.media")
    await page.attach(picture(200, 120))
    await page.fill("Caption", "Photo")
    await page.click("Send")
    await page.has(".outbox", False)
    await club.burst("Reply")
    await page.until("all have arrived", "localStorage['martlet view'].includes('Reply 39')")
    assert (await page.run(IN_VIEW))[:2] == ["Photo", "Reply 0"]
    await page.run("release()")
    await page.until("the photo is sent", f"!{IN_VIEW}.includes('Photo') || !{IN_VIEW}.includes('Reply 0')")
    assert "Reply 0" in await page.run(IN_VIEW)
    await page.has(".newest .badge")


@pytest.mark.slow
async def test_a_covered_chat_and_a_catch_up_stay_at_the_first_unread_message(club):
    page = club.page
    for word, cover in [("Dialog", page.info), ("Screen", lambda: page.tap(".conversation [aria-label^=Search]"))]:
        await cover()
        await club.burst(word)
        await page.until("all are counted", "document.title.startsWith('(40)')")
        await page.back()
        await page.has("dialog", False)
        await club.stays_at(word)
    await page.call("Debugger.enable")
    await page.call("Debugger.pause")
    await club.burst("Late")
    await page.call("Debugger.disable")
    await page.until("all have arrived", "localStorage['martlet view'].includes('Late 39')")
    await club.stays_at("Late")


@pytest.mark.slow
async def test_neither_late_history_nor_a_reply_moves_the_reader(club):
    page = club.page
    await page.click("Back")
    await page.reload()
    await page.until("the list is there", "chats().length > 0")
    await club.burst("Early")
    await page.until("all have arrived", "localStorage['martlet view'].includes('\"text\":\"Early 39')")
    await page.run(HOLD_REQUESTS % "messages[?]")
    await page.chat("Club")
    await page.shows("Early 0", ".divider + article")
    assert "Early 0" in await page.run(IN_VIEW)
    await page.run(f"{FEED}.scrollTop += 200")
    place = await page.run(IN_VIEW)
    unread = 39 - int(place[-1].split()[1])
    await page.run("release()")
    await club.has_unread(unread)

    await page.fill("Message", "Mine")
    await page.click("Send")
    await page.tick("Mine", "delivered")
    assert await page.run(IN_VIEW) == place
    await page.shows(str(unread), ".newest .badge")
    await page.click("Newest message")
    await page.until("all are read", "!document.title.startsWith('(')")


@pytest.mark.slow
async def test_a_chat_whose_last_message_is_hidden_can_be_read(club):
    await club.page.click("Back")
    await club.send("Unwanted")
    path = f"/v1/messages/{await club.js.run('m.message_id')}?for=me"
    await club.page.shows("Unwanted", ".preview")
    assert (await club.stage.cluster.rest(1, "DELETE", path, token=club.token)).status < 300
    await club.page.until("it is hidden", "!document.body.innerText.includes('Unwanted')")
    await club.page.chat("Club")
    await club.has_unread(0)


@pytest.mark.slow
@pytest.mark.full_browser
async def test_the_page_corrects_its_notifications(club):
    await club.allow_notifications()
    await club.send("At six")
    await club.notifies("Ann: At six")
    await club.js.run("ann.edit(m, 'At seven').then(() => 0)")
    await club.notifies("Ann: At seven")
    await club.js.run("ann.remove(m).then(() => 0)")
    await club.notifies()


@pytest.fixture
async def providers(cluster, tmp_path):
    providers = Payloads(str(tmp_path))
    await providers.start()
    await configure(cluster, providers)
    yield providers
    providers.stop()


@pytest.mark.slow
@pytest.mark.full_browser
async def test_pushes_correct_the_notifications_of_a_closed_page(providers, club):
    page, stage, workers = club.page, club.stage, []
    await page.run(SUBSCRIPTION.replace("SUBSCRIPTION", json.dumps(providers.subscription())))
    await club.allow_notifications()
    await page.until("it is registered", "!!localStorage['martlet push']")
    await page.go(stage.origin + "/v1/server")
    stage.browser.handlers[page.session] = lambda _, event: workers.extend(event.get("registrations", []))
    await page.call("ServiceWorker.enable")

    async def relay(change):
        async def pushed():
            return workers and [each for each in providers.payloads if each.get("change") == change]

        data = json.dumps((await poll(f"a push with the change {change}", 30, pushed))[-1])
        target = {"origin": stage.origin, "registrationId": workers[0]["registrationId"]}
        await page.call("ServiceWorker.deliverPushMessage", **target, data=data)

    await club.send("At six")
    await relay(None)
    await club.notifies("Ann: At six")
    await club.js.run("ann.edit(m, 'At seven').then(() => ann.remove(m)).then(() => 0)")
    await relay("deleted")
    await club.notifies("This message was deleted.")
    assert all(each["body"] for each in providers.payloads)


@pytest.mark.slow
@pytest.mark.parametrize("jumps", [False, True])
async def test_more_than_a_page_arrives_while_a_chat_opens(club, jumps):
    page = club.page
    await page.click("Back")
    await page.reload()
    await page.until("the list is there", "chats().length > 0")
    await club.burst("Early")
    await page.until("all have arrived", "localStorage['martlet view'].includes('\"text\":\"Early 39')")
    await page.run(HOLD_REQUESTS % "messages[?]")
    await page.chat("Club")
    await club.burst("Late")
    if jumps:
        await page.click("Newest message")
    await page.run("release()")
    await page.until("the history has arrived", f"{FEED}.ariaBusy !== 'true'")
    await page.until("the place is right", f"{IN_VIEW}.includes('{'Late 39' if jumps else 'Early 0'}')")
