"""The Swift SDK links and signs out devices, and replaces the secret. Sam connects through a lying proxy."""

import contextlib
import itertools
import json
import urllib.parse

import pytest

from checks import poll
from encrypted_clients import urls
from http_proxy import error_page, json_page
from lying_proxy import LyingProxy
from swift_device import SwiftDevice

pytestmark = pytest.mark.js(on="shared_cluster")

DIRECTORY, PUBLISH = "/encryption/devices$", "PUT .*/account-key$"
PASSWORD = "correct horse battery"


def refusal(code, status):
    return lambda *_: error_page(status, code)


def to(device):
    return {"user_id": device.user_id}


async def acknowledge(device, other_id):
    await device.acknowledge(notice=await notice(device, kind="new_device", device_id=other_id))


async def notice(device, **fields):
    async def find():
        return next((each for each in await device.notices() if fields.items() <= each.items()), None)

    return await poll(f"the notice {fields}", 30, find, every=0.05)


async def becomes(device, status):
    async def probe():
        return await device.status() == status

    await poll(f"the device is {status}", 30, probe, every=0.05)


@pytest.fixture
async def proxy(shared_cluster):
    async with LyingProxy(urls(shared_cluster)[0]) as proxy:
        yield proxy


@pytest.fixture
async def swift(proxy, tmp_path):
    numbers = itertools.count()
    async with contextlib.AsyncExitStack() as devices:

        async def start(url=proxy.node_url, **options):
            device = SwiftDevice([url], tmp_path / f"swift{next(numbers)}")
            return await (await devices.enter_async_context(device)).start(**options)

        yield start


@pytest.fixture
async def sam(swift, proxy):
    return await swift(proxy.origin, name="Sam", password=PASSWORD)


@pytest.fixture
async def stolen(swift, sam):
    device = await swift(recovery_code=await sam.recovery_code())
    await acknowledge(sam, device.device_id)
    await device.kill()
    return device


async def shown_link(js, label):
    """The QR code and the short code of a device that wants to sign in."""
    options = json.dumps(js.options(label))
    await js.run(f"void (globalThis.offer = null, open('{label}', {{ ...{options}, link: (l) => void (offer = l) }}))")
    return await js.until("offer")


async def linked(js, sam, label):
    await sam.approve_link(code=(await shown_link(js, label))["qr_code"])
    await js.until(f"globalThis.{label}?.encryption.status().then((status) => status === 'ready')")
    return await js.run(f"{label}.account.devices().then(({{ devices }}) => devices.find((d) => d.current).device_id)")


async def test_a_link_needs_its_confirmation_and_brings_the_history(proxy, swift, sam, js):
    ann = await swift(name="Ann")
    await ann.send(**to(sam), content="early")
    await sam.received("early")
    link = await shown_link(js, "web")
    key = link["qr_code"].split("#key=")[1]
    for code, confirmation in [(link["qr_code"], ""), (link["qr_code"], "AAAA-AAAA"), ("keys#key=" + key, "keys")]:
        assert await sam.refusal("approve_link", code=code, confirmation=confirmation) == "wrong_confirmation"
    assert await sam.refusal("approve_link", code=link["qr_code"][:-1]) == "invalid"
    assert not any(path.endswith("/approve") for path, _ in proxy.requests)
    await sam.approve_link(code=link["qr_code"], confirmation=link["code"].lower())
    await js.until("globalThis.web?.encryption.status().then((status) => status === 'ready')")
    assert await js.run(f"texts(web, '{ann.user_id}')") == ["early"]
    await notice(sam, kind="new_device")

    await js.sign_in("locked", sam.user_id)
    await js.run("void locked.encryption.requestKeys((...codes) => void (globalThis.asked = codes))")
    code, confirmation = await js.until("globalThis.asked")
    await sam.approve_link(code=code, confirmation=confirmation)
    await js.until("locked.encryption.status().then((status) => status === 'ready')")
    assert not proxy.has_seen(key) and not any(key in path for path, _ in proxy.requests)


@pytest.mark.parametrize("is_archive_full", [False, True])
async def test_a_sign_out_replaces_the_secret_everywhere(proxy, swift, sam, stolen, js, is_archive_full):
    ann, old_code = await swift(name="Ann"), await sam.recovery_code()
    await sam.send(**to(ann), content="early")
    await ann.send(**to(sam), content="reply")
    heir, stranger = await linked(js, sam, "heir"), await linked(js, sam, "stranger")
    await acknowledge(sam, heir)
    await notice(sam, kind="new_device", device_id=stranger)
    commits = len(proxy.bodies("/commits"))
    full = proxy.ignoring("POST .*/archive$", refusal("storage_full", 507))
    with full if is_archive_full else contextlib.nullcontext():
        code = await sam.revoke_device(device_id=stolen.device_id)
    assert code not in (None, old_code) and len(proxy.bodies("/commits")) > commits
    changed = await notice(sam, kind="keys_changed", user_ids=[sam.user_id])
    assert set(changed["encoded"]["lockedDeviceIDs"]) == {heir, stranger}

    assert (await js.until("heir.encryption.newSecret()"))["begins"] == code[:9]
    await js.run(f"heir.encryption.confirmSecret('{code[:9]}')")
    await js.until("stranger.encryption.status().then((status) => status === 'locked')")
    assert not await js.run("stranger.encryption.newSecret().then(Boolean)")
    await ann.send(**to(sam), content="late")
    await sam.received("late")
    await js.received("heir", "late")
    await notice(ann, kind="keys_changed", user_ids=[sam.user_id])

    await js.run("void (heir.close(), stranger.close())")
    later = await swift(recovery_code=code)
    messages = await later.messages(**to(ann))
    assert [each["content"] for each in messages] == ["early", "reply", "late"]
    assert is_archive_full or not any("unverified" in each for each in messages), messages
    assert await sam.revoke_device(device_id=stolen.device_id) == code, "a repetition replaces nothing"


async def test_only_a_device_that_never_had_the_secret_leaves_it_alone(proxy, swift, sam, js):
    await js.sign_in("locked", sam.user_id)
    [locked] = [each for each in (await sam.get(path="/v1/users/me/devices"))["devices"] if not each["current"]]
    assert await sam.revoke_device(device_id=locked["device_id"]) is None
    assert await sam.refusal("revoke_device", device_id="typo") == "not_found"
    assert len(proxy.bodies("/account-key")) == 1

    def stripped(found):
        for device in found["users"][0]["devices"]:
            if device["device_id"] not in (sam.device_id, "martlet-standby"):
                device.pop("certificate", None)
        return found

    with proxy.lying(DIRECTORY, stripped):
        hidden = await linked(js, sam, "hidden")
        with proxy.ignoring("DELETE .*/devices/", refusal("not_found", 404)):
            assert await sam.revoke_device(device_id=hidden)
    await js.until("hidden.encryption.status().then((status) => status === 'locked')")
    assert not await js.run("hidden.encryption.newSecret().then(Boolean)")


@pytest.mark.parametrize("fault", ["ignored", "refused", "response lost", "commit lost", "farewell lost"])
async def test_an_interrupted_sign_out_fails_and_is_finished_after_a_restart(proxy, swift, sam, stolen, fault):
    ann, old_code = await swift(name="Ann"), await sam.recovery_code()
    await sam.send(**to(ann), content="early")
    faults = {
        "ignored": proxy.ignoring(PUBLISH, lambda: json_page(200, {})),
        "refused": proxy.ignoring(PUBLISH, refusal("forbidden", 403)),
        "response lost": proxy.lying("/account-key$", refusal("forbidden", 403)),
        "commit lost": proxy.ignoring("POST .*/commits$", lambda: json_page(200, {})),
        "farewell lost": proxy.ignoring("POST .*/archive/delete$", refusal("forbidden", 403)),
    }
    with faults[fault]:
        assert await sam.refusal("revoke_device", device_id=stolen.device_id) != "accepted"
        await sam.kill()
    await sam.start()
    await notice(sam, kind="keys_changed", user_ids=[sam.user_id])
    code = await sam.revoke_device(device_id=stolen.device_id)
    assert code not in (None, old_code)
    assert len({body["account_key"] for body in proxy.bodies("/account-key")}) == 2, "only one new secret was made"
    await ann.send(**to(sam), content="late")
    await sam.received("late")


async def test_a_refused_commit_is_no_success_but_a_group_that_was_left_is(proxy, sam, stolen, js):
    ann = await js.open("ann", name="Ann", encryption="required")
    await sam.send(user_id=ann, content="early")
    left, closed, waiting = [
        (await js.run(f"ann.groups.create('Group', {members})"))["group_id"] for members in [[sam.user_id]] * 2 + [[]]
    ]
    await sam.join_group(code=(await js.run(f"ann.groups.invite('{waiting}')"))["code"].split("#")[0])
    for group in (left, closed):
        await sam.send(group_id=group, content="early")
    await sam.leave_group(group_id=left)
    await js.run(f"Promise.all([ann.groups.delete('{closed}'), ann.account.block('{sam.user_id}')])")
    for route, code in [("POST .*/commits$", "forbidden"), ("POST .*/commits$", "not_member"), ("/encryption$", "no")]:
        with proxy.ignoring(route, refusal(code, 403)):
            assert await sam.refusal("revoke_device", device_id=stolen.device_id) == "rekeying_pending", code
    assert await sam.revoke_device(device_id=stolen.device_id)


async def test_a_device_that_was_added_before_unlocking_is_announced(swift, sam):
    code = await sam.recovery_code()
    laptop = await swift(user_id=sam.user_id, password=PASSWORD)
    assert await laptop.status() == "locked"
    added = await swift(recovery_code=code)
    await laptop.unlock(recovery_code=code)
    assert [each["device_id"] for each in await laptop.notices() if each["kind"] == "new_device"] == [added.device_id]


async def test_a_client_without_encryption_sends_no_link_key(proxy, swift, js):
    plain, link = await swift(proxy.origin, name="Bob", encryption="off"), await shown_link(js, "web")
    assert await plain.refusal("approve_link", code=urllib.parse.quote(link["qr_code"])) == "invalid"
    await plain.approve_link(code=link["qr_code"])
    assert [path for path, _ in proxy.requests if path.endswith("/approve")] == [f"/v1/links/{link['code']}/approve"]


async def test_a_pending_secret_does_not_stay_with_a_signed_out_heir(proxy, sam, stolen, js):
    heir = await linked(js, sam, "heir")
    await acknowledge(sam, heir)
    with proxy.ignoring("DELETE .*/devices/", lambda: json_page(200, {})):
        with proxy.ignoring(PUBLISH, lambda: json_page(200, {})):
            for device_id in (stolen.device_id, heir):
                assert await sam.refusal("revoke_device", device_id=device_id) == "secret_not_replaced"
        assert await sam.revoke_device(device_id=heir)
    assert len({body["account_key"] for body in proxy.bodies("/account-key")}) == 3
    await js.run("heir.close()")
    await js.open("heir")
    assert await js.run("heir.encryption.status()") == "locked"
    assert not await js.run("heir.encryption.newSecret().then(Boolean)")


async def test_a_reset_locks_the_others_and_is_never_undone(proxy, swift, sam, stolen):
    old_code = await sam.recovery_code()
    with proxy.lying(DIRECTORY, lambda listing: listing) as listings:
        await sam.start()
    for failure in (refusal("not_found", 404), lambda _: {}, lambda _: {"users": []}):
        with proxy.lying(DIRECTORY, failure):
            assert await sam.refusal("replace_secret") != "accepted"
    assert len(proxy.bodies("/account-key")) == 1

    code = await sam.replace_secret()
    await stolen.start()
    await becomes(stolen, "locked")
    assert await stolen.refusal("revoke_device", device_id=sam.device_id) == "encryption_locked"
    with proxy.lying(DIRECTORY, lambda _: listings[-1]):
        await sam.start()
        assert await sam.refusal("unlock", recovery_code=old_code) == "wrong_recovery_code"
        assert await sam.status() == "locked"
    await sam.start()
    assert await sam.recovery_code() == code
    # That is also the way out for a user whom a thief has locked out.
    assert await stolen.replace_secret() != code
    await becomes(sam, "locked")
