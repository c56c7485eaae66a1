"""Notes, locations, contact cards, stickers, the share target and the app's badge, in the web chat."""

import base64
import io
import json
import zipfile

from checks import poll
from encrypted_clients import MARKER, files_with
from page_steps import LOCK, send_picture, shows_picture
from page_users import PHONE, Page, Stage, User, picture

VCARDS = "".join(
    f"BEGIN:VCARD\r\nVERSION:3.0\r\nFN:{name}\r\nTEL:+49 30 1234\r\nTEL:555 01\r\nNOTE:private\r\nEND:VCARD\r\n"
    for name in ["Taxi", f"Doctor {MARKER}"]
)
STICKERS = "[...document.querySelectorAll('{} .sticker img')].map((e) => e.naturalWidth).join()"
WHATSAPP = "31/12/2023, 22:00 - Ann: Hello\n31/12/2023, 22:01 - Bob: Hi\n"
RECORD_BADGE = "navigator.setAppBadge = async (count) => void (globalThis.badge = count); 0"


def file(name: str, text: str) -> str:
    return f"new File([{json.dumps(text)}], {json.dumps(name)})"


async def attach(page: Page, item: str) -> None:
    await page.click("Attach")
    await page.tap("[role=menuitem]", item)


async def choose_files(page: Page, *files: str) -> None:
    await page.has("dialog input[type=file]")
    await page.run(f"""(async () => {{
      const data = new DataTransfer(), input = document.querySelector('dialog input[type=file]');
      for (const file of await Promise.all([{", ".join(files)}])) data.items.add(file);
      input.files = data.files;
      input.dispatchEvent(new Event('change'));
    }})()""")


async def shows_stickers(page: Page, where: str, *widths: int) -> None:
    wanted = ",".join(map(str, widths))
    await page.until(f"{where} has the stickers {wanted}", f"{STICKERS.format(where)} === '{wanted}'")


async def open_notes(page: Page) -> None:
    await page.click("New chat")
    await page.tap(".side .row.action", "Notes to myself")
    await page.shows("Only you", ".about-talk")


async def second_device(user: User, first: Page, chat: str) -> Page:
    await first.click("Settings")
    await first.tap("summary", "End-to-end encryption")
    await first.click("Show recovery code")
    code = await first.until("the recovery code", "document.querySelector('.secret')?.textContent")
    await first.go(f"{user.stage.origin}/?again#token={user.stage.cluster.token(user.id)}")
    second = await user.open(chat, dark=True, lean=True, **PHONE)
    await second.tap(".security-banner button", "Unlock")
    await second.fill("Recovery code", code)
    await second.tap("dialog button[type=submit]")
    await second.has("dialog", False)
    return second


async def exported(page: Page) -> zipfile.ZipFile:
    await page.run("""(() => {
      const create = URL.createObjectURL;
      URL.createObjectURL = (blob) => create(window.saved = blob);
      HTMLAnchorElement.prototype.click = () => window.archive = saved;
    })()""")
    await page.info()
    await page.click("Export chat")
    read = """window.archive && new Promise((done) => Object.assign(new FileReader(), {
      onload: ({ target }) => done(target.result.split(',')[1]) }).readAsDataURL(archive))"""
    return zipfile.ZipFile(io.BytesIO(base64.b64decode(await page.until("the export is saved", read))))


async def share(page: Page, origin: str, *files: str, **fields: str) -> None:
    """Posts the form that the manifest describes, as a browser does for another app."""
    target = await page.run("fetch('/martlet.webmanifest').then((r) => r.json()).then((each) => each.share_target)")
    # The page's own policy forbids forms.
    await page.go("data:text/html,<body>")
    await page.run(f"""(async () => {{
      const target = {json.dumps(target)}, {{ method, enctype, params }} = target, data = new DataTransfer();
      const action = new URL(target.action, {json.dumps(origin + "/")});
      const form = Object.assign(document.createElement('form'), {{ action, method, enctype }});
      document.body.append(form);
      const add = (kind, fields) => form.append(Object.assign(document.createElement(kind), fields));
      for (const [name, value] of {json.dumps(list(fields.items()))}) add('textarea', {{ name: params[name], value }});
      for (const file of await Promise.all([{", ".join(files)}])) data.items.add(file);
      add('input', {{ type: 'file', multiple: true, name: params.files[0].name, files: data.files }});
      setTimeout(() => form.submit());
    }})()""")

    async def has_arrived() -> bool:
        return (await page.call("Target.getTargetInfo"))["targetInfo"]["url"].startswith(origin)

    await poll("the share opens the page", 30, has_arrived)


async def send_location(anns: Page, bobs: Page) -> None:
    permission = {"permission": {"name": "geolocation"}, "browserContextId": anns.context}
    await anns.browser.call("Browser.setPermission", setting="denied", **permission)
    await attach(anns, "Location")
    await anns.shows("isn't allowed to use your location", "dialog .error")
    await anns.photograph("location-denied")
    await anns.browser.call("Browser.setPermission", setting="granted", **permission)
    await anns.call("Emulation.setGeolocationOverride")
    await anns.click("Try again")
    await anns.shows("couldn't be found", "dialog .error")
    await anns.call("Emulation.setGeolocationOverride", latitude=52.516275, longitude=-13.377704, accuracy=11.5)
    await anns.shows("Accurate to 12 m", "dialog")
    await anns.fill("Name of the place (optional)", f"Gate {MARKER}")
    await anns.photograph("location-send")
    await anns.click("Send")
    await bobs.shows("-13.37770", ".kind-location")
    await bobs.has('.maps a[href^="https://www.openstreetmap.org/?mlat=52.516"]')


async def send_contacts(anns: Page, bobs: Page, cleo: User) -> None:
    await attach(anns, "Contact")
    await choose_files(anns, file("people.vcf", "name,phone"))
    await anns.shows("This file has no contacts", "dialog .error")
    await anns.photograph("contact-start")
    await choose_files(anns, file("people.vcf", VCARDS))
    await anns.shows("Taxi", "dialog")
    await anns.photograph("contact-book")
    await anns.tap("dialog .row", "Doctor")
    await anns.fill("E-mail addresses, one per line", "nobody")
    await anns.click("Send")
    await anns.shows("isn't an e-mail address", "dialog .error")
    await anns.photograph("contact-form")
    await anns.fill("E-mail addresses, one per line", "doctor@example.org")
    await anns.click("Send")
    await bobs.has('.kind-contact a[href="tel:+49301234"]')
    await attach(anns, "Contact")
    await anns.shows("Enter a phone number", "dialog")
    await anns.fill("Search", cleo.name)
    await anns.tap("dialog li .row", cleo.name)
    await anns.click("Send")
    await bobs.shows(f"Message {cleo.name}", ".kind-contact")


async def test_cards_and_stickers_reach_a_group_and_a_second_device(stage: Stage) -> None:
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    anns, bobs = await ann.open(lean=True), await bob.open(**PHONE)
    await open_notes(anns)
    await anns.say(f"Note {MARKER}")
    await anns.has(LOCK)
    await ann.group("Family", bob)
    await anns.chat("Family")
    await anns.info()
    await anns.switch("End-to-end encryption")
    await anns.click("Turn on")
    await anns.has(LOCK)
    await anns.click("Close")
    await bobs.chat("Family")
    await bobs.run("""window.bodies = '';
      window.fetch = ((plain) => (url, options) => (bodies += url + options?.body, plain(url, options)))(fetch); 0""")

    await send_location(anns, bobs)
    await send_contacts(anns, bobs, cleo)

    await send_picture(bobs, 1024, "A picture")
    await shows_picture(anns, 1024)
    for _ in range(2):
        await anns.menu("A picture")
        await anns.tap("[role=menuitem]", "Save as sticker")
        await anns.shows("Saved to your stickers", ".toast")
        await anns.click("Dismiss")
    await attach(anns, "Sticker")
    # Small animations keep their bytes, so the marker would be found.
    gif = "Uint8Array.from(atob('R0lGODlhAQABAIAAAP8AAAAAACwAAAAAAQABAAACAkQBADs='), (c) => c.charCodeAt(0))"
    gif = f"new File([{gif}, '{MARKER}'], 'a.gif', {{ type: 'image/gif' }})"
    await choose_files(anns, file("broken.png", "no picture"), gif)
    await anns.shows("broken.png: This file isn't a photo", "dialog .error")
    await shows_stickers(anns, "dialog", 1, 512)
    offsets = await anns.run("[...document.querySelectorAll('dialog .sticker img')].map((e) => e.offsetLeft)")
    assert offsets == [0, 0], "no sticker is cut off"
    await anns.photograph("stickers")
    await anns.tap("dialog .stickers button")
    await shows_stickers(bobs, "article", 512)
    await bobs.photograph("cards-phone")
    await anns.shows("You: Sticker", ".side")
    await anns.photograph("cards-desktop")

    assert cleo.id not in await bobs.run("bodies"), "the server does not learn whom a card names"
    assert [url for url in bobs.requested.values() if "openstreetmap" in url] == []
    await bobs.click("Message Cleo")
    await bobs.shows("Cleo", ".about-talk")

    second = await second_device(ann, anns, "Notes to myself")
    await second.shows(f"Note {MARKER}", "article")
    await second.photograph("notes")
    await second.back()
    for page in [anns, second]:
        await page.chat("Family")
        await page.shows(f"Gate {MARKER}", ".kind-location")
        await page.shows("555 01", ".kind-contact")
        await shows_stickers(page, "article", 512)
        await attach(page, "Sticker")
        await shows_stickers(page, "dialog", 1, 512)
    await second.click("Remove")
    await second.photograph("stickers-remove")
    await second.click("Remove sticker")
    await shows_stickers(anns, "dialog", 512)
    await anns.click("Close")
    rows = (await ann.call("GET", "/conversations"))["conversations"]
    assert [(row["unread_count"], row["encrypted"]) for row in rows if row.get("peer_id") == ann.id] == [(0, True)]

    await anns.fill("Search", MARKER)
    for text in ["Gate ", "Doctor ", "Note "]:
        await anns.shows(text + MARKER, ".side .hit")
    archive = await exported(anns)
    chat = archive.read("chat.html").decode()
    assert all(text in chat for text in ["Accurate to 12 m", "openstreetmap.org", "tel:55501", "Cleo", ".webp"])
    (card,) = (archive.read(name).decode() for name in archive.namelist() if name.endswith(".vcf"))
    assert "EMAIL:doctor@example.org" in card and "private" not in card
    assert files_with(MARKER, stage.cluster.directory) == []


async def test_a_share_without_a_worker_is_explained(stage: Stage) -> None:
    page = await stage.open("/logo.svg")
    await share(page, stage.origin, "new File([new Uint8Array(3e6)], 'large')", text=MARKER)
    await page.shows("went to the server, which discarded it")
    assert files_with(MARKER, stage.cluster.directory) == []


async def test_a_share_stays_on_the_device_until_it_is_confirmed(stage: Stage) -> None:
    (dan,) = await stage.users("Dan")
    page = await stage.open("/", **PHONE)
    await page.run("navigator.serviceWorker.ready.then(() => 0)")

    files = [picture(300, 200), file("plan.txt", MARKER)]
    await share(page, stage.origin, *files, title="screen.png", text=f"See {MARKER}")
    await page.shows("Sign in to send what you shared")
    await page.fill("Your name", "Eve")
    await page.click("Start chatting")
    await page.shows("plan.txt", "dialog footer")
    await page.photograph("share")
    await page.tap("dialog .row", "Notes to myself")
    await page.shows("Send 2 files", "dialog")
    await page.photograph("share-confirm")
    assert await page.run("articles().length") == 0
    await page.click("Send")
    await page.tick(f"See {MARKER}", "sent")
    await page.has(LOCK)
    await page.until("the file is sent", "articles().length === 2 && articles().every((e) => e.dataset.id)")
    assert await page.run("caches.open('martlet shares').then((cache) => cache.keys())") == []

    await share(page, stage.origin, title="Soup", url="https://example.org/soup")
    await page.shows("Soup", "dialog footer")
    await page.fill("Search", dan.name)
    await page.tap("dialog .row", dan.name)
    await page.until("the link is a draft", r"find('textbox', 'Message')?.value === 'Soup\nhttps://example.org/soup'")
    assert (await dan.call("GET", "/conversations"))["conversations"] == []

    await share(page, stage.origin, file("Taxi.vcf", VCARDS))
    await page.tap("dialog .row", "Notes to myself")
    await page.tap("dialog .row", "Taxi")
    await page.click("Send")
    await page.shows("Taxi", ".kind-contact")

    await share(page, stage.origin, file("WhatsApp Chat with Bob.txt", WHATSAPP))
    await page.click("Send as file")
    await page.shows("WhatsApp Chat with Bob.txt", "dialog footer")
    await share(page, stage.origin)
    await page.shows("didn't share anything", ".toast")
    assert files_with(MARKER, stage.cluster.directory) == []


async def test_plain_notes_are_encrypted_before_they_hold_a_sticker(stage: Stage) -> None:
    hal, ida = await stage.users("Hal", "Ida")
    await hal.send(hal, "A plain note")
    chat = (await ida.send(hal, "Hello"))["conversation_id"]
    page = await hal.open("Ida", lean=True)
    await attach(page, "Sticker")
    await page.shows("No stickers yet", "dialog")
    await choose_files(page, picture(300, 200))
    await page.shows("Encrypt your notes?", "dialog")
    await page.click("Turn on")
    await shows_stickers(page, "dialog", 300)
    await page.tap("dialog .stickers button")
    sent = await ida.sees(f"/conversations/{chat}/messages?order=asc", lambda found: len(found["messages"]) == 2)
    assert (sent["messages"][1]["message_type"], sent["messages"][1]["extras"]) == ("image", {"sticker": {}})
    await page.menu("")
    await page.tap("[role=menuitem]", "Forward")
    await page.tap("dialog .row", "Notes to myself")
    await page.click("Send")
    await page.has(LOCK)
    await shows_stickers(page, "article", 300, 300)
    await attach(page, "Sticker")
    await shows_stickers(page, "dialog", 300)


async def test_the_icon_shows_the_unread_count(stage: Stage) -> None:
    fay, gus = await stage.users("Fay", "Gus")
    page = await fay.open()
    await page.run(RECORD_BADGE)
    await gus.send(fay, "One")
    await fay.send(fay, "A note")
    await gus.send(fay, json.dumps({"latitude": 1, "longitude": 2, "name": "Pier"}), message_type="location")
    await gus.send(fay, json.dumps({"latitude": 100}), message_type="location")
    await page.until("the notes do not count", "window.badge === 3")
    await page.chat("Gus")
    await page.until("reading clears the count", "window.badge === 0")
    await page.shows("Pier", ".place")
    assert await page.run("[articles().length, document.querySelectorAll('.place').length]") == [3, 1]

    await page.run("navigator.serviceWorker.ready.then(() => 0)")
    targets = (await stage.browser.call("Target.getTargets", filter=[{"type": "service_worker"}]))["targetInfos"]
    worker = next(each["targetId"] for each in targets if each["browserContextId"] == page.context)
    session = (await stage.browser.call("Target.attachToTarget", targetId=worker, flatten=True))["sessionId"]
    push = "PushEvent.prototype.waitUntil = () => {}; dispatchEvent(new PushEvent('push', { data: %s })); badge"
    await stage.browser.call("Runtime.evaluate", session, expression=RECORD_BADGE)
    for payload, count in [({"type": "clear", "badge": 7}, 7), ({"type": "clear", "badge": -1}, 7)]:
        script = push % json.dumps(json.dumps(payload))
        answer = await stage.browser.call("Runtime.evaluate", session, expression=script)
        assert answer["result"].get("value") == count
