"""Polls and starred messages in the web chat, in an encrypted group."""

import base64
import io
import json
import os
import zipfile

import pytest

from encrypted_clients import MARKER, files_with
from page_steps import shows_results
from page_users import PHONE

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]

QUESTION = f"Where shall we meet on Sunday? {MARKER}"
KEEP_DOWNLOAD = """(create => {
  URL.createObjectURL = (blob) => create(window.blob = blob);
  HTMLAnchorElement.prototype.click = () => {};
})(URL.createObjectURL)"""
DOWNLOAD = """window.blob && new Promise((done) =>
  Object.assign(new FileReader(), { onload: (e) => done(e.target.result) }).readAsDataURL(blob))"""


async def photograph(page, name):
    if not os.environ.get("MARTLET_TEST_PICTURES"):
        return
    for scheme in ("dark", "light"):
        await page.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        for width in (PHONE["width"], 1200):
            metrics = {"width": width, "height": PHONE["height"], "deviceScaleFactor": 1, "mobile": width < 700}
            await page.call("Emulation.setDeviceMetricsOverride", **metrics)
            await page.photograph(f"{name}-{width}-{scheme}")


async def create_poll(page):
    await page.click("Attach")
    await page.tap("[role=menuitem]", "Poll")
    for label, text in [("Question", QUESTION), ("Option 1", "At the lake"), ("Option 2", "At the lake")]:
        await page.fill(label, text)
    await page.shows("Two options are the same.", "dialog")
    await page.fill("Option 2", "In the park")
    await page.fill("Option 3", "At Grandma's, if she has room for all of us and the dog")
    await page.switch("Allow multiple answers")
    await photograph(page, "new-poll")
    await page.tap("dialog button[type=submit]")


async def test_a_poll_and_a_star_with_a_reload_and_a_second_device(stage):
    ann, bob = await stage.users("Ann", "Bob")
    await ann.group("Family", bob, send="admins")
    anns, bobs = await ann.open(), await bob.open()
    await anns.chat("Family")
    await anns.shows("will be end-to-end encrypted")
    assert not await anns.run("performance.getEntriesByType('resource').some((e) => e.name.includes('polls'))")
    await create_poll(anns)
    await bobs.shows("📊 Where shall we meet", ".preview")
    await bobs.chat("Family")
    await bobs.shows("Only admins can send messages.")
    for option in ("lake", "park", "Grandma", "park"):
        await bobs.tap(".poll-option", option)
    await shows_results(anns, "1,0,1")
    await anns.tap(".poll-option", "lake")
    await shows_results(bobs, "2*,0,1*")
    assert "Edit" not in await anns.menu("Where shall")
    await anns.press("Escape")
    await photograph(anns, "own-poll")

    await bobs.menu("Where shall")
    await bobs.tap("[role=menuitem]", "Star")
    await bobs.has(".bubble .star")
    await photograph(bobs, "poll")
    await bobs.tap(".account-banner button", "Save your recovery code")
    code = await bobs.until("the recovery code", "document.querySelector('.secret')?.textContent")
    second = await bob.open()
    await second.tap(".side button", "Unlock")
    await second.fill("Recovery code", code)
    await second.tap("dialog button[type=submit]")
    await second.has("dialog", False)
    await second.click("Starred messages")
    await second.shows("📊 Where shall we meet", ".hit")
    await photograph(second, "starred")
    await second.tap(".hit")
    await shows_results(second, "2*,0,1*")
    await second.tap(".poll-option", "lake")
    await shows_results(bobs, "1,0,1*")

    await anns.go(f"{stage.origin}/?again#token={stage.cluster.token(ann.id)}")
    await anns.chat("Family")
    await shows_results(anns, "1*,0,1")
    await anns.has(".bubble .star", False)
    await anns.click("Close poll")
    await anns.tap("dialog .danger", "Close poll")
    await second.has(".poll-option:disabled")
    await second.click("View votes")
    await second.shows("Ann", '.poll-voters[aria-label="At the lake"]')
    await second.shows("Closed by", "dialog")
    await photograph(second, "votes")
    await second.click("Close")

    await second.info()
    await second.run(KEEP_DOWNLOAD)
    await second.click("Export chat")
    data = base64.b64decode((await second.until("the archive is saved", DOWNLOAD)).partition(",")[2])
    exported = zipfile.ZipFile(io.BytesIO(data)).read("chat.html").decode()
    assert all(text in exported for text in (QUESTION, "1 vote<small>Ann", "0 votes", "Starred"))
    await second.click("Close")
    assert files_with(MARKER, stage.cluster.directory) == []

    await second.click("Starred messages")
    await second.has(".hit")
    await anns.menu("Where shall")
    await anns.tap("[role=menuitem]", "Delete for everyone")
    await anns.tap("dialog .danger")
    await second.shows("Others don't see your stars.")
    await second.has(".poll, .bubble .star", False)
    await photograph(second, "no-stars")


async def test_odd_contents_and_extras_break_neither_the_chat_nor_its_export(stage):
    ann, bob = await stage.users("Ann", "Bob")
    group = await ann.group("Odd", bob)
    markup = "<img src=x onerror=alert(1)>"
    values = [None, True, 1, markup, [], [[None]], {"toString": 1}]
    fields = "url title image question options multiple source id part parts".split()
    numbers = "text name width height size latitude longitude phone phones user_id user_ids".split()
    for value in values:
        for name in ("poll", "preview", "import", "sticker"):
            await ann.send(group, "https://a.example/", extras={name: dict.fromkeys(fields, value)})
        for kind in ("text", "image", "location", "contact"):
            content = json.dumps(dict.fromkeys(numbers, value))
            await ann.send(group, content, message_type=kind, extras={"sticker": value, "import": value})
    await ann.send(group, "null")
    await ann.send(group, "Poll", extras={"poll": {"question": markup, "options": [markup, "b"]}})
    page = await bob.open()
    await page.chat("Odd")
    await page.shows(markup, ".poll-option")
    await page.has('article img[src="x"]', False)
    await page.info()
    await page.run(KEEP_DOWNLOAD)
    await page.click("Export chat")
    data = base64.b64decode((await page.until("the archive is saved", DOWNLOAD)).partition(",")[2])
    exported = zipfile.ZipFile(io.BytesIO(data)).read("chat.html").decode()
    assert exported.count("<article id=") == 8 * len(values) + 2 and markup not in exported
