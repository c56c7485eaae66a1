"""WebKitGTK's MiniBrowser (apt-get install webkit2gtk-driver xvfb) with one page, driven by classic WebDriver.

It cannot test push, sharing, persistent storage, voice messages, browser restarts, unsent files after a reload, or
Apple's cryptography. Its driver misses errors that occur before the load event. It crashes on degenerate Ed25519 keys;
Sources/Web/mls/crypto.js works around its other faults with keys.
"""

import asyncio
import base64
import contextlib
import http.client
import json
import os
import signal
import subprocess

from checks import Failed, poll
from cluster import free_ports
from firefox import KEYS
from page_users import Page
from window import SCRIPT

PACKAGES = ("webkit2gtk-driver", "xvfb", "fonts-dejavu-core")


class WebKitPage(Page):
    def __init__(self, port):
        self.port, self.prefix = port, ""

    async def call(self, method, path, **parameters):
        def request():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=90)) as connection:
                connection.request(method, self.prefix + path, json.dumps(parameters) if method == "POST" else None)
                response = connection.getresponse()
                return response.status, json.load(response)["value"]

        status, value = await asyncio.to_thread(request)
        if status != 200:
            raise Failed(f"{method} {path} {str(parameters)[:200]}: {value['error']} {value['message']}")
        return value

    async def go(self, url):
        """Classic WebDriver has no preload scripts, so `problems` misses errors from before the load event."""
        await self.call("POST", "/url", url=url)
        await self.run(f"window.problems ?? {SCRIPT}")

    async def run(self, script):
        """`script` must be one expression."""
        body = f"return (async () => JSON.stringify(await ({script}) ?? null))()"
        return json.loads(await self.call("POST", "/execute/sync", script=body, args=[]))

    async def type(self, text):
        """Characters that are not on a US keyboard are lost."""
        actions = [{"type": kind, "value": key} for key in text for kind in ("keyDown", "keyUp")]
        await self.call("POST", "/actions", actions=[{"type": "key", "id": "keys", "actions": actions}])

    async def press(self, key):
        await self.type(KEYS[key])

    async def picture(self, path):
        # The screenshot is of the last painted frame.
        await self.run("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
        path.write_bytes(base64.b64decode(await self.call("GET", "/screenshot")))


@contextlib.contextmanager
def process_group(command, **options):
    """Ends the program together with the processes that it has started."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True, **options) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)


@contextlib.asynccontextmanager
async def webkit(home):
    """Yields the page. `home` is an empty folder. MiniBrowser has no headless mode, so it gets its own X server."""
    screen = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x960x24"]
    with process_group(screen, stdout=subprocess.PIPE, text=True) as server:
        display = (await asyncio.to_thread(server.stdout.readline)).strip()
        if not display:
            raise Failed("Xvfb did not start. Its reason is in the standard error output.")
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(home),
            "LANG": "C.UTF-8",
            "DISPLAY": f":{display}",
            "NO_AT_BRIDGE": "1",
        }
        page = WebKitPage(*free_ports(1))
        with process_group(["WebKitWebDriver", "--host=127.0.0.1", f"--port={page.port}"], env=environment):
            await poll("WebKitWebDriver listens", 30, lambda: page.call("GET", "/status"))
            session = await page.call("POST", "/session", capabilities={})
            page.prefix = f"/session/{session['sessionId']}"
            yield page
