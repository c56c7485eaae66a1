"""What each SDK does with its store when a session ends, and with a store that is outdated or lost."""

import asyncio
import json
import pathlib
import re
import shutil

import pytest

from account_steps import operator as administration
from checks import poll
from cluster import martlet
from driver_process import Refused
from http_proxy import page
from page_proxy import proxy as proxy
from stored_files import config_of

PASSWORD = "correct horse"


async def operator(sdk, *words):
    result = await asyncio.to_thread(martlet, *words, "--config", config_of(sdk.cluster))
    assert result.returncode == 0, result
    return result.stdout


async def refresh(sdk, token):
    return await sdk.cluster.rest(1, "POST", "/v1/sessions/refresh", {"refresh_token": token})


async def overtake(sdk, store):
    """Uses the store's refresh token and its successors, as a thief would. Returns the last session."""
    session = sdk.session(store)
    for _ in range(3):
        session = (await refresh(sdk, session["refresh_token"])).json
    return session


async def token_ends(sdk, store):
    """A node remembers for a second that a device is signed in."""

    async def probe():
        return (await sdk.cluster.rest(1, "GET", "/v1/users/me", token=sdk.session(store)["token"])).status == 401

    await poll("the token is rejected", 10, probe)


def has_keys(store):
    folder = pathlib.Path(store).parent
    files = [*folder.glob("store/encryption-*"), *folder.glob("store.keys-*")]
    return any(file.suffix != ".lock" for file in files)


def copy_of(sdk, store):
    copy = sdk.store()
    shutil.copytree(pathlib.Path(store).parent, pathlib.Path(copy).parent, dirs_exist_ok=True)
    return copy


async def cannot_start(sdk, device, **changes):
    """The message with which the device's program fails to start."""
    with pytest.raises(Refused) as error:
        await sdk.restart(device, patient=True, **changes)
    await sdk.devices[-1].kill()
    return error.value.message


@pytest.mark.parametrize("is_online", [True, False])
async def test_a_removed_device_deletes_its_keys_and_frees_its_store(sdk, is_online):
    ann = await sdk.user("Ann")
    assert await ann.status() == "ready" and has_keys(ann.store)
    if not is_online:
        await ann.kill()
    await operator(sdk, "user", "sign-out", ann.id, sdk.session(ann.store)["device_id"])
    if is_online:
        await ann.sees("state", state="signed_out")
    else:
        await token_ends(sdk, ann.store)
        await cannot_start(sdk, ann)
    assert not has_keys(ann.store) and not sdk.session(ann.store)
    assert (await sdk.restart(ann)).id != ann.id


async def test_a_password_does_not_hide_that_a_removal_deleted_messages(sdk, proxy):
    ann = await sdk.user("Ann", password=PASSWORD, url=proxy.origin)
    proxy.page = page(503, "text/plain", "down")
    proxy.cut()
    await ann.queue(user=ann.id, text="unsent")
    await ann.sees("outgoing", status="waiting")
    await ann.shutdown()
    await ann.kill()
    await operator(sdk, "user", "sign-out", ann.id, sdk.session(ann.store)["device_id"])
    sdk.expire(ann.store)
    assert "unsent messages deleted: 1" in await cannot_start(sdk, ann, url=sdk.url)


async def test_only_its_own_cluster_deletes_a_devices_keys(sdk, proxy):
    ann = await sdk.user("Ann", url=proxy.origin)
    assert await ann.status() == "ready"
    await ann.kill()
    sdk.expire(ann.store)
    error = {"code": "unauthenticated", "reason": "revoked", "message": "this device is signed out"}
    refusal = page(401, "application/json", json.dumps({"error": error}), "martlet-cluster: copy")
    await proxy.serve("POST /v1/sessions/refresh", [refusal], cannot_start(sdk, ann))
    assert has_keys(ann.store)


@pytest.mark.parametrize("sdk", ["swift"], indirect=True)
async def test_a_deleted_bots_token_does_not_delete_the_keys_of_the_stores_user(sdk):
    old, new = [json.loads(await operator(sdk, "bot", "create", name, "--json")) for name in ("Old", "New")]
    bot = await sdk.user(token=new["token"])
    assert await bot.status() == "ready"
    await administration(sdk.cluster, "DELETE", "/users/" + old["user_id"])
    assert "deleted" in await cannot_start(sdk, bot, token=old["token"])
    assert has_keys(bot.store)


async def test_a_session_that_has_only_ended_keeps_the_keys_and_does_not_return(sdk):
    ann = await sdk.user("Ann", password=PASSWORD)
    code, stolen = await ann.recoveryCode(), sdk.session(ann.store)["refresh_token"]
    await ann.kill()
    # The thief's outdated token ends the session, so this store has no proof that it was restored.
    await overtake(sdk, ann.store)
    assert (await refresh(sdk, stolen)).json["error"]["reason"] == "token_reused"
    await token_ends(sdk, ann.store)
    for _ in range(2):
        assert "To continue, sign in" in await cannot_start(sdk, ann, password=None)
    back = await sdk.restart(ann)
    assert (back.id, await back.recoveryCode()) == (ann.id, code)


async def test_signing_out_frees_the_store(sdk):
    ann = await sdk.user("Ann")
    await ann.signOut()
    assert not has_keys(ann.store)
    assert (await sdk.restart(ann)).id != ann.id


async def test_a_restored_store_works_again_and_its_other_copy_does_not(sdk):
    ann, bob = await sdk.user("Ann"), await sdk.user("Bob")

    async def exchange(text):
        await bob.send(user=ann.id, text="to Ann " + text)
        await ann.sees("message", text="to Ann " + text, encrypted=True)
        await ann.send(user=bob.id, text="to Bob " + text)
        await bob.sees("message", text="to Bob " + text, encrypted=True)

    async def epoch():
        token = sdk.session(bob.store)["token"]
        [row] = (await sdk.cluster.rest(1, "GET", "/v1/conversations", token=token)).json["conversations"]
        path = f"/v1/conversations/{row['conversation_id']}/encryption"
        return (await sdk.cluster.rest(1, "GET", path, token=token)).json["epoch"]

    await exchange("1")
    number = await bob.safetyNumber(user=ann.id)
    await ann.shutdown()
    await ann.kill()
    backup = copy_of(sdk, ann.store)
    ann = await sdk.restart(ann)
    await exchange("2")
    await ann.kill()
    other, before = await overtake(sdk, ann.store), await epoch()
    await bob.send(user=ann.id, text="meanwhile")

    sdk.expire(backup)
    user, ann = ann.id, await sdk.restart(ann, store=backup)
    await ann.sees("message", text="meanwhile", encrypted=True)
    await exchange("3")
    assert ann.id == user and await bob.safetyNumber(user=user) == number
    assert await epoch() > before, "it has left the ratchet that the other copy knows"
    assert await ann.wasRestored()
    texts = [f"to {name} {step}" for step in "123" for name in ("Ann", "Bob")] + ["meanwhile"]
    history = [m["text"] for m in await ann.history(user=bob.id) if m["type"] != "system"]
    assert sorted(history) == sorted(texts)
    assert (await refresh(sdk, other["refresh_token"])).status == 401
    assert await ann.devices() == 1

    # A backup does not undo a removal.
    await ann.kill()
    backup = copy_of(sdk, ann.store)
    await overtake(sdk, ann.store)
    await operator(sdk, "user", "sign-out", user, sdk.session(backup)["device_id"])
    sdk.expire(backup)
    await cannot_start(sdk, ann, store=backup)
    assert not has_keys(backup)


async def test_a_restored_store_without_a_secret_says_how_to_continue(sdk):
    ann = await sdk.user("Ann", encryption=None if sdk.name == "swift" else False)
    await ann.kill()
    await overtake(sdk, ann.store)
    sdk.expire(ann.store)
    for _ in range(2):
        assert "reset link" in await cannot_start(sdk, ann)
    link = re.search(r"\S+#reset=\S+", await operator(sdk, "user", "reset", ann.id))[0]
    assert (await sdk.restart(ann, name=None, reset=link)).id == ann.id


async def test_only_a_bot_with_a_new_token_and_no_keys_replaces_them(sdk):
    made = json.loads(await operator(sdk, "bot", "create", "Lost " + sdk.name, "--json"))
    ann, bot = await sdk.user("Ann"), await sdk.user(token=made["token"], replace_lost_keys=True)

    async def new_token():
        return json.loads(await operator(sdk, "bot", "token", bot.id, "--json"))["token"]

    async def reads(text):
        await ann.send(user=bot.id, text=text)
        await bot.sees("message", text=text, encrypted=True)
        await bot.send(user=ann.id, text="read " + text)
        await ann.sees("message", text="read " + text, encrypted=True)

    await reads("one")
    code, number = await bot.recoveryCode(), await ann.safetyNumber(user=bot.id)

    token = await new_token()
    await bot.sees("state", state="signed_out")
    bot = await sdk.restart(bot, token=token)
    assert await bot.recoveryCode() == code, "a new token alone changes nothing"
    await reads("two")

    second = await sdk.user(token=token, replace_lost_keys=True)
    assert await second.status() == "locked"
    await second.kill()

    # A bot that keeps its recovery code instead of a store.
    await bot.kill()
    bot = await sdk.user(token=await new_token())
    assert await bot.status() == "locked"
    await bot.unlock(code=code)
    assert await bot.recoveryCode() == code

    bot = await sdk.restart(bot, token=await new_token(), store=sdk.store(), replace_lost_keys=True)
    await reads("three")
    assert await ann.safetyNumber(user=bot.id) != number
    assert "keys_changed" in await ann.notices(user=bot.id)


async def test_a_person_with_an_empty_store_stays_locked(sdk):
    ann = await sdk.user("Ann", password=PASSWORD)
    await ann.status()
    await ann.signOut()
    assert await (await sdk.user(username=ann.id, password=PASSWORD, replace_lost_keys=True)).status() == "locked"
