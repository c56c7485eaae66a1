"""Encrypted history in the web chat: the list on a new device, search, notifications and videos."""

import os
import pathlib

import pytest

from page_users import PHONE, Stage

pytestmark = pytest.mark.cluster(config={"encryption.default": True})

SECRET = "document.querySelector('.secret')?.textContent"


@pytest.fixture
async def stage(module_cluster, browser):
    stage = Stage(module_cluster, browser)
    yield stage
    await stage.close()


async def photograph(page, name):
    if folder := os.environ.get("MARTLET_TEST_PICTURES"):
        await page.picture(pathlib.Path(folder, name + ".png"))


async def test_the_list_and_search_on_a_new_device(stage):
    ann, bob = await stage.users("Ann", "Bob")
    group = await ann.group("Club", bob)
    anns, bobs = await ann.open(), await bob.open()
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
