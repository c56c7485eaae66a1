"""WhatsApp exports of every locale, read in each browser. Each engine has other locale data, and Chromium has less."""

import functools
import http.server
import json
import pathlib
import threading
from collections.abc import Iterator

import pytest

import webkit
from chromium import Browser
from firefox import firefox
from page_users import Page

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Hawaiian writes months in Roman numerals.
UNREAD = {"haw"}

pytestmark = [pytest.mark.slow, pytest.mark.timeout(600), pytest.mark.packages("firefox-esr", *webkit.PACKAGES)]


@pytest.fixture
def address() -> Iterator[str]:
    """Where the working tree's modules are served as they are."""
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=ROOT)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/Tests/web/"
        server.shutdown()


async def outcome(page: Page, work: str):
    """`work` is an expression that can use the module as `m`. It may take longer than one call to a browser can."""
    await page.run(f"""void (window.outcome = undefined, import('./export-locales.js')
      .then(async (m) => window.outcome = JSON.stringify(await ({work})))
      .catch((error) => window.outcome = JSON.stringify(String(error))))""")
    return json.loads(await page.until("the exports are read", "window.outcome", 240))


async def test_no_engine_misreads_the_export_of_any_other(address: str, browser: Browser, tmp_path_factory) -> None:
    """An engine reads its own locales. One that it has no data for may be refused, but never misread."""
    written = {}

    async def check(name: str, page: Page) -> None:
        await page.go(address)
        own = await outcome(page, "m.exportsOf(m.allLocales(), m.EVERY_HOUR)")
        assert len(own) > 500, name
        written[name] = own
        for writer, exports in written.items():
            faults = await outcome(page, f"m.faultsIn({json.dumps(exports)})")
            print(f"{name} refuses {len(faults['refused'])} of {len(exports)} exports of {writer}: {faults}")
            assert faults["wrong"] == [], (name, writer)
            assert writer != name or {each.split(",")[0] for each in faults["refused"]} <= UNREAD, name

    # WebKit has the system's data, which is the oldest.
    async with webkit.webkit(tmp_path_factory.mktemp("webkit")) as page:
        await check("WebKit", page)
    async with firefox(tmp_path_factory.mktemp("firefox")) as page:
        await check("Firefox", page)
    await check("Chromium", await Page.open(browser, address))
