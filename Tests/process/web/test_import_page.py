"""Importing a WhatsApp export in the web chat. Tests/web/import.test.js covers the formats."""

import datetime
import io
import json
import pathlib
import random
import struct
import time
import wave
import zipfile
import zlib

import pytest

from checks import poll
from chromium import Browser
from encrypted_clients import MARKER, files_with
from page_steps import LOCK, shows_picture
from page_users import PHONE, Page, Stage, User

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]

ENTRIES = "[...document.querySelectorAll('article.imported')].map((e) => Number(e.dataset.entry))"
SCROLL = "document.querySelector('.scroll')"
# Holds back the requests whose URL matches, as a page that is closed before their response would.
STALL = """void (window.realFetch = fetch, window.fetch = async (url, options) => {
  const response = await realFetch(url, options);
  if (options?.method !== 'POST' || !%s.test(url) || window.skipped++ < %d) return response;
  window.isStalled = true;
  return new Promise((_, reject) => options.signal?.addEventListener('abort', () => reject(options.signal.reason)));
}, window.skipped = 0, window.isStalled = false)"""


def png(width: int, height: int = 120) -> bytes:
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    rows = b"".join(b"\0" + bytes([90, 140 + row % 100, 220]) * width for row in range(height))
    parts = [(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)), (b"IDAT", zlib.compress(rows))]
    return b"\x89PNG\r\n\x1a\n" + b"".join(chunk(*part) for part in [*parts, (b"IEND", b"")])


def recording(seconds: int) -> bytes:
    file = io.BytesIO()
    with wave.open(file, "wb") as sound:
        sound.setparams((1, 1, 8000, 0, "NONE", ""))
        sound.writeframes(b"\x80" * 8000 * seconds)
    return file.getvalue()


def chatter(count: int) -> list[str]:
    """Lines of an Android export, ten minutes apart."""
    start, words = datetime.datetime(2023, 1, 1), random.Random(1)
    vocabulary = [f"{words.getrandbits(20):x}" for _ in range(5000)]
    return [
        f"{start + datetime.timedelta(minutes=10 * number):%d/%m/%Y, %H:%M} - {['Ann', 'Bob', 'Oma'][number % 3]}: "
        f"Line n{number}x {' '.join(words.sample(vocabulary, 6))}"
        for number in range(count)
    ]


def write_export(folder: pathlib.Path, lines: list[str], files: dict[str, bytes]) -> pathlib.Path:
    path = folder / "WhatsApp Chat with Family.zip"
    mentions = [f"14/03/2024, 21:05 - Bob: {name} (file attached)\nAbout {name}" for name in files]
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        with archive.open("WhatsApp Chat with Family.txt", "w", force_zip64=True) as text:
            text.write("\n".join(lines + mentions).encode())
        for name, content in files.items():
            archive.writestr(name, content)
    return path


async def drop(page: Page, path: pathlib.Path, x: int = 100) -> None:
    data = {"items": [], "files": [str(path)], "dragOperationsMask": 1}
    for kind in ("dragEnter", "dragOver", "drop"):
        await page.call("Input.dispatchDragEvent", type=kind, x=x, y=400, data=data)


async def choose(page: Page, path: pathlib.Path) -> None:
    await page.has("dialog input[type=file]")
    found = await page.call("Runtime.evaluate", expression="document.querySelector('dialog input[type=file]')")
    await page.call("DOM.setFileInputFiles", files=[str(path)], objectId=found["result"]["objectId"])


async def reload(page: Page, user: User) -> None:
    await page.run("window.isOld = true")
    await page.go(f"{user.stage.origin}/?{time.time_ns()}#token={user.stage.cluster.token(user.id)}")
    await page.until("the list is there", "!window.isOld && !!document.querySelector('.side .search')")


async def in_view(page: Page, text: str) -> None:
    script = f"""articles().filter((e) => e.innerText.includes({json.dumps(text)}))
      .map((e) => e.getBoundingClientRect()).some(({{ top, bottom }}) => top > 0 && bottom < innerHeight)"""
    await page.until(f"{text!r} is in view", script)


async def exported(page: Page, folder: pathlib.Path) -> zipfile.ZipFile:
    await page.browser.call(
        "Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder), browserContextId=page.context
    )
    await page.info()
    await page.tap("dialog button", "Export chat")

    async def saved() -> zipfile.ZipFile | bool:
        return zipfile.is_zipfile(folder / "Family.zip") and zipfile.ZipFile(folder / "Family.zip")

    return await poll("the export is saved", 60, saved)


async def test_an_encrypted_import_is_read_by_a_later_member_and_a_second_device(
    stage: Stage, tmp_path: pathlib.Path
) -> None:
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await ann.open(), await bob.open()
    lines = [*chatter(1000), f"14/03/2024, 21:00 - Bob: I owe Ann {MARKER} <b>", "14/03/2024, 21:01 - Ann added Eve"]
    # Each large file has a pack of its own, so the last picture is in the second message.
    large = {f"film{number}.bin": bytes(2**21) for number in range(8)}
    files = large | {f"{MARKER}.html": MARKER.encode(), "voice.wav": recording(3), "IMG-1.png": png(201)}
    await drop(anns, write_export(tmp_path, lines, files))
    await anns.shows("1,013 messages · 11 files", "dialog")
    await anns.has('[aria-label="Date order"]', False)
    await anns.pick("Time zone of the phone", "Asia/Tokyo")
    await anns.click("Import")
    await anns.has(LOCK)
    await shows_picture(anns, 201)
    await anns.shows("You imported 1,013 earlier messages", ".origin")
    await anns.until("the voice message plays", "document.querySelector('.imported audio')?.duration === 3")
    await anns.shows("0:03", ".voice")
    local = await anns.run("new Date('2024-03-14T12:05Z').toLocaleTimeString('en', { timeStyle: 'short' })")
    await anns.shows(local, ".imported time")
    await anns.say("Welcome")
    await anns.info()
    await anns.fill("Add people", "Bob")
    await anns.tap(".add-people li button")
    await anns.click("Close")

    await bobs.chat("Family")
    await shows_picture(bobs, 201)
    await bobs.shows("Ann imported 1,013 earlier messages", ".origin")
    await bobs.shows("Welcome", "article")
    marks = "articles().map((e) => e.matches('.imported') && /imported/.test(e.querySelector('.foot').innerText))"
    assert set((await bobs.run(marks))[:-1]) == {True}, "the carriers are hidden, and Bob's name is only a claim"
    await bobs.shows("Ann added Eve", "article.imported")
    await bobs.shows("I owe Ann", "article.imported.mine")
    await bobs.pick("Your name", "Oma")
    await bobs.shows("I owe Ann", "article.imported.theirs")
    await bobs.info()
    await bobs.tap("dialog button", "Media, files and links")
    await bobs.until("the gallery has the picture", "document.querySelector('.tiles img')?.naturalWidth === 201")
    await bobs.press("Escape")
    await bobs.has(".tiles", False)
    await bobs.press("Escape")
    await bobs.tap(".account-banner button", "Save your recovery code")
    code = await bobs.until("the recovery code", "document.querySelector('.secret')?.textContent")

    await reload(anns, ann)
    await anns.chat("Family")
    await shows_picture(anns, 201)
    await anns.press("Escape")
    await anns.fill("Search", "n300x")
    await anns.shows("(imported) Ann: Line n300x", ".hit")
    await anns.tap(".hit")
    await in_view(anns, "n300x")
    for edge, entry in [("0", 0), (f"{SCROLL}.scrollHeight", 1012)]:
        await anns.until(f"entry {entry} is reached", f"({SCROLL}.scrollTop = {edge}, {ENTRIES}.includes({entry}))")
        shown = await anns.run(ENTRIES)
        assert shown == list(range(shown[0], shown[-1] + 1)) and len(shown) <= 140

    phone = await bob.open(**PHONE)
    await phone.tap(".side button", "Unlock")
    await phone.fill("Recovery code", code)
    await phone.tap("dialog button[type=submit]")
    await phone.has("dialog", False)
    await phone.chat("Family")
    await shows_picture(phone, 201)
    await phone.click("Search in chat")
    await phone.fill("Search", "n7x")
    await phone.tap(".hit", "n7x")
    await in_view(phone, "n7x")

    archive = await exported(anns, tmp_path / "saved")
    text = archive.read("chat.html").decode()
    assert text.count('<article class="imported">') == 1013 and f"{MARKER} &lt;b&gt;" in text
    assert text.index("n999x") < text.index("You imported") < text.index("Welcome")
    assert archive.read("files/imported-1013-IMG-1.png") == files["IMG-1.png"]
    assert files_with(MARKER, stage.cluster.directory) == []

    await anns.click("Close")
    await anns.click("Delete imported messages")
    await anns.click("Delete for everyone")
    await anns.has(".earlier", False)
    await reload(bobs, bob)
    await bobs.chat("Family")
    await bobs.shows("This message was deleted", "article")
    await bobs.has(".earlier", False)


async def test_an_importer_who_deletes_her_account_leaves_the_history(stage: Stage, tmp_path: pathlib.Path) -> None:
    ann, bob, cat = await stage.users("Ann", "Robert", "Catherine")
    anns, bobs, cats = await ann.open(**PHONE), await bob.open(), await cat.open()

    async def add(page: Page, name: str) -> None:
        await page.info()
        await page.fill("Add people", name)
        await page.shows(name, ".add-people li")
        await page.tap(".add-people li button")
        await page.click("Close")
        await page.shows("You added " + name, ".notice")

    await drop(anns, write_export(tmp_path, chatter(3), {"IMG-1.png": png(201)}))
    await anns.click("Import")
    await anns.has(LOCK)
    await add(anns, bob.name)
    await anns.fill("Message", "Goodbye")
    await anns.click("Send")
    await bobs.chat("Family")
    await bobs.shows("Goodbye", "article")
    await shows_picture(bobs, 201)
    await bobs.tap(".account-banner button", "Save your recovery code")
    code = await bobs.until("the recovery code", "document.querySelector('.secret')?.textContent")
    await bobs.press("Escape")

    await anns.click("Back")
    await anns.click("Settings")
    await anns.tap("summary", "My data")
    await anns.fill("Username", ann.id)
    await anns.click("Delete my account")
    await anns.shows("history into: Family", "dialog")
    await anns.photograph("leave-import")
    await anns.click("Leave the history to the group")
    await anns.shows("Your account has been deleted.")
    await bobs.shows("This message was deleted", "article")

    phone = await bob.open(**PHONE)
    await phone.tap(".side button", "Unlock")
    await phone.fill("Recovery code", code)
    await phone.tap("dialog button[type=submit]")
    await phone.has("dialog", False)
    await add(bobs, cat.name)
    for page in (phone, cats):
        await page.chat("Family")
        await page.shows("Line n2x", "article.imported")
        await shows_picture(page, 201)
    await phone.photograph("left-import")
    await bobs.click("Delete imported messages")
    await bobs.click("Delete for everyone")
    await bobs.has(".earlier", False)
    await bobs.shows("You added Catherine")


async def test_an_export_in_another_language_than_the_browser(stage: Stage, tmp_path: pathlib.Path) -> None:
    [ann] = await stage.users("Ann")
    page, path = await ann.open(**PHONE), tmp_path / "WhatsApp-chat met Choir.zip"
    (tmp_path / "chat.txt").write_text("14/3/24, 9:05 zq. - Ida: hi")
    await drop(page, tmp_path / "chat.txt")
    await page.shows("Set your phone to the 24-hour clock", "dialog [role=alert]")
    await page.photograph_sizes("import-unread-times")
    lines = ["Tom added you to a group in the community: Choir", "Ida: <é.png eklendi>"]
    lines.append("Ida: hi <Ce message a été modifié>")
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(f"Choir/{path.stem}.txt", "".join(f"14/3/67, 9:05 μ.μ. - {line}\n" for line in lines))
        archive.writestr("Choir/e\u0301.png", png(201))
    await choose(page, path)
    await page.shows("3 messages · 1 file", "dialog")
    await page.photograph_sizes("import-other-language")
    await page.click("Import")
    await shows_picture(page, 201)
    await page.shows("March 14, 2024", ".earlier .day")
    evening = await page.run("new Date(2024, 2, 14, 21, 5).toLocaleTimeString('en', { timeStyle: 'short' })")
    await page.shows(evening, ".imported time")
    await page.shows("imported · edited", ".imported")
    assert await page.run("[...document.querySelectorAll('.imported .sender')].map((e) => e.innerText)") == ["Ida"]
    assert [row["title"] for row in (await ann.call("GET", "/conversations"))["conversations"]] == ["Choir"]


@pytest.mark.slow
async def test_a_plain_import_on_a_phone_and_interruptions(stage: Stage, tmp_path: pathlib.Path) -> None:
    [ann] = await stage.users("Ann")
    page, path = await ann.open(**PHONE), tmp_path / "_chat.txt"

    async def start(stalled: str, skipped: int) -> None:
        await page.run(STALL % (stalled, skipped))
        await drop(page, path)
        await page.click("Import")
        await page.until("the import stalls", "window.isStalled")

    async def names() -> list[str]:
        return [row["title"] for row in (await ann.call("GET", "/conversations"))["conversations"]]

    no_journal = "!Object.keys(localStorage).some((key) => key.startsWith('martlet import'))"
    await page.click("New chat")
    await page.click("Import from WhatsApp")
    path.write_text("A shopping list")
    await choose(page, path)
    await page.shows("isn't a WhatsApp export", "dialog [role=alert]")
    with (tmp_path / "huge.zip").open("wb") as huge:
        huge.truncate(10**9 + 1)
    await choose(page, tmp_path / "huge.zip")
    await page.shows("The limit is 1 GB", "dialog [role=alert]")
    path.write_text("[03/04/24, 10:00:00] Club: \u200eAnn created this group\n[03/04/24, 10:01:00] Oma: Strudel")
    await choose(page, path)
    await page.pick("Date order", "Apr 3, 2024 (day/month/year)")
    await page.fill("Group name", "Plain")
    await page.switch("End-to-end encryption")
    await page.click("Import")
    await page.shows("Strudel", ".earlier")
    await page.shows("April 3, 2024", ".earlier .day")
    await page.has(LOCK, False)
    [row] = (await ann.call("GET", "/conversations"))["conversations"]
    carrier = (await ann.history(row["conversation_id"]))[-1]
    released_view = carrier["message_type"], json.loads(carrier["content"])["text"]
    assert released_view == ("file", "Imported from WhatsApp: 2 messages")

    await drop(page, path)
    await page.click("Send as file")
    await page.has(".outbox")
    await reload(page, ann)
    await page.fill("Search", "strud")
    await page.shows("(imported) Oma: Strudel", ".hit")

    await start("/uploads/", 1)
    await page.has("dialog progress")
    journal = await page.run("Object.entries(localStorage).find(([key]) => key.startsWith('martlet import'))[1]")
    [uploaded] = json.loads(journal)["media"]
    await page.click("Cancel")
    await page.until("the import is undone", no_journal)
    assert (await stage.cluster.rest(1, "GET", f"/v1/media/{uploaded}/link", user=ann.id)).status in (404, 410)
    await reload(page, ann)
    await start("/uploads/", 1)
    await reload(page, ann)
    await page.shows("was interrupted, and nothing was imported", ".toast")
    assert await names() == ["Plain"]

    await start("/groups$/", 0)
    await reload(page, ann)
    await page.until("the import is finished", no_journal)
    await page.chat("Club")
    await page.shows("Strudel", ".earlier")
    await page.has(LOCK)
    assert sorted(await names()) == ["Club", "Plain"]

    await page.click("Back")
    await page.chat("Plain")
    await page.info()
    await page.switch("End-to-end encryption")
    await page.tap("dialog .danger", "Turn on")
    await page.shows("imported · not encrypted", ".earlier article")


@pytest.mark.slow
@pytest.mark.timeout(600)
async def test_40000_messages_through_a_killed_node(start_cluster, browser: Browser, tmp_path: pathlib.Path) -> None:
    """Prints how long the import takes."""
    stage = Stage(await start_cluster(nodes=3, partitions=4), browser)
    [ann] = await stage.users("Ann")
    page, noise = await ann.open(), random.Random(1)
    files = {f"IMG-{number}.png": png(100 + number % 100) + noise.randbytes(100_000) for number in range(500)}
    path = write_export(tmp_path, chatter(39_500), files)
    began = time.monotonic()
    await drop(page, path)
    await page.shows("40,000 messages · 500 files", "dialog")
    previewed = time.monotonic()
    await page.click("Import")
    await page.until("a third is done", "document.querySelector('dialog progress')?.value > 0.3", 120)
    await stage.cluster.kill(1)
    await page.until("the history is shown", "!!document.querySelector('.earlier article')", 300)
    print(f"preview after {previewed - began:.1f} s, history after {time.monotonic() - began:.1f} s")
    await shows_picture(page, 199)
    await page.click("Search in chat")
    await page.fill("Search", "n20000x")
    await page.tap(".hit", "n20000x")
    await in_view(page, "n20000x")
    await stage.close()
