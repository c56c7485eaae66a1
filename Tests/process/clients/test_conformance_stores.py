"""One store with several users: connects at once, other processes, and an app's notification extension."""

import asyncio
import json
import pathlib
import plistlib
import re
import time

import pytest

from checks import poll
from cluster import ROOT
from conformance import rejection
from driver_process import Refused

swift_only = pytest.mark.parametrize("sdk", ["swift"], indirect=True)


def files(store):
    return {path.name: path.read_bytes() for path in pathlib.Path(store).iterdir()}


async def only_chat(sdk, device):
    async def listed():
        answer = await sdk.cluster.rest(1, "GET", "/v1/conversations", token=sdk.session(device.store)["token"])
        return answer.json["conversations"]

    return (await poll("the chat is listed", 30, listed))[0]["conversation_id"]


async def test_connects_at_the_first_launch_make_one_account(sdk):
    """Two in one process, with two spellings of the path, and one in another process."""
    store, first, second = sdk.store(), await sdk.device(), await sdk.device()
    attempts = [(first, store), (first, store.replace("/store", "/./store")), (second, store)]
    results = await asyncio.gather(
        *(device.connect(url=sdk.url, name="Ann", store=path, encryption="required") for device, path in attempts),
        return_exceptions=True,
    )
    users = {result for result in results if not isinstance(result, Refused)}
    assert len(users) == 1
    assert {result.code for result in results if isinstance(result, Refused)} == {"storage_failed"}
    await asyncio.gather(first.kill(), second.kill())
    ann, bob = await sdk.user(store=store), await sdk.user("Bob")
    assert {ann.id} == users and await ann.devices() == 1
    await ann.send(user=bob.id, text="Hello")
    await bob.sees("message", text="Hello", encrypted=True)


@swift_only
async def test_a_suspended_app_lends_its_store(sdk):
    ann, bob, other = await sdk.user("Ann"), await sdk.user("Bob"), await sdk.device()
    await ann.send(user=bob.id, text="one")
    await ann.openStore(store=ann.store)
    assert await rejection(other.openStore(store=ann.store)) == "storage_failed"

    # The app's token is due when it resumes. By then, the refresh token in its memory counts as stolen.
    path, now = pathlib.Path(ann.store, "session.json"), int(time.time() * 1000)
    stored = json.loads(path.read_text())
    stored["obtainedAt"], stored["session"]["expires_at"] = now, now + 1_000
    path.write_text(json.dumps(stored))
    ann = await sdk.restart(ann)
    await ann.suspend()
    await ann.queue(user=bob.id, text="two")
    for turn in range(3):
        sdk.expire(ann.store)
        guest = await sdk.user(store=ann.store, silent=True, patient=True)
        await guest.send(user=bob.id, text=f"guest {turn}")
        if turn < 2:
            await guest.kill()
    await bob.send(user=ann.id, text="three")
    assert (await guest.history(user=bob.id))[0]["text"] == "three"
    await ann.resume()
    assert await ann.state() == "suspended"
    await guest.kill()

    await ann.sees("message", text="three", encrypted=True)
    await ann.send(user=bob.id, text="four")
    await bob.sees("message", text="four", encrypted=True)
    texts = [message["text"] for message in await bob.history(user=ann.id) if message["type"] != "system"]
    assert texts[::-1] == ["one", "two", "guest 0", "guest 1", "guest 2", "three", "four"]
    assert await rejection(other.openStore(store=ann.store)) == "storage_failed"


@swift_only
async def test_an_extension_opens_a_push_and_changes_nothing(sdk):
    ann, bob, cat, extension = *await asyncio.gather(*map(sdk.user, ["Ann", "Bob", "Cat"])), await sdk.device()
    own = await ann.send(user=bob.id, text="one")
    chat = await only_chat(sdk, ann)

    def opened(message, chat=chat, **fields):
        return extension.openPush(url=sdk.url, store=ann.store, group=chat, message=message, **fields)

    # In the foreground, the app has used the ratchet and holds the lock.
    two = await bob.send(user=ann.id, text="two")
    await ann.sees("message", text="two")
    assert await opened(two) == ["Bob", None, "two"]

    await ann.suspend()
    sdk.expire(ann.store)
    before = files(ann.store)
    three = await bob.send(user=ann.id, text="three")
    await bob.react(message=own, text="👍")
    for _ in range(3):
        assert await opened(three) == ["Bob", None, "three"]
    assert await opened(own, user=bob.id) == ["Bob", None, "👍"]
    stranger = await cat.send(user=ann.id, text="unknown keys")
    claims = [opened(own), opened(own, user=cat.id), opened(stranger), opened(stranger, await only_chat(sdk, cat))]
    assert await asyncio.gather(*claims) == [None] * 4
    assert files(ann.store) == before

    await ann.resume()
    await bob.send(user=ann.id, text="four")
    await ann.sees("message", text="four")
    assert len(ann.seen("message", text="three", encrypted=True)) == 1
    assert await (await sdk.restart(ann, name=None, patient=True)).state() == "online"


def test_the_privacy_manifest_names_the_apis_that_the_sdk_uses():
    categories = {
        "FileTimestamp": r"\b[fl]?stat(at)?\(|getattrlist|[mM]odificationDate|creationDate",
        "SystemBootTime": "systemUptime|mach_absolute_time",
        "DiskSpace": r"statv?fs|volume\w+Capacity|system(Free)?Size",
        "UserDefaults": "UserDefaults",
        "ActiveKeyboards": "activeInputModes",
    }
    clients, targets = ROOT / "Sources/Clients", ["MartletClient", "ClientTransport", "MartletMLS", "EncryptionRules"]
    code = "".join(path.read_text() for target in targets for path in (clients / target).rglob("*.swift"))
    manifest = plistlib.loads((clients / "MartletClient/PrivacyInfo.xcprivacy").read_bytes())
    assert {entry["NSPrivacyAccessedAPIType"] for entry in manifest["NSPrivacyAccessedAPITypes"]} == {
        "NSPrivacyAccessedAPICategory" + name for name, pattern in categories.items() if re.search(pattern, code)
    }
