"""The web chat behind a TCP proxy that is slow, drops or is cut, in encrypted chats."""

import time

import pytest

from bad_line import BadLine
from checks import poll
from page_steps import create_group, shows_picture, shows_results, sign_up, start_chat
from page_users import PHONE, Page, Stage, picture

pytestmark = pytest.mark.stage(on="cluster_behind_line")

SIZE = 862_000
CONTENT = bytes(at % 251 for at in range(SIZE))
PDF = f"new File([Uint8Array.from({{ length: {SIZE} }}, (_, at) => at % 251)], 'plan.pdf')"
# It does not compress, so it is larger than what the line carries between two drops.
NOISE = """(() => {
  const canvas = new OffscreenCanvas(1100, 1000), image = new ImageData(1100, 1000);
  image.data.forEach((_, at) => image.data[at] = at % 4 === 3 ? 255 : Math.random() * 256);
  canvas.getContext('2d').putImageData(image, 0, 0);
  return canvas.convertToBlob({ type: 'image/jpeg' }).then((blob) => new File([blob], 'noise.jpg', blob));
})()"""
PERCENT = "document.querySelector('article [role=progressbar]')?.ariaValueNow"
MICROPHONE = """{
  const context = new AudioContext(), tone = context.createOscillator();
  tone.start();
  navigator.mediaDevices.getUserMedia = async () => tone.connect(context.createMediaStreamDestination()).stream;
}"""
WATCH_ARCHIVING = """{
  const send = fetch;
  window.fetch = async (url, options) => {
    const response = await send(url, options);
    window.isArchived ||= response.ok && String(options?.body).includes('"archived":true');
    return response;
  };
}"""
COUNT_SAVES = """{
  window.saves = 0;
  HTMLAnchorElement.prototype.click = function () { saves += !!this.download; HTMLElement.prototype.click.call(this); };
}"""


@pytest.fixture
async def cluster_behind_line(start_cluster, line):
    cluster = await start_cluster(nodes=1, config={"encryption.default": True, "advertise.client_url": line.origin})
    line.port = cluster.page_port(1)
    return cluster


@pytest.fixture
async def line():
    async with BadLine() as line:
        yield line


@pytest.fixture
async def pair(stage, line):
    """Ann is behind the line, and Bob is not."""
    ann, bob = await Page.open(stage.browser, line.origin + "/", **PHONE), await stage.open("/")
    stage.pages.append(ann)
    await sign_up(ann, "Ann")
    await sign_up(bob, "Bob")
    await start_chat(bob, "Ann")
    await bob.say("Hello")
    await ann.chat("Bob")
    await ann.shows("Hello", "article")
    await ann.until("the later code is cached", "caches.match('/martlet-mls.js').then(Boolean)")
    return ann, bob


async def write(page, text):
    await page.fill("Message", text)
    await page.click("Send")


async def send(page, file):
    await page.attach(file)
    await page.tap(".outbox button[type=submit]")
    await page.has(".outbox", False)


async def save_into(page, folder):
    await page.run(COUNT_SAVES)
    await page.browser.call(
        "Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder), browserContextId=page.context
    )


async def has_saved(folder, seconds=30):
    async def probe():
        return [path.read_bytes() for path in folder.glob("*.pdf")] == [CONTENT]

    await poll("there is one intact copy", seconds, probe)


async def test_transfers_resume_and_a_file_is_saved_once(pair, line, tmp_path):
    ann, bob = pair
    line.drop_bytes = 400_000
    for sender, recipient in (pair, reversed(pair)):
        drops = line.drops
        await send(sender, NOISE)
        await recipient.until(
            "the photo arrives", "document.querySelector('article.theirs img:not(.preview)')?.naturalWidth === 1100"
        )
        assert line.drops > drops

    await send(bob, PDF)
    await save_into(ann, tmp_path)
    await ann.has(".paper")
    line.bits_per_second = 128_000
    await ann.click("Save plan.pdf")
    await ann.until("the download shows its progress", f"{PERCENT} > 1")
    await ann.photograph_sizes("saving")
    await ann.click("Cancel")
    await ann.has("[role=progressbar]", False)
    for _ in range(3):
        await ann.click("Save plan.pdf")
    line.bits_per_second = None
    await has_saved(tmp_path)
    await ann.has("[role=progressbar]", False)
    assert await ann.run("saves") == 1


@pytest.mark.slow
async def test_128_kbits_with_two_drops_a_minute_and_a_reload(pair, line, tmp_path):
    ann, bob = pair
    await send(bob, PDF)
    await ann.has(".paper")
    line.bits_per_second, line.drop_seconds = 128_000, 30
    before, start = dict(line.carried), time.monotonic()
    await send(ann, PDF.replace("plan", "reply"))
    await write(ann, "Meanwhile")
    await bob.shows("Meanwhile", "article")
    await ann.until("much is uploaded", f"{PERCENT} > 55", 90, 0.5)
    await ann.go(line.origin + "/")
    await ann.chat("Bob")
    await save_into(ann, tmp_path / "ann")
    await ann.click("Save plan.pdf")
    await bob.until("the upload ends", "!!find('button', 'Save reply.pdf')", 90, 0.5)
    print(f"uploaded after {time.monotonic() - start:.0f} s")
    await save_into(bob, tmp_path / "bob")
    await bob.click("Save reply.pdf")
    await has_saved(tmp_path / "bob")
    await has_saved(tmp_path / "ann", 120)
    carried = {direction: line.carried[direction] - before[direction] for direction in before}
    print(f"downloaded after {time.monotonic() - start:.0f} s, {line.drops} drops, {carried}")
    assert line.drops >= 2 and SIZE < carried["down"] < 1.45 * SIZE, "the download does not start again"
    assert line.upload_offsets.count(0) == 1 and max(line.upload_offsets) >= SIZE, "nor does the upload"
    # Chromium repeats a request whose connection was reset. So each drop, and the reload, can cost a piece of 128 KiB.
    assert carried["up"] < 1.1 * SIZE + (line.drops + 1) * 2**17


@pytest.mark.slow
async def test_a_plain_photo_resumes_too(stage, line):
    ann, bot = await stage.users("Ann", "Bot")
    await bot.send(ann, "Hello")
    sender = await ann.open("Bot")
    await sender.click("Send without encryption")
    await send(sender, NOISE)
    await sender.until("the photo is sent", "articles().length === 2 && tickOf(articles()[1]) === 'sent'")
    page = await Page.open(stage.browser, f"{line.origin}/#token={stage.cluster.token(bot.id)}")
    stage.pages.append(page)
    await page.shows("Ann", ".side")
    line.drop_bytes, line.bits_per_second = 60_000, 1_000_000
    await page.chat("Ann")
    await page.until("the photo has loaded", "!!document.querySelector('.frame:not(:has(.preview)) img')?.naturalWidth")
    assert line.drops > 3


async def choose(page, message, item):
    await page.menu(message)
    await page.click(item)


async def edit(page):
    await choose(page, "Tea", "Edit")
    await write(page, "Cake")


async def reply(page):
    await choose(page, "Topic", "Reply")
    await write(page, "Agreed")


async def react(page):
    await page.menu("Hello")
    await page.tap(".quick button", "👍")


async def delete(page, message, item):
    await choose(page, message, item)
    await page.tap("dialog .danger")


async def ask(page, question):
    await page.click("Attach")
    await page.click("Poll")
    for label, text in [("Question", question), ("Option 1", "Monday"), ("Option 2", "Friday")]:
        await page.fill(label, text)
    await page.tap("dialog button[type=submit]")


async def send_contact(page):
    for button in ("Attach", "Contact", "Enter a phone number"):
        await page.click(button)
    await page.fill("Name", "Plumber")
    await page.fill("Phone numbers, one per line", "+1 202 555 0100")
    await page.click("Send")


async def send_location(page):
    permission = {"permission": {"name": "geolocation"}, "browserContextId": page.context}
    await page.browser.call("Browser.setPermission", setting="granted", **permission)
    await page.call("Emulation.setGeolocationOverride", latitude=52.5, longitude=13.4, accuracy=12)
    await page.click("Attach")
    await page.click("Location")
    await page.shows("Accurate to 12 m", "dialog")
    await page.click("Send")


async def send_voice(page):
    await page.call("Runtime.evaluate", expression=MICROPHONE, userGesture=True)
    await page.click("Voice message")
    await page.until("a second is recorded", "/0:(?!00)/.test(document.querySelector('.speaking')?.innerText)")
    await page.click("Send")
    await page.has(".speaking", False)


async def send_sticker(page):
    for button in ("Attach", "Sticker", "Send sticker"):
        await page.click(button)


async def forward(page):
    await choose(page, "Nice views", "Select")
    for number in range(2):
        await page.shows(f"{number + 1} selected")
        await page.run(f"document.querySelectorAll('.album article')[{number}].click()")
    await page.shows("3 selected")
    await page.click("Forward")
    await page.tap('.chooser li[aria-label="Bob"] button')
    await page.tap(".chooser footer button")


async def has_forwards(page):
    await page.until("the album is one", "document.querySelectorAll('.album.theirs img:not(.preview)').length === 2")
    await page.shows("Forwarded", ".album.theirs")
    await page.shows("Nice views", ".album.theirs ~ article.theirs")


async def in_info(page, step):
    await page.info()
    await step
    await page.click("Close")


async def offers(page, message, item):
    await page.menu(message)
    await page.shows(item, "[role=menuitem]")
    await page.press("Escape")
    await page.has("[role=menuitem]", False)


def actions(ann, bob):
    """What waits in the outbox: how Ann does it, and how its effect shows."""
    is_hidden = "!articles().some((e) => e.innerText.includes('Boring'))"
    is_muted = "document.querySelector('select[aria-label=Mute]').value === '8'"
    pin_chat = '[role=switch][aria-label="Pin chat"]'
    return {
        "Forward": (lambda: forward(ann), lambda: has_forwards(bob)),
        "Vote": (lambda: ann.tap(".poll-option", "Friday"), lambda: shows_results(bob, "0,1,0,0")),
        "Poll": (lambda: ask(ann, "And then?"), lambda: bob.shows("And then?", "article")),
        "File": (lambda: send(ann, PDF), lambda: bob.shows("plan.pdf", "article")),
        "Contact": (lambda: send_contact(ann), lambda: bob.shows("Plumber", "article")),
        "Voice message": (lambda: send_voice(ann), lambda: bob.has("article .voice")),
        "Location": (lambda: send_location(ann), lambda: bob.shows("13.4", ".kind-location")),
        "Sticker": (lambda: send_sticker(ann), lambda: bob.has("article img[alt=Sticker]")),
        "Text": (lambda: write(ann, "On my way"), lambda: bob.shows("On my way", "article")),
        "Reply": (lambda: reply(ann), lambda: bob.shows("Topic", "article .quote")),
        "Edit": (lambda: edit(ann), lambda: bob.shows("Cake", "article")),
        "React": (lambda: react(ann), lambda: bob.shows("👍", ".reactions")),
        "Pin": (lambda: choose(ann, "Hello", "Pin"), lambda: offers(bob, "Hello", "Unpin")),
        "Star": (lambda: choose(ann, "Hello", "Star"), lambda: offers(ann, "Hello", "Unstar")),
        "Delete for me": (lambda: delete(ann, "Boring", "Delete for me"), lambda: ann.until("it is gone", is_hidden)),
        "Delete for everyone": (
            lambda: delete(ann, "Oops", "Delete for everyone"),
            lambda: bob.shows("deleted", "article"),
        ),
        "Mute": (
            lambda: in_info(ann, ann.pick("Mute", "8 hours")),
            lambda: in_info(ann, ann.until("it is muted", is_muted)),
        ),
        "Pin chat": (
            lambda: in_info(ann, ann.tap(pin_chat)),
            lambda: in_info(ann, ann.has(pin_chat + ":checked")),
        ),
    }


async def confirmed(page, item):
    await page.info()
    await page.click(item)
    await page.tap("dialog .danger")


async def report(page):
    await choose(page, "Hello", "Report")
    await page.tap("dialog button[type=submit]")


async def set_timer(page):
    await page.info()
    await page.pick("Disappearing messages", "24 hours")


# These cannot wait, and say so.
NEED_A_CONNECTION = {
    "Report": report,
    "Disappearing messages": set_timer,
    "Block": lambda page: confirmed(page, "Block"),
    "Delete chat": lambda page: confirmed(page, "Delete chat"),
}
CHANGE_NOTHING = {"Copy", "Select", "Message info"}


async def test_no_action_is_lost_offline(pair, line):
    ann, bob = pair
    for width in (300, 301):
        await send(bob, picture(width, 120))
        await shows_picture(ann, width)
    await ask(bob, "When?")
    for page, text in [(bob, "Nice views"), (bob, "Topic"), (bob, "Boring"), (ann, "Tea"), (ann, "Oops")]:
        await write(page, text)
    await bob.shows("Oops", "article")
    # Right after signing up, the worker has not cached these dialogs yet.
    for button in ("Attach", "Contact", "Close", "Attach", "Location", "Close", "Attach", "Sticker"):
        await ann.click(button)
    await ann.shows("No stickers yet", "dialog")
    await ann.run(f"""(async () => {{
      const data = new DataTransfer(), input = document.querySelector('dialog input[type=file]');
      data.items.add(await ({picture(64, 64)}));
      input.files = data.files;
      input.dispatchEvent(new Event('change'));
    }})()""")
    await ann.has(".stickers img")
    await ann.click("Close")
    listed = actions(ann, bob)
    for message in ("Boring", "Oops"):
        assert set(await ann.menu(message)) <= {*listed, *NEED_A_CONNECTION, *CHANGE_NOTHING}, "list the new action"
        await ann.press("Escape")
        await ann.has("[role=menuitem]", False)

    line.cut()
    for perform, _ in listed.values():
        await perform()
        await ann.has("dialog[open]", False)
    await ann.photograph_sizes("waiting")
    for perform in NEED_A_CONNECTION.values():
        await perform(ann)
        await ann.shows("You're offline.", "dialog [role=alert]")
        await ann.click("Close")
        await ann.has("dialog[open]", False)
    assert await ann.run("problems") == []
    await ann.call("Page.navigate", url="about:blank")
    await ann.until("the page is closed", "location.href === 'about:blank'")

    line.restore()
    await ann.go(line.origin + "/")
    await ann.chat("Bob")
    for _, check in listed.values():
        await check()
    await ann.until("nothing waits", "!articles().some((e) => tickOf(e) === 'waiting')")
    await ann.photograph_sizes("forwarded")


async def rename(page):
    await page.info()
    await page.click("Edit name and description")
    await page.fill("Group name", "Sea")
    await page.click("Save")


async def restrict(page):
    await page.info()
    await page.tap("dialog :is(summary, button)", "Group settings")
    await page.tap('[role=switch][aria-label="Only admins can send messages"]')


async def change_member(page, item):
    await page.info()
    await page.tap('.members [aria-label^="Options for"]')
    await page.tap("[role=menuitem]", item)
    if item == "Remove":
        await page.tap("dialog .danger")


GROUP_CHANGES = {
    "Name": rename,
    "Settings": restrict,
    "Role": lambda page: change_member(page, "Make admin"),
    "Remove": lambda page: change_member(page, "Remove"),
    "Leave": lambda page: confirmed(page, "Leave group"),
    "Delete": lambda page: confirmed(page, "Delete group"),
}


@pytest.mark.slow
async def test_group_changes_need_a_connection_and_archiving_waits(pair, line):
    ann, _ = pair
    await ann.click("Back")
    await create_group(ann, "Lake", "Bob")
    await in_info(ann, ann.shows("Bob", ".members"))
    line.cut()
    for perform in GROUP_CHANGES.values():
        await perform(ann)
        await ann.shows("You're offline.", "dialog [role=alert]")
        await ann.click("Close")
        await ann.has("dialog[open]", False)
    await ann.click("Back")
    await ann.chat("Bob")
    await ann.info()
    await ann.click("Archive")
    await ann.shows("Unarchive", "dialog")
    await ann.call("Page.navigate", url="about:blank")
    await ann.until("the page is closed", "location.href === 'about:blank'")

    line.restore()
    await ann.call("Page.addScriptToEvaluateOnNewDocument", source=WATCH_ARCHIVING)
    await ann.go(line.origin + "/")
    await ann.until("the server has archived the chat", "window.isArchived")
    await ann.shows("Archived", ".side")


async def test_a_first_visit_survives_a_drop(shared_cluster, browser, line):
    stage = Stage(shared_cluster, browser)
    line.port, line.drop_bytes, line.bits_per_second = shared_cluster.page_port(1), 60_000, 1_000_000
    page = await stage.open("/logo.svg")
    await page.call("Page.navigate", url=line.origin + "/")

    async def has_dropped():
        return line.drops

    await poll("the line drops", 30, has_dropped, every=0.01)
    line.drop_bytes = None
    await page.shows("Start chatting", "button")
    await stage.close()
