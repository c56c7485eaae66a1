"""Encrypted history in the web chat: the list on a new device, search, notifications and videos."""

import json
import os
import pathlib

import pytest

from checks import poll
from encrypted_clients import Clients, urls
from javascript import Program
from notifications import notifications
from page_users import PHONE

pytestmark = pytest.mark.cluster(config={"encryption.default": True})

SECRET = "document.querySelector('.secret')?.textContent"
# A WAV file of 24 MB and 250 seconds. Unlike a video, it needs no encoder, and a <video> element plays it.
RECORDING = """(() => {
  const size = 24_000_000, text = (letters) => new TextEncoder().encode(letters);
  const format = [new Uint32Array([16]), new Uint16Array([1, 1]), new Uint32Array([48_000, 96_000, 16 << 16 | 2])];
  const header = [text('RIFF'), new Uint32Array([size + 36]), text('WAVEfmt '), ...format, text('data')];
  return new File([...header, new Uint32Array([size]), new Uint8Array(size)], 'long.wav', { type: 'audio/wav' });
})()"""
# Runs `work` on the object store of a database, and resolves to the result of its request.
STORED = """((name, work) => new Promise((resolve) => indexedDB.open(name).onsuccess = ({ target: { result } }) => {
  const transaction = result.transaction(result.objectStoreNames[0], 'readwrite');
  const request = work(transaction.objectStore(result.objectStoreNames[0]));
  transaction.oncomplete = () => resolve(request.result);
  result.close();
}))"""


async def photograph(page, name):
    if folder := os.environ.get("MARTLET_TEST_PICTURES"):
        for size, width, is_phone in [("desktop", 1200, False), ("phone", PHONE["width"], True)]:
            metrics = {"width": width, "height": PHONE["height"], "deviceScaleFactor": 1, "mobile": is_phone}
            await page.call("Emulation.setDeviceMetricsOverride", **metrics)
            await page.picture(pathlib.Path(folder, f"{name}-{size}.png"))


async def test_the_list_and_search_on_a_new_device(stage):
    ann, bob = await stage.users("Ann", "Bob")
    group = await ann.group("Club", bob)
    anns, bobs = await ann.open(lean=True), await bob.open(lean=True)
    await anns.chat("Club")
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Crème brûlée tonight")
    await bobs.shows("Ann", ".preview")
    await bobs.tap(".account-banner button", "Save your recovery code")
    code = await bobs.until("the recovery code", SECRET)

    second = await bob.open(**PHONE)
    await second.has(".row .badge")
    await second.chat("Club")
    await second.shows("Encrypted messages", ".notice")
    await second.has(".row .badge", False)
    await second.go(f"{stage.origin}/?again#token={stage.cluster.token(bob.id)}")
    await second.shows("Encrypted message", ".preview")
    await second.has(".row .badge", False)
    assert (await bob.call("GET", f"/conversations/{group}"))["unread_count"] == 1, "nothing was reported as read"

    await second.tap(".side button", "Unlock")
    await second.fill("Recovery code", code)
    await second.tap("dialog button[type=submit]")
    await second.until("the row has the sender", r"/Ann.?: Crème/.test(document.querySelector('.preview').textContent)")
    await second.has("dialog", False)
    await photograph(second, "list")
    await second.fill("Search", "creme brul")
    await second.shows("Crème brûlée", ".hit")
    await photograph(second, "search")
    await second.tap(".hit")
    await bob.sees(f"/conversations/{group}", lambda row: row["unread_count"] == 0)

    await second.call("Network.setBlockedURLs", urls=["*/v1/users/query"])
    await second.go(f"{stage.origin}/?offline#token={stage.cluster.token(bob.id)}")
    await second.shows("Crème", ".preview")
    assert "Ann" in await second.run("document.querySelector('.preview').textContent")


@pytest.mark.full_browser
async def test_the_worker_decrypts_a_push_and_stores_nothing(stage):
    page = await stage.open("/", **PHONE)
    await stage.browser.call(
        "Browser.grantPermissions", permissions=["notifications"], origin=stage.origin, browserContextId=page.context
    )
    await page.fill("Your name", "Bob")
    await page.press("Enter")
    await page.click("Settings")
    await page.tap("summary", "Notifications")
    await page.switch("Notify me of new messages")
    await page.until("the worker can decrypt", "navigator.serviceWorker.controller?.scriptURL.endsWith('?decrypts')")
    await page.run("[...document.querySelectorAll('details[open] [role=switch]')].at(-1).scrollIntoView()")
    await photograph(page, "notifications")
    session = await page.run(f"{STORED}('martlet chat', (store) => store.get('session'))")
    keys = f"{STORED}('martlet chat keys {session['user_id']}', (store) => store.getAll()).then(JSON.stringify)"
    workers, handler = [], stage.browser.handlers[page.session]

    def on_event(method, event):
        workers.extend(event.get("registrations", []))
        handler(method, event)

    stage.browser.handlers[page.session] = on_event
    await page.call("ServiceWorker.enable")

    async with Program() as program:
        js = await Clients(program, urls(stage.cluster)).start()
        await js.open("ann", name="Ann", store=None)
        await js.run(f"ann.groups.create('Club', ['{session['user_id']}']).then((group) => globalThis.g = group)")
        await js.until("ann.encrypt(g).then(() => ann.send(g, 'First')).then(() => true, () => false)")
        await page.go(stage.origin + "/?list")
        await page.shows("First", ".preview")
        await page.go(stage.origin + "/v1/server")

        async def notified(sending):
            sent = await js.run(sending)
            sent = {name: sent[name] for name in ["conversation_id", "message_id"]}
            data = json.dumps({"type": "message", "title": "Ann", "body": "Forged", **sent})
            target = {"origin": stage.origin, "registrationId": workers[0]["registrationId"]}
            await page.call("ServiceWorker.deliverPushMessage", **target, data=data)

            async def shown():
                found = await notifications(page, "data", "title", "body")
                return [texts for data, *texts in found if data.get("message_id") == sent["message_id"]]

            return (await poll("a notification is shown", 30, shown))[0]

        before = await page.run(keys)
        await notifications(page)
        assert await notified("ann.send(g, 'Dinner at *eight*')") == ["Club", "Ann: Dinner at eight"]
        assert await notified("ann.send(g, 'Secret', { expires_in_ms: 600_000 })") == ["Ann", "New message"]
        session["until"] = 0
        await page.run(f"{STORED}('martlet chat', (store) => store.put({json.dumps(session)}, 'session'))")
        after_a_commit = "ann.groups.invite(g).then(() => ann.send(g, { text: 'Here' }, { message_type: 'location' }))"
        assert await notified(after_a_commit) == ["Club", "Ann: Location: Here"]
        assert await page.run(keys) == before
        assert await page.run(f"{STORED}('martlet chat', (store) => store.get('session'))") == session

        await page.go(stage.origin + "/?again")
        await page.chat("Club")
        await page.shows("Dinner at eight", "article")
        await page.fill("Message", "Still signed in")
        await page.click("Send")
        await js.received("ann", "Still signed in")
        await page.back()
        await page.click("Settings")
        await page.tap("summary", "Notifications")
        await page.switch("Show the message's text")
        await page.until("the setting is stored", "localStorage['martlet notify text'] === 'off'")
        await page.go(stage.origin + "/v1/server")
        assert await notified("ann.send(g, 'Hidden')") == ["Ann", "New message"]
        await page.go(stage.origin + "/?last")


async def test_a_video_plays_and_seeks_without_the_whole_file(stage):
    [bob] = await stage.users("Bob")
    page = await bob.open(**PHONE)
    async with Program() as program:
        js = await Clients(program, urls(stage.cluster)).start()
        await js.open("ann", name="Ann", store=None)
        await js.until(f"ann.encrypt('{bob.id}').then(() => true, () => false)")
        options = f"{{ message_type: 'video', files: [{RECORDING}] }}"
        await js.run(f"ann.send('{bob.id}', {{ width: 320, height: 180 }}, {options}).then(() => 0)", 90)
    await page.chat("Ann")
    await page.until("the worker serves the page", "!!navigator.serviceWorker.controller")
    # Only the first and the last chunks arrive, and a whole download only when the test says so.
    await page.run("""void (window.realFetch = fetch, window.fetch = async (url, options) => {
      const first = Number(/\\d+/.exec(options?.headers?.range)?.[0]);
      if (first > 5e6 && first < 20e6) return new Promise(() => {});
      if (first >= 0 && window.breaks) return new Response('', { status: 500 });
      if (!(first >= 0) && /media.*\\?/.test(url)) await new Promise((resolve) => window.release = resolve);
      return realFetch(url, options);
    })""")
    video = "document.querySelector('.viewer video')"
    await page.click("Play the video")
    await page.until("it can be played", f"{video}?.readyState >= 2 && {video}.src.includes('/stream/')")
    await page.run(f"{video}.currentTime = 240")
    await page.until("it has jumped", f"!{video}.seeking && {video}.readyState >= 2 && {video}.currentTime >= 240")
    await photograph(page, "video")
    await page.press("Escape")
    await page.has(".viewer", False)

    await page.run("window.breaks = true")
    await page.click("Play the video")
    await page.until("the whole file is requested", "!!window.release")
    await page.has(".viewer progress")
    await photograph(page, "video-progress")
    await page.run("release()")
    await page.until("it plays after the download", f"{video}.readyState >= 2 && {video}.src.startsWith('blob:')")
