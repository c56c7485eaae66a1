"""The web chat on a phone at 200 % zoom, which halves the screen's size in CSS pixels, and at 200 % text size."""

import pytest

from page_steps import choose_person, send_picture
from page_users import PHONE

pytestmark = [
    pytest.mark.cluster(nodes=1, config={"encryption.default": True}),
    pytest.mark.stage(on="cluster", host="localhost", lean=True),
]

ZOOMED = PHONE | {"width": PHONE["width"] // 2, "height": PHONE["height"] // 2}
# What is cut off at the side, squeezed, or below the screen where no scrolling reaches it.
FAULTS = """(async () => {
  await Promise.allSettled(document.getAnimations().map((each) => each.finished));
  const top = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body, faults = [];
  const around = (e) => e.parentElement ? [e.parentElement, ...around(e.parentElement)] : [];
  const scrolls = (e) => getComputedStyle(e).overflowY === 'auto';
  const abbreviates = (e) => getComputedStyle(e).textOverflow === 'ellipsis' && e.matches('b, small, span, h1');
  for (const e of [top, ...top.querySelectorAll('*')].filter((e) => e.checkVisibility() && !e.ownerSVGElement)) {
    const box = e.getBoundingClientRect(), fault = (what) => faults.push(`${what}: ${e.outerHTML.slice(0, 90)}`);
    if (around(e).some(abbreviates)) continue;
    if (box.width && (box.left < -1 || box.right > innerWidth + 1)) fault('cut off');
    if (scrolls(e) && e.scrollWidth > e.clientWidth + 1 && !e.matches('.strip')) fault('scrolls sideways');
    if (e.matches('button, input') && box.bottom > innerHeight + 1 && !around(e).some(scrolls)) fault('too low');
    if (e.matches('.about-talk > :last-child, .name, .bar h1, textarea, .field') && box.width < 64) fault('squeezed');
    const hasWords = [...e.childNodes].some((node) => /\\w/.test(node.nodeValue ?? '')) && !e.closest('.spoken');
    if (hasWords && box.height && box.height < parseFloat(getComputedStyle(e).fontSize)) fault('lower than its text');
    if (e.matches('.qr') && (box.width < 150 || Math.abs(box.width - box.height) > 1)) fault('too small');
    if (e.matches('.scroll, .rows') && box.height < 100) fault('too flat');
  }
  return faults;
})()"""


@pytest.mark.slow
@pytest.mark.parametrize("way", ["zoom", "text"])
async def test_every_screen_fits(stage, way):
    faults = {}

    async def enlarged():
        page = await stage.open("/v1/server", **(ZOOMED if way == "zoom" else PHONE))
        if way == "text":
            await page.run("localStorage['martlet-text-size'] = 200")
        await page.go(stage.origin)
        return page

    async def check(page, name, selector):
        await page.has(selector)
        await page.photograph(f"{way}-{name}")
        if found := await page.run(FAULTS):
            faults[name] = found

    async def check_dialog(name, selector):
        await check(ann, name, selector)
        count = await ann.run("document.querySelectorAll('dialog[open]').length")
        await ann.press("Escape")
        await ann.until("it closes", f"document.querySelectorAll('dialog[open]').length < {count}")

    [bob] = await stage.users("Bartholomew Featherstonehaugh")
    bobs, ann = await bob.open(), await enlarged()
    await check(ann, "welcome", ".welcome input")
    await ann.fill("Your name", "Ann")
    await ann.click("Start chatting")
    await check(ann, "empty", ".account-banner")
    await ann.click("Secure your account")
    await check_dialog("secure", ".login-form")
    await ann.click("New chat")
    await check(ann, "new-chat", ".row.action")
    await ann.click("Scan or paste a link")
    await check_dialog("link", "dialog input")
    await ann.click("New group")
    await ann.fill("Group name", "Neighbourhood association")
    await choose_person(ann, "Bartholomew")
    await check(ann, "new-group", ".check.on")
    await ann.click("Create group")

    await send_picture(ann, 400, "A picture")
    await bobs.chat("Neighbourhood association")
    await bobs.menu("A picture")
    await bobs.tap("[role=menuitem]", "Reply")
    await bobs.say("https://example.org/a/long/address")
    await ann.shows("example.org", "article")
    await check(ann, "chat", ".quote")
    await ann.attach("new File(['text'], 'a file with a long name.txt')")
    await check(ann, "attach", ".outbox")
    await ann.click("Send")
    await ann.has(".outbox", False)
    await ann.fill("Message", "Hello @")
    await check(ann, "mention", ".suggestions")
    await ann.fill("Message", "Hello there, everybody")
    await check(ann, "typing", ".paper")
    await ann.tap("article .frame")
    await check_dialog("viewer", ".viewer")
    await ann.menu("example.org")
    await check(ann, "menu", ".quick")
    await ann.tap(".quick .any")
    await check_dialog("emoji", ".picker .grid button")
    await ann.menu("A picture")
    await ann.tap("[role=menuitem]", "nfo")
    await check_dialog("message-info", "dialog .lines")
    await ann.menu("example.org")
    await ann.click("Select")
    await check(ann, "selection", ".select")
    await ann.click("Forward")
    await check_dialog("forward", ".chooser")
    await ann.press("Escape")

    await ann.info()
    await ann.pick("Disappearing messages", "24 hours")
    await ann.run("document.querySelectorAll('dialog details').forEach((each) => each.open = true)")
    await check(ann, "info", ".members .lines")
    await ann.click("Invite link")
    await check_dialog("invite", ".qr")
    await ann.click("Media, files and links")
    await check_dialog("gallery", ".gallery")
    await ann.click("Safety number")
    await ann.tap("dialog .person")
    await check_dialog("safety", ".secret")
    await ann.click("Leave group")
    await check_dialog("confirm", ".danger")
    await ann.click("Close")
    await check(ann, "timer", "header [data-icon=timer]")
    await ann.click("Back")
    await check(ann, "list", ".app:not(.reads) .row")
    await ann.fill("Search", "picture")
    await check(ann, "search", ".row.hit")
    await ann.click("Settings")
    await ann.has(".settings details")
    await ann.run("document.querySelectorAll('details').forEach((each) => each.open = true)")
    await ann.click("Show recovery code")
    await ann.switch("Quiet hours")
    await ann.has(".pair")
    await check(ann, "settings", ".secret")

    phone = await enlarged()
    await phone.click("I have an account")
    await check(phone, "sign-in", ".qr")
    await ann.fill("Link a device", await phone.run("document.querySelector('.code').textContent"))
    await ann.click("Link device")
    await phone.chat("Neighbourhood association")
    await check(phone, "locked", ".security-banner")
    await phone.tap(".security-banner button", "Unlock")
    await check(phone, "unlock", "dialog .qr")
    await phone.click("Ask my other devices")
    await check_dialog("prompt", "dialog .approve")
    await check(phone, "asking", "dialog .code")
    await ann.run("document.querySelector('.lines').scrollIntoView()")
    await check(ann, "devices", ".lines .button")
    assert not faults, "\n".join(f"{name}: {fault}" for name, found in faults.items() for fault in found)
