"""What people do daily in the web chat: in Chromium, and the main path in Firefox."""

import asyncio
import base64
import io
import json
import pathlib
import subprocess
import urllib.parse
import zipfile

import pytest

from firefox import firefox
from javascript import ROOT
from page_steps import await_keys, shows_messages
from page_users import PHONE, Page, Stage, picture
from test_hooks import post
from window import CONTROL

pytestmark = pytest.mark.stage(on="shared_cluster", lean=True)

DRAFT = "find('textbox', 'Message')?.value"
# As from a camera: large, and with a location in its Exif segment.
PASTE_PHOTO = """(async () => {
  const canvas = new OffscreenCanvas(3000, 1500), clipboardData = new DataTransfer();
  canvas.getContext('2d').fillRect(0, 0, 1000, 1000);
  const jpeg = await canvas.convertToBlob({ type: 'image/jpeg' }), exif = 'Exif\\0\\0 48.1371 11.5754';
  const parts = [jpeg.slice(0, 2), new Uint8Array([0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.slice(2)];
  clipboardData.items.add(new File(parts, 'camera.jpg', jpeg));
  const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
  find('textbox', 'Message').dispatchEvent(event);
})()"""
# The heights that the bubble of a received picture has until that has loaded, and the picture's width.
ARRIVAL = """new Promise((done) => {
  const heights = new Set(), look = () => {
    const bubble = document.querySelector('article.theirs:has(.frame)');
    const width = bubble?.querySelector('.frame img:not(.preview)')?.naturalWidth;
    if (bubble) heights.add(bubble.offsetHeight);
    width ? done([[...heights], width]) : requestAnimationFrame(look);
  };
  new MutationObserver((_, observer) => document.querySelector('.theirs .frame') && (observer.disconnect(), look()))
    .observe(document.body, { subtree: true, childList: true });
})"""


def test_every_text_is_translated():
    result = subprocess.run([ROOT / "tools" / "translations"], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout


async def test_reading_and_searching(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    chat = (await bob.send(ann, "Meet at the *Café* Zürich"))["conversation_id"]
    await asyncio.gather(*(bob.send(ann, f"Filler {number}\nwith\nmore lines") for number in range(21)))
    await cleo.send(ann, "明日は東京で会いましょう")
    page = await ann.open("Bob")
    in_view = """articles().filter((e) =>
      e.getBoundingClientRect().top < find('feed', 'Messages').getBoundingClientRect().bottom - 16).length"""
    read = await page.until(
        "the messages are there", f"articles().length === 22 && !!document.querySelector('.divider') && {in_view}"
    )
    assert 0 < read < 22
    await ann.sees(f"/conversations/{chat}", lambda row: row["unread_count"] == 22 - read)
    # Either chat can be first: a burst dates its messages 1 ms apart, so the last can be later than Cleo's.
    rows = (await ann.call("GET", "/conversations"))["conversations"]
    assert [row["unread_count"] for row in rows if row["conversation_id"] == chat] == [22 - read]
    await page.has(f'li[aria-label="Bob, {22 - read} unread"]')

    # The hit is further back than the page that a chat opens with.
    await asyncio.gather(*(ann.send(bob, f"More {number}") for number in range(45)))
    await ann.sees("/search?query=zurich", lambda found: found["messages"])
    page = await ann.open()
    await page.fill("Search", "cafe zur")
    await page.shows("Café", ".hit mark")
    await page.run(
        "find('textbox', 'Search').dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', keyCode: 229 }))"
    )
    await page.call("Input.imeSetComposition", text="i", selectionStart=1, selectionEnd=1)
    await page.call("Input.dispatchKeyEvent", type="rawKeyDown", key="Enter", windowsVirtualKeyCode=13)
    assert await page.run("location.hash") == "", "Enter belongs to the input method"
    await page.type("i")
    await page.tap(".row.hit", "Zürich")
    await page.shows("Café", "article[aria-current] mark")
    await page.until(
        "the hit is in view",
        "(r => r.top > 0 && r.bottom < innerHeight)(document.querySelector('.found').getBoundingClientRect())",
    )
    await page.fill("Search", '"the cafe zurich"')
    await page.shows("the Café Zürich", ".hit mark")
    await page.tap(".row.hit", "Zürich")
    marks = "[...document.querySelectorAll('article[aria-current] mark')].map((e) => e.textContent).join('|')"
    await page.until("a phrase is marked across its formatting", f"{marks} === 'the |Café| Zürich'")
    await page.fill("Search", "東京")
    await page.tap(".row.hit", "東京")
    await page.shows("東京", "article[aria-current] mark")
    await page.click("Search in chat")
    await page.fill("Search", "filler")
    await page.shows("No results")


async def test_text(stage):
    """Tests/web/formatting.test.js has the rules. This checks what the page makes of them, and of hostile text."""
    ann, bob = await stage.users("Ann", "<img src=x onerror=problems.push(1)>\u202egnp")
    cases = {
        "*bold _both_* ~gone~ `a *b*`": "<strong>bold <em>both</em></strong> <s>gone</s> <code>a *b*</code>",
        "```\n<b>\n  *x*\n```\n_www.example.com_": "<pre>&lt;b&gt;\n  *x*</pre><em><a>www.example.com</a></em>",
        "<script>problems.push(2)</script>": "&lt;script&gt;problems.push(2)&lt;/script&gt;",
        "javascript:problems.push(3)": None,
        "\u202egpj.exe \u2066x": None,
        "Hello\nשלום עולם!": None,
    }
    for text in cases:
        await bob.send(ann, text)
    page = await ann.open(lean=False)
    await page.until("the name is shown as text", "openChat('<img src=x')")
    await page.until("all are there", f"articles().length === {len(cases)}")
    shown = await page.run("""articles().map((e) =>
      e.querySelector('.text').innerHTML.split('<span class="foot"')[0].replace(/<a [^>]*>/g, '<a>'))""")
    assert shown == [markup or text for text, markup in cases.items()]
    assert await page.run("[...document.querySelectorAll('article a')].map((e) => e.href)") == [
        "https://www.example.com/"
    ]
    mark, word = await page.run("""['!', 'ש'].map((letter) => {
      const text = articles().at(-1).querySelector('.text').firstChild, range = new Range();
      range.setStart(text, text.data.indexOf(letter));
      range.setEnd(text, text.data.indexOf(letter) + 1);
      return range.getBoundingClientRect().left;
    })""")
    assert mark < word, "a Hebrew paragraph ends on the left"

    for text in ("😀" * 10_000, "z" * 65_536):
        await bob.send(ann, text)
    await page.shows("zzz", "article")
    assert all(text.endswith("Read more") and len(text) < 5_000 for text, _ in (await page.run("bubbles()"))[-2:])
    await page.tap(".more")
    await page.until("the whole text shows", "bubbles().at(-1)[0].length === 65_536")
    assert await page.run("document.documentElement.scrollWidth") == 1200
    hosts = {urllib.parse.urlsplit(url).hostname for url in page.requested.values()}
    assert hosts - {None} == {"127.0.0.1"}


async def test_the_keyboard_and_a_pasted_photo(stage):
    ann, bob = await stage.users("Ann", "Bob")
    chat = (await bob.send(ann, "Hello"))["conversation_id"]
    page = await ann.open()
    await page.shows("Bob", ".row")
    await page.press("k", CONTROL)
    await page.until("Ctrl+K goes to the search", "document.activeElement === find('textbox', 'Search')")
    await page.type("bob")
    await page.press("Enter")
    await page.until("Enter opens what was found", "document.activeElement === find('textbox', 'Message')")
    await page.type("With the key")
    await page.press("Enter")
    await page.tick("With the key", "sent")
    await page.press("ArrowUp")
    await page.until("Up edits the last message", "document.activeElement.value === 'With the key'")
    await page.type("board")
    await page.press("Enter")
    await bob.sees(f"/conversations/{chat}/messages", lambda found: found["messages"][0].get("edited_at"))
    assert [message["content"] for message in await bob.history(chat)] == ["Hello", "With the keyboard"]

    await page.run(PASTE_PHOTO)
    await page.fill("Caption", "At the lake")
    await page.click("Send")
    await page.tick("At the lake", "sent")
    photo = (await bob.history(chat))[-1]
    received = (await stage.cluster.rest(1, "GET", f"/v1/media/{photo['media'][0]}", user=bob.id)).text
    assert "JFIF" in received and "48.1371" not in received

    await page.run(f"void (window.arrival = {ARRIVAL})")
    copy = await bob.call("POST", f"/media/{photo['media'][0]}/copy")
    await bob.send(ann, photo["content"], message_type="image", media=[copy["media_id"]])
    heights, width = await page.run("arrival")
    assert (len(heights), width) == (1, 2048), "it is shrunk, and its bubble does not grow when it has loaded"
    await page.press("Escape")
    await page.until("Escape closes the chat", "!find('textbox', 'Message')")


async def test_a_direct_chat(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    chat = (await bob.send(ann, "Question"))["conversation_id"]
    await cleo.send(ann, "Hi")
    page = await ann.open("Bob")

    await page.info()
    await page.pick("Disappearing messages", "24 hours")
    await page.shows("You turned on disappearing messages: 24 hours", ".notice:has([data-icon=timer])")
    await page.has(".bar [data-icon=timer]")
    await bob.call("PATCH", f"/conversations/{chat}/settings", {"disappearing_ms": 0})
    await page.shows("Bob turned off disappearing messages")
    await page.has(".bar [data-icon=timer]", False)
    await page.click("Close")

    await page.menu("Question")
    await page.click("Reply")
    await page.fill("Message", "Answer")
    await page.chat("Cleo")
    await page.has(".composer .about", False)
    await page.chat("Bob")
    await page.shows("Question", ".composer .about")
    await page.attach(picture(400, 5000))
    assert await page.run("find('textbox', 'Caption').value") == "Answer"
    await page.click("Send")
    await page.tick("Answer", "sent")
    first, *_, sent = await bob.history(chat)
    content = json.loads(sent["content"])
    assert (sent["reply_to"], content["text"], content["width"], content["height"]) == (
        first["message_id"],
        "Answer",
        400,
        5000,
    )
    assert await page.run(DRAFT) == ""
    await page.click("Open the picture")
    await page.until("it is shown at its own width", "document.querySelector('.stage img')?.clientWidth === 400")
    await page.press("Escape")

    await page.menu("Answer")
    await page.click("Edit caption")
    await page.say("Better")
    await page.tick("Better", "sent")
    await page.attach(picture(3000, 100))
    await page.switch("Send as file")
    await page.shows("Sent unchanged")
    await page.click("Send")
    await bob.sees(f"/conversations/{chat}/messages", lambda found: found["messages"][0]["message_type"] == "file")

    await page.info()
    await page.click("Media, files and links")
    await page.has(".tiles img")
    await page.click("Files")
    await page.shows("screen.png", ".gallery")
    await page.click("Close")
    await page.has(".gallery", False)
    await page.run(
        "HTMLAnchorElement.prototype.click = function () {"
        " this.download ? window.saved = true : HTMLElement.prototype.click.call(this); }"
    )
    await page.run("(create => URL.createObjectURL = (blob) => create(window.blob = blob))(URL.createObjectURL)")
    await page.click("Export chat")
    await page.until("the archive is saved", "window.saved")
    data = await page.run(
        "new Promise((done) => "
        "Object.assign(new FileReader(), { onload: (e) => done(e.target.result) }).readAsDataURL(blob))"
    )
    archive = zipfile.ZipFile(io.BytesIO(base64.b64decode(data.partition(",")[2])))
    text = archive.read("chat.html").decode()
    files = [name for name in archive.namelist() if name != "chat.html"]
    assert len(files) == 2
    assert all(archive.read(name).startswith(b"\x89PNG") and name in text for name in files)
    assert all(words in text for words in ("Bob", "Question", "Better", "turned off disappearing messages"))
    await page.click("Close")

    await bob.call("PUT", f"/users/me/blocks/{ann.id}")
    await page.chat("Cleo")
    await page.chat("Bob")
    await page.shows("You can't send messages in this chat.")
    assert not await page.run("!!find('textbox', 'Message')")
    assert not {"Reply", "Pin"} & set(await page.menu("Question"))
    await page.press("Escape")

    await cleo.call("DELETE", "/users/me")
    page = await ann.open("Deleted account")
    await page.shows("This account no longer exists.")
    await page.info()
    text = await page.run("document.body.innerText")
    assert cleo.id not in text
    assert "last seen" not in text


async def test_files_that_the_browser_cannot_handle(stage):
    ann, bob = await stage.users("Ann", "Bob")
    chat = (await bob.send(ann, "Hi"))["conversation_id"]
    page = await ann.open("Bob")
    await page.run("delete AbortSignal.any")
    box = lambda kind, body: (8 + len(body)).to_bytes(4, "big") + kind + body  # noqa: E731
    places = box(b"\xa9xyz", b"+48.1371+011.5754/") + box(b"loci", b"\0\0\0\0COORDINATES")
    video = box(b"ftyp", b"qt  \0\0\0\0") + box(b"moov", box(b"udta", places)) + box(b"mdat", b"frames" * 9)
    await page.attach(f"new File([new Uint8Array({list(video)})], 'clip.mov', {{ type: 'video/quicktime' }})")
    await page.shows("may reveal the location", "[role=alert]")
    await page.click("Send")
    found = await bob.sees(f"/conversations/{chat}/messages", lambda found: found["messages"][0].get("media"))
    received = (await stage.cluster.rest(1, "GET", f"/v1/media/{found['messages'][0]['media'][0]}", user=bob.id)).text
    assert "frames" in received
    assert "48.1371" not in received
    assert "COORDINATES" not in received

    await page.run("""
      navigator.mediaDevices.getUserMedia = async () => new AudioContext().createMediaStreamDestination().stream;
      window.MediaRecorder = class extends MediaRecorder {
        constructor(stream, options) { super(stream, options); window.recorder = this; }
      }; 0""")
    await page.click("Voice message")
    await page.until("it records", "window.recorder?.state === 'recording'")
    await page.run("recorder.dispatchEvent(new Event('error'))")
    await page.shows("The recording failed", "[role=alert]")

    icon = await page.run(
        "fetch(document.querySelector('[rel=apple-touch-icon]').href).then((r) => r.headers.get('content-type'))"
    )
    assert icon == "image/png"


async def test_a_phone(stage):
    ann, bob = await stage.users("Ann", "Bob")
    group = await ann.group("Lake", bob)
    page = await ann.open("Lake", **PHONE)
    await page.say("One")
    await page.type("Two")
    assert await page.run(DRAFT) == "One\nTwo"
    await page.click("Send")
    await page.tick("One\nTwo", "sent")

    point = await page.run(
        "(r => ({ x: r.x + r.width / 2, y: r.y + 10 }))(document.querySelector('.body').getBoundingClientRect())"
    )
    await page.call("Input.dispatchTouchEvent", type="touchStart", touchPoints=[point])
    await page.until(
        "the menu is under the finger",
        f"!!document.elementFromPoint({point['x']}, {point['y']}).closest('[role=menuitem]')",
    )
    await page.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])
    # Some browsers turn the lift into a click.
    await page.run(
        f"document.elementFromPoint({point['x']}, {point['y']})"
        ".dispatchEvent(new MouseEvent('click', { bubbles: true, detail: 1 }))"
    )
    assert await page.run("[...document.querySelectorAll('dialog[open]')].map((e) => e.className)") == ["menu"]
    await page.click("Delete for me")
    await page.shows("Delete this message?")
    await page.click("Cancel")
    assert (await ann.history(group))[-1]["content"] == "One\nTwo"

    await page.attach(picture(300, 200))
    await page.click("Send")
    await page.has(".mine .image .tick.sent")
    await page.click("Open the picture")
    await page.has(".viewer")
    await page.back()
    await page.has(".viewer", False)
    await page.info()
    await page.click("Invite link")
    await page.has(".invite")
    await page.back()
    await page.has(".invite", False)
    await page.has("dialog .head")
    await page.back()
    await page.has("dialog", False)
    await page.has(".app.reads")
    await page.info()
    await page.click("Close")
    await page.has("dialog", False)
    await page.back()
    await page.until("Back leads to the list", "!!find('button', 'New chat')")

    # These arrive while the page is open, and only some of them fit on the screen.
    await asyncio.gather(*(bob.send(ann, f"Note {number}") for number in range(22)))
    await page.has('li[aria-label="Bob, 22 unread"]')
    await page.chat("Bob")
    await ann.sees("/conversations", lambda found: 0 < found["conversations"][0]["unread_count"] < 22)

    cut = "?invite=" + (await ann.call("POST", f"/groups/{group}/invites", {}))["code"][:30]
    for visitor in (await stage.open("/" + cut, **PHONE), await bob.open(query=cut, **PHONE)):
        await visitor.shows("This invite link is incomplete", "[role=alert]")


async def test_mentions_in_edits_and_from_hooks(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    group = await ann.group("Lake", bob, cleo)
    page = await ann.open("Lake")
    await ann.call("PATCH", f"/conversations/{group}/settings", {"muted_until": 4_000_000_000_000})
    await ann.send(group, "Ask @Bob", mentions=[bob.id])

    async def edit(old, new):
        await page.menu(old)
        await page.click("Edit")
        await page.fill("Message", new)

    await edit("Ask", "Ask @cl")
    await page.tap("[role=option]", "Cleo")
    await page.press("Enter")
    await page.shows("@Cleo", ".mention")
    await ann.sees(f"/conversations/{group}/messages", lambda found: found["messages"][0].get("edited_at"))
    assert (await ann.history(group))[-1]["mentions"] == [cleo.id]
    await edit("Ask", "Ask nobody")
    await page.press("Enter")
    await ann.sees(f"/conversations/{group}/messages", lambda found: not found["messages"][0].get("mentions"))
    await page.run("location.hash = ''")
    await page.has(".nothing")

    url = (await ann.call("POST", f"/groups/{group}/hooks", {"name": "Alerts"}))["url"]
    await post(url, {"text": "#### Disk :warning:\n<!channel> **db7** is full: [the graph](https://example.org/g)"})
    await page.has('.badge[title="You were mentioned"]')
    await page.chat("Lake")
    for text, where in [("Disk ⚠️", "strong"), ("db7", "strong"), ("@channel", ".mention.me"), ("example.org/g", "a")]:
        await page.shows(text, f"article {where}")


async def test_running_a_group(stage):
    ann, bob, cleo, *namesakes = await stage.users("Ann", "Bob Stone", "Cleo", "Samira Twin", "Samira Twin")
    group = await ann.group("Lake", bob)
    path = f"/groups/{group}"
    await bob.send(group, "Rude")
    page, member = await asyncio.gather(ann.open("Lake"), bob.open("Lake"))

    await member.shows("Ann", ".about-talk small")
    assert "Pin" not in await member.menu("Rude")
    await member.press("Escape")
    await member.info()
    await member.shows("2 members")
    assert not await member.run("!!(find('button', 'Invite link') || find('textbox', 'Add people'))")
    await member.click("Close")

    await page.fill("Message", "Hello @st")
    await page.shows("Bob Stone", "[role=option]")
    await page.press("Enter")
    await page.until("the name is completed", f"{DRAFT} === 'Hello @Bob Stone '")
    await page.press("Enter")
    await member.shows("@Bob Stone", ".mention.me")
    assert (await ann.history(group))[-1]["mentions"] == [bob.id]

    await member.menu("Hello")
    await member.click("More reactions")
    await member.fill("Search emoji", "octopus")
    await member.click("octopus")
    await page.tap(".reactions button", "🐙")
    await page.shows("Bob Stone", "dialog")
    await page.click("Close")

    await page.menu("Rude")
    await page.click("Delete for everyone")
    await page.shows("Delete this message?")
    await page.click("Delete for everyone")
    await member.shows("This message was deleted.")

    await page.info()
    await page.fill("Add people", "samira")
    for namesake in namesakes:
        await page.shows("@" + namesake.id, ".add-people")
    await page.tap("summary", "Group settings")
    await page.switch("Only admins can send messages")
    await member.shows("Only admins can send messages.", ".read-only")
    await page.switch("Approve new members")
    await page.pick("Chat history for new members", "All messages")
    wanted = {"send": "admins", "approve_joins": True, "history": "all"}
    await ann.sees(path, lambda found: wanted.items() <= found["settings"].items())
    await page.run(f"""{picture(600, 600)}.then((file) => {{
      const data = new DataTransfer(), input = document.querySelector('.head input');
      data.items.add(file);
      input.files = data.files;
      input.dispatchEvent(new Event('change'));
    }})""")
    await member.has(".about-talk .avatar img")

    await page.click("Invite link")
    code = (await page.until("there is a link", "find('textbox', 'Invite link')?.value")).partition("=")[2]
    assert (await cleo.call("POST", f"/invites/{code}/join"))["status"] == "pending"
    await page.tap("button:enabled", "Revoke")
    await page.shows("Revoke this link?")
    await page.click("Revoke")
    await ann.sees(path + "/invites", lambda found: not found["invites"])
    await page.click("Close")
    await page.has(".invite", False)
    await page.tap("button", "Make admin")
    await member.has(".composer")
    await page.tap("button", "Dismiss as admin")
    await member.shows("You're no longer an admin")
    await page.tap("button:enabled", "Approve")
    await page.shows("3 members")

    await member.info()
    await member.click("Leave group")
    await member.shows("Leave this group?")
    await member.click("Leave")
    await member.shows("no longer a member", ".read-only")

    await page.click("Options for Cleo")
    await page.click("Make owner")
    await page.shows("Make Cleo the owner?")
    await page.click("Make owner")
    await page.shows("Cleo is now the owner")
    await cleo.call("PUT", f"{path}/members/{ann.id}/role", {"role": "owner"})
    await page.click("Delete group")
    await page.shows("Delete this group for everyone?")
    await page.click("Delete group")
    await page.shows("This group was deleted.", ".read-only")


async def test_selecting_forwarding_and_settings(stage):
    ann, bob, dora = await stage.users("Ann", "Bob", "Dora Stranger")
    for text in ("One", "Two", "Three"):
        await bob.send(ann, text)
    page = await ann.open("Bob")

    async def select():
        await page.menu("Three")
        await page.click("Select")
        await page.shows("1 selected")
        await page.tap("article", "One")
        await page.shows("2 selected")

    await select()
    await page.click("Forward")
    await page.has("dialog[open] .search")
    await page.fill("Search", dora.id)
    await page.tap("dialog .row", "Dora Stranger")
    await page.tap("dialog .send")
    await page.tick("Three", "sent")
    assert await page.run("articles().map((e) => e.innerText.split('\\n').slice(0, 2))") == [
        ["Forwarded", "One"],
        ["Forwarded", "Three"],
    ]
    await page.chat("Bob")
    await select()
    await page.click("Delete")
    await page.click("Delete for me")
    await page.until("one is left", "bubbles().map(([text]) => text).join() === 'Two'")

    await page.info()
    await page.click("Archive")
    await page.click("Unarchive")
    await page.click("Delete chat")
    await page.shows("Delete this chat?")
    await page.click("Delete chat")
    await page.has(".nothing")
    await page.chat("Dora Stranger")

    await page.click("Settings")
    await page.tap("summary", "Notifications")
    # The first change succeeds, but its response arrives only after the second has failed.
    await page.run("""window.fetch = ((real) => async (url, options) => {
      if (options?.method !== 'PATCH') return real(url, options);
      const head = { status: 400, headers: { 'martlet-cluster': 'ours' } };
      if (window.respond) return Response.json({ error: { code: 'novel', message: 'RAW TEXT' } }, head);
      const held = new Promise((resolve) => window.respond = resolve), body = await (await real(url, options)).json();
      window.isHeld = true;
      return held.then(() => Response.json(body, { headers: head.headers }));
    })(fetch); 0""")
    await page.switch("Quiet hours")
    await page.until("the response is held", "!!window.isHeld")
    await ann.sees("/users/me/settings", lambda found: (found["quiet_hours"] or {}).get("start") == "22:00")
    await page.switch("Quiet hours")
    await page.shows("Something went wrong", "[role=alert]")
    await page.run("respond(); new Promise((resolve) => setTimeout(resolve, 300))")
    await page.shows("Something went wrong", "[role=alert]")
    await page.pick("Language", "Deutsch")
    await page.shows("Einstellungen")
    await page.shows("Heute", ".day")


async def test_the_browser_chooses_the_language(stage):
    ann, *others = await stage.users("Ann", "Bob", "Cleo")
    await ann.group("Lake", *others)
    page = await ann.open(language="sv-SE,ar-EG")
    assert await page.run("[document.documentElement.lang, document.dir]") == ["ar", "rtl"]
    assert await page.run("document.querySelector('.side').getBoundingClientRect().right") == 1200
    await page.tap("a.row")
    await page.info()
    await page.shows("٣ أعضاء")


async def test_notices_reporting_and_suspension(stage):
    ann, bob = await stage.users("Ann", "Bob")
    await bob.send(ann, "Buy now")
    invite = await stage.cluster.http(stage.cluster.admin_port(1), "POST", "/invites", {})
    page = await ann.open(query="?invite=" + invite.json["code"])
    await page.shows("You're already signed in.", ".toast")
    await page.chat("Bob")
    await page.menu("Buy now")
    await page.click("Copy")
    await page.shows("Copied", ".toast")
    await page.tap(".toast button")
    await page.shows("You're already signed in.", ".toast")  # It has outlasted the passing one.
    await page.tap(".toast button")

    await page.menu("Buy now")
    await page.click("Report")
    await page.fill("Details (optional)", "Daily")
    await page.click("Report")
    await page.shows("Report sent")
    cluster = stage.cluster
    cookie = (pathlib.Path(cluster.directory) / "node1" / "admin.cookie").read_text()
    reports = await cluster.http(cluster.admin_port(1), "GET", "/reports", token=cookie)
    assert "Spam: Daily" in reports.text
    await cluster.http(cluster.admin_port(1), "POST", f"/users/{ann.id}/suspend", {"reason": "Test"}, cookie)
    await page.shows("Account suspended")


@pytest.mark.slow
@pytest.mark.packages("firefox-esr")
async def test_the_main_path_in_firefox(shared_cluster, tmp_path, unique):
    stage = Stage(shared_cluster, None)
    (bob,) = await stage.users(unique("Bob"))
    async with firefox(tmp_path) as page:
        await page.go(stage.origin)
        await page.shows("What's your name?")
        await page.fill("Your name", "Ann")
        await page.click("Start chatting")
        await page.click("New chat")
        await page.fill("Search", bob.name)
        await page.chat(bob.name)
        await page.say("Hello *Bob*")
        await page.tick("Hello Bob", "sent")
        (row,) = (await bob.sees("/conversations", lambda found: found["conversations"]))["conversations"]
        await bob.send(row["peer_id"], "Welcome", recipient_type="user")
        await page.shows("Welcome", "article")
        await page.attach(picture(300, 200))
        await page.fill("Caption", "Harbour")
        await page.click("Send")
        await page.tick("Harbour", "sent")
        await page.click("Open the picture")
        await page.until("the picture is shown", "document.querySelector('.stage img')?.naturalWidth === 300")
        await page.press("Escape")
        await page.has(".viewer", False)
        await bob.sees("/search?query=harbour", lambda found: found["messages"])
        await page.fill("Search", "harb")
        await page.tap(".row.hit")
        await page.shows("Harb", "article[aria-current] mark")
        assert await page.run("problems") == []


# After `isolate()`, the page gets only `message` frames, and its requests are recorded instead of sent.
ISOLATION = """{
  const realFetch = fetch;
  let running = 0, isIsolated = false;
  window.attempted = [];
  window.isolate = () => isIsolated = running === 0;
  window.fetch = async (url, options) => {
    if (isIsolated) return new Promise(() => attempted.push(String(url)));
    running++;
    try {
      const response = await realFetch(url, options);
      await response.clone().arrayBuffer();
      return response;
    } finally {
      running--;
    }
  };
  // Work on a response continues in storage, and may wait for a lock.
  const { transaction } = IDBDatabase.prototype, { request } = LockManager.prototype;
  IDBDatabase.prototype.transaction = function (...values) {
    const started = transaction.apply(this, values);
    running++;
    for (const end of ["complete", "abort"]) started.addEventListener(end, () => running--);
    return started;
  };
  LockManager.prototype.request = function (name, ...values) {
    const result = request.call(this, name, ...values);
    if (!name.includes(" keys ")) return result;
    running++;
    return result.finally(() => running--);
  };
  // Long timers from before the isolation belong to other work, such as the search index.
  for (const name of ["setTimeout", "setInterval"]) {
    const start = window[name];
    window[name] = (callback, delay, ...values) => {
      const isOtherWork = !isIsolated && delay > 1000;
      return start(() => isIsolated && isOtherWork || callback(...values), delay);
    };
  }
  window.WebSocket = class extends WebSocket {
    constructor(...values) {
      super(...values);
      this.addEventListener("message", (event) => {
        if (isIsolated && JSON.parse(event.data).type !== "message") event.stopImmediatePropagation();
      });
    }
  };
}"""


async def test_a_message_renders_only_its_own_conversation(stage):
    ann, bob, cleo, dan = await stage.users("Ann", "Bob", "Cleo", "Dan")
    earlier = {sender: await sender.send(ann, "Hello") for sender in (bob, cleo, dan)}
    rows = (await ann.sees("/conversations", lambda found: len(found["conversations"]) == 3))["conversations"]
    others = {row["last_message_at"] for row in rows if row["title"] != "Dan"}
    page = await stage.open("/v1/server")
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=ISOLATION)
    await page.go(f"{stage.origin}/#token={stage.cluster.token(ann.id)}")
    await page.chat("Bob")
    await page.shows("Hello", "article")
    await page.has('li[aria-label="Bob"]')
    # Catch-up, code that arrives, responses and presence may render their own conversations. The emoji load last.
    for sender, message in earlier.items():
        await sender.sees(f"/messages/{message['message_id']}/info", lambda info: "delivered_at" in str(info))
    await await_keys(page)
    await page.until("all code has loaded", "performance.getEntriesByName(origin + '/emoji.txt').length")
    await page.until("Bob's message is read", "document.title.startsWith('(2)')")
    await page.until("no request is running", "isolate()")
    await page.run("new Promise(requestIdleCallback).then(() => new Promise(requestAnimationFrame))")
    # Whatever renders a row or a list of messages works out the day of their timestamps.
    await page.run("""{
      const { setHours } = Date.prototype;
      window.times = new Set();
      Date.prototype.setHours = function (...values) {
        times.add(this.getTime());
        return setHours.apply(this, values);
      };
    }""")
    sent = await dan.send(ann, "Second")
    await page.shows("Second", ".row")
    rendered = set(await page.run("[...times]"))
    assert sent["timestamp"] in rendered
    assert not others & rendered
    assert [url for url in await page.run("attempted") if "/v1/conversations?" in url] == []


async def test_a_group_message_is_read_when_members_stop_at_different_later_ones(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    group = await ann.group("Crew", bob, cleo)
    page = await ann.open("Crew")
    for text in ("One", "Two", "Three"):
        await page.say(text)
        await page.tick(text, "sent")
    _, two, three = (await ann.history(group))[-3:]
    for member, message in ((bob, two), (cleo, three)):
        path = f"/messages/{message['message_id']}"
        await member.call("POST", path + "/status", {"status": "read"})
        await page.until("the page has checked", f"performance.getEntriesByName(origin + '/v1{path}/info').length")
    await page.tick("Two", "read")
    await page.tick("Three", "sent")


async def test_two_tabs_share_a_draft_and_outlast_each_other(stage):
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    question = await bob.send(ann, "Question")
    await cleo.send(ann, "Hello")
    one = await ann.open("Bob")
    two = await Page.open(stage.browser, f"{stage.origin}/#token={stage.cluster.token(ann.id)}", context=one.context)
    await two.chat("Bob")
    await one.menu("Question")
    await one.tap("[role=menuitem]", "Reply")
    await one.fill("Message", "Answer")
    await two.until("the other tab has the text", f"{DRAFT} === 'Answer'")
    await two.shows("Question", ".composer .quote")
    await two.click("Send")
    await one.until("the draft is gone", f"{DRAFT} === '' && !document.querySelector('.composer .quote')")
    await one.tick("Answer", "sent")
    await one.chat("Cleo")
    assert await one.run("Object.keys(localStorage).filter((key) => key.includes('draft'))") == []
    assert (await ann.history(question["conversation_id"]))[-1]["reply_to"] == question["message_id"]

    # The first tab has held the connection.
    await one.chat("Bob")
    await bob.send(ann, "To both tabs")
    for page in (one, two):
        await page.shows("To both tabs", "article")
    await one.call("Page.navigate", url="about:blank")
    await two.say("While the first is closed")
    await two.tick("While the first is closed", "sent")
    await one.go(f"{stage.origin}/#token={stage.cluster.token(ann.id)}")
    await one.chat("Bob")
    await two.close()
    await one.say("Alone again")
    await one.tick("Alone again", "sent")
    await shows_messages(one, "Question", "Answer", "To both tabs", "While the first is closed", "Alone again")


async def test_a_chat_opened_by_its_address_starts_at_the_unread_messages(stage):
    ann, bob = await stage.users("Ann", "Bob")
    chat = (await bob.send(ann, "Read"))["conversation_id"]
    page = await ann.open("Bob")
    await page.until("the view is saved", "localStorage['martlet view']?.includes('\"readSeq\":1')")
    await page.go(f"{stage.origin}/v1/server")
    for number in range(25):
        await bob.send(ann, f"Unread {number}\nwith\nmore lines")
    # The page removes the token from its address, and then finds the chat there.
    source = f"""{{
      const replace = history.replaceState.bind(history);
      history.replaceState = (state, title, url) => replace(state, title, url === '/' ? '/#{chat}' : url);
    }}"""
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=source)
    await page.go(f"{stage.origin}/#token={stage.cluster.token(ann.id)}")
    await page.shows("Unread 0", ".divider + article")
