"""End-to-end encryption in the web chat."""

import json
import os
import pathlib

import pytest

from checks import poll
from encrypted_clients import MARKER, Clients, files_with, urls
from firefox import firefox
from javascript import Program
from notifications import notifications
from page_users import PHONE, picture

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]

LOCK = 'header [aria-label="End-to-end encrypted"]'
SECRET = "document.querySelector('.secret')?.textContent"
SPOIL_COMMITS = """((real) => void (window.realFetch = real, window.fetch = (url, options) =>
  real(url, String(url).endsWith('/commits') ? { ...options, body: '{}' } : options)))(fetch)"""
SHOWS_PICTURE = (
    "[...document.querySelectorAll('article img')].some((e) => e.src.startsWith('blob:') && e.naturalWidth === 400)"
)


@pytest.fixture(scope="module")
async def run_client(module_cluster):
    """`await run_client(user)` gives a user keys and a connected device, which costs much less than a page."""
    async with Program() as program:
        js = await Clients(program, urls(module_cluster)).start()

        async def start(user):
            await js.open(user.id, token=module_cluster.token(user.id), store=None)
            await js.until(f"{user.id}.encryption.status().then((status) => status === 'ready')")

        yield start


async def photograph(page, name):
    if folder := os.environ.get("MARTLET_TEST_PICTURES"):
        await page.picture(pathlib.Path(folder, name + ".png"))


async def reload(page, user, chat):
    await page.go(f"{user.stage.origin}/?again#token={user.stage.cluster.token(user.id)}")
    await page.chat(chat)


async def type_code(old, new, action):
    """Types the code that the new device shows on the old one."""
    code = await new.until("the code is shown", "document.querySelector('.code')?.textContent")
    await old.fill("Link a device", code)
    await old.click(action)


async def start_chat(page, user):
    await page.run(f"location.hash = '@{user.id}'")
    await page.has(".composer textarea")


async def test_a_new_chat_is_encrypted_and_a_second_browser_needs_the_recovery_code(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, bobs = await ann.open(lean=False), await bob.open(**PHONE, lean=False)
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    await anns.say(f"Hello {MARKER}")
    await anns.has(LOCK)
    await bobs.shows(f"Hello {MARKER}", ".side")
    await bobs.chat("Ann")
    await bobs.attach(picture(400, 300))
    await bobs.click("Send")
    await anns.until("the picture is decrypted", SHOWS_PICTURE)
    await reload(anns, ann, "Bob")
    await anns.shows(f"Hello {MARKER}", "article")
    await anns.until("the picture is decrypted after a reload", SHOWS_PICTURE)
    await photograph(bobs, "chat")

    for page in [anns, bobs]:
        await page.info()
        await page.tap("dialog .item", "Safety number")
    assert await anns.until("a safety number", SECRET) == await bobs.until("a safety number", SECRET)
    await photograph(bobs, "safety")
    for _ in range(2):
        await anns.press("Escape")
    await anns.has("dialog", False)

    await photograph(anns, "reminder")
    await anns.tap(".account-banner button", "Save your recovery code")
    reminded = await anns.until("the recovery code", SECRET)
    await anns.press("Escape")
    await anns.has(".account-banner:not(.can-wait)", False)
    await anns.click("Settings")
    await anns.tap("summary", "End-to-end encryption")
    await anns.click("Show recovery code")
    code = await anns.until("the recovery code", SECRET)
    assert code == reminded
    await photograph(anns, "settings")
    second = await ann.open("Bob", **PHONE)
    await second.shows("Encrypted messages", ".notice")
    await second.until("the list offers to unlock", "/Unlock/.test(document.querySelector('.side').textContent)")
    await second.fill("Message", "Typed while locked")
    await second.click("Send")
    await second.shows("Unlock encrypted chats", ".failed")
    await photograph(second, "locked")
    await second.tap(".security-banner button", "Unlock")
    await second.has("dialog .qr")
    await photograph(second, "unlock")
    await second.fill("Recovery code", code)
    await second.tap("dialog button[type=submit]")
    await second.shows(f"Hello {MARKER}", "article")
    await second.has(".security-banner", False)
    await bobs.shows("Typed while locked", "article")
    await anns.say("To all devices")
    await second.shows("To all devices", "article")
    assert files_with(MARKER, stage.cluster.directory) == []

    # Signing out a device that knew the secret replaces it.
    await anns.click("Back")
    await anns.shows("A new device can read your chats", ".account-banner")
    await anns.click("Settings")
    await anns.tap("summary", "Devices")
    await anns.shows("This device", ".lines")
    await anns.tap(".lines button", "Sign out")
    await anns.run(SPOIL_COMMITS)
    await anns.tap("dialog .danger", "Sign out")
    await anns.until("the sign-out has ended", "!document.querySelector('.lines button')")
    await anns.shows("Some chats are not updated yet", "dialog:has(.secret)")
    await photograph(anns, "pending")
    await anns.run("void (window.fetch = realFetch)")
    await anns.shows("It knew your recovery code")
    await photograph(anns, "stolen")
    await anns.until("a new recovery code", f"![undefined, {json.dumps(code)}].includes({SECRET})")
    await anns.press("Escape")
    await anns.has("dialog", False)
    await anns.say("With new keys")
    await bobs.shows("With new keys", "article")
    await bobs.shows("Your safety number with Ann has changed", ".notice")
    await bobs.has(".doubt", False)
    for _ in range(2):
        await bobs.press("Escape")
    await bobs.has("dialog", False)
    await photograph(bobs, "changed")
    await bobs.tap(".security-banner button", "OK")
    await bobs.has(".security-banner", False)
    await bobs.shows("With new keys", "article")


async def test_a_message_that_reached_no_unlocked_device_is_not_shown_as_read(stage):
    ann, bob = await stage.users("Ann", "Bob")
    anns, lost = await ann.open(), await bob.open()
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Before")
    await lost.chat("Ann")
    await anns.tick("Before", "read")
    await lost.tap(".account-banner button", "Save your recovery code")
    code = await lost.until("the recovery code", SECRET)
    await lost.go(stage.origin + "/v1/server")
    # Without a certificate, the standby is not sent anything.
    await bob.call("PUT", "/users/me/standby", {"signature_key": "AQ"})
    await anns.say("Missed")
    await anns.tick("Missed", "sent")
    await anns.go(stage.origin + "/v1/server")

    bobs = await bob.open("Ann", **PHONE)
    await bobs.tap(".security-banner button", "Unlock")
    await bobs.fill("Recovery code", code)
    await bobs.tap("dialog button[type=submit]")
    await bobs.has("dialog", False)
    await bobs.shows("Before", "article")
    await bobs.shows("Waiting for messages", ".notice")
    await photograph(bobs, "missed")
    await bobs.tap(".notice button", "What can I do?")
    await bobs.shows("can only be sent again", "dialog")
    await photograph(bobs, "help")
    assert [row["unread_count"] for row in (await bob.call("GET", "/conversations"))["conversations"]] == [1]
    await bobs.tap("dialog button", "Ask to send them again")
    await bobs.shows("send them again", "article")
    await reload(anns, ann, "Bob")
    await anns.until("the request quotes the message", "articles().at(-1).innerText.match(/Missed[^]*send them again/)")
    await bobs.has(".notice button", False)
    await anns.tick("Missed", "read")


async def test_a_newcomer_sees_who_shared_the_history(stage):
    ann, bob, cat = await stage.users("Ann", "Bob", "Cat")
    anns, bobs = await ann.open(), await bob.open()
    group = await ann.group("Club", bob)
    await bobs.chat("Club")
    await bobs.shows("will be end-to-end encrypted")
    await bobs.say("Dinner is at eight")
    await anns.chat("Club")
    await anns.shows("Dinner is at eight", "article")
    await anns.info()
    await anns.tap("summary", "Group settings")
    await anns.pick("Chat history for new members", "All messages")
    await anns.shows("shares the earlier messages with them")
    await anns.shows("You changed the group settings", ".notice")
    await ann.call("POST", f"/groups/{group}/members", {"user_ids": [cat.id]})
    await anns.tap(".security-banner button", "Let in")
    cats = await cat.open("Club", **PHONE)
    await cats.until("Ann has shared it", "articles().some((e) => /at eight[^]*shared by Ann/.test(e.innerText))")
    await anns.shows("You shared the earlier messages with: Cat", ".notice")
    await photograph(cats, "history")
    await photograph(anns, "history-shared")


async def test_members_that_no_member_added_are_let_in_one_by_one(stage):
    ann, bob, bot = await stage.users("Ann", "Bob", "Bot")
    await bot.call("GET", "/poll?device=script&wait_ms=0")
    group = await ann.group("Club")
    anns, bobs = await ann.open("Club"), await bob.open()
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Alone")
    await anns.tick("Alone", "sent")
    await ann.call("POST", f"/groups/{group}/members", {"user_ids": [bob.id, bot.id]})
    await bobs.chat("Club")
    await bobs.shows("A member has to let you in", ".security-banner")
    await bobs.say("Knock knock")
    await bobs.has(".failed")
    await anns.tap(".security-banner button", "Review")
    await anns.shows("No app that supports encryption", "dialog")
    await photograph(anns, "waiting")
    await anns.tap("dialog button", "Let in")
    await anns.shows("No app that supports encryption: Bot", ".security-banner")
    await anns.press("Escape")
    await bobs.shows("No app that supports encryption: Bot", ".security-banner")
    await anns.shows("Knock knock", "article")


async def test_a_new_reader_whom_no_line_names_is_announced_until_that_is_acknowledged(stage, run_client):
    ann, bob, cat, eve, *bots = await stage.users("Ann", "Bob", "Cat", "Eve", "Bot 1", "Bot 2", "Bot 3", "Bot 4")
    for bot in bots:
        await bot.call("GET", "/poll?device=script&wait_ms=0")
    group = await ann.group("Club", bob)
    for user in (cat, eve):
        await run_client(user)
    anns, bobs = await ann.open(), await bob.open()
    for page in [anns, bobs]:
        await page.chat("Club")
    await anns.shows("will be end-to-end encrypted")
    await anns.say("First")
    await bobs.shows("First", "article")

    await ann.call("POST", f"/groups/{group}/members", {"user_ids": [cat.id]})
    await anns.tap(".security-banner button", "Let in")
    await anns.say("With Cat")
    await bobs.shows("With Cat", "article")
    await bobs.has(".security-banner", False)

    await ann.call("POST", f"/groups/{group}/members", {"user_ids": [eve.id, *(bot.id for bot in bots)]})
    await anns.tap(".security-banner button", "Review")
    await anns.tap("dialog button", "Let in")
    await bobs.shows("encrypted chat: Eve", ".security-banner")
    await reload(bobs, bob, "Club")
    await bobs.shows("encrypted chat: Eve", ".security-banner")
    await bobs.tap(".security-banner button", "OK")
    await bobs.shows("No app that supports encryption", ".security-banner")


async def test_a_promise_of_encryption_is_never_broken_silently(stage, run_client):
    ann, bob = await stage.users("Ann", "Bob")
    await run_client(bob)
    anns = await ann.open(lean=False)
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    # Bob's script starts the chat in plaintext, and Ann writes before her page can find that out.
    await anns.call("Network.setBlockedURLs", urls=["*/encryption*"])
    await bob.send(ann, "From a script")
    for text in (MARKER, "Again " + MARKER, "Harmless"):
        await anns.say(text)
        await anns.tick(text, "waiting")
    await anns.call("Network.setBlockedURLs", urls=[])
    await anns.shows("Not sent", ".failed")
    await anns.shows("This chat is not end-to-end encrypted", ".notice")
    await anns.until("all three are held", "document.querySelectorAll('.failed').length === 3")
    await anns.shows("Messages in this chat are not end-to-end encrypted", ".read-only")
    await photograph(anns, "declined")
    await anns.tap(".failed button", "Send without encryption")
    await anns.tick("Harmless", "delivered")
    await anns.say("Agreed")
    await anns.tick("Agreed", "delivered")
    assert files_with(MARKER, stage.cluster.directory) == []

    group = await ann.group("Club")
    await anns.chat("Club")
    await anns.shows("will be end-to-end encrypted")
    await ann.call("POST", f"/groups/{group}/hooks", {"name": "Alerts"})
    await anns.shows("Chats with webhooks can't be encrypted", ".notice")


@pytest.mark.full_browser
async def test_a_push_cannot_put_text_into_an_encrypted_chat(stage):
    ann, bob = await stage.users("Ann", "Bob")
    group = await ann.group("Club", bob)
    anns, bobs = await ann.open(), await bob.open(lean=False)
    await anns.chat("Club")
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Real")
    await bobs.shows("Real", ".side")
    await stage.browser.call(
        "Browser.grantPermissions", permissions=["notifications"], origin=stage.origin, browserContextId=bobs.context
    )
    workers = []
    stage.browser.handlers[bobs.session] = lambda _, event: workers.extend(event.get("registrations", []))
    await bobs.call("ServiceWorker.enable")

    async def shown():
        data = json.dumps({"type": "message", "conversation_id": group, "message_id": "m", "seq": 9, "body": "Forged"})
        for worker in workers[:1]:
            target = {"origin": stage.origin, "registrationId": worker["registrationId"]}
            await bobs.call("ServiceWorker.deliverPushMessage", **target, data=data)
        return await notifications(bobs, "body")

    assert await poll("a notification is shown", 20, shown) == [["New message"]]


async def test_disappearing_messages_are_not_saved_for_a_reload(stage, run_client):
    ann, bob = await stage.users("Ann", "Bob")
    await run_client(bob)
    anns = await ann.open()
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Lasting")
    await anns.tick("Lasting", "delivered")
    await anns.info()
    await anns.pick("Disappearing messages", "24 hours")
    await anns.shows("24 hours", ".notice")
    await anns.press("Escape")
    saved = "(dispatchEvent(new Event('pagehide')), JSON.stringify({ ...localStorage }))"
    assert "Lasting" in await anns.run(saved)
    await anns.say("Fleeting")
    await anns.tick("Fleeting", "delivered")
    assert "Fleeting" not in await anns.run(saved)


async def test_forwarding_to_a_plain_chat_asks_first(stage, run_client):
    ann, bob, bot = await stage.users("Ann", "Bob", "Bot")
    chat = (await bot.send(ann, "Hello"))["conversation_id"]
    await run_client(bob)
    anns = await ann.open()
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    await anns.say("A secret")
    await anns.tick("A secret", "delivered")
    await anns.menu("A secret")
    await anns.tap("[role=menuitem]", "Forward")
    await anns.tap('.chooser li[aria-label="Bot"] button')
    await anns.tap(".chooser footer button")
    await anns.shows("Not end-to-end encrypted: Bot", "dialog")
    await photograph(anns, "forward")
    assert len(await bot.history(chat)) == 1
    await anns.tap("dialog .danger", "Forward")
    await bot.sees(f"/conversations/{chat}/messages", lambda page: page["messages"][0]["content"] == "A secret")
    await anns.shows("This chat is not end-to-end encrypted", ".notice")
    await photograph(anns, "plain")


@pytest.mark.slow
@pytest.mark.packages("firefox-esr")
async def test_firefox_and_chromium_share_an_encrypted_chat(stage, tmp_path):
    ann, bob = await stage.users("Ann", "Bob")
    bobs = await bob.open()
    async with firefox(tmp_path) as anns:
        await anns.go(f"{stage.origin}/#token={stage.cluster.token(ann.id)}")
        await anns.has(".side .search")
        await start_chat(anns, bob)
        await anns.shows("will be end-to-end encrypted")
        await anns.say(f"Hello {MARKER}")
        await bobs.chat("Ann")
        await bobs.shows(f"Hello {MARKER}", "article")
        await bobs.attach(picture(400, 300))
        await bobs.click("Send")
        await anns.until("the picture is decrypted", SHOWS_PICTURE)
        await reload(anns, ann, "Bob")
        await anns.shows(f"Hello {MARKER}", "article")
        await anns.say("After a reload")
        await bobs.shows("After a reload", "article")
        assert await anns.run("problems") == []
    assert files_with(MARKER, stage.cluster.directory) == []


@pytest.mark.slow
async def test_a_group_is_encrypted_by_its_switch_and_joined_by_its_link(stage):
    ann, bob = await stage.users("Ann", "Bob")
    await ann.send(await ann.group("Club", bob), "From before")
    bobs = await bob.open("Club")
    anns = await ann.open("Club")
    await anns.shows("This chat is not end-to-end encrypted", ".notice")
    await anns.info()
    await anns.switch("End-to-end encryption")
    await anns.tap("dialog .danger", "Turn on")
    await bobs.has(LOCK)
    await anns.shows("Only the people in this chat", "dialog")
    await photograph(anns, "info")
    await anns.tap("dialog .item", "Invite link")
    link = await anns.until("the link is there", "document.querySelector('.invite input')?.value")
    assert "#key=" in link

    cleos = await stage.open(link.removeprefix(stage.origin))
    await cleos.fill("Your name", "Cleo")
    await cleos.press("Enter")
    await cleos.has(LOCK)
    await bobs.say("Welcome")
    await cleos.shows("Welcome", "article")
    await cleos.say("Thanks")
    await bobs.shows("Thanks", "article")

    # A second device links by the address in its QR code.
    tablet = await stage.open("/")
    await tablet.run(
        "(encode = TextEncoder.prototype.encode, TextEncoder.prototype.encode = function (text) { "
        "if (text?.includes('?link=')) window.qr = text; return encode.call(this, text); }, 0)"
    )
    await tablet.click("I have an account")
    await cleos.go(await tablet.until("the QR code is drawn", "window.qr"))
    await type_code(cleos, tablet, "Link device")
    await tablet.chat("Club")
    await tablet.shows("Welcome", "article")

    # A typed code signs a device in without keys. It gets them by another link.
    laptop = await stage.open("/")
    await laptop.click("I have an account")
    await cleos.tap("summary", "Devices")
    await type_code(cleos, laptop, "Link device")
    await laptop.chat("Club")
    await laptop.run("(navigator.clipboard.writeText = async (text) => window.copied = text, 0)")
    await laptop.tap(".account-banner button", "Unlock encrypted chats")
    await laptop.tap("dialog button", "Copy link")
    await cleos.go(await laptop.until("the link is copied", "window.copied"))
    await cleos.shows("This gives another device")
    await photograph(cleos, "share")
    await type_code(cleos, laptop, "Unlock the other device")
    await laptop.shows("Thanks", "article")


async def test_without_webcrypto_the_page_says_so_and_sends_no_plaintext(stage, run_client):
    ann, bob = await stage.users("Ann", "Bob")
    await run_client(bob)
    anns = await ann.open()
    await start_chat(anns, bob)
    await anns.shows("will be end-to-end encrypted")
    await anns.say("First")
    await bob.sees("/conversations", lambda found: [row["last_seq"] for row in found["conversations"]] == [2])
    insecure = "Object.defineProperty(crypto, 'subtle', {}); "
    insecure += "Object.defineProperty(window, 'isSecureContext', { value: false })"
    await anns.call("Page.addScriptToEvaluateOnNewDocument", source=insecure)
    await reload(anns, ann, "Bob")
    await anns.shows("Encrypted chats need an HTTPS connection", ".security-banner")
    await anns.say(MARKER)
    await anns.shows("Encrypted chats need an HTTPS connection", ".failed")
    assert files_with(MARKER, stage.cluster.directory) == []
