"""Follows docs/tutorial.md, with the files and commands that it prints.

Only the ports differ, and the push service is a stand-in, because Chromium cannot reach a real one here.
"""

import asyncio
import json
import os
import pathlib
import re
import signal
import subprocess
import urllib.request

import pytest
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from checks import poll
from cluster import BINARY, ROOT, free_base_port
from javascript import node
from notifications import notifications
from page_users import Page
from web_push import SUBSCRIPTION, Payloads

TUTORIAL = (ROOT / "docs" / "tutorial.md").read_text()
MESSAGES = "[...document.querySelectorAll('#messages li')].map((e) => e.textContent)"
START_NODE, START_BACKEND = "martlet node --config martlet.yaml\n", "node server.mjs\n"


class Reader:
    """Works through the tutorial's code blocks in a folder. The paragraph above a block names its file."""

    def __init__(self, folder: pathlib.Path, environment: dict[str, str]) -> None:
        self.folder, self.environment, self.servers = folder, environment, {}
        base = free_base_port()
        ports = {"8410": base + 10, "8411": base + 11, "8412": base + 12, "3000": base + 20}
        self.origin, self.admin = f"http://localhost:{ports['3000']}", f"127.0.0.1:{ports['8412']}"
        self.text = re.sub(rf"\b({'|'.join(ports)})\b", lambda port: str(ports[port[0]]), TUTORIAL)

    async def follow(self, step: int) -> None:
        section = re.search(rf"^## {step}\. .*?(?=^## )", self.text, re.M | re.S)[0]
        parts = re.split(r"^```(\w+)\n(.*?)^```$", section, flags=re.M | re.S)
        for before, language, code in zip(parts[::3], parts[1::3], parts[2::3], strict=False):
            if code in (START_NODE, START_BACKEND):
                await self.start(code)
            elif language == "sh":
                self.run(code)
            else:
                verb, name = re.findall(r"(Save this as|Add this to the end of) `(.+?)`", before)[-1]
                with open(self.folder / name, "w" if verb == "Save this as" else "a") as file:
                    file.write(code)

    def run(self, script: str) -> str:
        return subprocess.check_output(["sh", "-ec", script], cwd=self.folder, env=self.environment, text=True)

    async def start(self, command: str) -> None:
        log = self.folder / f"{command.split()[0]}.log"
        with log.open("w") as output:
            self.servers[command] = subprocess.Popen(
                command.split(), cwd=self.folder, env=self.environment, stdout=output, stderr=output
            )
        await poll(f"`{command.strip()}` is ready; see {log}", 30, lambda: asyncio.to_thread(self._is_ready, command))

    def _is_ready(self, command: str) -> bool:
        if command == START_BACKEND:
            return "Open http" in (self.folder / "node.log").read_text()
        with urllib.request.urlopen(f"http://{self.admin}/readyz", timeout=5):
            return True

    def stop(self, command: str, number: int = signal.SIGKILL) -> None:
        self.servers[command].send_signal(number)
        self.servers[command].wait(60)
        del self.servers[command]


@pytest.fixture
async def providers(tmp_path_factory):
    providers = Payloads(tmp_path_factory.mktemp("push"))
    await providers.start()
    yield providers
    providers.stop()


@pytest.fixture
def reader(tmp_path, tmp_path_factory, providers):
    programs = tmp_path_factory.mktemp("bin")
    (programs / "martlet").symlink_to(pathlib.Path(BINARY).resolve())
    (programs / "node").symlink_to(node()[0])
    environment = {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "MARTLET_PUSH_CA_FILE": f"{providers.directory}/ca.pem",
        "MARTLET_PUSH_WEBPUSH_HOSTS": "localhost",
    }
    reader = Reader(tmp_path, {k: v for k, v in os.environ.items() if not k.startswith("MARTLET_")} | environment)
    yield reader
    for command in list(reader.servers):
        reader.stop(command)


async def load(page: Page, url: str) -> None:
    await page.run("window.isOld = true")
    await page.go(url)
    await page.until("the page is online", "!window.isOld && !!document.querySelector('#form').onsubmit")
    await page.shows("online", "#status")


async def show(pages: list[Page], *texts: str) -> None:
    for page in pages:
        await page.until(f"the messages are {texts}", f"{MESSAGES}.join() === {json.dumps(','.join(texts))}")


@pytest.mark.full_browser
async def test_the_tutorial_works_as_printed(reader, providers, browser, tmp_path_factory):
    for step in (1, 2, 3):
        await reader.follow(step)
    ann, bob = both = [await Page.open(browser, f"{reader.origin}/login/{user}") for user in ("ann", "bob")]
    for page in both:
        await page.shows("online", "#status")
    await ann.say("Is my <b>bike</b> ready?")
    texts = ["Ann: Is my <b>bike</b> ready?"]
    await show(both, *texts)

    await asyncio.to_thread(reader.stop, START_NODE, signal.SIGINT)
    await bob.shows("connecting", "#status")
    await bob.say("Almost")
    await reader.start(START_NODE)
    texts.append("Bob: Almost")
    await show(both, *texts)

    await reader.follow(4)
    await reader.follow(5)
    for page in both:
        await load(page, reader.origin)
    await show(both, *texts)
    await sends_a_file(ann, bob, tmp_path_factory.mktemp("files"))
    await show(both, *texts, "Ann: receipt.zip")

    providers.vapid_key = load_pem_private_key((reader.folder / "webpush.key").read_bytes(), None)
    await notifies(ann, bob, reader.origin, providers)
    await asyncio.to_thread(reader.run, re.search(r"`(martlet push test .*?)`", reader.text)[1])
    assert providers.tests == ["webpush"]
    assert providers.faults == []
    assert await ann.run("problems") == []


async def sends_a_file(ann: Page, bob: Page, folder: pathlib.Path) -> None:
    file, downloads = folder / "receipt.zip", folder / "downloads"
    file.write_bytes(os.urandom(10_000))
    field = await ann.call("Runtime.evaluate", expression="document.querySelector('#file')")
    await ann.call("DOM.setFileInputFiles", files=[str(file)], objectId=field["result"]["objectId"])
    await bob.browser.call(
        "Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads), browserContextId=bob.context
    )
    await bob.click(file.name)
    received = await poll("Bob has the file", 30, lambda: asyncio.to_thread((downloads / file.name).read_bytes))
    assert received == file.read_bytes()


async def notifies(ann: Page, bob: Page, origin: str, providers: Payloads) -> None:
    browser = bob.browser
    await browser.call("Browser.grantPermissions", permissions=["notifications"], browserContextId=bob.context)
    await bob.run(SUBSCRIPTION.replace("SUBSCRIPTION", json.dumps(providers.subscription())))
    await bob.click("Notify me")
    await bob.shows("Notifications are on.", "#status")
    # Another tab stands in for the browser, which hands pushes to the worker after Bob's tab has closed.
    other, registrations = await Page.open(browser, origin + "/worker.js", context=bob.context), []
    browser.handlers[other.session] = lambda _, parameters: registrations.extend(parameters.get("registrations", []))
    await other.call("ServiceWorker.enable")
    await bob.close()
    await ann.say("Can I come at five?")

    async def pushed():
        assert providers.faults == []
        return registrations and [each for each in providers.payloads if each.get("body") == "Can I come at five?"]

    [payload, *_] = await poll("the push service gets a notification", 30, pushed)
    worker = {"origin": origin, "registrationId": registrations[0]["registrationId"]}
    assert await notifications(other) == []
    await other.call("ServiceWorker.deliverPushMessage", data=json.dumps(payload), **worker)
    shown = await poll("the browser shows it", 30, lambda: notifications(other, "title", "body"))
    assert shown == [["Ann", "Can I come at five?"]]
