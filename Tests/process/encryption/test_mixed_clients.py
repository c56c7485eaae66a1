"""A Swift bot, the terminal chat and the page share an encrypted group through faults.

The bot is the manual's echo bot, so its replies show what it has read. `-k checkout` skips building it as a package.
"""

import contextlib

import pytest

from backup import back_up, restore
from checks import poll
from cluster import BINARY, ROOT
from conformance import built
from encrypted_clients import MARKER, files_with
from outside_package import build_outside
from page_steps import LOCK, create_group, shows_messages, sign_up
from page_users import Page
from released_page import recovery_code
from test_swift_sdk import running
from test_terminal_encryption import ready_bot, script, window

pytestmark = [pytest.mark.slow, pytest.mark.timeout(2 * 3600)]


@pytest.fixture(params=["checkout", "outside"])
def echo(request, tmp_path):
    if request.param == "checkout":
        return built("martlet-echo")
    return build_outside(ROOT / "Sources/Commands/martlet-echo", tmp_path)


class Club:
    """The members' screens by name, and the messages that each must show."""

    def __init__(self, pages, terminals):
        self.pages, self.terminals, self.messages = pages, terminals, []

    async def say(self, name, when):
        text = f"{when} from {name} {MARKER}"
        if name in self.pages:
            await self.pages[name].say(text)
        else:
            await self.check_terminal(name)  # a window discards what is typed before it is ready
            self.terminals[name].type(text + "\r")
        self.messages += [(name, text), ("Echo", f"You said: {text}")]
        await self.check()

    async def talk(self, when):
        """A terminal begins, so that the Swift SDK is the first to meet what has changed."""
        for name in [*self.terminals, *self.pages]:
            await self.say(name, when)

    async def check(self):
        for name in self.terminals:
            await self.check_terminal(name)
        for page in self.pages.values():
            await shows_messages(page, *(text for _, text in self.messages))
            await page.has(LOCK)
            await page.has(".doubt, .failed", False)

    async def check_terminal(self, name):
        """A mark or an unreadable message would make a line differ."""
        expected = [f"{text} ✓" if sender == name else f"{sender}: {text}" for sender, text in self.messages]

        async def compare():
            lines = self.terminals[name].lines
            shown = [line[6:] for line in lines if line[:2].isdigit()]
            assert lines[0].startswith(" 🔒 Club") and shown == expected, "\n".join(filter(None, lines))
            return True

        await poll(f"{name}'s terminal shows all messages", 60, compare)


async def remove_member(page, name):
    await page.info()
    options = f'.members [aria-label="Options for {name}"]'
    await page.tap(options)
    await page.tap("[role=menuitem]", "Remove")
    await page.tap("dialog .danger")
    await page.has(options, False)
    await page.click("Close")


async def new_phone(browser, origin, code):
    phone = await Page.open(browser, origin)
    await phone.click("I have an account")
    await phone.click("Use a recovery code")
    await phone.fill("Recovery code", code)
    await phone.click("Sign in")
    await phone.chat("Club")
    return phone


async def test_everybody_reads_what_they_should(echo, start_cluster, browser, tmp_path):
    cluster = await start_cluster(nodes=3, partitions=4, config={"encryption.default": True})
    origin, third = f"http://127.0.0.1:{cluster.page_port(1)}", f"127.0.0.1:{cluster.client_port(3)}"

    def chat(store, *more):
        return [BINARY, "chat", "--url", third, "--store", tmp_path / store, "--encrypt", *more]

    def open_window(command):
        return stack.enter_context(window(*command, "--with", "Club", rows=80, columns=120))

    async def is_backed_up():
        await back_up(cluster, tmp_path / "backup")
        return True

    async with contextlib.AsyncExitStack() as stack:
        await stack.enter_async_context(running(echo, third, cwd=tmp_path))
        await ready_bot(cluster, tmp_path)
        ann, bob = await Page.open(browser, origin), await Page.open(browser, f"http://127.0.0.1:{cluster.page_port(2)}")
        await sign_up(ann, "Ann")
        await sign_up(bob, "Bob")
        code = await recovery_code(ann)
        await ann.click("Back")
        commands = {name: chat(name, "--token", cluster.token(name)) for name in ("Cat", "Dan")}
        for name, command in commands.items():
            await cluster.rest(1, "PATCH", "/v1/users/me", {"name": name}, user=name)
            (response,) = (await script(command, {"encryption": "recovery_code"})).responses
            (tmp_path / f"{name}.code").write_text(response["recovery_code"])
        await create_group(ann, "Club", "Bob", "Cat", "Dan", "Echo")
        await bob.chat("Club")
        club = Club({"Ann": ann, "Bob": bob}, {name: open_window(command) for name, command in commands.items()})
        await club.talk("At first")

        # The bot and the terminals were given only this node's address.
        await cluster.kill(3)
        await club.talk("Without a node")
        await cluster.start(3)
        await cluster.ready(3)

        await remove_member(ann, "Dan")
        dan, cat = club.terminals.pop("Dan"), club.terminals["Cat"]
        await club.talk("Without Dan")

        await browser.call("Target.disposeBrowserContext", browserContextId=club.pages.pop("Ann").context)
        await club.say("Cat", "While Ann has no phone")
        club.pages["Ann"] = await new_phone(browser, origin, code)
        await club.check()
        await club.talk("With a new phone")

        await poll("the backup succeeds", 120, is_backed_up)
        saved = list(club.messages)
        await club.say("Cat", "After the backup")
        await cluster.kill(*cluster.numbers)
        assert files_with(MARKER, cluster.directory) == []
        await restore(cluster, tmp_path / "backup")
        club.messages = saved
        await club.check()
        await club.talk("After the restore")

        cat.type("/readers\r")
        await cat.shows(r"^Readers \(4\): Ann, Bob, Cat, Echo$")
        assert not any(text.encode() in dan.written for text in ("Without Dan", "phone", "After the"))
        further = chat("further", "--token", cluster.token("Cat"), "--recovery-code-file", tmp_path / "Cat.code")
        club.terminals["Cat"] = open_window(further)
        # Cat has only Swift devices, so this one reads through the standby, which cannot confirm a former member.
        club.messages = [("[unconfirmed] Dan" if name == "Dan" else name, text) for name, text in club.messages]
        await club.say("Cat", "On a further device")
    await cluster.kill(*cluster.numbers)
    assert files_with(MARKER, cluster.directory, tmp_path / "backup") == []
    assert files_with("Club", cluster.directory), "the search finds what is not encrypted"
