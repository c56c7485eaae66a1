"""martlet.js continues from the sessions, outboxes and keys in the file stores of releases (see released_stores.py)."""

import json
import pathlib
import subprocess
import types

import pytest

from encrypted_clients import Clients, urls
from javascript import Program
from released_data import PARTITIONS
from released_group import readdress
from released_stores import DIRECT, GROUP
from swift_device import SwiftDevice

FIXTURES = pathlib.Path(__file__).parent / "fixtures"

pytestmark = pytest.mark.packages("xz-utils")


@pytest.fixture
async def old(release, start_cluster, tmp_path):
    """The archive's facts, its running node, and the clients of Ann and Bob."""
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}-stores.tar.xz", "-C", tmp_path, "--no-same-owner"], check=True)
    old = types.SimpleNamespace(**json.loads((tmp_path / "expected.json").read_text()))
    old.cluster = await start_cluster(partitions=PARTITIONS, directory=tmp_path / "cluster")
    stores = readdress(tmp_path / "stores", old.address, old.cluster)
    async with Program("node") as node, Program("deno") as deno:
        old.node, old.deno = [await Clients(each, urls(old.cluster), stores).start() for each in (node, deno)]
        for js, name in ((old.node, "ann"), (old.deno, "bob")):
            assert await js.open(name) == getattr(old, name)
            await js.run(f"void (globalThis.g = {{ group_id: '{old.group}' }})")
        yield old


async def sees(js, name, chat, texts):
    await js.until(f"texts({name}, {chat}).then((all) => all.join() === {json.dumps(','.join(texts))})")


async def check_history_and_outboxes(old):
    for js, name, other in ((old.node, "ann", old.bob), (old.deno, "bob", old.ann)):
        await sees(js, name, "g", GROUP)
        await sees(js, name, f"'{other}'", DIRECT)
        await js.until(f"{name}.outgoing().length === 0")
        messages = [each for each in await js.run(f"{name}.history(g)") if each["message_type"] == "text"]
        assert [bool(each.get("encrypted")) for each in messages] == [old.is_encrypted] * len(GROUP)
        assert [each for each in messages if each.get("unverified")] == []
    if old.has_action:
        reactions = "bob.history(g).then((all) => all.find(({ text }) => text === 'one').reactions)"
        assert await old.deno.until(reactions) == [{"emoji": "👍", "user_ids": [old.ann]}]


async def check_keys(old):
    for query, expected in {"di-rect": ["direct"], "d#": []}.items():
        assert await old.deno.run(f"bob.search('{query}').then((hits) => hits.map(shown))") == expected
    assert await old.node.run("ann.encryption.recoveryCode()") == old.code
    assert await old.node.run(f"ann.encryption.safetyNumber('{old.bob}').then(({{ verified }}) => verified)")
    await old.node.open("cat")
    await old.deno.run("bob.send(g, 'from Bob')")
    for name in ("ann", "cat"):
        await old.node.received(name, "from Bob")
    state = await old.node.run("ann.encryption.conversation(g)")
    assert (sorted(state["readers"]), state["waiting"]) == (sorted([old.ann, old.bob, old.cat]), [old.eve])


async def check_new_devices(old, swift_store):
    """Both SDKs read the release's archive of keys, and its edit, which at first had no fingerprint."""
    node, history = old.node, [*GROUP, "from Bob", "from the tablet"]
    await node.sign_in("tablet", old.ann)
    await node.run(f"tablet.encryption.restore('{old.code}')")
    await node.run("tablet.send(g, 'from the tablet')")
    for js, name in ((node, "ann"), (node, "cat"), (node, "tablet"), (old.deno, "bob")):
        await sees(js, name, "g", history)
    assert await node.run("tablet.encryption.conversation(g).then(({ waiting }) => waiting)") == [old.eve]

    async with SwiftDevice(urls(old.cluster), swift_store) as laptop:
        await laptop.start(recovery_code=old.code)
        await laptop.sees(history, group_id=old.group)
        edited = (await laptop.messages(group_id=old.group))[1]
        await laptop.react(message=edited, emoji="🎉")
        await laptop.star(message=edited)
        assert [message["content"] for message in await laptop.starred()] == ["edited"]
    reactions = "bob.history(g).then((all) => all.find(({ text }) => text === 'edited').reactions)"
    assert await old.deno.until(reactions) == [{"emoji": "🎉", "user_ids": [old.ann]}]


@pytest.mark.parametrize("release", ["c03699b"])
async def test_unencrypted_chats_continue(old):
    await check_history_and_outboxes(old)


@pytest.mark.parametrize("release", ["b561689", "caa1f614", "d93cadf7", "49e3da27", "cc091b3c"])
async def test_encrypted_chats_continue(old, tmp_path):
    assert old.is_encrypted
    await check_history_and_outboxes(old)
    await check_keys(old)
    await check_new_devices(old, tmp_path / "laptop")
