"""No client sends plaintext on a guess, or shows a partial result as complete.

A proxy gives the responses of a cluster in an outage, and also omits `encrypted` from the rows of conversations.
"""

import asyncio
import json
import re
import subprocess

import pytest

from account_steps import shows
from administration import Operator
from checks import poll
from client import Client
from cluster import BINARY
from conformance import rejection
from encrypted_clients import HELPERS
from http_proxy import forward, json_page
from javascript import Program
from overload_proxy import OverloadProxy
from page_users import Page, Stage
from terminal_chat import Terminal
from test_swift_sdk import driver

STATE, LIST, SEARCH = r"/v1/conversations/.*/encryption", r"/v1/conversations", r"/v1/search"
FILE = "{}, { message_type: 'file', files: [new Blob(['kumquat'])] }"


def partial(**fields):
    return lambda body: body | fields | {"partial": True}


def without_details(row):
    return {name: value for name, value in row.items() if name not in ("encrypted", "pins", "disappearing_ms")}


def bare_list(body):
    return body | {"conversations": list(map(without_details, body["conversations"])), "partial": True}


def unavailable(_):
    # The long pause makes a client give the request up at once.
    return {"error": {"code": "unavailable", "message": "no leader", "retry_after_ms": 600_000}}


CHAT_IS_DOWN = {STATE: unavailable, LIST: bare_list, r"/v1/conversations/[^/]*": without_details}


class OutageProxy(OverloadProxy):
    """`changes` maps patterns of paths to functions that replace the response to a GET."""

    def __init__(self, port):
        super().__init__(port)
        self.changes = {}

    def count(self, pattern):
        return sum(len(times) for line, times in self.requests.items() if re.fullmatch(pattern, line))

    @property
    def has_seen_content(self):
        return bool(self.sends or self.count("POST /v1/(media|messages).*"))

    async def sees_retry(self, pattern):
        before = self.count("GET " + pattern)

        async def probe():
            return self.has_seen_content or self.count("GET " + pattern) >= before + 2

        await poll("the client asks again", 60, probe)
        assert not self.has_seen_content

    async def respond(self, request):
        change = next((each for pattern, each in self.changes.items() if re.fullmatch(pattern, request.path)), None)
        if request.method != "GET" or not change:
            return await super().respond(request)
        self.requests["GET " + request.path].append(0)
        del request.headers["accept-encoding"]
        answer = await forward(request, self.port)
        status = 503 if change is unavailable else answer.status
        return json_page(status, change(json.loads(answer.body)), "martlet-cluster: ours")


@pytest.fixture
async def proxy(shared_cluster):
    async with OutageProxy(shared_cluster.client_port(1)) as proxy:
        yield proxy


@pytest.fixture
async def ann(shared_cluster):
    """A user with the groups `plain` and `secret`. No event tells her device that the second is encrypted."""
    [ann] = await Stage(shared_cluster, None).users("Ann")
    ann.token = shared_cluster.token(ann.id, device="phone")
    ann.plain, ann.secret = await ann.group("Plain"), await ann.group("Secret")
    commit = {"generation": 1, "epoch": 0, "commit": "AQ", "group_info": "AQ"}
    await ann.call("POST", f"/conversations/{ann.secret}/encryption/commits", commit)
    async with Client(shared_cluster, ann.id, 1) as phone:
        await phone.acknowledge(ann.secret, 2)
    await ann.sees("/conversations", lambda page: sorted(row["last_seq"] for row in page["conversations"]) == [1, 2])
    return ann


async def test_swift_uploads_only_when_it_knows_that_the_chat_is_plain(proxy, ann):
    async with driver(lambda: ann.token) as device:
        await device.connect(url=proxy.origin, provider=True)
        proxy.changes = CHAT_IS_DOWN
        plain = asyncio.create_task(device.sendFile(group=ann.plain, path=__file__))
        secret = asyncio.create_task(device.sendFile(group=ann.secret, path=__file__))
        await proxy.sees_retry(f".*{ann.secret}/encryption")
        assert len(await device.outbox()) == 2
        proxy.changes = {}
        assert await rejection(secret) == "encryption_required"
        assert await plain == (await ann.history(ann.plain))[-1]["message_id"]
        assert proxy.count("POST /v1/media.*") == 1


async def test_swift_iterates_only_over_complete_pages(proxy, ann):
    sent = await ann.send(ann.plain, "kumquat")
    async with driver(lambda: ann.token) as device:
        await device.connect(url=proxy.origin, provider=True)
        changes = [partial(messages=[])]
        proxy.changes = {SEARCH: lambda body: changes.pop()(body) if changes else body}
        assert await device.search(text="kumquat") == [sent["message_id"]]


async def script(url, token, *requests):
    """The result of each request to the terminal chat."""
    lines = "".join(json.dumps(each) + "\n" for each in requests)
    command = [BINARY, "chat", "--json", "--url", url, "--token", token]
    done = await asyncio.to_thread(subprocess.run, command, input=lines, stdout=subprocess.PIPE, text=True)
    lines = map(json.loads, done.stdout.splitlines())
    return [line.get("code", "sent") for line in lines if line["type"] in ("sent", "error")]


async def test_a_script_is_told_about_the_outage(proxy, ann):
    secret = {"to": ann.secret, "group": True}
    proxy.changes = CHAT_IS_DOWN | {"/v1/users": partial(users=[])}
    requests = secret | {"file": __file__}, {"to": "some.username", "text": "kumquat"}
    assert await script(proxy.origin, ann.token, *requests) == ["unavailable"] * 2
    proxy.changes = {}
    assert await script(proxy.origin, ann.token, secret | {"text": "kumquat"}) == ["encryption_required"]
    assert not proxy.has_seen_content


async def test_the_terminal_holds_a_text_back(proxy, ann):
    proxy.changes = CHAT_IS_DOWN | {"/v1/users": partial(users=[])}
    terminal = Terminal([BINARY, "chat", "--url", proxy.origin, "--token", ann.token])
    try:
        await terminal.shows("the list is incomplete", 60)
        terminal.type("/with Secret\rkumquat\r")
        await terminal.shows("cannot be looked up right now", 60)
        proxy.changes = {}
        await terminal.shows("encryption_required", 60)
        terminal.type("/list\r")
        await terminal.shows("opens a conversation", 60)
        assert not proxy.has_seen_content
    finally:
        terminal.stop()


async def test_the_terminal_names_the_texts_that_it_drops(proxy, ann):
    proxy.changes = {"/v1/users": partial(users=[])}
    terminal = Terminal([BINARY, "chat", "--url", proxy.origin, "--token", ann.token])
    try:
        await terminal.shows("opens a conversation", 60)
        terminal.type("/with somebody\rkumquat\r/quit\r")
        await terminal.shows("somebody: kumquat", 60)
        assert not proxy.has_seen_content
    finally:
        terminal.stop()


@pytest.mark.parametrize(
    "options, changes, content",
    [
        pytest.param({"encryption": False}, {}, FILE, id="a file without MLS"),
        pytest.param({}, {"/v1/server": lambda _: {}}, "'kumquat'", id="a text while MLS cannot start"),
    ],
)
async def test_javascript_sends_only_when_it_knows_that_the_chat_is_plain(proxy, ann, options, changes, content):
    proxy.changes = CHAT_IS_DOWN | changes | {STATE: lambda _: {}}
    async with Program() as program:
        await program.connect(url=proxy.origin, token=ann.token, store=None, **options)
        await program.run(f"void (globalThis.send = (group_id) => chat.send({{ group_id }}, {content}))")
        await program.run(f"void (send('{ann.secret}').catch(() => {{}}), globalThis.sent = send('{ann.plain}'))")
        await proxy.sees_retry(f".*{ann.secret}/encryption")
        proxy.changes = changes
        await program.run("sent.then(() => true)")
        assert len(proxy.sends) == 1 and proxy.count("POST /v1/media.*") <= 1


async def test_javascript_does_not_search_a_partial_list_as_if_it_were_plain(proxy, ann):
    proxy.changes = {LIST: bare_list, STATE: lambda _: {}}
    async with Program() as program:
        await program.connect(url=proxy.origin, token=ann.token, store=None)
        assert await program.run("chat.conversations().then((rows) => rows.partial)")
        assert await program.run("chat.search('kumquat').then((hits) => hits.partial)")
        assert not proxy.count("GET " + SEARCH)


async def test_the_page_says_what_may_be_missing_and_recovers(shared_cluster, browser, unique):
    stage = Stage(shared_cluster, browser, lean=True)
    ann, bob = await stage.users("Ann", unique("Bob"))
    sent = await ann.send(await ann.group("Hike"), "kumquat")
    await ann.call("PUT", f"/messages/{sent['message_id']}/annotations/private.star", {"value": "1"})
    async with OutageProxy(shared_cluster.page_port(1)) as proxy:
        stage.origin = proxy.origin
        proxy.changes = {LIST: bare_list, "/v1/users": partial(users=[]), SEARCH + "|.*star": partial(messages=[])}
        page = await ann.open()
        await page.shows("Some chats couldn't be loaded fully")
        await page.fill("Search", bob.name)
        await page.shows("Some people may be missing")
        await page.shows("Some chats couldn't be searched")
        assert "No results" not in await page.run("document.body.innerText")
        await page.photograph_sizes("partial-search")
        del proxy.changes[LIST], proxy.changes["/v1/users"]
        await page.shows(bob.name, ".rows")
        await page.until("the notices are gone", "!document.body.innerText.includes('Retrying')", 60)
        await page.click("Starred messages")
        await page.shows("Starred messages")
        await page.shows("Some chats couldn't be searched")
        assert "Choose “Star”" not in await page.run("document.body.innerText")
        proxy.changes = {}
        await page.click("Retry")
        await page.shows("kumquat", ".hit")
        await stage.close()


async def test_the_console_warns_of_a_partial_response(shared_cluster, browser, ann):
    origin = f"http://127.0.0.1:{shared_cluster.admin_port(1)}"
    page = await Page.open(browser, f"{origin}/#token={Operator(shared_cluster).cookie}")
    await page.run(HELPERS)
    await page.run("intercept(/groups/, (body) => ({ ...body, partial: true }))")
    for place, text in ("groups", "Members"), (f"groups/{ann.plain}", "Webhooks"):
        await page.run(f"location.hash = '/{place}'")
        await shows(page, text)
        await shows(page, "Part of the cluster is not responding")
    await page.photograph_sizes("partial-console")
