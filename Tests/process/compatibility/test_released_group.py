"""Both SDKs and the terminal chat continue an encrypted group from the key stores of releases (see released_group.py).

The tests of a release share one node and each user's one device, so they run in the order of this file. Sam starts
alone, so that no other device can give him a key that his store has lost.
"""

import base64
import json
import pathlib
import subprocess

import pytest

from encrypted_clients import MARKER, files_with, urls
from javascript import Program
from released_data import PARTITIONS
from released_group import (
    BEFORE_THE_KILL,
    BEFORE_THE_REMOVAL,
    DIRECT,
    FILE_CONTENT,
    MISSED,
    POLL,
    UNSENT,
    readdress,
    terminal_chat,
)
from swift_device import SwiftDevice
from test_swift_encryption import HELPERS, Web, to
from test_terminal_encryption import window

FIXTURES = pathlib.Path(__file__).parent / "fixtures"
HISTORY = [*BEFORE_THE_KILL, *MISSED, UNSENT]

pytestmark = pytest.mark.packages("xz-utils")


@pytest.fixture(scope="module", params=["49e3da27", "cc091b3c"])
def directory(request, tmp_path_factory):
    directory, archive = tmp_path_factory.mktemp("released"), FIXTURES / f"{request.param}-group.tar.xz"
    subprocess.run(["tar", "-xf", archive, "-C", directory, "--no-same-owner"], check=True)
    return directory


@pytest.fixture(scope="module")
def facts(directory):
    return json.loads((directory / "expected.json").read_text())


@pytest.fixture(scope="module")
def group(facts):
    return facts["group"]


@pytest.fixture(scope="module")
async def upgraded(start_module_cluster, directory):
    config = {"encryption.default": True}
    return await start_module_cluster(partitions=PARTITIONS, directory=directory / "cluster", config=config)


@pytest.fixture(scope="module")
def stores(directory, facts, upgraded):
    return readdress(directory / "stores", facts["address"], upgraded)


@pytest.fixture(scope="module")
async def sam(upgraded, stores):
    async with SwiftDevice(urls(upgraded), stores / "sam") as device:
        await device.start()
        await device.received(MISSED[-1])
        yield device


@pytest.fixture(scope="module")
async def js(upgraded, stores):
    async with Program() as program:
        await program.run(HELPERS)
        yield await Web(program, urls(upgraded), stores).start()


def doubted(messages):
    return {message["content"] for message in messages if message.get("unverified")}


async def test_swift_keeps_its_identity_and_its_notice(sam, facts):
    assert (to(sam), sam.device_id, await sam.status()) == (facts["sam"], facts["sam_device"], "ready")
    assert await sam.recovery_code() == facts["codes"]["sam"]
    assert await sam.safety_number(**facts["ann"]) == facts["safety_number"]
    changes = [notice["user_ids"] for notice in await sam.notices() if notice["kind"] == "keys_changed"]
    assert changes == [[facts["bob"]["user_id"]]]


async def test_swift_reads_the_history_catches_up_and_sends_its_unsent_message(sam, group, facts):
    await sam.sees(HISTORY, **group)
    messages = dict(zip(HISTORY, await sam.messages(**group), strict=True))
    assert doubted(messages.values()) == set()
    assert messages["From Ann 🎉"]["reactions"] == [{"emoji": "👍", "user_ids": [sam.user_id]}]
    assert messages[POLL]["poll"]["voters"] == [[sam.user_id], [facts["ann"]["user_id"]]]
    assert base64.b64decode(await sam.download(media_id=messages["file"]["media"][0])).decode() == FILE_CONTENT
    assert [message["content"] for message in await sam.starred()] == ["From Ann 🎉"]
    assert await sam.texts(**facts["ann"]) == DIRECT


async def test_swift_remembers_the_consent_to_plaintext(sam, facts):
    assert await sam.refusal("send", **facts["unencrypted"], content="allowed") == "accepted"


async def test_a_new_swift_device_reads_the_archive_that_javascript_wrote(upgraded, group, facts, tmp_path):
    """Ann's first device has not started yet. Through her standby, two messages would have a doubt."""
    async with SwiftDevice(urls(upgraded), tmp_path) as laptop:
        await laptop.start(recovery_code=facts["codes"]["ann"])
        await laptop.sees(HISTORY, **group)
        assert doubted(await laptop.messages(**group)) == set()


async def test_javascript_reads_what_each_member_may(js, group, facts):
    for name, texts in {"ann": HISTORY, "bob": HISTORY, "cat": HISTORY[-2:], "eve": BEFORE_THE_REMOVAL}.items():
        assert await js.open(name, encryption="required") == facts[name]["user_id"]
        await js.sees(name, group, texts)
    messages = await js.call("ann.history", group, {"limit": 100})
    assert doubted(messages) == set()
    [media_id] = [media_id for message in messages for media_id in message.get("media") or []]
    assert await js.run(f"content(ann, '{media_id}')") == FILE_CONTENT
    assert await js.run("ann.encryption.recoveryCode()") == facts["codes"]["ann"]
    await js.sees("ann", facts["sam"], DIRECT)


async def test_a_new_javascript_device_reads_through_the_standby_that_swift_published(js, group, facts):
    """A standby cannot confirm a former member, or a key that has been replaced."""
    await js.open("phone", recovery_code=facts["codes"]["sam"])
    await js.sees("phone", group, HISTORY)
    assert doubted(await js.call("phone.history", group, {"limit": 100})) == {"From Eve", "Welcome"}


async def test_the_group_continues_in_all_clients(js, sam, upgraded, stores, group, facts):
    """The terminal chat gets no --encrypt, because its store remembers that."""
    with window(*terminal_chat(upgraded, stores), "--with", group["group_id"], rows=60, columns=100) as tom:
        for line in (r"^ 🔒 Group", r"\d Sam: Corrected by Sam", r"\d From Tom", r"\d bob: With Bob's new keys"):
            await tom.shows(line)
        await js.call("ann.groups.remove", group, facts["cat"]["user_id"])
        await sam.send(**group, content=f"Swift {MARKER}")
        await js.verified("bob", f"Swift {MARKER}")
        await js.call("bob.send", group, f"JavaScript {MARKER}")
        await sam.received(f"JavaScript {MARKER}")
        await tom.shows(rf"\d Sam: Swift {MARKER}")
        await tom.shows(rf"\d bob: JavaScript {MARKER}")
        tom.type(f"Terminal {MARKER}\r")
        await sam.received(f"Terminal {MARKER}")
        await js.verified("ann", f"Terminal {MARKER}")
    readers = sorted(["tom", *(facts[name]["user_id"] for name in ("ann", "bob", "sam"))])
    assert sorted((await sam.conversation(**group))["readers"]) == readers
    assert sorted((await js.call("ann.encryption.conversation", group))["readers"]) == readers
    assert files_with(MARKER, upgraded.directory) == []
