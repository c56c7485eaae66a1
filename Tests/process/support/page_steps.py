"""Whole steps in the web chat, for any engine. They also work in the released page, which writes fixtures."""

import json

from firefox import FirefoxPage
from page_users import picture
from webkit import WebKitPage

LOCK = 'header [aria-label="End-to-end encrypted"]'


async def sign_up(page, name):
    """In Chromium, this also waits until others can encrypt for the new device."""
    await page.fill("Your name", name)
    await page.click("Start chatting")
    await page.has(".side .search")
    if not isinstance(page, FirefoxPage | WebKitPage):
        await await_keys(page)


async def new_person(stage, name, path="/", **options):
    """Opens a page in a new profile, and signs up there."""
    page = await stage.open(path, **options)
    await sign_up(page, name)
    page.user_id = await page.until("there is a session", "localStorage.getItem('martlet user')")
    return page


async def await_keys(page):
    """Signing up waits only briefly for this. A chat that a peer opens earlier asks for consent to plaintext."""
    is_published = "(e) => e.name.endsWith('/key-packages') && e.responseStatus >= 200 && e.responseStatus < 300"
    await page.until("the keys are published", f"performance.getEntriesByType('resource').some({is_published})")


async def choose_person(page, name):
    await page.fill("Search", name)
    buttons = "[...document.querySelectorAll('.side li button')]"
    button = f"{buttons}.find((e) => e.innerText.trim().startsWith({json.dumps(name)}))"
    await page.until(f"{name} is found", f"(e => !!e && (e.click(), true))({button})")


async def await_new_chat(page, name):
    await page.shows(name, ".about-talk")
    await page.shows("end-to-end encrypted", ".notice")


async def start_chat(page, name):
    await page.click("New chat")
    await page.shows("New chat", ".side h1")
    await choose_person(page, name)
    await await_new_chat(page, name)


async def create_group(page, name, *members):
    await page.click("New chat")
    await page.click("New group")
    await page.fill("Group name", name)
    for member in members:
        await choose_person(page, member)
    await page.click("Create group")
    await await_new_chat(page, name)


async def send_picture(page, width, caption):
    await page.attach(picture(width, 120))
    await page.fill("Caption", caption)
    await page.click("Send")
    await page.has(".outbox", False)


async def shows_picture(page, width):
    """A decrypted picture has a blob URL."""
    images = "[...document.querySelectorAll('article img')]"
    await page.until(
        f"the picture of width {width} is decrypted",
        f"{images}.some((e) => e.src.startsWith('blob:') && e.naturalWidth === {width})",
    )


async def shows_messages(page, *texts):
    """Waits until the open chat has exactly these messages, in this order."""
    shown = "articles().map((e) => e.innerText)"
    script = f"""((shown, texts) => {{
      if (shown.length === texts.length && texts.every((text, index) => shown[index].includes(text))) return true;
      throw new Error(JSON.stringify(shown));
    }})({shown}, {json.dumps(texts)})"""
    await page.until(f"the messages are {texts}", script)


async def shows_results(page, results):
    """Waits until the open poll has these counts, such as "2*,0". A star marks the user's own vote."""
    count = "(e) => e.querySelector('.poll-count').innerText + (e.ariaChecked === 'true' ? '*' : '')"
    shown = f"[...document.querySelectorAll('.poll-option')].map({count}).join()"
    await page.until(f"the results are {results}", f"{shown} === {json.dumps(results)}")
