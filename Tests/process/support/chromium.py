"""A headless Chromium (apt-get install chromium), driven by its DevTools protocol over a socket of its own.

The headless shell (chromium-headless-shell) is the same engine without the browser around it, and needs less CPU time.
It always denies notifications and wake locks, and has cameras and microphones only with --use-fake-ui-for-media-stream.
"""

import asyncio
import contextlib
import itertools
import json
import pathlib
import shutil
import socket
import subprocess

from websockets.asyncio.client import connect

from checks import Failed, poll

# These start further processes for every window's toolbar, which doubles the CPU time that a window takes to open.
COSTLY_FEATURES = "WebUIOmniboxPopup WebUIOmniboxAimPopup PreloadTopChromeWebUI InitialWebUI WebUIReloadButton".split()
# Chromium heeds only the last --disable-features, so a test that passes its own must repeat these.
LEAN = ("--disable-features=" + ",".join(COSTLY_FEATURES), "--no-first-run", "--disable-background-networking")
# Debian's script in /usr/bin runs this as a child, which would survive when the script is killed.
SHELL = "/usr/lib/chromium/chromium-headless-shell"


class Browser:
    """One Chromium with any number of pages, in a directory of its own. `network` enters its network namespace.

    With `full=False` it is the headless shell.
    """

    def __init__(self, directory, options=(), network=contextlib.nullcontext, full=True):
        self.directory, self.options, self.network = pathlib.Path(directory), options, network
        self.full = full
        self.listeners = {}
        # By session: called with every event's method and parameters.
        self.handlers = {}
        self._numbers = itertools.count(1)
        self._answers = {}

    async def start(self):
        names = ("chromium", "chromium-browser", "google-chrome") if self.full else (SHELL, "chrome-headless-shell")
        program = next(filter(None, map(shutil.which, names)), None)
        if program is None:
            raise Failed("Chromium is not installed: apt-get install chromium chromium-headless-shell")
        with self.network():
            self.process = subprocess.Popen(
                [program, "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                 "--remote-debugging-port=0", f"--user-data-dir={self.directory}", *LEAN, *self.options,
                 *(() if self.full else ("--window-size=50,50",)), "about:blank"],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        place = self.directory / "DevToolsActivePort"

        async def listening():
            return place.exists() and len(place.read_text().splitlines()) == 2
        await poll("Chromium listens", 30, listening)
        port, path = place.read_text().splitlines()
        with self.network():
            connection = socket.create_connection(("127.0.0.1", int(port)))
        # A test that blocks the event loop would make a keepalive time out, and fail all later tests of its worker.
        self.socket = await connect(f"ws://127.0.0.1:{port}{path}", sock=connection, max_size=None, ping_interval=None)
        self._reading = asyncio.create_task(self._read())

    async def _read(self):
        async for text in self.socket:
            message = json.loads(text)
            if future := self._answers.pop(message.get("id"), None):
                if not future.done():
                    future.set_result(message)
            elif message.get("method") == "Runtime.bindingCalled":
                self.listeners[message["sessionId"]](json.loads(message["params"]["payload"]))
            elif handler := self.handlers.get(message.get("sessionId")):
                handler(message["method"], message["params"])

    async def call(self, method, session=None, **parameters):
        number = next(self._numbers)
        future = self._answers[number] = asyncio.get_running_loop().create_future()
        request = {"id": number, "method": method, "params": parameters}
        await self.socket.send(json.dumps(request | ({"sessionId": session} if session else {})))
        try:
            answer = await asyncio.wait_for(future, 60)
        except TimeoutError:
            raise Failed(f"{method} has no answer within 60 s: {str(parameters)[:200]}") from None
        if "error" in answer:
            raise Failed(f"{method}: {answer['error']}")
        return answer["result"]

    async def page(self, script):
        """A new page that has run a script."""
        target = (await self.call("Target.createTarget", url="about:blank"))["targetId"]
        session = (await self.call("Target.attachToTarget", targetId=target, flatten=True))["sessionId"]
        page = Page(self, session)
        await page.run(script)
        return page

    async def reset(self):
        """Closes all profiles, and all pages but a blank one, without which Chromium would exit."""
        for context in (await self.call("Target.getBrowserContexts"))["browserContextIds"]:
            await self.call("Target.disposeBrowserContext", browserContextId=context)
        for target in (await self.call("Target.getTargets"))["targetInfos"]:
            if target["type"] == "page" and target["attached"]:
                # It may be closing already, with its profile.
                with contextlib.suppress(Failed):
                    await self.call("Target.closeTarget", targetId=target["targetId"])
        await self.call("Security.setIgnoreCertificateErrors", ignore=False)
        self.listeners.clear()
        self.handlers.clear()

    async def stop(self):
        with contextlib.suppress(Exception):
            await self.socket.close()
            await self._reading
        self.process.kill()
        self.process.wait()


class Page:
    def __init__(self, browser, session):
        self.browser, self.session = browser, session

    async def run(self, script):
        """The value of a script, when its promise is kept."""
        result = await self.browser.call(
            "Runtime.evaluate", self.session, expression=script, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in result:
            raise Failed(f"{script[:100]}: {result['exceptionDetails']}")
        return result["result"].get("value")
