"""The Swift SDK against a server that lies. Sam connects through a lying proxy, and the others directly."""

import asyncio
import base64
import contextlib
import hashlib
import itertools
import json
import uuid

import pytest

from checks import poll
from encrypted_clients import MARKER, Clients, urls
from http_proxy import error_page, json_page, page
from javascript import Program
from lying_proxy import LyingProxy
from swift_device import Refused, SwiftDevice

pytestmark = pytest.mark.cluster(partitions=2, config={"encryption.default": True})

LOG, DIRECTORY, ARCHIVE = "/encryption$", "/encryption/devices$", "/archive/lookup$"
BYTES = "application/octet-stream"
FAILURES = [
    lambda _: error_page(404, "not_found", "none"),
    lambda _: page(404, "text/html", "<html>Not found</html>"),
    lambda _: page(200, "text/html", "<html>Sign in</html>"),
    lambda _: page(204, "text/plain", ""),
    lambda _: b"",
    lambda _: {},
]


def denial(view):
    return view | {"encrypted": False, "generation": 0, "epoch": 0, "position": 0, "entries": [], "since_seq": None}


def to(device):
    return {"user_id": device.user_id}


def moved(frame, steps):
    """The frame at a later seq. A message's ID contains its seq."""
    message_id = uuid.UUID(int=uuid.UUID(frame["message_id"]).int + (steps << 14))
    return frame | {"seq": frame["seq"] + steps, "message_id": str(message_id)}


def contents(device, of_type="message"):
    updates = [each for each in device.updates if each["type"] == of_type and each.get("message_type") != "system"]
    return [update["content"] for update in updates if update.get("content")]


async def tell(sender, recipient, text):
    """A conversation's frames are handled in order, so this also waits for those injected before."""
    sent = await sender.send(**to(recipient), content=text)
    await recipient.received(text)
    return sent


@pytest.fixture
async def proxy(module_cluster):
    async with LyingProxy(urls(module_cluster)[0]) as proxy:
        yield proxy
    assert not proxy.has_seen(MARKER)


@pytest.fixture
async def swift(proxy, tmp_path):
    """Starts a device with a new store."""
    numbers = itertools.count()
    async with contextlib.AsyncExitStack() as devices:

        async def start(url=proxy.origin, encryption="required", **options):
            device = SwiftDevice([url], tmp_path / f"swift{next(numbers)}", encryption)
            return await (await devices.enter_async_context(device)).start(**options)

        yield start


@pytest.fixture
async def sam(swift):
    return await swift(name="Sam")


@pytest.fixture(scope="module")
async def ann(module_cluster):
    async with SwiftDevice(urls(module_cluster)) as device:
        yield await device.start(name="Ann")


@pytest.fixture
async def bob(swift, proxy, sam):
    """Has no keys. Sam has allowed plaintext with him."""
    device = await swift(proxy.node_url, "off", name="Bob")
    await sam.allow_plaintext(**to(device))
    return device


@pytest.fixture
def secret_file(tmp_path):
    path = tmp_path / "secret.txt"
    path.write_text(MARKER)
    return str(path)


async def test_denied_encryption_gives_no_plaintext(proxy, swift, sam, ann, secret_file):
    with proxy.lying(LOG, lambda view: denial(view) | {"new": False}):
        assert await sam.refusal("send", **to(ann), content=MARKER) == "plaintext_not_allowed"
    await tell(sam, ann, "encrypted")
    with proxy.lying(LOG, denial):
        # This mode allows plaintext, so only the device's memory or the account's record prevents it.
        await sam.start(encryption="on")
        assert await sam.refusal("send", **to(ann), content=MARKER) == "encryption_rollback"
        laptop = await swift(encryption="on", recovery_code=await sam.recovery_code())
        await laptop.upload(**to(ann), path=secret_file)
        assert await laptop.is_encrypted(**to(ann))


async def test_failed_lookups_give_no_plaintext(proxy, swift, ann, secret_file):
    sam = await swift(encryption="default", name="Sam", retry_ms=0)
    for route, failure in itertools.product([LOG, DIRECTORY, ARCHIVE, "/v1/server$"], FAILURES):
        with proxy.lying(route, failure):
            # A message would stay in the outbox, but an upload reports the failure.
            assert await sam.refusal("upload", **to(ann), path=secret_file) != "accepted", (route, failure(None))
    await tell(sam, ann, MARKER)


async def test_failed_lookups_give_no_new_secret(proxy, swift, module_cluster, unique):
    token = module_cluster.token(unique("sam"))
    first = await swift(proxy.node_url, provided_token=token)
    assert await first.status() == "ready"
    await first.kill()
    for failure in [*FAILURES, lambda _: {"users": []}]:
        with proxy.lying(DIRECTORY, failure), pytest.raises(Refused):
            await swift(provided_token=token, retry_ms=0)
    assert proxy.bodies("/account-key") == []


async def test_injected_frames_are_not_shown(proxy, sam, ann):
    frame = await proxy.frame("message", await tell(ann, sam, "first"))
    forged = frame | {"message_type": "text", "content": "forged", "protection": {"verified": {}}}
    proxy.inject(
        forged,
        forged | {"type": "decrypted"},
        {"type": "encryption", "kind": "locked", "userIDs": []},
    )
    proxy.alter_frame = lambda each: moved(forged, 1) if each.get("seq") == frame["seq"] + 1 else each
    await ann.send(**to(sam), content="replaced")
    await tell(ann, sam, "last")
    assert contents(sam) == ["first", "last"] and contents(sam, "decrypted") == []
    assert not any(update.get("kind") == "locked" for update in sam.updates)
    with proxy.lying("/messages$", lambda page: page | {"messages": [moved(forged, 9), forged]}):
        assert await sam.texts(**to(ann)) == []


async def test_the_server_cannot_declare_plaintext_verified(proxy, sam, bob):
    claim = {"protection": {"verified": {}}}
    proxy.alter_frame = lambda frame: frame | claim
    frame = await proxy.frame("message", await bob.send(**to(sam), content="plain"))
    with proxy.lying("/messages$", lambda page: page | {"messages": [frame | claim]}):
        [listed] = await sam.messages(**to(bob))
    assert not listed["encrypted"] and not (await sam.update("message", content="plain"))["encrypted"]


async def test_replayed_and_reattributed_ciphertext_is_unreadable(proxy, sam, ann):
    frame = await proxy.frame("message", await tell(ann, sam, "once"))
    as_own = {"sender_id": sam.user_id, "recipient_id": ann.user_id}
    for steps, copy in enumerate([frame, frame | as_own], start=1):
        forged = moved(copy, steps)
        proxy.inject(forged)
        assert "unreadable" in await sam.update("message", message_id=forged["message_id"])
    assert contents(sam) == ["once"]
    with proxy.lying("/messages$", lambda page: page | {"messages": [moved(frame, 5), frame | as_own]}):
        assert await sam.texts(**to(ann)) == ["?no_key", "?invalid"]


async def test_edits_stay_with_their_message(proxy, sam, ann, bob):
    plain = await sam.send(**to(bob), content="plain")
    first, second = await tell(ann, sam, "first"), await tell(ann, sam, "second")
    await ann.edit(message=first, content="edited")
    await sam.update("change", content="edited")
    edit = await proxy.frame("update", first)
    elsewhere = {"conversation_id": plain["conversation_id"]}
    proxy.inject(
        edit | {"content": "forged"},
        edit | {"content": "forged"} | elsewhere,
        edit | elsewhere,
        edit | {"message_id": second["message_id"], "seq": second["seq"]},
    )
    await tell(ann, sam, "last")
    await bob.send(**to(sam), content="last plain")
    await sam.update("message", content="last plain")
    assert contents(sam, "change") == ["edited"]


async def test_a_page_that_an_edit_has_overtaken_shows_the_edit(proxy, sam, ann):
    first = await tell(ann, sam, "first")
    with proxy.holding("/messages$") as arrival:
        history = asyncio.create_task(sam.texts(**to(ann)))
        await arrival
        await ann.edit(message=first, content="edited")
        await sam.update("change", content="edited")
    assert await history == ["edited"]


async def test_a_poll_reports_a_vote_that_cannot_be_opened(proxy, sam, ann):
    question = await sam.send(**to(ann), poll="When?", options=["now", "later"])
    await ann.update("message", message_id=question["message_id"])
    await ann.vote(message=question, choices=[1])

    def with_a_copy_as_sams(page):
        for votes in (message["annotations"] for message in page["messages"] if message.get("annotations")):
            votes += [votes[0] | to(sam), votes[0] | {"value": "damaged"}]
        return page

    with proxy.lying("/messages$", with_a_copy_as_sams):
        [message] = await sam.messages(**to(ann))
    assert (message["poll"]["voters"], message["poll"]["unreadable"]) == ([[], [ann.user_id]], 1)


async def test_the_safety_number_follows_a_new_secret_but_not_the_directory(proxy, swift, sam):
    cat = await swift(proxy.node_url, name="Cat")
    await tell(cat, sam, "hello")
    first = await sam.safety_number(**to(cat))
    with proxy.lying(DIRECTORY, lambda page: {"users": [page["users"][0] | {"account_key": "A" * 43}]}):
        assert await sam.safety_number(**to(cat)) == first
    await cat.replace_secret()
    assert await sam.safety_number(**to(cat)) == await cat.safety_number(**to(sam)) != first


async def test_a_false_conversation_for_a_known_message(proxy, sam, ann, bob):
    plain, own = await sam.send(**to(bob), content="plain"), await tell(sam, ann, "own")
    await sam.start()
    with proxy.lying("/conversation$", lambda _: plain, must_be_told=False):
        await sam.edit(message=own, content=MARKER)
    await ann.update("change", message_id=own["message_id"], content=MARKER)


async def test_an_encrypted_file_in_a_plaintext_message(proxy, sam, ann, bob, secret_file):
    await ann.send(**to(sam), path=secret_file)
    claim = {"media": (await sam.update("message", message_type="file"))["media"]}
    proxy.alter_frame = lambda frame: frame | claim
    frame = await proxy.frame("message", await bob.send(**to(sam), content="forward this"))
    assert (await sam.update("message", content="forward this"))["media"] == []
    with proxy.lying("/messages$", lambda page: page | {"messages": [frame | claim]}):
        sent = await sam.forward(**to(bob), message=frame)
    assert (await bob.update("message", message_id=sent["message_id"]))["media"] == []


async def test_an_altered_file(proxy, sam, ann, secret_file, tmp_path):
    await ann.send(**to(sam), path=secret_file)
    [media_id] = (await sam.update("message", message_type="file"))["media"]
    target = tmp_path / "download"
    for alter in [lambda data: data[::-1], lambda data: data[:-1], lambda data: data + b"x", lambda _: b""]:
        with proxy.lying(f"/media/{media_id}$", lambda data, alter=alter: page(200, BYTES, alter(data))):
            assert await sam.refusal("download", media_id=media_id) == "file_altered"
            assert await sam.refusal("download", media_id=media_id, path=str(target)) == "file_altered"
        assert not target.exists()
    assert base64.b64decode(await sam.download(media_id=media_id)).decode() == MARKER


async def test_an_extra_member_gets_no_key(proxy, sam, ann, tmp_path):
    async with Program() as program:
        clients = await Clients(program, [proxy.node_url], tmp_path).start()
        cat = await clients.open("cat", name="Cat", encryption="required")
        group = {"group_id": (await clients.run(f"cat.groups.create('Group', ['{sam.user_id}'])"))["group_id"]}
        await clients.run(f"cat.send({json.dumps(group)}, 'hello')")
    await sam.received("hello")
    with proxy.lying(LOG, lambda view: view | {"member_ids": [cat, sam.user_id, ann.user_id]}):
        await sam.send(**group, content=MARKER)
        assert set((await sam.conversation(**group))["readers"]) == {cat, sam.user_id}
    assert ann.user_id not in json.dumps(proxy.bodies("/encryption/key-packages") + proxy.bodies("/commits"))


async def test_an_uncertified_device_gets_no_key(proxy, swift, sam, ann):
    eve = await swift(name="Eve")
    published = proxy.bodies(f"/{eve.device_id}/key-packages")[0]
    extra = {"device_id": eve.device_id} | {name: published[name] for name in ("signature_key", "certificate")}

    def with_extra_device(directory):
        return {"users": [user | {"devices": [*user["devices"], extra]} for user in directory["users"]]}

    with proxy.lying(DIRECTORY, with_extra_device):
        await sam.encrypt(**to(ann))
    added = json.dumps(proxy.bodies("/encryption/key-packages") + proxy.bodies("/commits"))
    assert ann.device_id in added and eve.device_id not in added


async def test_a_failed_catch_up_loses_nothing(proxy, swift, sam):
    tom = await swift(proxy.node_url, "on", name="Tom")
    await sam.update("caught_up")
    await sam.kill()
    await tom.send(**to(sam), content="plain")
    await tom.encrypt(**to(sam))
    for text in ("one", "two", "three"):
        await tom.send(**to(sam), content=text)
    await tom.kill()
    with proxy.lying("/welcome$", lambda welcome: welcome if told else {}) as told:
        await sam.start()
        await sam.received("three")
    assert contents(sam) == ["plain", "one", "two", "three"]


async def require_errors(proxy, sam, ann, cases):
    """Each case names files of the store, and their new content or None."""
    await tell(ann, sam, "kept")
    await sam.shutdown()
    await sam.kill()
    # A repeated frame would find the damage first, and end the client before the call does.
    proxy.alter_frame = lambda frame: None if "conversation_id" in frame or "group_id" in frame else frame
    for pattern, content in cases:
        originals = {path: path.read_bytes() for path in sam.store.glob(pattern + ".json")}
        assert originals, pattern
        for path in originals:
            path.unlink()
            if content:
                path.write_bytes(content)
        with pytest.raises(Refused, match="missing or damaged"):
            await sam.start()
            await sam.conversation(**to(ann))
        await sam.kill()
        for path, original in originals.items():
            path.write_bytes(original)
    await sam.start()
    assert await sam.texts(**to(ann)) == ["kept"]
    assert len(proxy.bodies("/account-key")) == 1


async def test_a_damaged_or_missing_value_is_an_error(proxy, sam, ann):
    missing = ["encryption-key", "encryption-*-device", "*-chat-*-[01]"]
    altered = [*missing, "*-records-0", "*-chat-*-" + "?" * 12]
    await require_errors(proxy, sam, ann, [(name, None) for name in missing] + [(name, b"x" * 64) for name in altered])


@pytest.mark.parametrize("name", ["*-records-0", "*-chat-*-" + "?" * 12])
async def test_a_missing_last_page_or_head_is_an_error(proxy, sam, ann, name):
    await require_errors(proxy, sam, ann, [(name, None)])


async def test_an_unknown_message_is_not_edited_in_plaintext(proxy, swift, sam, ann, bob):
    plain, own = await sam.send(**to(bob), content="plain"), await tell(sam, ann, "own2")
    proxy.alter_frame = lambda frame: None if frame["type"] == "message" else frame
    laptop = await swift(recovery_code=await sam.recovery_code())
    with proxy.lying("/conversation$", lambda _: plain):
        await laptop.refusal("edit", message=own, content="private edit")
    assert not proxy.has_seen("private edit")


async def test_a_recovery_code_never_leads_to_a_new_secret(proxy, swift, sam, tmp_path):
    code = await sam.recovery_code()
    await sam.kill()
    with proxy.lying(DIRECTORY, lambda _: {"users": [to(sam) | {"devices": []}]}):
        with contextlib.suppress(Refused):
            laptop = await swift(recovery_code=code)
            await laptop.start()
            assert await laptop.status() == "locked"
        for options in ({"recovery_code": code}, {}):
            async with Program() as program:
                js = await Clients(program, [proxy.origin], tmp_path).start()
                await js.open("web", **options)
                assert await js.run("web.encryption.status()") == "locked"
    assert len({body["account_key"] for body in proxy.bodies("/account-key")}) == 1


@pytest.mark.parametrize("has_marker", [True, False])
async def test_a_new_recovery_code_ends_the_old_secret(proxy, swift, tmp_path, has_marker):
    async with Program() as program:
        js = await Clients(program, [proxy.node_url], tmp_path).start()
        await js.sign_up("cat")
        old_code = await js.run("cat.encryption.recoveryCode()")
        with proxy.lying(DIRECTORY, lambda listing: listing) as listings:
            laptop = await swift(recovery_code=old_code)
        await laptop.kill()
        new_code = await js.run("cat.encryption.replaceKeys().then(() => cat.encryption.recoveryCode())")
    farewell = proxy.bodies("/archive/lookup")[0]["ids"][1]

    def without_proof(found):
        return {"records": [each for each in found["records"] if has_marker and each["id"] != farewell]}

    with proxy.lying(ARCHIVE, without_proof):
        if not has_marker:
            with proxy.lying(DIRECTORY, lambda found: {"users": [each | {"backup": None} for each in found["users"]]}):
                await laptop.start()
                await laptop.unlock(recovery_code=new_code)
        with proxy.lying(DIRECTORY, lambda _: listings[-1]):
            await laptop.start()
            for code in (new_code, old_code):
                assert await laptop.refusal("unlock", recovery_code=code) == "wrong_recovery_code"
                assert await laptop.status() == "locked"
    await laptop.unlock(recovery_code=new_code)
    assert await laptop.recovery_code() == new_code


async def test_a_stolen_key_is_retired_although_the_list_of_chats_never_ends(proxy, swift, sam, ann):
    stolen = await swift(proxy.node_url, recovery_code=await sam.recovery_code())
    await stolen.send(**to(ann), content="honest")
    await sam.received("honest")
    proxy.alter_frame = lambda frame: None if "conversation_id" in frame else frame
    published, pages = len(proxy.bodies("/account-key")), []

    def endless():
        pages.append(len(proxy.bodies("/account-key")) > published)
        return json_page(200, {"conversations": [], "next_cursor": "more" if pages[-1] else None})

    async def is_listing():
        return any(pages)

    with proxy.lying("/(encryption|messages)$", FAILURES[0]), proxy.ignoring("GET .*/conversations$", endless):
        frame = await proxy.frame("message", await stolen.send(**to(ann), content="forged"))
        signing_out = asyncio.create_task(sam.refusal("revoke_device", device_id=stolen.device_id))
        await poll("the list is read under the new secret", 30, is_listing, every=0.02)
        proxy.inject(frame)
        assert (await sam.update("message", content="forged")).get("unverified") == "retired_key"
        assert await signing_out == "rekeying_pending"


async def test_a_consent_that_was_held_back_ends_with_its_secret(proxy, swift, sam):
    stolen, plain = await swift(recovery_code=await sam.recovery_code()), await swift(proxy.node_url, "off", name="Bob")
    await stolen.allow_plaintext(**to(plain))
    [consent] = proxy.bodies("/archive")[-1]["records"]
    with proxy.holding(ARCHIVE, consent["id"]) as arrival:
        sending = asyncio.create_task(sam.refusal("send", **to(plain), content=MARKER))
        await arrival
        await sam.revoke_device(device_id=stolen.device_id)
    assert await sending == "plaintext_not_allowed"


async def test_an_endless_log_does_not_keep_a_stolen_device_in_other_chats(proxy, swift, sam, ann):
    stolen = await swift(proxy.node_url, recovery_code=await sam.recovery_code())
    cat = await swift(proxy.node_url, name="Cat")
    # Chats are updated in the order of their IDs.
    first, second = sorted([(await tell(sam, each, "early"))["conversation_id"] for each in (ann, cat)])
    published, commits = len(proxy.bodies("/account-key")), f"{second}/encryption/commits"
    committed, positions = len(proxy.bodies(commits)), itertools.count(1_000)

    def endless(page):
        if len(proxy.bodies("/account-key")) == published:
            return page
        entry = {"kind": "application", "generation": 1, "epoch": 0, "position": next(positions), "message": ""}
        return page | {"entries": [entry], "has_more": True}

    async def is_updated():
        return len(proxy.bodies(commits)) > committed

    with proxy.lying(first + LOG, endless) as told:
        signing_out = asyncio.create_task(sam.revoke_device(device_id=stolen.device_id))
        await poll("the second chat has its commit", 15, is_updated, every=0.02)
        assert told[-1]["has_more"] and not signing_out.done()
    assert await signing_out


async def test_a_locked_device_of_either_sdk_makes_no_secret(proxy, swift, module_cluster, unique, tmp_path):
    token = module_cluster.token(unique("sam"))
    first = await swift(proxy.node_url, provided_token=token)
    assert await first.status() == "ready"
    laptop = await swift(provided_token=token)
    denied = proxy.lying(DIRECTORY, lambda _: {"users": [to(first) | {"devices": []}]})
    for condition in (contextlib.nullcontext(), denied):
        with condition:
            await laptop.start(provided_token=token)
            assert await laptop.status() == "locked"
            async with Program() as program:
                js = await Clients(program, [proxy.origin], tmp_path).start()
                await js.open("web", token=token, encryption="required")
                assert await js.run("web.encryption.status()") == "locked"
    assert proxy.bodies("/account-key") == []


@pytest.mark.parametrize("after_a_restore", [False, True])
async def test_shared_keys_that_a_full_archive_refuses_are_uploaded_later(proxy, swift, ann, after_a_restore):
    tom = await swift(encryption="off", name="Tom")
    await tom.kill()
    group = {"group_id": await ann.create_group(members=[tom.user_id])}
    await ann.send(**group, content="early")

    async def uploads():
        return [body for body in proxy.bodies("/archive") if body.get("bulk")]

    async def deletions():
        return [body for body in proxy.bodies("/notes/delete") if body["ids"]]

    def full():
        return error_page(507, "storage_full", "full")

    def restored(frame):
        return frame | {"cluster_id": str(uuid.UUID(int=1))} if "cluster_id" in frame else frame

    if after_a_restore:
        await tom.start(encryption="required")
        await tom.sees(["early"], **group)
        await poll("the note with the shared key is deleted", 30, deletions)
        await tom.kill()
        proxy.alter_frame = restored
    with proxy.lying(ARCHIVE, lambda _: {"records": []}):
        with proxy.ignoring("POST .*/archive$", full):
            proxy.requests.clear()
            await tom.start(encryption="required")
            await poll("the first upload is refused", 30, uploads)
        proxy.requests.clear()
        proxy.inject({"type": "devices_changed"})
        await poll("the upload is repeated", 30, uploads)


async def test_deleting_an_own_message_looks_for_its_block_in_the_archive(proxy, sam, ann):
    own = await tell(sam, ann, "to be deleted")
    envelope = json.loads([frame for frame in proxy.bodies("/ws") if "content" in frame][-1]["content"])
    digest = hashlib.sha256(base64.urlsafe_b64decode(envelope["body"] + "==")).digest()
    single_id = base64.urlsafe_b64encode(digest).decode().rstrip("=")
    await sam.delete(message=own)

    async def lookups():
        return [body["ids"] for body in proxy.bodies("/lookup") if single_id in body["ids"]]

    assert len((await poll("the key is looked up", 30, lookups))[-1]) == 3, "two single records and the block"


@pytest.mark.parametrize("is_plain", [True, False])
async def test_a_false_confirmation_redirects_no_edit(proxy, sam, ann, bob, is_plain):
    own = await tell(sam, ann, f"target {is_plain}")
    claim = {name: own[name] for name in ("message_id", "seq")}
    proxy.alter_frame = lambda frame: frame | claim if frame["type"] == "sent" else frame
    with contextlib.suppress(Refused):
        with proxy.lying("/messages$", lambda page: page | {"messages": []}, must_be_told=False):
            sent = await sam.send(**to(bob if is_plain else ann), content="other")
        await sam.edit(message=sent, content="redirected")
    assert (await ann.texts(**to(sam)))[0] == f"target {is_plain}"


async def test_a_false_duplicate_of_an_unseen_message_redirects_no_edit(proxy, swift, sam, ann):
    own = await tell(sam, ann, "unseen")
    claim = {"message_id": own["message_id"], "seq": own["seq"], "duplicate": True}
    proxy.alter_frame = lambda frame: {"sent": frame | claim, "message": None}.get(frame["type"], frame)
    laptop = await swift(recovery_code=await sam.recovery_code())
    with proxy.lying("/messages$", lambda page: page | {"messages": []}):
        sent = await laptop.send(**to(ann), content="other")
    assert await laptop.refusal("edit", message=sent, content="redirected") == "invalid_response"
    assert await laptop.refusal("react", message=sent, emoji="x") == "invalid_response"


async def test_a_false_confirmation_with_a_deleted_id_redirects_no_reaction(proxy, sam, ann):
    own = await tell(sam, ann, "deleted")
    await sam.delete(message=own)
    claim = {name: own[name] for name in ("message_id", "seq")}
    proxy.alter_frame = lambda frame: frame | claim if frame["type"] == "sent" else frame
    sent = await sam.send(**to(ann), content="other")
    assert await sam.refusal("react", message=sent, emoji="x") == "invalid_response"


async def test_plaintext_is_not_confirmed_for_another_chat(proxy, sam, ann, bob):
    claim = {"conversation_id": (await tell(sam, ann, "elsewhere"))["conversation_id"]}
    proxy.alter_frame = lambda frame: frame | claim if frame["type"] == "sent" else frame
    assert await sam.refusal("send", **to(bob), content="plain") == "invalid_response"
