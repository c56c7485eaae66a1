"""The programs of docs/javascript.md and docs/integrations.md, as printed: an echo bot in the browser, in Deno, in Node and in Python.

    Tests/process/run sdk_examples

Only the port is another one: that of the test's cluster. The bot for Node imports the downloaded module here, and the npm
package in test_npm_package.py. Needs Chromium (apt-get install chromium).
"""

import asyncio
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import urllib.request

from checks import Failed, check, main, poll, say
from chromium import Browser
from client import Client
from cluster import Cluster
from javascript import deno, node

DOCS = pathlib.Path(__file__).resolve().parent.parent.parent.parent / "docs"
RUNNERS = {
    "echo.js": lambda path: deno("run", "--allow-net", "--allow-import", path),
    "echo.mjs": lambda path: node(path),
    "echo.py": lambda path: [sys.executable, path],
}


def programs(text):
    """The whole programs of the page, by the file name that the text above them gives."""
    parts = re.split(r"^```(?:html|js|python)\n(.*?)^```$", text, flags=re.M | re.S)
    named = ((re.search(r"`(echo\.\w+)`", before), program) for before, program in zip(parts[::2], parts[1::2]))
    return {name[1]: program for name, program in named if name}


async def answers(cluster, name, bot):
    """Somebody writes to the bot and is answered. Another echo is not."""
    async with Client(cluster, "reader", 2, name.replace(".", "-")) as reader:
        await reader.sent(bot, "You said: echo")
        await reader.sent(bot, f"hello {name}")
        await reader.message(f"You said: hello {name}", 15)
        check(not any(f.get("content") == "You said: You said: echo" for f in reader.frames), f"{name} ignores echoes")
    say(f"ok   {name} answers")


async def program(cluster, folder, name):
    process = await asyncio.create_subprocess_exec(
        *RUNNERS[name](str(folder / name)), cwd=folder, stdout=subprocess.PIPE, env=dict(os.environ, NO_COLOR="1"))
    try:
        line = (await asyncio.wait_for(process.stdout.readline(), 30)).decode()
        if not line.startswith("Write to "):
            raise Failed(f"{name} prints {line!r}")
        await answers(cluster, name, line.split()[-1])
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


async def page(cluster, folder, directory):
    browser = Browser(directory)
    await browser.start()
    try:
        tab = await browser.page("1")
        await browser.call("Page.enable", tab.session)
        await browser.call("Page.navigate", tab.session, url=(folder / "echo.html").as_uri())

        async def named():
            return re.search(r"Write to (\S+)", await tab.run("document.querySelector('#log')?.textContent ?? ''"))
        await answers(cluster, "echo.html", (await poll("the page says to whom to write", 20, named))[1])
    finally:
        await browser.stop()


async def test():
    found = programs((DOCS / "javascript.md").read_text()) | programs((DOCS / "integrations.md").read_text())
    check(sorted(found) == ["echo.html", "echo.js", "echo.mjs", "echo.py"], "the pages have their four programs", sorted(found))
    with tempfile.TemporaryDirectory(prefix="martlet-examples-", ignore_cleanup_errors=True) as directory:
        async with Cluster(3).running() as cluster:
            await cluster.ready(*cluster.numbers)
            folder = pathlib.Path(directory)
            here = f"127.0.0.1:{cluster.client_port(1)}"
            for name, text in found.items():
                (folder / name).write_text(text.replace("127.0.0.1:8410", here).replace('"martlet"', '"./martlet.mjs"'))
            urllib.request.urlretrieve(f"http://{here}/martlet.js", folder / "martlet.mjs")
            for name in RUNNERS:
                await program(cluster, folder, name)
            await page(cluster, folder, folder / "browser")


if __name__ == "__main__":
    main(test, 300)
