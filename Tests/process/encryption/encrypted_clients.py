"""Several martlet.js clients in one JavaScript runtime, for the tests of end-to-end encryption."""

import json
import pathlib

from checks import poll
from window import Window
from zstandard_blocks import zstandard_blocks

MARKER = "zq7marker"

# `open` keeps a client in a global variable, and its events in `client.got`.
# `intercept` stands in for a dishonest server.
HELPERS = """(Object.assign(globalThis, {
  async open(label, options) {
    const chat = globalThis[label] = await connect(options);
    chat.got = { message: [], update: [], encryption: [] };
    for (const event in chat.got) chat.on(event, (value) => void chat.got[event].push(value));
    return chat.user_id;
  },
  shown: (message) =>
    message.unreadable ? "?" + message.unreadable : message.deleted ? "-" : message.text || message.message_type,
  texts: async (chat, place) =>
    (await chat.history(place, { limit: 100 })).filter((m) => m.message_type !== "system").reverse().map(shown),
  content: async (chat, media_id) => (await chat.link(media_id)).file.text(),
  realFetch: globalThis.realFetch ?? fetch.bind(globalThis),
  intercept(pattern, change) {
    globalThis.fetch = async (url, options) => {
      const response = await realFetch(url, options);
      if (!pattern?.test(url) || !response.ok) return response;
      const body = await response.json();
      return Response.json(await change(body) ?? body, { headers: { 'martlet-cluster': 'ours' } });
    };
  },
}), 0)"""


class Clients:
    """`runtime` is a `Program` or a browser page. With a `folder`, every client keeps its keys in a file there."""

    def __init__(self, runtime, urls, folder=None):
        self.runtime, self.urls, self.folder = runtime, urls, folder
        self.run = runtime.run

    async def start(self):
        await self.run(HELPERS)
        return self

    def options(self, label, **more):
        return {"url": self.urls, "store": str(self.folder / label) if self.folder else label, **more}

    async def open(self, label, **options):
        return await self.run(f"open('{label}', {json.dumps(self.options(label, **options))})")

    async def sign_up(self, *labels):
        return [await self.open(label, name=label, password="correct horse battery") for label in labels]

    async def sign_in(self, label, user_id):
        await self.open(label, user_id=user_id, password="correct horse battery")

    async def link(self, label, approver):
        options = json.dumps(self.options(label))
        await self.run(f"open('{label}', {{ ...{options}, link: (link) => {approver}.account.approve(link.qr_code) }})")
        await self.until(f"{label}.encryption.status().then((status) => status === 'ready')")

    async def refusal(self, expression):
        return await self.run(
            f"Promise.resolve().then(() => {expression}).then(() => 'accepted', (e) => e.code ?? String(e))"
        )

    async def until(self, expression, seconds=30):
        return await poll(expression, seconds, lambda: self.run(expression))

    async def received(self, label, text):
        await self.until(f"{label}.got.message.map(shown).includes({json.dumps(text)})")


def urls(cluster):
    return [f"http://127.0.0.1:{cluster.client_port(number)}" for number in cluster.numbers]


def files_with(text, *folders):
    def has_text(path):
        content = path.read_bytes()
        blocks = zstandard_blocks(content) if path.suffix == ".sst" else []
        return any(text.encode() in part for part in [content, *blocks])

    paths = [path for folder in folders for path in pathlib.Path(folder).rglob("*") if path.is_file()]
    return [str(path) for path in paths if path.exists() and has_text(path)]


async def browser_clients(browser, cluster, context=None):
    """Clients in a new tab. Tabs of one context share their storage."""
    tab = await Window.open(browser, f"http://127.0.0.1:{cluster.page_port(1)}/v1/server", context=context)
    await tab.run("import('/martlet.js').then((module) => void Object.assign(globalThis, module))")
    return await Clients(tab, urls(cluster)).start()
