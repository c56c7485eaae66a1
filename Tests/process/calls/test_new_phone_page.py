"""A family whose chats are all encrypted, when one of them replaces her phone."""

import pytest

from call_support import devices_script, plays
from page_steps import LOCK, choose_person, sign_up
from test_call_media import chromium as browser  # noqa: F401

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]

SECRET = "document.querySelector('.secret')?.textContent"
LINK = "document.querySelector('.invite input')?.value"
LOST = "[...document.querySelectorAll('dialog .lines li')].find((e) => e.innerText.includes('Last active'))"
ASKED = "[...document.querySelectorAll('.security-banner button, .consent, .doubt, .failed')].map((e) => e.innerText)"


async def phone(stage, number):
    page = await stage.open("/")
    await page.run(devices_script(number))
    return page


async def sign_in(page, code):
    await page.click("I have an account")
    await page.click("Use a recovery code")
    await page.fill("Recovery code", code)
    await page.click("Sign in")
    await page.chat("Family")
    await page.shows("Dinner is at eight", "article")
    await page.press("Escape")


async def open_chat(page, other):
    await page.run(f"location.hash = '@{other.user_id}'")
    await page.shows(other.name, ".about-talk")


async def close_dialogs(page):
    await page.until("no dialog is open", "!(e => e && (e.click(), true))(find('button', 'Close'))")


async def test_only_those_who_verified_her_are_asked(stage):
    lost, bob, cat = family = [await phone(stage, number) for number in range(3)]
    for page, name in zip(family, ("Ann", "Bob", "Cat"), strict=True):
        await sign_up(page, name)
        page.name, page.user_id = name, await page.until("there is a session", "localStorage['martlet user']")
    await lost.click("New chat")
    await lost.click("New group")
    await lost.fill("Group name", "Family")
    for name in ("Bob", "Cat"):
        await choose_person(lost, name)
    await lost.click("Create group")
    await lost.say("Dinner is at eight")
    await lost.info()
    await lost.tap("dialog .item", "Invite link")
    link = await lost.until("there is a link", LINK)
    await close_dialogs(lost)
    for page in (bob, cat):
        await open_chat(page, lost)
        await page.say("Hello")
        await page.has(LOCK)
    await cat.info()
    await cat.tap("dialog .item", "Safety number")
    await cat.switch("Verified")
    await cat.has('[aria-label="Verified"]:checked')
    await close_dialogs(cat)
    await lost.click("Settings")
    await lost.tap("summary", "End-to-end encryption")
    await lost.click("Show recovery code")
    code = await lost.until("the recovery code", SECRET)
    assert await lost.run("document.querySelector('.secret').getBoundingClientRect().bottom <= innerHeight")
    await lost.photograph_sizes("recovery-code")
    tablet = await stage.open("/")
    await sign_in(tablet, code)
    await lost.go(stage.origin + "/v1/server")

    ann = await phone(stage, 0)
    await sign_in(ann, code)
    await ann.shows("Sign out a lost phone", ".account-banner")
    await ann.photograph_sizes("lost-offer")
    await ann.click("Sign out a lost phone")
    await ann.until("the lost phone is listed", f"!!{LOST}")
    await ann.photograph_sizes("lost-list")
    await ann.run(f"{LOST}.querySelector('button').click()")
    await ann.tap("dialog .danger", "Sign out")
    new_code = await ann.until("there is a new code", SECRET)
    assert new_code != code
    assert await ann.run("document.querySelectorAll('.secret').length") == 1
    await ann.photograph_sizes("new-code")
    await ann.click("Close")
    await ann.has("dialog", False)
    await ann.until("the offer has gone", "!document.body.innerText.includes('a lost phone')")

    # Bob had not verified her. He gets one notice, and need not even close it.
    await open_chat(ann, bob)
    await ann.say("New phone")
    await bob.shows("New phone", "article")
    await bob.shows("Your safety number with Ann has changed.", ".security-banner")
    await bob.say("Welcome back")
    await ann.shows("Welcome back", "article")
    await ann.click("Voice call")
    await bob.click("Answer")
    await plays(ann, [1])
    await plays(bob, [0])
    assert await bob.run("!document.querySelector('.call-problem')")
    await ann.click("Hang up")
    await bob.has(".call-screen", False)
    assert [await page.run(ASKED) for page in (ann, bob)] == [[], ["OK"]]
    await bob.click("OK")
    await bob.has(".security-banner", False)
    await bob.chat("Family")
    await bob.say("See you")
    await ann.chat("Family")
    await ann.shows("See you", "article")
    assert [await page.run(ASKED) for page in (ann, bob)] == [[], []]

    await ann.info()
    await ann.tap("dialog .item", "Invite link")
    await ann.shows("This link has ended", "dialog")
    assert await ann.run(LINK) is None
    await ann.photograph_sizes("ended-link")
    await ann.click("Create a new link")
    assert (await ann.until("there is a new link", LINK)).split("#")[0] != link.split("#")[0]
    await close_dialogs(ann)

    # Cat had, so she is asked where she is held up, and Ann sees why she waits.
    await cat.click("Voice call")
    await cat.shows("Accept without verifying", "dialog")
    await cat.click("Close")
    await open_chat(ann, cat)
    await ann.shows("Waiting for Cat to accept your new safety number", ".security-banner")
    await ann.photograph_sizes("held")
    await ann.click("Voice call")
    await ann.shows("Waiting for Cat to accept your new safety number", ".call-screen")
    await ann.photograph_sizes("held-call")
    await cat.shows("Your safety number with Ann has changed.", ".incoming")
    await cat.photograph_sizes("review-incoming")
    await cat.click("Review")
    await cat.has(".secret")
    await cat.click("Close")
    await cat.has(".secret", False)
    await cat.click("Answer")
    await cat.has(".secret")
    await cat.photograph_sizes("review-number")
    await cat.click("Accept without verifying")
    await cat.click("Answer")
    await plays(ann, [2])
    await plays(cat, [0])
    await ann.has(".call-problem", False)
    await ann.click("Hang up")

    # A thief could hand a secret down too, so her tablet waits for her word.
    await tablet.shows("Your recovery code was changed on another device.", ".account-banner")
    await tablet.click("Unlock encrypted chats")
    begins = await tablet.until("the beginning is shown", "document.querySelector('dialog .code')?.textContent")
    assert begins.replace("-", " ") == new_code[:9]
    await tablet.photograph_sizes("confirm-secret")
    await tablet.click("No, or I'm not sure")
    await tablet.shows("somebody else may have one of your devices", "dialog")
    await tablet.photograph_sizes("deny-secret")
    await tablet.click("Close")
    await tablet.click("Unlock encrypted chats")
    await tablet.click("Yes, that was me")
    await tablet.chat("Family")
    await tablet.shows("See you", "article")
