"""Text size, long presses, the unread filter and reminders, in encrypted chats on a phone."""

import pytest

import test_phone_page
from page_steps import create_group, sign_up, start_chat
from page_users import PHONE, Page
from test_call_page import permit
from test_phone_page import touch

pytestmark = [pytest.mark.cluster(nodes=1, config={"encryption.default": True}), pytest.mark.stage(lean=True)]

# This browser has a microphone.
browser = test_phone_page.browser


async def phone(stage, name):
    page = await stage.open("/", **PHONE)
    await sign_up(page, name)
    return page


async def send(page, text):
    await page.fill("Message", text)
    await page.click("Send")


async def hold(page, selector):
    """Opens a message's menu with a long press on one of its parts."""
    await page.has(selector)
    middle = await page.run(f"""(async (e) => {{
      e.scrollIntoView({{ block: 'center' }});
      await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
      const box = e.getClientRects()[0];
      return [box.x + box.width / 2, box.y + box.height / 2];
    }})(document.querySelector({selector!r}))""")
    await touch(page, "touchStart", middle)
    await page.until(f"{selector} opens the menu", "!!document.querySelector('.menu .quick')")
    await touch(page, "touchEnd")


async def buttons(page):
    """The names of the buttons that assistive technology finds."""
    nodes = (await page.call("Accessibility.getFullAXTree"))["nodes"]
    return {node["name"]["value"] for node in nodes if not node["ignored"] and node["role"]["value"] == "button"}


async def test_a_group_on_a_phone(stage):
    ann, bob = await phone(stage, "Ann"), await phone(stage, "Bob")
    await create_group(ann, "Family", "Bob")
    await send(ann, "Call +44 20 7946 0958 or write to ann@example.org")
    await bob.click("Unread")
    await bob.shows("Call +44", ".row")
    assert "Chat menu" in await buttons(bob)
    await bob.photograph_sizes("family-list")
    await bob.chat("Family")

    await ann.menu("Call +44")
    await ann.tap("[role=menuitem]", "Reply")
    await send(ann, "Any time")
    await ann.click("Attach")
    await ann.tap("[role=menuitem]", "Poll")
    for label, text in [("Question", "When?"), ("Option 1", "Monday"), ("Option 2", "Friday")]:
        await ann.fill(label, text)
    await ann.tap("dialog button[type=submit]")
    await bob.has(".poll-option")
    await permit(ann, "granted", "microphone")
    await ann.click("Voice message")
    await ann.until("a second is recorded", "/0:(?!00)/.test(document.querySelector('.speaking')?.innerText)")
    await ann.click("Send")
    await bob.has(".wave input")
    for part in ("[href='tel:+442079460958']", ".quote", ".poll-option", ".poll :disabled", ".voice .icon", ".wave"):
        await hold(bob, "article " + part)
        await bob.press("Escape")
        await bob.has(".menu", False)
    assert not await bob.run("!!document.querySelector('.poll [aria-checked=true], .verified')")
    assert {"Message menu", "Play"} <= await buttons(bob)
    avatars = "[...document.querySelectorAll('article .avatar')].filter((e) => e.checkVisibility())"
    assert [await page.run(f"{avatars}.map((e) => e.dataset.letters)") for page in (ann, bob)] == [[], ["A"]]

    await bob.info()
    await bob.click("Safety number")
    await bob.tap("dialog .person", "Ann")
    await bob.switch("Verified")
    await bob.has(".sender .verified")
    await bob.click("Close")
    await bob.has(".secret", False)
    await bob.click("Close")
    await bob.photograph_sizes("family-group")
    await bob.click("Back")
    await bob.shows("No unread chats")
    await bob.click("All")
    await bob.click("Chat menu")
    await bob.click("Mark as unread")
    await bob.click("Unread")
    await bob.shows("Family", ".row")

    await start_chat(bob, "Ann")
    await send(bob, "Hello")
    await bob.has(".about-talk .verified")
    await bob.photograph("family-verified")
    await bob.info()
    await bob.click("Safety number")
    await bob.switch("Verified")
    await bob.has(".verified", False)


async def test_settings(stage):
    first = await phone(stage, "Cleo")
    await first.shows("Secure your account")
    second = await Page.open(stage.browser, stage.origin, context=first.context, **PHONE)
    await second.click("Settings")
    for section in ("Devices", "Username and password", "My data"):
        await second.tap("summary", section)
    for text in ("This device", "New password", "Type Cleo to confirm"):
        await second.shows(text)
    assert await second.run("localStorage['martlet user']") not in await second.run("document.body.innerText")
    await second.photograph_sizes("family-settings")

    await second.fill("New password", "two oars and a boat")
    await second.click("Save")
    await second.shows("with your user ID")
    await second.fill("Username", "cleo")
    await second.click("Save")
    await second.until("the username replaces the ID", "!document.body.innerText.includes('with your user ID')")
    await first.run("dispatchEvent(new Event('focus'))")
    await first.has(".account-banner", False)

    size = "getComputedStyle(document.body).fontSize"
    await second.pick("Text size", "200%")
    await first.until("the other tab follows", f"{size} === '30px' && !document.querySelector('.brand').offsetWidth")
    await second.call("Page.setFontSizes", fontSizes={"standard": 24})
    await second.until("the browser's size counts too", f"{size} === '45px'")


@pytest.mark.slow
async def test_the_notice_of_an_ended_call_goes_away(stage):
    dan, eve = await phone(stage, "Dan"), await phone(stage, "Eve")
    for page in (dan, eve):
        await permit(page, "granted", "microphone")
    await start_chat(dan, "Eve")
    await send(dan, "Hello")
    await eve.chat("Dan")
    # The caller gives up while the browser asks for the microphone.
    await eve.run("""{
      const devices = navigator.mediaDevices, ask = devices.getUserMedia.bind(devices);
      devices.getUserMedia = (wanted) => new Promise((done) => window.allow = () => done(ask(wanted)));
    }""")
    await dan.click("Voice call")
    await eve.click("Answer")
    await eve.until("the browser asks", "!!window.allow")
    await dan.click("Hang up")
    await eve.has(".notice.call.error")
    await eve.run("allow()")
    await eve.shows("This call has ended.", ".toast")
    await eve.has(".toast", False)
