"""Writes the data directory and the browser stores that test_released_page.py opens.

    MARTLET_BINARY=PATH/TO/RELEASED/martlet Tests/process/run released_page OUTPUT.tar.xz

Each fixtures/COMMIT-page.tar.xz was written by that commit's build. Never regenerate one with a later build.

Three users chat in the released page, in Chromium. Ann's browser closes first: it has a draft and an unsent message,
and misses a message and a new member. The node restarts halfway and is killed at the end, so some of its data is in
tables and some only in the log. As in released_data.py, the clocks of node and browser are set back.
"""

import argparse
import contextlib
import json
import os
import pathlib
import tarfile
import tempfile
import unittest.mock

import browser_store
import page_server
from checks import check, equal, main, say
from chromium import Browser
from page_steps import (
    LOCK,
    create_group,
    send_picture,
    shows_messages,
    shows_picture,
    shows_results,
    sign_up,
    start_chat,
)
from page_users import Page
from released_data import WRITTEN_AT, backdated_cluster, portable, restart

NAMES = ("Ann", "Bob", "Cat")
SECRET = "document.querySelector('.secret')?.textContent"
CUT_OFF = """
  window.fetch = () => Promise.reject(new TypeError("Failed to fetch"));
  for (const name of ["WebSocket", "EventSource"]) {
    window[name] = class extends window[name] {
      constructor() {
        super("/unreachable");
      }
    };
  }
"""


@contextlib.asynccontextmanager
async def cut_off(page):
    """Pages that load in this block get their files, but cannot reach the API."""
    script = await page.call("Page.addScriptToEvaluateOnNewDocument", source=CUT_OFF)
    yield
    await page.call("Page.removeScriptToEvaluateOnNewDocument", **script)


async def direct_chat(ann, bob):
    await start_chat(ann, "Bob")
    await ann.say("Hello, Bob")
    await ann.has(LOCK)
    await bob.chat("Ann")
    await ann.tick("Hello, Bob", "read")
    await bob.menu("Hello, Bob")
    await bob.click("Reply")
    await bob.say("こんにちは 🎉")
    await ann.shows("こんにちは 🎉", "article")
    await ann.say("tpyo")
    await ann.tick("tpyo", "read")
    await ann.menu("tpyo")
    await ann.click("Edit")
    await ann.say("Corrected")
    await bob.shows("Corrected", "article")
    await send_picture(bob, 300, "Harbour")
    await shows_picture(ann, 300)


async def group_chat(ann, bob):
    await create_group(bob, "Club", "Ann")
    await bob.say("Who comes?")
    await ann.chat("Club")
    await ann.shows("Who comes?", "article")
    await ann.say("Count me in")
    await shows_messages(bob, "Who comes?", "Count me in")
    await ann.has(LOCK)


async def recovery_code(page):
    await page.click("Settings")
    await page.tap("summary", "End-to-end encryption")
    await page.click("Show recovery code")
    code = await page.until("the recovery code is shown", SECRET)
    await page.go(await page.run("location.origin"))
    return code


async def leave_unfinished(ann, origin):
    await ann.chat("Bob")
    await ann.fill("Message", "Half a thought")
    await ann.chat("Club")
    await ann.shows("Half a thought", ".side")
    async with cut_off(ann):
        await ann.go(browser_store.idle_address(origin))
        await ann.go(origin)
        await ann.chat("Club")
        await ann.say("Written offline")
        await ann.shows("Written offline", ".side")


async def add_member(bob, cat):
    await bob.say("While Ann was away")
    await bob.tick("While Ann was away", "sent")
    await bob.info()
    await bob.fill("Add people", "Cat")
    await bob.tap(".add-people button", "Add")
    await cat.chat("Club")
    await cat.say("Thanks for adding me")
    await bob.shows("Thanks for adding me", "article")


async def poll_and_star(bob, cat):
    await bob.click("Close")
    await start_chat(bob, "Cat")
    await bob.click("Attach")
    await bob.tap("[role=menuitem]", "Poll")
    for label, text in (("Question", "Where to?"), ("Option 1", "Sea"), ("Option 2", "Hills")):
        await bob.fill(label, text)
    await bob.tap("dialog button[type=submit]")
    await cat.chat("Bob")
    await cat.tap(".poll-option", "Hills")
    await shows_results(bob, "0,1")
    await bob.menu("Where to?")
    await bob.tap("[role=menuitem]", "Star")
    await bob.has(".bubble .star")


async def choose_settings(page, feature_level):
    await page.click("Settings")
    if feature_level >= 8:
        await page.pick("Text size", "115%")
    await page.pick("Language", "Deutsch")
    await page.shows("Einstellungen")


async def chat(cluster, browser):
    """Returns the archive's files other than the node's, by name."""
    origin = f"http://127.0.0.1:{cluster.client_port(1)}"
    ann, bob, cat = pages = [await Page.open(browser, origin) for _ in NAMES]
    check(await ann.run("new Date().getFullYear()") == WRITTEN_AT.year, "the browser's clock is set back")
    for page, name in zip(pages, NAMES, strict=True):
        await sign_up(page, name)
    await direct_chat(ann, bob)
    await restart(cluster)
    await group_chat(ann, bob)
    facts = {"recovery_code": await recovery_code(ann)}
    await leave_unfinished(ann, origin)
    files = {"Ann.json": await browser_store.read(ann, origin)}
    await add_member(bob, cat)
    facts["feature_level"] = (await cluster.admin(1, "/cluster"))["feature_level"]
    if facts["feature_level"] >= 6:
        await poll_and_star(bob, cat)
    await choose_settings(cat, facts["feature_level"])
    files["Bob.json"] = await browser_store.read(bob, origin)
    files["Cat.json"] = await browser_store.read(cat, origin)
    return files | {"expected.json": json.dumps(facts, indent=1)}


async def write(output, scratch):
    equal(page_server.IS_ENABLED, False, "MARTLET_TEST_PAGES is not set")
    cluster = backdated_cluster(scratch, {"MARTLET_ENCRYPTION_DEFAULT": "on"})
    browser = Browser(scratch / "chromium")
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=cluster.environment["LD_PRELOAD"]):
        await browser.start()
    try:
        async with cluster.running():
            files = await chat(cluster, browser)
            await cluster.kill(1)
            with tarfile.open(output, "w:xz") as archive:
                for name, text in files.items():
                    (scratch / name).write_text(text)
                    archive.add(scratch / name, name, filter=portable)
                for name in ("auth.secret", "gossip.key", "node1"):
                    archive.add(pathlib.Path(cluster.directory, name), name, filter=portable)
    finally:
        await browser.stop()
    say(f"{output}: {output.stat().st_size} bytes")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Writes a data directory and browser stores with a released build.")
    parser.add_argument("output", type=pathlib.Path)
    destination = parser.parse_args().output.resolve()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as temporary, contextlib.chdir(temporary):
        main(lambda: write(destination, pathlib.Path(temporary)), 300)
