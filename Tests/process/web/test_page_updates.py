"""An open page moves to the server's new version."""

import shutil

import pytest

from javascript import bundle
from page_server import ROOT, PageServer
from page_steps import sign_up
from page_users import Stage, picture

pytestmark = pytest.mark.cluster(config={"encryption.default": True, "limits.drain_ms": 500})

DRAFT = "find('textbox', 'Message')?.value === 'Half a thought'"
HIDE_FOR_A_MINUTE = """
  Object.defineProperty(document, 'hidden', { value: true });
  document.dispatchEvent(new Event('visibilitychange'));
  Date.now = ((now) => () => now() + 61_000)(Date.now), 0
"""
# Chromium activates a new service worker only once the old one is idle.
ENDLESS_WORK = 'self.addEventListener("message", (e) => e.data === "work" && e.waitUntil(new Promise(() => {})));\n'


class Releases:
    """Serves one edition of the page after the other, at the same address."""

    def __init__(self, cluster, folder):
        self.node_port, self.folder = cluster.client_port(1), folder
        bundle()
        for name in ("tools", "Sources/Web", "docs", ".build/bundle-pages"):
            # Another worker may be bundling, in a temporary folder.
            shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns("tmp*", "__pycache__"))
        with (folder / "Sources/Web/app/worker.js").open("a") as worker:
            worker.write(ENDLESS_WORK)
        self.server = PageServer(self.node_port, root=folder)

    def upgrade(self, edition):
        with (self.folder / "Sources/Web/app/app.js").open("a") as app:
            app.write(f"globalThis.edition = {edition};\n")
        self.server.close()
        self.server = PageServer(self.node_port, root=self.folder, port=self.server.port)


@pytest.fixture
def releases(module_cluster, tmp_path):
    releases = Releases(module_cluster, tmp_path)
    yield releases
    releases.server.close()


@pytest.mark.slow
async def test_pages_reload_when_that_loses_nothing(module_cluster, browser, releases):
    stage = Stage(module_cluster, browser)
    stage.origin = releases.server.origin
    [bob] = await stage.users("Bob")
    with_token = await bob.open()
    pages = visible, hidden, busy, closed = [await stage.open("/") for _ in range(4)]
    for page in pages:
        await sign_up(page, "Ann")
        await page.run(f"location.hash = '@{bob.id}'")
        await page.until("the service worker has cached the page", "!!navigator.serviceWorker.controller")
        await page.fill("Message", "Half a thought")
        await page.press("ArrowDown")
    await busy.attach(picture(300, 120))
    for page in (hidden, busy, with_token):
        await page.run(HIDE_FOR_A_MINUTE)
    await visible.run("navigator.serviceWorker.controller.postMessage('work')")
    address = await closed.run("location.href")
    await closed.go(stage.origin + "/v1/server")

    await module_cluster.tool("stop", "1")
    releases.upgrade(2)
    await module_cluster.start(1)
    await module_cluster.ready(1)
    await closed.go(address)
    for page in (visible, busy):
        await page.shows("A new version is available.", ".toast")
    for page in (hidden, closed):
        await page.until("the new version runs", "globalThis.edition === 2")
    assert [await page.run("globalThis.edition") for page in (visible, busy, with_token)] == [None] * 3
    await busy.has(".outbox")
    await visible.photograph("new-version")

    await visible.click("Reload")
    for page in (visible, hidden, closed):
        await page.until("the new version has the draft", f"globalThis.edition === 2 && {DRAFT}")
        await page.has(".toast", False)
    await stage.close()
