"""The move from an iPhone's browser to its Home Screen. Chromium plays both, with separate storage."""

import json

import pytest

from page_steps import create_group, sign_up
from page_users import PHONE

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(host="localhost", lean=True)]


async def iphone(stage, path, is_app):
    page = await stage.open("/v1/server", **PHONE)
    source = f"navigator.standalone = {json.dumps(is_app)};"
    source += "navigator.clipboard.writeText = async (text) => window.copied = text;"
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=source)
    await page.go(stage.origin + path)
    return page


async def test_the_account_moves_to_the_app_and_invites_follow_it(stage):
    safari = await iphone(stage, "/", is_app=False)
    await sign_up(safari, "Ann")
    await create_group(safari, "Club")
    await safari.fill("Message", "From the browser")
    await safari.click("Send")
    await safari.has("article [aria-label=waiting]", False)
    await safari.click("Back")
    await safari.click("Not now")
    await safari.click("Add to Home Screen")
    await safari.shows("Add a passkey", "dialog button")
    await safari.photograph("ios-steps")
    await safari.click("Copy recovery code")

    app = await iphone(stage, "/", is_app=True)
    await app.shows("Sign in with a passkey")
    assert not await app.run("!!find('textbox', 'Your name')")
    await app.photograph("ios-app")
    await app.click("Use a recovery code")
    await app.fill("Recovery code", await safari.until("the code is copied", "window.copied"))
    await app.click("Sign in")
    await app.shows("From the browser", ".row")
    assert "Home Screen" not in await app.run("document.body.innerText")

    [bob] = await stage.users("Bob")
    invite = await bob.call("POST", f"/groups/{await bob.group('Choir')}/invites", {})
    link = f"/?invite={invite['code']}#key=AAAA"
    emptied = await iphone(stage, link, is_app=False)
    await emptied.click("Copy link")
    await emptied.photograph("ios-invite")
    assert await emptied.until("the link is copied", "window.copied") == stage.origin + link
    await app.click("New chat")
    await app.click("Scan or paste a link")
    await app.fill("Invite or device link", stage.origin + link)
    await app.click("Open link")
    await app.shows("Choir", ".about-talk")
