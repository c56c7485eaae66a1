"""martlet.js with ordinary but awkward input, and the build that produces it."""

import gzip
import json
import os
import re
import subprocess
import sys
import urllib.request

import jwt
import pytest
from websockets.asyncio.server import serve

from checks import poll
from javascript import ROOT, Program, bundle
from prefix_proxy import PrefixProxy


def url(cluster):
    return f"http://127.0.0.1:{cluster.client_port(1)}"


def test_the_node_serves_the_bundled_files_within_their_limits(shared_cluster):
    pages, origin = bundle().parent, f"http://127.0.0.1:{shared_cluster.page_port(1)}"
    sizes = {}
    for path in pages.iterdir():
        request = urllib.request.Request(f"{origin}/{path.name}", headers={"accept-encoding": "gzip"})
        with urllib.request.urlopen(request) as response:
            body, is_packed = response.read(), response.headers["content-encoding"] == "gzip"
        assert (gzip.decompress(body) if is_packed else body) == path.read_bytes(), path.name
        sizes[path.name] = len(body)
    lists = re.findall(r"const (?:PAGE|ON_DEMAND|RARE)_FILES = (.*)", (pages / "worker.js").read_text())
    cached, after_sign_in, on_first_use = (re.findall(r'"([\w.-]+)"', each) for each in lists)
    code = {name for name in sizes if name.endswith((".js", ".css"))} - {"worker.js", "martlet-mls.js", "worker-mls.js"}
    code -= {"console.js", "console.css", "guide.css", "style.css", "zxing.js", "pdf-renderer.js", "pdf-worker.js"}
    assert code <= {*cached, *after_sign_in, *on_first_use} <= set(sizes), "the service worker caches the whole page"
    assert sum(sizes[name] for name in [*cached, "index.html", "worker.js"]) <= 154_000


def test_a_build_without_esbuild_says_what_to_install(tmp_path):
    command = [sys.executable, ROOT / "tools" / "bundle-pages", "--cache", tmp_path, "--folder", tmp_path / "out"]
    result = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True)
    assert result.returncode == 1
    assert "apt-get install esbuild" in result.stderr


def test_a_build_rejects_a_wheel_with_another_hash(tmp_path):
    (tmp_path / "datasette_preact-0.0.1-py3-none-any.whl").write_bytes(b"something else")
    (tmp_path / "nicegui_scanner-0.4.0-py3-none-any.whl").write_bytes(b"something else")
    command = [sys.executable, ROOT / "tools" / "bundle-pages", "--cache", tmp_path, "--folder", tmp_path / "out"]
    environment = os.environ | {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(tmp_path)}
    result = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert result.returncode == 1
    assert "DO NOT MATCH THE HASHES" in result.stderr


async def test_send_always_settles(shared_cluster, unique):
    ann = unique("ann")
    async with Program() as program:
        await program.connect(url=url(shared_cluster), token=shared_cluster.token(ann))
        send = f"chat.send('{ann}', "
        assert await program.run(send + r"'ok \ud83d').then((m) => m.text)") == "ok \ufffd"
        assert await program.run(send + r"'hi', { client_message_id: 'x\ud83d' }).then((m) => m.seq)") == 2
        assert "error" in await program.ask(send + "'hi', { client_message_id: '' })")
        assert "error" in await program.ask(send + "'hi', { expires_in_ms: 1n })")
        assert "error" in await program.ask(send + "undefined)")
        assert "error" in await program.ask(f"chat.send('{'-' * 36}', 'looks like a UUID')")
        assert await program.run(send + "'the queue still moves').then((m) => m.seq)") == 3
        assert await program.refused(f"(chat.close(), {send}'late'))") == "closed"


@pytest.mark.parametrize("reaction", ["error without a ref", "close with 1009"])
async def test_send_settles_if_the_server_names_no_frame(reaction):
    """The stand-in rejects sends on the socket without naming them. Over HTTP it responds 400."""

    async def session(socket):
        await socket.send(json.dumps({"type": "welcome", "user_id": "ann"}))
        async for text in socket:
            if json.loads(text)["type"] == "send" and reaction == "close with 1009":
                return await socket.close(1009)
            await socket.send(json.dumps({"type": "error", "code": "invalid_request", "message": "unreadable"}))

    stub_http = """(globalThis.fetch = async (url) => url.endsWith('/v1/messages')
      ? Response.json({ error: { code: 'invalid_request', message: 'no' } },
          { status: 400, headers: { 'martlet-cluster': 'ours' } })
      : Response.json({ encrypted: false }, { headers: { 'martlet-cluster': 'ours' } }), 0)"""
    async with serve(session, "127.0.0.1", 0) as server, Program() as program:
        await program.run(stub_http)
        await program.connect(url=f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}", token="opaque")
        assert await program.refused("chat.send('bob', 'hello')") == "invalid_request"


async def test_unsent_messages_survive_if_the_user_id_is_not_the_subject(tmp_path):
    """With auth.user_claim, only the server knows the user ID. The stand-in acknowledges no message."""

    async def session(socket):
        await socket.send(json.dumps({"type": "welcome", "user_id": "ann@example.org"}))
        await socket.wait_closed()

    options = {"token": jwt.encode({"sub": "00u1"}, "k" * 32), "store": str(tmp_path / "store"), "patience": 0}
    async with serve(session, "127.0.0.1", 0) as server, Program() as program:
        options["url"] = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        assert await program.connect(**options) == "ann@example.org"
        await program.run("(chat.send('bob', 'later'), 0)")
    async with Program() as program:
        assert await program.connect(**options) == "ann@example.org"
        assert await program.run("chat.outgoing().map((item) => item.text)") == ["later"]


async def test_user_ids_of_identity_providers(shared_cluster, unique):
    me = unique("auth0|")
    others = [unique("a+b@example.org"), unique("f:1b2c:ann"), unique("o'brien=~")]
    async with Program() as program:
        for other in others:
            await program.connect(url=url(shared_cluster), token=shared_cluster.token(other))
            await program.run("chat.close()")
        assert await program.connect(url=url(shared_cluster), token=shared_cluster.token(me)) == me
        await program.run(f"chat.groups.create('Team', {json.dumps(others)}).then((made) => globalThis.group = made)")
        for other in others:
            name = json.dumps(other)
            await program.run(f"chat.send({name}, 'hello')")
            assert await program.run(f"chat.history({name}).then((page) => page.map((m) => m.text))") == ["hello"]
            await program.run(f"chat.send(group, 'you', {{ mentions: [{name}] }})")
            await program.run(f"chat.groups.role(group, {name}, 'admin')")
            await program.run(f"chat.groups.remove(group, {name})")
            await program.run(f"chat.account.block({name})")
            assert [each["user_id"] for each in (await program.run("chat.account.blocks()"))["blocks"]] == [other]
            await program.run(f"chat.account.unblock({name})")
        assert [each["user_id"] for each in (await program.run("chat.groups.get(group)"))["members"]] == [me]


async def test_a_name_with_a_space_is_found(shared_cluster, unique):
    name = unique("Ottla Brenning")
    async with Program() as program:
        ottla = await program.connect(url=url(shared_cluster), token=shared_cluster.token(unique("ottla")))
        await program.run(f"chat.account.profile({{ name: '{name}' }})")
        found = await poll("she is found", 20, lambda: program.run(f"chat.people('{name}')"))
        assert [each["user_id"] for each in found] == [ottla]


async def test_creating_a_group_survives_a_lost_response(shared_cluster, unique):
    async with PrefixProxy({"/chat": shared_cluster.client_port(1)}) as proxy, Program() as program:
        await program.connect(url=proxy.origin + "/chat/", token=shared_cluster.token(unique("ann")))
        proxy.lose_response_to = b"POST /v1/groups "
        group = await program.run("chat.groups.create('Once')")
        assert proxy.lose_response_to is None
        rows = await poll("the group is listed", 20, lambda: program.run("chat.conversations()"))
        assert [row["conversation_id"] for row in rows] == [group["group_id"]]


async def test_a_file_in_several_parts_under_a_path_prefix(shared_cluster, unique):
    async with PrefixProxy({"/a/b": shared_cluster.client_port(1)}) as proxy, Program() as program:
        await program.connect(url=proxy.origin + "/a/b", token=shared_cluster.token(unique("ann")))
        link = await program.run("chat.upload(new Uint8Array(1_500_000)).then((file) => chat.link(file.media_id))")
        assert link["url"].startswith(proxy.origin + "/a/b/v1/media/")
        assert await program.run(f"fetch('{link['url']}').then((r) => r.blob()).then((b) => b.size)") == 1_500_000
        assert proxy.unrouted == []


async def test_the_page_matches_names_as_the_server_does():
    found = [
        ("Łucja", "lucja"), ("Søren Ek", "ek soren"), ("Đức", "duc"), ("أمينة", "امينة"), ("森川　花子", "森川花子"),
        ("林小雨", "小雨"), ("🌸Marit", "marit"), ("🌸Marit", "🌸"), ("Weiß", "WEISS"),
        ("O’Brien", "obrien"), ("김민수", "민수"), ("ONeil", "o'neil"), ("ｻｸﾗ", "さくら"), ("R٢", "r2"),
        ("محمد الحربي", "حربي"), ("Release v2.10", "2.10"), ("C# learners", "c#"), ("Anna Lind", "annalind"),
        ("Österreich", "osterr"), ("+44 20 7946 0958", "02079460958"),
        ("Müller", "mueller"), ("Mueller", "müller"), ("Kierkega\u030ard", "KIERKEGAARD"), ("AB20931", "20931"),
    ]
    missed = [("Marit", "arit"), ("Anna Lind", "anna x"), ("林小雨", "小林"), ("Coffee", "c#"), ("がく", "かく")]
    async with Program(module=ROOT / "Sources" / "Web" / "app" / "lib" / "names.js") as program:
        results = await program.run(f"{json.dumps(found + missed)}.filter(([name, query]) => matchesName(name, query))")
    assert [tuple(each) for each in results] == found


async def test_changes_to_an_unacknowledged_message_survive_a_reconnect(shared_cluster, unique):
    ann, bob = unique("ann"), unique("bob")
    offline_on_demand = """(globalThis.WebSocket = class extends WebSocket {
      constructor(...details) {
        super(...details);
        globalThis.socket = this;
        if (globalThis.isOffline) this.close();
      }
    }, 0)"""

    async def call(method, path, body=None):
        response = await shared_cluster.rest(1, method, "/v1/messages" + path, body, user=ann)
        assert response.status < 300, response
        return response.json

    async with Program() as program:
        await program.run(offline_on_demand)
        await program.connect(url=url(shared_cluster), token=shared_cluster.token(bob))
        await program.run(
            "(globalThis.got = [], chat.on('message', (m) => new Promise(() => got.push(m.text))), "
            "chat.on('update', (u) => got.push(u.content ?? u.emoji ?? u.change)), 0)"
        )
        message = {"recipient_id": bob, "recipient_type": "user", "message_type": "text"}
        one, two = [await call("POST", "", message | {"client_message_id": text, "content": text}) for text in "12"]
        await poll("both arrive", 30, lambda: program.run("got.length === 2"))
        await program.run("(globalThis.isOffline = true, socket.close())")
        await poll("the client is offline", 30, lambda: program.run("chat.state === 'connecting'"))
        # A deletion that is still being fanned out could reach the new connection live, before its catch-up.
        async with Program() as laptop:
            await laptop.connect(url=url(shared_cluster), token=shared_cluster.token(bob), device="laptop")
            await laptop.run("(globalThis.got = [], chat.on('update', (u) => got.push(u.change)), 0)")
            await poll("the laptop has caught up", 30, lambda: laptop.run("chat.state === 'online'"))
            await call("PATCH", "/" + one["message_id"], {"content": "edited"})
            await call("PUT", f"/{one['message_id']}/reaction", {"emoji": "👍"})
            await call("DELETE", f"/{two['message_id']}?for=everyone")
            await poll("the changes have reached Bob's partition", 30, lambda: laptop.run("got.length >= 3"))
        await program.run("globalThis.isOffline = false")
        await poll("the changes arrive", 30, lambda: program.run("got.length >= 5"))
        assert await program.run("got") == ["1", "2", "edited", "👍", "deleted"]


async def test_only_the_owner_can_read_denos_store(shared_cluster, unique, tmp_path):
    async with Program("deno") as program:
        await program.connect(url=url(shared_cluster), name=unique("Ann"), store=str(tmp_path / "store"))
        await program.run("chat.send(chat.me, 'Hello')")
    assert {file.stat().st_mode & 0o077 for file in tmp_path.iterdir() if file.suffix != ".lock"} == {0}
