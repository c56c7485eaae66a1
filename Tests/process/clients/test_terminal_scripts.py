"""`martlet chat --json`: the devices of scripts, and the manual's bot in an encrypted group."""

import asyncio
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys

import pytest

from api_steps import new_users
from checks import poll
from cluster import BINARY
from encrypted_clients import files_with, urls
from terminal_chat import command
from test_terminal_encryption import script

pytestmark = pytest.mark.js(on="shared_cluster")

MANUAL = pathlib.Path(__file__).parents[3] / "docs/integrations.md"
MARKER, PASSWORD = "jx8scripts", "correct horse battery"


@contextlib.asynccontextmanager
async def running(*words, **options):
    pipe = subprocess.PIPE
    process = await asyncio.create_subprocess_exec(*words, stdin=pipe, stdout=pipe, **options)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()


async def prints(process, text):
    async with asyncio.timeout(60):
        while text not in (line := (await process.stdout.readline()).decode()):
            assert line, f"it has ended before {text}"
    return line


async def test_scripts_displace_no_device_and_not_each_other(shared_cluster, tmp_path):
    ann, bob = await new_users(shared_cluster, "ann", "bob")

    async def devices():
        listed = (await shared_cluster.rest(1, "GET", "/v1/users/me/devices", user=ann.id)).json["devices"]
        return {each["device_id"] for each in listed}

    for number in range(10):
        await shared_cluster.rest(1, "GET", f"/v1/poll?device=own{number}&wait_ms=0", user=ann.id)
    own, chat = await devices(), command(shared_cluster, ann.id)
    assert len(own) == 10
    async with running(*chat, "--json") as first, running(*chat, "--json") as second:
        for listener in (first, second):
            await prints(listener, "sync_done")
        # As from cron, with another parent process.
        assert (await script(["sh", "-c", '"$@"; exit $?', "sh", *chat], {"to": bob.id, "text": "hi"})).returncode == 0
        async with bob.connect() as bobs:
            await bobs.sent(ann.id, "still there")
        for listener in (first, second):
            await prints(listener, "still there")
    assert (await script(chat)).returncode == 0
    assert own < await devices() and len(await devices()) == 13, "the same parent's next run continues a device"


async def test_a_script_with_a_password_signs_no_device_out(shared_cluster, js, tmp_path):
    [ann] = await js.sign_up("ann")
    for _ in range(9):
        await shared_cluster.rest(1, "POST", "/v1/sessions", {"user_id": ann, "password": PASSWORD})
    listed = "ann.account.devices().then(({ devices }) => devices.map((each) => each.device_id))"
    own = await js.run(listed)
    (tmp_path / "password").write_text(PASSWORD)
    chat = [BINARY, "chat", "--url", urls(shared_cluster)[0], "--username", ann]
    assert (await script([*chat, "--password-file", tmp_path / "password"])).returncode == 0
    assert len(own) == 10 and await js.run(listed) == own


async def test_the_manuals_bot_in_an_encrypted_group(shared_cluster, js, tmp_path, unique):
    [source] = re.findall(r"```python\n(import json, subprocess, sys\n.*?)```", MANUAL.read_text(), re.DOTALL)
    ann, bob = await js.sign_up("ann", "bob")
    token, store = shared_cluster.token(unique("bot")), str(tmp_path / "bot")
    options = ["--url", urls(shared_cluster)[0], "--token", token, "--store", store, "--encrypt"]
    await js.run("ann.groups.create('Hike', [], { encrypted: true }).then((made) => void (globalThis.hike = made))")
    link = (await js.run("ann.groups.invite(hike)"))["code"]
    (tmp_path / "programs").mkdir()
    (tmp_path / "programs/martlet").symlink_to(pathlib.Path(BINARY).resolve())
    path = {"PATH": f"{tmp_path}/programs:{os.environ['PATH']}"}
    async with running(sys.executable, "-uc", source, link, *options, cwd=tmp_path, env=os.environ | path) as bot:
        await prints(bot, "joined")
        await js.run(f"ann.send(hike, '{MARKER}').then((sent) => void (globalThis.sent = sent))")
        reply = await js.until(f"ann.got.message.find((each) => each.text === 'You said: {MARKER}')")
        assert reply["encrypted"] and reply["reply_to"] == await js.run("sent.message_id")
        await js.run(f"ann.react({json.dumps(reply)}, '🎉')")
        await prints(bot, f"{ann} reacted with 🎉")
        files = f"files: [new File(['{MARKER}'], '../n')]"
        await js.run(f"ann.send(hike, {{ name: '../n' }}, {{ message_type: 'file', {files} }})")
        await js.until("ann.got.update.some((each) => each.emoji === '👍')")

        async def saved():
            return [file.read_text() for file in (tmp_path / "received").iterdir()] == [MARKER]

        await poll("the file is saved", 30, saved)
        bot.terminate()

    async def is_store_free():
        return (await script([BINARY, "chat", *options])).returncode == 0

    await poll("the bot's chat has ended", 30, is_store_free)
    made = await script([BINARY, "chat", *options], {"action": "create_group", "name": "Own", "members": [ann]})
    group = {"to": made.responses[0]["group_id"]}
    [file] = (tmp_path / "received").iterdir()
    requests = [
        ({"action": "add_members", "members": [bob, unique("nobody")], **group}, "recipient_unknown"),
        ({"action": "add_members", "members": [bob], **group}, "done"),
        ({"action": "remove_member", "member": ann, **group}, "done"),
        ({"file": str(file), "group": True, "action": "ignored", **group}, "sent"),
        ({"action": "add_members", "members": bob, **group}, "invalid_request"),
        ({"action": "react", "message_id": reply["message_id"]}, "missing_field"),
        ({"action": "dance"}, "invalid_request"),
        ({"action": "members", **group}, "done"),
    ]
    done = await script([BINARY, "chat", *options], *[each | {"id": str(n)} for n, (each, _) in enumerate(requests)])
    outcomes = [(line["client_message_id"], line.get("code", line["type"])) for line in done.responses]
    assert outcomes == [(str(n), outcome) for n, (_, outcome) in enumerate(requests)] and done.returncode == 1
    readers = {each["user_id"] for each in done.responses[-1]["members"] if each["reads"]}
    assert bob in readers and len(readers) == 2
    sent = await js.until("bob.got.message.find((each) => each.message_type === 'file')")
    assert sent["encrypted"] and await js.run(f"content(bob, '{sent['media'][0]}')") == MARKER
    assert files_with(MARKER, shared_cluster.directory) == []
