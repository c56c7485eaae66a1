"""The web chat asks before it sends plaintext, and before it sends old messages to somebody's new phone."""

import pytest

from encrypted_clients import MARKER, files_with
from page_steps import LOCK, choose_person
from page_users import PHONE
from test_encryption_page import SECRET, start_chat

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]

QUESTION = "Messages in this chat are not end-to-end encrypted"
CHOICES = "[...document.querySelectorAll('.consent button')].map((e) => e.innerText).join()"
DENY_DEFAULT = """((real) => window.fetch = async (url, options) => {
  const response = await real(url, options);
  if (!String(url).endsWith('/v1/server')) return response;
  const about = await response.json();
  about.encryption.default = false;
  return Response.json(about, { headers: { 'martlet-cluster': 'ours' } });
})(fetch)"""
KEEP_COPIED = "void (navigator.clipboard.writeText = async (text) => window.copied = text)"


async def recovery_code(page):
    await page.click("Settings")
    await page.tap("summary", "End-to-end encryption")
    await page.click("Show recovery code")
    code = await page.until("the recovery code", SECRET)
    await page.click("Back")
    return code


async def enter_code(page, code):
    await page.fill("Recovery code", code)
    await page.tap("dialog button[type=submit]")
    await page.has("dialog", False)


async def test_plaintext_needs_consent_once_per_account(stage):
    ann, bob, bot = await stage.users("Ann", "Bob", "Bot")
    await bot.call("GET", "/poll?device=script&wait_ms=0")
    chat = (await bot.send(ann, "Hello"))["conversation_id"]
    for name in ("Club", "News"):
        await ann.send(await ann.group(name, bob), "From before")
    bobs, anns = await bob.open(), await ann.open("Bot")
    await anns.shows(QUESTION, ".read-only")
    await anns.until("a bot cannot use encryption", f"{CHOICES} === 'Send without encryption'")
    assert await anns.run("!document.querySelector('.composer')")
    assert "Reply" not in await anns.menu("Hello")
    await anns.tap(".quick button", "👍")
    await anns.shows(QUESTION, "dialog")
    await anns.photograph_sizes("consent-dialog")
    await anns.click("Cancel")
    await anns.click("Voice call")
    await anns.shows("This call can't be end-to-end encrypted.", "dialog")
    await anns.click("Cancel")
    assert [message.get("reactions") or [] for message in await bot.history(chat)] == [[]]
    await anns.click("Send without encryption")
    await anns.say("Agreed")
    await bot.sees(f"/conversations/{chat}/messages", lambda page: page["messages"][0]["content"] == "Agreed")

    await anns.menu("Agreed")
    await anns.tap("[role=menuitem]", "Forward")
    await anns.tap('.chooser li[aria-label="News"] button')
    await anns.tap(".chooser footer button")
    await anns.tap("dialog .danger", "Forward")
    await bobs.chat("News")
    await bobs.shows("Agreed", "article")
    # Until the page knows that the chat needs consent, it asks at the refused reaction instead of in a dialog.
    await bobs.shows(QUESTION, ".read-only")
    await bobs.menu("Agreed")
    await bobs.tap(".quick button", "👍")
    await bobs.tap("dialog .danger", "Send without encryption")
    await anns.shows("👍", ".reactions")
    await bobs.has(".composer")

    await anns.chat("Club")
    await anns.until("there is a choice", f"{CHOICES} === 'Send without encryption,Turn on encryption'")
    await anns.photograph_sizes("consent")
    await anns.click("Turn on encryption")
    await anns.has(LOCK)
    await anns.say(MARKER)
    await bobs.shows(MARKER, ".side")
    assert files_with(MARKER, stage.cluster.directory) == []

    code, second = await recovery_code(anns), await ann.open()
    await second.tap(".side button", "Unlock")
    await enter_code(second, code)
    await second.chat("Bot")
    await second.say("Not asked again")
    await bot.sees(f"/conversations/{chat}/messages", lambda page: page["messages"][0]["content"] == "Not asked again")


async def test_a_server_cannot_take_its_default_back(stage):
    [bot] = await stage.users("Bot")
    anns = await stage.open("/")
    await anns.fill("Your name", "Ann")
    await anns.click("Start chatting")
    await anns.click("New chat")
    await anns.click("New group")
    await anns.fill("Group name", "Secret")
    await bot.call("GET", "/poll?device=script&wait_ms=0")
    await bot.call("PATCH", "/users/me", {"name": bot.id})
    await choose_person(anns, bot.id)
    await anns.click("Create group")
    await anns.has(LOCK)
    await anns.shows("Messages wait for those who can't read encrypted chats yet", ".security-banner")
    await anns.photograph_sizes("unable")
    code = await recovery_code(anns)

    # The first device remembers the default. A new one learns it from the account.
    second = await stage.open("/v1/server")
    for page in (anns, second):
        await page.call("Page.addScriptToEvaluateOnNewDocument", source=DENY_DEFAULT)
        await page.go(stage.origin + "/?again")
    await second.click("I have an account")
    await second.click("Use a recovery code")
    await second.fill("Recovery code", code)
    await second.click("Sign in")
    for page in (anns, second):
        await page.has(".side .search")
        await page.run(f"location.hash = '@{bot.id}'")
        await page.shows(QUESTION, ".read-only")
    await anns.shows("Uses an app without encryption", ".notice")
    await anns.click("New chat")
    await anns.click("New group")
    await anns.has('[role=switch][aria-label="End-to-end encryption"]:checked')


async def test_missed_messages_reach_a_new_phone_only_if_their_sender_agrees(stage):
    ann, bob, cat = await stage.users("Ann", "Bob", "Cat")
    anns, lost, cats = [await user.open() for user in (ann, bob, cat)]
    for page, name in ((anns, "Ann"), (cats, "Cat")):
        await start_chat(page, bob)
        await page.say(f"Before {MARKER}")
        await lost.chat(name)
        await page.tick(f"Before {MARKER}", "read")
    # The new phone finds old keys in the archive, or through the standby, which proves a sender whose key is unchanged.
    # Bob's own key changes, so his answer needs the dividing line in both cases.
    await lost.chat("Ann")
    await lost.say("Answer")
    await lost.tick("Answer", "read")
    code = await recovery_code(lost)
    await lost.go(stage.origin + "/v1/server")
    for page, text in ((anns, "One"), (anns, "Two"), (cats, "Private")):
        await page.say(text)
        await page.tick(text, "sent")

    bobs = await bob.open("Ann", **PHONE)
    await bobs.tap(".security-banner button", "Unlock")
    await bobs.click("I have none of these")
    await bobs.click("Reset encryption")
    await bobs.has("dialog", False)
    await cats.shows("Bob has a new phone. Send the message that Bob missed?", ".security-banner")
    await cats.click("Don't send")
    await cats.has(".security-banner .buttons", False)
    await anns.shows("Bob has a new phone. Send the 2 messages that Bob missed?", ".security-banner")
    await anns.photograph_sizes("share")
    assert await bobs.run("bubbles()") == []
    await bobs.tap(".notice button", "What can I do?")
    await bobs.fill("Recovery code", code)
    await anns.click("Yes, send")
    await bobs.until("they arrive", "bubbles().map(([text]) => text).join() === 'One,Two'")
    assert await bobs.run("find('textbox', 'Recovery code')?.value") == code, "the dialog outlasts their arrival"

    await bobs.run(KEEP_COPIED)
    await bobs.click("Copy diagnostics")
    log = await bobs.until("the log is copied", "window.copied")
    assert bob.id in log
    assert MARKER not in log
    await bobs.photograph_sizes("diagnostics")
    await enter_code(bobs, code)
    await bobs.shows(f"Before {MARKER}", "article")
    await bobs.shows("The messages above are from before a safety number changed", ".notice")
    assert "nconfirmed" not in await bobs.run("document.querySelector('.messages').innerText")
    await bobs.photograph_sizes("dividing-line")

    await anns.run(KEEP_COPIED)
    await anns.click("Settings")
    await anns.click("Copy diagnostics")
    assert ann.id in await anns.until("the log is copied", "window.copied")
    await anns.photograph_sizes("settings-diagnostics")
