"""The life of a Swift app from outside the checkout, in encrypted groups with the page."""

import asyncio
import contextlib
import itertools
import json
import os
import shutil
import subprocess

import pytest

import push
from checks import poll
from cluster import ROOT
from encrypted_clients import MARKER, files_with
from outside_package import build_outside
from page_steps import LOCK, await_keys, create_group, shows_messages, sign_up
from page_users import Page
from providers import Providers

pytestmark = [pytest.mark.slow, pytest.mark.timeout(2 * 3600)]

TOKEN_SECONDS = 15 * 60
# How long the previous refresh token still works.
GRACE_SECONDS = 60
RECORD_QR = """(encode = TextEncoder.prototype.encode, TextEncoder.prototype.encode = function (text) {
  if (text?.includes('?link=')) window.qr = text;
  return encode.call(this, text);
}, 0)"""


class App:
    """Runs clients/outside_app, with a clock that the test can set."""

    def __init__(self, program, cluster, folder):
        self.folder, self.store, self.lines = folder, folder / "store", []
        self.session = self.store / "session.json"
        self.command = [program, f"127.0.0.1:{cluster.client_port(1)}", self.store]
        source = ROOT / "Tests/process/security/wrong_clock.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", folder / "clock.so", source, "-ldl"], check=True)

    async def start(self):
        environment = os.environ | {"LD_PRELOAD": str(self.folder / "clock.so")}
        self.process = await asyncio.create_subprocess_exec(
            *self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=self.folder, env=environment
        )
        self.responses = asyncio.Queue()
        self.reading = asyncio.create_task(self._read())

    async def _read(self):
        async for line in self.process.stdout:
            self.lines.append(fields := json.loads(line))
            if fields.keys() & {"result", "error"}:
                self.responses.put_nowait(fields)
        self.responses.put_nowait({"error": "the app has ended"})

    async def stop(self):
        self.process.stdin.close()
        await asyncio.wait_for(self.reading, 60)
        assert await self.process.wait() == 0

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            self.process.kill()

    async def do(self, *words):
        self.process.stdin.write(json.dumps(words).encode() + b"\n")
        response = await asyncio.wait_for(self.responses.get(), 120)
        assert "error" not in response, words
        return response["result"]

    async def prints(self, **fields):
        await poll(f"the app prints {fields}", 60, lambda: asyncio.sleep(0, fields in self.lines))

    async def renew_tokens(self, times):
        """Any response tells the client how wrong its clock is, so one jump may not be enough."""
        clock, jumps, tokens = self.folder / "wrong_clock", itertools.count(1), set()

        async def are_renewed():
            tokens.add(json.loads(self.session.read_text())["session"]["refresh_token"])
            clock.write_text(str(next(jumps) * TOKEN_SECONDS))
            await self.do("other devices")
            return len(tokens) > times

        await poll("the tokens are renewed", 30, are_renewed)
        clock.unlink()

    def expire_token(self):
        stored = json.loads(self.session.read_text())
        stored["obtainedAt"] -= 2000 * TOKEN_SECONDS
        stored["session"]["expires_at"] -= 2000 * TOKEN_SECONDS
        self.session.write_text(json.dumps(stored))

    async def open_push(self, payload):
        return json.loads(await asyncio.to_thread(subprocess.check_output, [*self.command, json.dumps(payload)]))


class Group:
    """The members' pages, and the messages that each must show."""

    def __init__(self, app, group_id, *pages):
        self.app, self.id, self.texts = app, group_id, []
        self.pages = {page: [] for page in pages}

    async def write(self, when, page=None):
        text = f"{when} ({len(self.texts)}) {MARKER}"
        await (page.say(text) if page else self.app.do("send", self.id, text))
        self.texts.append(text)
        for reader, texts in self.pages.items():
            texts.append(text)
            await shows_messages(reader, *texts)
        return text

    async def all_write(self, when):
        # A page is first, so the app must read before it has written.
        for page in self.pages:
            await self.app.prints(text=await self.write(when, page))
        await self.write(when)
        for page in self.pages:
            await page.has(LOCK)
            await page.has(".doubt, .failed", False)
        assert await self.app.do("history", self.id) == self.texts


class RecordingProviders(Providers):
    def _note(self, name, said, *details):
        self.latest = said
        super()._note(name, said, *details)


@pytest.fixture
def program(tmp_path):
    return build_outside(ROOT / "Tests/process/clients/outside_app", tmp_path)


async def person(browser, address, name):
    page = await Page.open(browser, address)
    await sign_up(page, name)
    await await_keys(page)
    return page


async def remove_member(group, page):
    """Returns what the member has read."""
    await group.app.do("remove", group.id, await page.run("localStorage['martlet user']"))
    texts = group.pages.pop(page)
    await page.has(".composer textarea", False)
    await group.all_write("After the removal")
    return texts


async def restore_backup(group):
    app, backup = group.app, group.app.folder / "backup"
    await app.do("suspend")
    shutil.copytree(app.store, backup)
    await app.do("resume")
    await app.renew_tokens(2)
    await group.all_write("After the backup")
    await asyncio.sleep(GRACE_SECONDS + 5)
    await app.stop()
    shutil.rmtree(app.store)
    backup.rename(app.store)
    app.expire_token()
    await app.start()
    await app.prints(notice="new_device")
    await group.all_write("After the restore")


async def invite_by_link(group, browser, origin):
    page = await person(browser, await group.app.do("invite", group.id, origin + "/"), "Dan")
    await page.has(LOCK)
    group.pages[page] = []
    await group.all_write("After the invite")


async def join_by_link(app, owner, member):
    await create_group(owner, "Choir", "Bob")
    await owner.info()
    await owner.tap("dialog .item", "Invite link")
    link = await owner.until("the link is there", "document.querySelector('.invite input')?.value")
    await owner.go(await owner.run("location.origin"))
    group = Group(app, await app.do("join", link), owner, member)
    for page in group.pages:
        await page.chat("Choir")
    await group.write("Hello")
    await group.all_write("In the other group")
    for page in group.pages:
        await page.chat("Club")


async def link_and_revoke(group, browser, origin):
    app, page = group.app, await Page.open(browser, origin)
    await page.run(RECORD_QR)
    await page.click("I have an account")
    await app.do("approve", await page.until("the QR code is drawn", "window.qr"))
    await page.chat("Club")
    await shows_messages(page, *group.texts)
    group.pages[page] = list(group.texts)
    await group.all_write("With the browser")

    code, [device] = await app.do("recovery code"), await app.do("other devices")
    assert await app.do("revoke", device) == await app.do("recovery code") != code
    del group.pages[page]
    await page.has(".side .search", False)
    await group.all_write("Without the browser")
    assert not await page.run(f"document.body.innerText.includes({json.dumps(MARKER)})")


async def open_push(group, providers, sender):
    app = group.app
    await app.do("register push")
    await app.do("suspend")
    text = await group.write("Pushed", sender)
    await poll("the push arrives", 30, lambda: asyncio.sleep(0, providers.shown["apns"]))
    assert MARKER not in json.dumps(providers.latest)
    assert await app.open_push(providers.latest) == {"title": "Club", "body": text}
    await app.do("resume")
    await app.prints(text=text)


async def test_an_app_runs_a_group_survives_a_restore_and_manages_its_devices(
    program, start_cluster, browser, tmp_path
):
    cluster = await start_cluster(config={"encryption.default": True})
    providers, app = RecordingProviders(str(tmp_path)), App(program, cluster, tmp_path)
    async with contextlib.AsyncExitStack() as stack:
        await providers.start()
        stack.callback(providers.stop)
        await push.configure(cluster, providers)
        origin = f"http://127.0.0.1:{cluster.client_port(1)}"
        ann, bob, cat = pages = [await person(browser, origin, name) for name in ("Ann", "Bob", "Cat")]
        await app.start()
        stack.callback(app.kill)

        members = [await page.run("localStorage['martlet user']") for page in pages]
        group = Group(app, await app.do("create", "Club", *members), *pages)
        for page in pages:
            await page.chat("Club")
        await group.all_write("At first")
        read_by_cat = await remove_member(group, cat)
        await restore_backup(group)
        await invite_by_link(group, browser, origin)
        await join_by_link(app, ann, bob)
        await link_and_revoke(group, browser, origin)
        await open_push(group, providers, bob)
        await app.stop()

        await cat.go(origin)
        await cat.chat("Club")
        await shows_messages(cat, *read_by_cat)
        assert [await page.run("problems") for page in pages] == [[], [], []]
    assert files_with(MARKER, cluster.directory) == []
