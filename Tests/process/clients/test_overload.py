"""Our clients outlast an overload: no error, no duplicate, and no message overtakes another."""

import asyncio
import json
import subprocess

import pytest

from checks import poll
from cluster import BINARY
from encrypted_clients import Clients
from javascript import Program
from overload_proxy import OverloadProxy
from page_users import Stage
from test_swift_sdk import running

# Longer than the 20 seconds for which the SDKs retry other errors.
LONG_SECONDS = 22
TEXTS = [f"number {number}" for number in range(30)]


@pytest.fixture
async def proxy(shared_cluster):
    async with OverloadProxy(shared_cluster.page_port(1)) as proxy:
        yield proxy
    assert proxy.lapses == 0, "the oldest refused send is retried in time, and on the WebSocket"
    assert "POST /v1/messages" not in proxy.requests


async def test_javascript_sends(proxy, tmp_path):
    async with Program() as program:
        js = await Clients(program, proxy.origin, tmp_path).start()
        await js.sign_up("ann", "bob", "cat", "dan")
        await js.run("ann.encrypt(cat.me).then(() => ann.send(cat.me, 'first'))")
        await js.received("cat", "first")
        await js.run("(globalThis.failed = [], ann.on('outgoing', (m) => m.status === 'failed' && failed.push(m)), 0)")
        proxy.overload()
        send = "(work.push(...%s.flatMap((text) => [ann.send(bob.me, text), ann.send(cat.me, text)])), 0)"
        await js.run("globalThis.work = []")
        await js.run(send % json.dumps(TEXTS[:10]))
        await js.run("work.push(ann.send(dan.me, {}, { message_type: 'file', files: [new Blob(['a file'])] }))")
        await js.run("cat.read(cat.got.message.at(-1))")
        await poll("a receipt is retried", 20, lambda: asyncio.sleep(0, proxy.refused_receipts > 1))
        await js.run(send % json.dumps(TEXTS[10:]))
        await proxy.recover_after(4)
        await js.run("Promise.all(work).then(() => 0)", 60)
        for reader, expected in [("bob", TEXTS), ("cat", ["first", *TEXTS]), ("dan", ["file"])]:
            assert await js.run(f"texts({reader}, ann.me)") == expected
        await js.until("ann.history(cat.me, { limit: 100 }).then((all) => all.some((m) => m.status === 'read'))")
        assert await js.run("failed") == []


async def test_the_page(proxy, shared_cluster, browser):
    stage = Stage(shared_cluster, browser)
    stage.origin = proxy.origin
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    chat = (await bob.send(ann, "first"))["conversation_id"]
    await cleo.send(ann, "from Cleo")
    page = await ann.open("Bob")
    await page.shows("first", "article")
    proxy.overload()
    for text in TEXTS[:3]:
        await page.say(text)
        await page.tick(text, "waiting")
    await page.chat("Cleo")
    await proxy.recover_after(LONG_SECONDS)
    await page.shows("from Cleo", "article")
    await page.chat("Bob")
    await page.tick(TEXTS[2], "sent")
    await page.has(".failed, [role=alert]", False)
    assert [message["content"] for message in await bob.history(chat)] == ["first", *TEXTS[:3]]
    await stage.close()


async def test_both_sdks_connect_read_and_send_what_an_earlier_run_left(sdk, proxy, unique):
    [bob] = await Stage(sdk.cluster, None).users("Bob")
    options = {"url": proxy.origin, "encryption": None}
    ann = await sdk.user("Ann", **options)
    await ann.send(user=bob.id, text="first")
    proxy.overload()
    for text in TEXTS:
        await ann.queue(user=bob.id, text=text)
    # Swift's messages are refused on the connection that it has; martlet.js gets them from its store.
    if sdk.name == "js":
        await ann.shutdown()
        ann = await sdk.restart(ann)
    newcomer = sdk.user(token=sdk.cluster.token(unique("cat")), store=None, **options)
    work = [proxy.recover_after(LONG_SECONDS), ann.history(user=bob.id), newcomer]
    if sdk.name == "swift":
        work.append(send_with_the_terminal_chat(proxy.origin, sdk.cluster.token(unique("dan")), bob.id))
    _, history, cat, *_ = await asyncio.gather(*work)
    assert (history[-1]["text"], cat.id) == ("first", unique("cat"))
    await ann.send(user=bob.id, text="last")
    assert [message["text"] for message in reversed(await ann.history(user=bob.id))] == ["first", *TEXTS, "last"]
    assert await ann.outgoing() == []


async def send_with_the_terminal_chat(url, token, recipient):
    command = [BINARY, "chat", "--json", "--url", url, "--token", token]
    async with running(*command, stdin=subprocess.PIPE) as terminal:
        output, _ = await terminal.communicate(json.dumps({"to": recipient, "text": "hi"}).encode() + b"\n")
    assert terminal.returncode == 0 and b'"sent"' in output, output
