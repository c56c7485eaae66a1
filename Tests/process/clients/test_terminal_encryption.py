"""The terminal chat and the manual's echo bot in encrypted chats with martlet.js."""

import asyncio
import contextlib
import json
import subprocess

import pytest

from checks import poll
from client import Client
from cluster import BINARY
from conformance import built
from encrypted_clients import files_with
from terminal_chat import Terminal
from test_swift_sdk import address, running

pytestmark = pytest.mark.js(on="shared_cluster")

# Not that of other files, which may send theirs to the shared cluster in plaintext.
MARKER = "kw4terminal"


@pytest.fixture
def chat(shared_cluster, tmp_path):
    return [BINARY, "chat", "--url", address(shared_cluster), "--store", tmp_path / "terminal"]


@contextlib.contextmanager
def window(*command, **options):
    terminal = Terminal(command, patience=60, **options)
    try:
        yield terminal
    finally:
        terminal.stop()


async def script(command, *requests):
    """The finished process. Its `responses` are the lines that answer the requests."""
    text = "".join(json.dumps(request) + "\n" for request in requests)
    options = {"input": text, "capture_output": True, "text": True, "timeout": 90}
    done = await asyncio.to_thread(subprocess.run, [*command, "--json"], **options)
    lines = map(json.loads, done.stdout.splitlines())
    done.responses = [line for line in lines if line["type"] in ("sent", "saved", "done", "error")]
    return done


async def account_key(cluster, user):
    answer = await cluster.rest(1, "POST", "/v1/encryption/devices", {"user_ids": [user]}, user=user)
    return answer.json["users"][0].get("account_key")


async def ready_bot(cluster, folder):
    """The ID of the echo bot in this folder, once it has published its keys."""

    async def probe():
        session = json.loads((folder / "echo.store/session.json").read_text())["session"]
        body = {"user_ids": [session["user_id"]]}
        answer = await cluster.rest(1, "POST", "/v1/encryption/devices", body, token=session["token"])
        devices = {device["device_id"]: device for device in answer.json["users"][0]["devices"]}
        return devices[session["device_id"]].get("certificate") and session["user_id"]

    return await poll("the bot has keys", 60, probe)


async def test_a_further_device_reads_the_history_and_shows_changed_keys(js, chat, shared_cluster, tmp_path):
    _, bob = await js.sign_up("ann", "bob")
    await js.run("bob.send(ann.me, 'open').then(() => bob.encrypt(ann.me)).then(() => bob.send(ann.me, 'early'))")
    await js.received("ann", "early")
    code = await js.run("ann.encryption.recoveryCode()")
    with window(*chat, "--encrypt", "--with", bob, columns=100) as terminal:
        await terminal.shows("Recovery code:")
        terminal.type(code + "\r")
        for line in (r"^ 🔒 bob", r"\[not encrypted\] bob: open", r"\d bob: early"):
            await terminal.shows(line)
        assert code.encode() not in terminal.written
        terminal.type(f"{MARKER}\r/safety\r")
        await js.received("bob", MARKER)
        await terminal.shows((await js.run("bob.encryption.safetyNumber(ann.me.user_id)"))["number"])
        terminal.type("/code\r")
        await terminal.shows(code)
        second = await script(chat)
        assert second.returncode == 1 and "another process is using the store" in second.stderr

    with window(*chat, "--with", bob) as terminal:
        await terminal.shows(rf"\d {MARKER}")
        await js.run("bob.send(ann.me, 'tpyo').then((sent) => globalThis.sent = sent)")
        await terminal.shows("bob: tpyo")
        await js.run("bob.edit(sent, 'typo')")
        await terminal.shows(r"\d bob: typo")
        await js.run(f"bob.send(ann.me, {{ name: 'n' }}, {{ message_type: 'file', files: [new Blob(['{MARKER}'])] }})")
        await terminal.shows(r"bob: \[n\]")
        terminal.type(f"/save {tmp_path}\r")
        await terminal.shows("saved as")
        assert (tmp_path / "n").read_text() == MARKER
        await js.run("bob.encryption.replaceKeys().then(() => bob.send(ann.me, 'new keys'))")
        await terminal.shows("Your safety number with bob has changed")
        terminal.type("/ok\r")
        await terminal.lacks("has changed")
        terminal.type("/search open\r")
        await terminal.shows("in unencrypted chats")
    assert files_with(MARKER, shared_cluster.directory) == []


async def test_a_locked_window_keeps_the_accounts_keys_and_unlocks(js, chat, shared_cluster, unique):
    ann, bob = [await js.open(name, token=shared_cluster.token(unique(name))) for name in ("ann", "bob")]
    code = await js.run("ann.encryption.recoveryCode()")
    await js.run("bob.encrypt(ann.me).then(() => bob.send(ann.me, 'early'))")
    with window(*chat, "--encrypt", "--token", shared_cluster.token(ann), "--with", bob) as terminal:
        await terminal.shows("This device is locked")
        await terminal.shows(r"\[encrypted message\]")
        terminal.type(f"/unlock\r{code}")
        await terminal.shows(r"\*{20}")
        terminal.type("\r")
        await terminal.shows(rf"\d {bob}: early")
        await terminal.lacks("is locked")
        assert code[-9:].encode() not in terminal.written
    assert await js.run("ann.encryption.status()") == "ready"


async def test_a_script_gets_keys_only_if_it_asks_and_then_needs_consent(js, chat, shared_cluster, unique, tmp_path):
    robot, plain = unique("robot"), unique("plain")
    token = ["--token", shared_cluster.token(robot)]
    assert (await script([*chat[:-2], *token, "--encrypt"])).returncode == 2
    assert (await script(chat + token, {"encryption": "status"})).responses[0]["code"] == "encryption_off"
    assert await account_key(shared_cluster, robot) is None

    (bob,) = await js.sign_up("bob")
    (tmp_path / "note").write_text(MARKER)
    requests = [{"to": bob, "text": MARKER}, {"to": bob, "file": str(tmp_path / "note")}]
    requests += [{"encryption": kind, "to": bob} for kind in ("conversation", "safety_number", "recovery_code")]
    first = await script([*chat, *token, "--encrypt"], *requests)
    assert first.returncode == 0 and "recovery code" in first.stderr, first
    *_, conversation, safety, code = first.responses
    assert conversation["encrypted"] and set(conversation["readers"]) == {robot, bob}
    await js.received("bob", "file")
    assert await js.run("content(bob, bob.got.message.at(-1).media[0])") == MARKER
    assert safety["safety_number"] == (await js.run(f"bob.encryption.safetyNumber('{robot}')"))["number"]

    async with Client(shared_cluster, plain, 1) as other:
        await other.sent(robot, "hello")
        consent = {"encryption": "allow_plaintext", "to": plain}
        second = await script(chat + token, {"to": plain, "text": MARKER}, consent, {"to": plain, "text": "open"})
        assert [line.get("code") for line in second.responses] == ["plaintext_not_allowed", None, None]
        assert "recovery code" not in second.stderr
        await other.message("open", 60)

    (tmp_path / "code").write_text(code["recovery_code"] + "\n")
    further = [*chat[:-1], tmp_path / "further", *token, "--recovery-code-file", tmp_path / "code"]
    assert (await script(further, {"to": bob, "text": "further"})).returncode == 0
    await js.received("bob", "further")
    status = {"encryption": "status"}
    (notice,) = (await script(chat + token, {"to": bob, "text": "last"}, status)).responses[1]["notices"]
    assert notice["kind"] == "new_device"
    last = await script(chat + token, {"encryption": "acknowledge", "notice": notice}, status)
    assert last.responses[1] == {"type": "done", "status": "ready", "notices": []}
    assert files_with(MARKER, shared_cluster.directory) == []


async def test_the_echo_bot_replies_encrypted_and_once_across_a_kill(js, shared_cluster, tmp_path):
    command = built("martlet-echo"), address(shared_cluster)
    await js.open("ann", name="Ann", encryption="required")
    async with running(*command, cwd=tmp_path):
        bot = await ready_bot(shared_cluster, tmp_path)
        await js.run(f"ann.send('{bot}', '{MARKER}')")
        await js.received("ann", f"You said: {MARKER}")
        await js.run(f"ann.send('{bot}', 'two')")
    await js.run(f"ann.send('{bot}', 'three')")
    async with running(*command, cwd=tmp_path):
        await js.received("ann", "You said: three")
    replies = await js.run(f"ann.got.message.filter((each) => each.sender_id === '{bot}').map(shown)")
    assert replies == [f"You said: {text}" for text in (MARKER, "two", "three")]
    assert files_with(MARKER, shared_cluster.directory) == []
