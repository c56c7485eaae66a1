"""The Swift SDK and martlet.js in the same encrypted chats. Ann, Bob and Cat use martlet.js, and Sam uses Swift."""

import base64
import contextlib
import itertools
import json
import shutil

import pytest

from account_steps import operator
from checks import poll
from encrypted_clients import MARKER, Clients, files_with, urls
from swift_device import SwiftDevice

PASSWORD = "correct horse battery"
DAY = 86_400_000
HELPERS = """(Object.assign(globalThis, {
  find: async (chat, { conversation_id, message_id }) =>
    (await chat.history({ conversation_id })).find((message) => message.message_id === message_id),
}), 0)"""


class Web(Clients):
    async def person(self, label, **options):
        """Signs up without a password, which is slow to hash. Returns the chat with that person."""
        return {"user_id": await self.open(label, **{"name": label, "encryption": "required"} | options)}

    async def call(self, method, *values):
        return await self.run(f"{method}(...{json.dumps(values)})")

    async def group(self, *members, **options):
        made = await self.call("ann.groups.create", "Group", [member["user_id"] for member in members], options)
        return {"group_id": made["group_id"]}

    async def find(self, label, sent):
        return await self.run(f"find({label}, {json.dumps(sent)})")

    async def verified(self, label, text):
        message = await self.until(f"{label}.got.message.find((message) => shown(message) === {json.dumps(text)})")
        assert message["encrypted"] and not message.get("unverified"), message
        return message

    async def sees(self, label, chat, texts):
        async def compare():
            assert await self.run(f"texts({label}, {json.dumps(chat)})") == texts
            return True

        await poll(f"the history of {label}", 30, compare)


pytestmark = [
    pytest.mark.cluster(partitions=2, config={"encryption.default": True}),
    pytest.mark.js(kind=Web, script=HELPERS),
]


def to(device):
    return {"user_id": device.user_id}


@pytest.fixture
async def swift(module_cluster, tmp_path):
    """Starts a device with a new store."""
    numbers = itertools.count()
    async with contextlib.AsyncExitStack() as devices:

        async def start(encryption="required", **options):
            device = SwiftDevice(urls(module_cluster), tmp_path / f"swift{next(numbers)}", encryption)
            return await (await devices.enter_async_context(device)).start(**options)

        yield start


@pytest.fixture
async def ann(js):
    return await js.person("ann")


@pytest.fixture
async def sam(swift):
    return await swift(name="Sam")


async def exchange(js, ann, device, text, group=None):
    """The device writes `text`, and Ann responds with "re " and that."""
    await device.send(**group or ann, content=text)
    await js.verified("ann", text)
    await js.call("ann.send", group or to(device), "re " + text)
    await device.received("re " + text)


async def find(device, chat, sent):
    return next(message for message in await device.history(**chat) if message["message_id"] == sent["message_id"])


async def test_texts_replies_edits_reactions_and_deletions(js, ann, sam, module_cluster):
    text = f'{MARKER} "/\\\n e\u0301 \u00e9 \u2028 🐦'
    extras = {"app": {"list": [1, 0.5, None, "é"]}}
    own = await sam.send(**ann, content=text, extras=extras)
    assert (await js.verified("ann", text))["extras"] == extras
    other = await js.call("ann.send", to(sam), "re " + text, {"reply_to": own["message_id"], "extras": extras})
    received = await sam.received("re " + text)
    assert (received["reply_to"], received["extras"]) == (own["message_id"], extras)
    await sam.reply(message=other, content="reply")
    assert (await js.verified("ann", "reply"))["reply_to"] == other["message_id"]

    await sam.edit(message=own, content=MARKER + " Sam")
    await js.until(f"ann.got.update.some(({{ content }}) => content === '{MARKER} Sam')")
    await js.call("ann.edit", other, MARKER + " Ann")
    await sam.update("change", kind="edited", content=MARKER + " Ann")
    await sam.react(message=other, emoji="👍")
    await js.call("ann.react", own, "❤️")
    await sam.update("change", kind="reaction", emoji="❤️")
    for sent, emoji, user_id in [(other, "👍", sam.user_id), (own, "❤️", ann["user_id"])]:
        for message in [await js.find("ann", sent), await find(sam, ann, sent)]:
            assert message["reactions"] == [{"emoji": emoji, "user_ids": [user_id]}]
    await sam.react(message=other, emoji=None)
    assert not (await js.find("ann", other)).get("reactions")
    assert await sam.texts(**ann) == [MARKER + " Sam", MARKER + " Ann", "reply"]
    assert [row["last_message_preview"] for row in await sam.conversations()] == [""]
    assert files_with(MARKER, module_cluster.directory) == []

    await sam.delete(message=own)
    await js.call("ann.remove", other)
    await sam.update("change", kind="deleted", message_id=other["message_id"])
    await sam.sees(["-", "-", "reply"], **ann)
    await js.sees("ann", to(sam), ["-", "-", "reply"])


async def test_files_and_other_content(js, ann, sam, tmp_path, module_cluster):
    content = MARKER * 30_000  # several chunks
    sent = await js.run(f"""ann.send({json.dumps(to(sam))}, {{}},
      {{ message_type: 'file', files: [new Blob(['{MARKER}'.repeat(30_000)])] }})""")
    [media_id] = (await sam.update("message", message_type="file", encrypted=True))["media"]
    assert base64.b64decode(await sam.download(media_id=media_id)).decode() == content
    path = tmp_path / f"{MARKER}.txt"
    await sam.download(media_id=media_id, path=str(path))
    assert path.read_text() == content
    assert await sam.refusal("link", media_id=media_id) == "encryption_unsupported"

    async def arrives(label, sent):
        message = await js.find(label, sent)
        assert message["encrypted"] and await js.run(f"content({label}, '{message['media'][0]}')") == content
        return message

    own = await sam.send(**ann, path=str(path), caption="first")
    await sam.edit_caption(message=own, caption=MARKER)
    assert json.loads((await arrives("ann", own))["content"])["text"] == MARKER
    assert (await arrives("bob", await sam.forward(**await js.person("bob"), message=sent)))["forwarded"]
    for kind in ("image", "video", "audio"):
        files = [await sam.upload(**ann, path=str(path))]
        message = await arrives("ann", await sam.send(**ann, message_type=kind, content="{}", files=files))
        assert message["message_type"] == kind
    for kind, fields in [("location", {"latitude": 51.5, "longitude": -0.1}), ("contact", {"name": MARKER})]:
        own = await sam.send(**ann, message_type=kind, content=json.dumps(fields))
        other = await js.call("ann.send", to(sam), fields, {"message_type": kind})
        for message in [await js.find("ann", own), await find(sam, ann, other)]:
            assert (message["message_type"], json.loads(message["content"])) == (kind, fields)
    assert files_with(MARKER, module_cluster.directory) == []


async def test_polls_and_timers(js, ann, sam):
    group = await js.group(to(sam))
    other = await js.call("ann.poll", group, {"question": "Tea/café?", "options": ["yes", "no"]})
    own = await sam.send(**group, poll="When?", options=["now", "later"])
    for sent in (own, other):
        await sam.vote(message=sent, choices=[0])
        await js.call("ann.vote", await js.find("ann", sent), [1])
        for message in [await js.find("ann", sent), await find(sam, group, sent)]:
            assert message["poll"]["voters"] == [[sam.user_id], [ann["user_id"]]]
    await sam.close_poll(message=own)
    await js.call("ann.closePoll", other)
    await sam.update("annotation", kind="close", message_id=other["message_id"])
    assert (await js.find("ann", own))["poll"]["closed"] and (await find(sam, group, other))["poll"]["closed"]

    await js.call("ann.set", group, {"disappearing_ms": DAY})
    assert (await sam.conversation(**group))["disappearing_ms"] == DAY
    await sam.send(**group, content="for a day")
    assert (await js.verified("ann", "for a day"))["expires_in_ms"] == DAY
    await exchange(js, ann, sam, "lasting")
    await sam.set_timer(**ann, ms=7 * DAY)
    await js.call("ann.send", to(sam), "for a week")
    assert (await sam.received("for a week"))["expires_in_ms"] == 7 * DAY
    await sam.status(date_error=8 * DAY)
    texts = await sam.texts(**ann)
    assert "re lasting" in texts and "for a week" not in texts


async def test_a_group_whose_readers_change(js, ann, sam):
    bob, cat = await js.person("bob"), await js.person("cat")
    group = await js.group(bob, settings={"history": "all"})

    async def readers_are(*people):
        expected = sorted(person["user_id"] for person in people)
        assert sorted((await sam.conversation(**group))["readers"]) == expected
        assert sorted((await js.call("ann.encryption.conversation", group))["readers"]) == expected

    await js.call("ann.send", group, "Ann's")
    await js.call("bob.send", group, "Bob's")
    await js.call("ann.groups.add", group, [sam.user_id])
    await sam.sees(["Ann's", "Bob's"], **group)
    assert [message.get("shared_by") for message in await sam.messages(**group)] == [None, ann["user_id"]]
    await sam.update("encryption", kind="readers")
    await js.call("ann.groups.add", group, [cat["user_id"]])
    await sam.send(**group, content="four", mentions=[cat["user_id"]])
    assert (await js.verified("cat", "four"))["mentions"] == [cat["user_id"]]
    await sam.update("encryption", kind="readers_added", user_ids=[cat["user_id"]])
    await readers_are(ann, bob, cat, to(sam))

    await js.call("ann.groups.remove", group, bob["user_id"])
    await js.call("cat.groups.leave", group)
    await exchange(js, ann, sam, "two", group)
    await readers_are(ann, to(sam))
    await sam.leave_group(**group)
    await js.call("ann.send", group, "alone")
    assert (await js.call("ann.encryption.conversation", group))["readers"] == [ann["user_id"]]


async def test_a_restart_and_a_store_from_a_backup(js, ann, sam, tmp_path):
    await exchange(js, ann, sam, "one")
    await sam.suspend()
    await sam.enqueue(**ann, content="queued")
    await sam.kill()
    await js.call("ann.send", to(sam), "meanwhile")
    await sam.start()
    await sam.received("meanwhile")
    await js.verified("ann", "queued")
    texts = ["one", "re one", "meanwhile", "queued"]

    # The first backup lacks a message of this device, and the second also a commit.
    for name in ("message", "commit"):
        await sam.kill()
        backup = shutil.copytree(sam.store, tmp_path / name)
        await sam.start()
        if name == "commit":
            await sam.set_timer(**ann, ms=DAY)
        await exchange(js, ann, sam, name)
        await sam.kill()
        shutil.rmtree(sam.store)
        backup.rename(sam.store)
        await sam.start()
        await exchange(js, ann, sam, "after " + name)
        texts += [name, "re " + name, "after " + name, "re after " + name]
        await js.sees("ann", to(sam), texts)
        await sam.sees(texts, **ann)


async def test_bots_and_tokens(js, ann, swift, module_cluster, unique):
    token = (await operator(module_cluster, "POST", "/bots", {"name": "Echo"}))["token"]
    bot = await swift(token=token)
    await js.call("ann.send", to(bot), "ping")
    await bot.reply(message=await bot.received("ping"), content="pong")
    await js.verified("ann", "pong")
    await bot.start(token=token)
    await exchange(js, ann, bot, "in a group", await js.group(to(bot)))
    assert await bot.texts(**ann) == ["ping", "pong"]

    guest = await swift(provided_token=module_cluster.token(unique("guest")), store=None)
    await guest.send(**to(bot), content="from Swift to Swift")
    await bot.received("from Swift to Swift")


async def test_a_further_device_of_a_web_account(js, ann, swift):
    bob = await js.person("bob")
    # The standby is not enough for this message, whose key Bob gets in a share.
    group = await js.group(await js.person("cat"), settings={"history": "all"})
    await js.call("ann.send", group, "archived")
    await js.call("ann.groups.add", group, [bob["user_id"]])
    await js.sees("bob", group, ["archived"])
    starred = await js.call("bob.send", group, "own")
    await js.call("bob.star", starred)
    await js.until("bob.request('GET', '/v1/users/me/notes').then(({ notes }) => !notes.length)")
    code = await js.run("bob.encryption.recoveryCode()")
    await js.run("ann.close(), bob.close(), cat.close()")

    laptop = await swift(recovery_code=code)
    assert (to(laptop), await laptop.status(), await laptop.recovery_code()) == (bob, "ready", code)
    assert await laptop.texts(**group) == ["archived", "own"]
    assert [message["content"] for message in await laptop.starred()] == ["own"]
    await laptop.edit(message=starred, content="edited")
    await laptop.send(**group, content="from the laptop")
    for label in ("ann", "bob"):
        await js.open(label)
        await js.sees(label, group, ["archived", "edited", "from the laptop"])


async def test_further_devices_of_a_swift_account(js, ann, sam, swift):
    await exchange(js, ann, sam, "one")
    starred = await sam.received("re one")
    await sam.star(message=starred)
    code = await sam.recovery_code()
    await sam.kill()
    await js.run("ann.close()")
    laptop = await swift(recovery_code=code)
    assert await laptop.texts(**ann) == ["one", "re one"]
    await laptop.send(**ann, content="two")
    await js.open("phone", recovery_code=code)
    await js.sees("phone", ann, ["one", "re one", "two"])
    assert (await js.find("phone", starred))["starred"]
    await sam.start()
    await sam.update("encryption", kind="new_device", device_id=laptop.device_id)

    # Signing a device out replaces the secret.
    await js.call("phone.account.revoke", laptop.device_id)
    assert await sam.refusal("send", **ann, content="under the old secret") == "encryption_locked"
    await sam.update("encryption", kind="locked")
    assert await sam.refusal("unlock", recovery_code=code) == "wrong_recovery_code"
    await sam.unlock(recovery_code=await js.run("phone.encryption.recoveryCode()"))
    await js.open("ann")
    await exchange(js, ann, sam, "three")
    await sam.sees(["one", "re one", "two", "three", "re three"], **ann)


async def test_a_known_device_is_announced_again_under_a_new_secret(js, sam, swift):
    code = await sam.recovery_code()
    laptop = await swift(recovery_code=code)
    await sam.update("encryption", kind="new_device", device_id=laptop.device_id)
    for notice in await sam.notices():
        await sam.acknowledge(notice=notice)
    await js.open("phone", recovery_code=code)
    code = await js.run("phone.encryption.replaceKeys().then(() => phone.encryption.recoveryCode())")
    # The laptop could be the stolen device that the new secret was meant to lock out.
    await laptop.unlock(recovery_code=code)
    await sam.unlock(recovery_code=code)
    assert laptop.device_id in [each["device_id"] for each in await sam.notices() if each["kind"] == "new_device"]


async def test_a_locked_device_holds_its_receipts(js, ann, swift):
    bob = await js.person("bob", password=PASSWORD)
    code = await js.run("bob.encryption.recoveryCode()")
    await js.run("bob.close()")
    laptop = await swift(**bob, password=PASSWORD)
    assert await laptop.status() == "locked"
    sent = await js.call("ann.send", bob, "secret")
    await laptop.update("message", message_id=sent["message_id"], unreadable="locked")
    assert await laptop.refusal("send", **ann, content="no") == "encryption_locked"
    assert await laptop.refusal("recovery_code") == "encryption_locked"
    await laptop.mark_read(conversation_id=sent["conversation_id"], seq=sent["seq"])
    await laptop.shutdown()  # waits for the receipts that it has sent
    assert (await js.call("ann.info", sent))["status"] == "sent"

    await laptop.start()
    assert await laptop.texts(**ann) == ["?locked"]
    for wrong in ("nonsense", await js.run("ann.encryption.recoveryCode()")):
        assert await laptop.refusal("unlock", recovery_code=wrong) == "wrong_recovery_code"
    await laptop.unlock(recovery_code=code.lower())
    await laptop.update("decrypted", content="secret")
    await js.until(f"ann.info({json.dumps(sent)}).then(({{ status }}) => status !== 'sent')")


async def test_missed_keys_are_given_both_ways(js, ann, sam, swift):
    """Bob and Tom have no keys yet when the messages are sent."""
    bob, tom = await js.person("bob", encryption=False), await swift("off", name="Tom")
    await js.run("bob.close()")
    await tom.kill()
    group = await js.group(to(sam), bob, to(tom))
    await exchange(js, ann, sam, "early", group)
    await js.open("bob", encryption="required")
    await js.sees("bob", group, ["early", "re early"])
    await tom.start(encryption="required")
    await tom.sees(["early", "re early"], **group)

    # Only the archive can pass these keys on.
    await sam.kill()
    await js.run("ann.close(), bob.close()")
    await js.open("phone", recovery_code=await tom.recovery_code())
    await js.sees("phone", group, ["early", "re early"])


async def test_changed_keys_and_safety_numbers(js, ann, sam):
    async def safety_number():
        number = await sam.safety_number(**ann)
        assert number == (await js.call("ann.encryption.safetyNumber", sam.user_id))["number"]
        return number

    async def changes():
        return [notice for notice in await sam.notices() if notice["kind"] == "keys_changed"]

    await exchange(js, ann, sam, "before")
    before = await safety_number()
    assert await changes() == []
    await js.run("ann.encryption.replaceKeys()")
    await exchange(js, ann, sam, "after")
    await sam.update("encryption", kind="keys_changed", user_ids=[ann["user_id"]])
    assert await safety_number() != before
    await sam.start()
    [notice] = await changes()
    await sam.acknowledge(notice=notice)
    assert await changes() == []


async def test_modes(js, ann, swift):
    bob = await js.person("bob", encryption=False)
    for mode in ("required", "adaptive", "default"):
        sam = await swift(mode, name="Sam")
        await exchange(js, ann, sam, mode)
        for member in (ann, bob):
            group_id = await sam.create_group(members=[member["user_id"]])
            assert await sam.is_encrypted(group_id=group_id) == (member is ann or mode != "default")
        # Nobody has said which this group is to be, so its first message decides.
        made = await js.call("bob.groups.create", "Group", [sam.user_id, ann["user_id"]])
        await js.call("bob.groups.leave", made)
        await exchange(js, ann, sam, "new " + mode, {"group_id": made["group_id"]})
        await js.call("bob.send", to(sam), "plain")
        if mode != "default":
            assert await sam.refusal("send", **bob, content="refused") == "plaintext_not_allowed"
            await sam.allow_plaintext(**bob)
        await sam.send(**bob, content="allowed")
        await js.sees("bob", to(sam), ["plain", "allowed"])
        group_id = await sam.create_unencrypted_group(members=[bob["user_id"]])
        assert (await js.find("bob", await sam.send(group_id=group_id, content="open")))["content"] == "open"

    sam = await swift("on", name="Sam")
    plain = await sam.send(**ann, content="plain")
    assert not await sam.is_encrypted(**ann)
    assert await sam.refusal("encrypt", **bob) == "encryption_unavailable"
    await sam.encrypt(**ann)
    await exchange(js, ann, sam, "on")
    assert (await find(sam, ann, plain))["before_encryption"]

    for mode in ("off", None):
        await sam.start(encryption=mode)
        assert await sam.status() == "off"
        assert [message["message_type"] for message in await sam.messages(**ann)] == ["text", "encrypted", "encrypted"]
        assert await sam.refusal("send", **ann, content="refused") == "encryption_required"


async def test_what_the_profile_leaves_out_is_refused(js, ann, sam):
    group = await js.group(to(sam))
    await js.call("ann.groups.role", group, sam.user_id, "admin")
    await exchange(js, ann, sam, "word", group)
    before = await sam.history(**group)
    for op, fields in [
        ("join_call", group),
        ("search", {"content": "word"}),
        ("search", {"content": "word", "conversation_id": group["group_id"]}),
    ]:
        assert await sam.refusal(op, **fields) == "encryption_unsupported", op
    assert await sam.history(**group) == before
    assert await sam.search(content="word", skips_encrypted=True) == []
    await sam.update_group(**group, name="Renamed")
