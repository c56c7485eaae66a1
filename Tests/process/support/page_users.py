"""Users for the tests of the web chat: they act through the REST API, or open the page with their token."""

import asyncio
import json
import os
import pathlib
import secrets

from checks import poll
from window import Window

PHONE = {"width": 390, "height": 780, "phone": True, "touch": True}


class User:
    def __init__(self, stage, name):
        self.stage, self.name = stage, name
        self.id = "u" + secrets.token_hex(5)

    async def call(self, method, path, body=None):
        answer = await self.stage.cluster.rest(1, method, "/v1" + path, body, user=self.id)
        assert answer.status < 300, f"{method} {path}: {answer!r}"
        return answer.json

    async def send(self, to, content, **more):
        """`to` is a user or the ID of a group."""
        is_user = isinstance(to, User)
        body = {
            "client_message_id": secrets.token_hex(8),
            "recipient_id": to.id if is_user else to,
            "recipient_type": "user" if is_user else "group",
            "message_type": "text",
            "content": content,
        }
        return await self.call("POST", "/messages", body | more)

    async def group(self, name, *members, **settings):
        body = {"name": name, "member_ids": [member.id for member in members], "settings": settings}
        return (await self.call("POST", "/groups", body))["group_id"]

    async def history(self, conversation):
        return (await self.call("GET", f"/conversations/{conversation}/messages?limit=100&order=asc"))["messages"]

    async def sees(self, path, condition):
        """Waits until a response satisfies the condition."""

        async def probe():
            answer = await self.call("GET", path)
            assert condition(answer), answer
            return answer

        return await poll(f"{path} changes", 30, probe)

    async def open(self, chat=None, query="", **options):
        """Opens the page, and in it the chat with this name."""
        page = await self.stage.open(f"/{query}#token={self.stage.cluster.token(self.id)}", **options)
        await page.until("the list is there", "!!document.querySelector('.side .search')")
        if chat:
            await page.chat(chat)
        return page


class Page(Window):
    async def chat(self, name):
        await self.until(f"{name} is listed", f"openChat({json.dumps(name)})")
        await self.until(
            f"{name} is open", f"document.querySelector('.about-talk b')?.innerText === {json.dumps(name)}"
        )

    async def shows(self, text, where="body"):
        script = (
            f"[...document.querySelectorAll({json.dumps(where)})].some(e => e.innerText.includes({json.dumps(text)}))"
        )
        await self.until(f"{where} shows {text!r}", script)

    async def has(self, selector, is_there=True):
        await self.until(
            f"{selector}: {is_there}", f"!!document.querySelector({json.dumps(selector)}) === {json.dumps(is_there)}"
        )

    async def tap(self, selector, text=""):
        """Clicks the last element that matches and contains the text."""
        found = f"[...document.querySelectorAll({json.dumps(selector)})]"
        found += f".findLast(e => e.textContent.includes({json.dumps(text)}))"
        await self.until(
            f"there is {selector} with {text!r}", f"(e => !!e && !e.disabled && (e.click(), true))({found})"
        )

    async def menu(self, text):
        """Opens the menu of the message with this text, and returns its items."""
        button = f"articles().findLast(e => e.innerText.includes({json.dumps(text)}))?.querySelector('.open')"
        await self.until(f"{text!r} has a menu", f"(e => !!e && (e.click(), true))({button})")
        await self.has("[role=menuitem]")
        return await self.run("[...document.querySelectorAll('[role=menuitem]')].map(e => e.innerText)")

    async def info(self):
        await self.tap(".about-talk")
        await self.has("dialog .head")

    async def pick(self, label, option):
        script = """((label, text) => {
          const select = document.querySelector(`select[aria-label="${label}"]`);
          const option = [...select?.options ?? []].find((each) => each.text === text);
          if (option) select.value = option.value;
          return !!option && select.dispatchEvent(new Event('change', { bubbles: true }));
        })"""
        await self.until(f"{label} offers {option}", f"{script}({json.dumps(label)}, {json.dumps(option)})")

    async def switch(self, label):
        await self.tap(f'[role=switch][aria-label="{label}"]')

    async def attach(self, file):
        """`file` is a script whose value is a File, or a promise of one."""
        await self.has(".composer input[type=file]")
        await self.run(f"""(async () => {{
          const data = new DataTransfer(), input = document.querySelector('.composer input[type=file]');
          data.items.add(await ({file}));
          input.files = data.files;
          input.dispatchEvent(new Event('change'));
        }})()""")
        await self.has(".outbox")

    async def photograph(self, name):
        """Saves a picture if MARTLET_TEST_PICTURES names a folder."""
        if folder := os.environ.get("MARTLET_TEST_PICTURES"):
            await self.run("Promise.allSettled(document.getAnimations().map((each) => each.finished)).then(() => 0)")
            await self.picture(pathlib.Path(folder, name + ".png"))

    async def photograph_sizes(self, name):
        """Like `photograph`, at a phone's size and at a computer's. The window then has its own size again."""
        if not os.environ.get("MARTLET_TEST_PICTURES"):
            return
        own = await self.run("[innerWidth, innerHeight]")
        for size, width, height in [("phone", PHONE["width"], PHONE["height"]), ("desktop", 1200, 800), ("", *own)]:
            metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 700}
            await self.call("Emulation.setDeviceMetricsOverride", **metrics)
            if size:
                await self.photograph(f"{name}-{size}")

    async def back(self):
        await self.run("history.back()")


def picture(width, height):
    """A script for `Page.attach`."""
    return f"""new Promise((done) => {{
      const canvas = Object.assign(document.createElement('canvas'), {{ width: {width}, height: {height} }});
      const context = canvas.getContext('2d');
      context.fillStyle = '#9cf';
      context.fillRect(0, 0, {width}, {height});
      context.fillStyle = '#000';
      for (let y = 20; y < {height}; y += 40) context.fillText('Line ' + y, 10, y);
      canvas.toBlob((blob) => done(new File([blob], 'screen.png', {{ type: 'image/png' }})));
    }})"""


class Stage:
    """The users and pages of one test. `defaults` are options of `Window.open` for all its pages."""

    def __init__(self, cluster, browser, host="127.0.0.1", **defaults):
        self.cluster, self.browser, self.pages = cluster, browser, []
        self.defaults = defaults
        self.origin = f"http://{host}:{cluster.page_port(1)}"

    async def users(self, *names):
        users = [User(self, name) for name in names]
        await asyncio.gather(*(user.call("PATCH", "/users/me", {"name": user.name}) for user in users))
        return users

    async def open(self, path, **options):
        self.pages.append(await Page.open(self.browser, self.origin + path, **self.defaults | options))
        return self.pages[-1]

    async def close(self):
        problems = [problem for page in self.pages for problem in await page.run("problems")]
        for page in self.pages:
            await self.browser.call("Target.disposeBrowserContext", browserContextId=page.context)
        assert problems == [], "no script error, and nothing against the content security policy"
