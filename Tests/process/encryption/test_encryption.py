"""End-to-end encryption through martlet.js: direct chats, devices, groups, defaults and a dishonest server."""

import json
import shutil

import pytest

from encrypted_clients import MARKER, files_with
from javascript import Program, bundle

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.js(shared=True)]


async def pair(js):
    ann, bob = await js.sign_up("ann", "bob")
    await js.run("ann.encrypt(bob.me).then(() => ann.send(bob.me, 'one'))")
    await js.received("bob", "one")
    return ann, bob


async def group(js, *others):
    await js.sign_up("ann", "bob", *others)
    await js.run("ann.groups.create('G', [bob.user_id]).then((g) => ann.encrypt(globalThis.g = g.group_id))")
    await js.run("ann.send(g, 'one')")
    await js.received("bob", "one")


async def test_a_direct_chat_works_as_before_and_the_server_has_no_plaintext(js, module_cluster):
    await js.sign_up("ann", "bob")
    await js.run("ann.send(bob.me, 'plain').then(() => ann.encrypt(bob.me))")
    await js.run(f"ann.send(bob.me, 'Grüße {MARKER}').then((sent) => globalThis.first = sent)")
    await js.received("bob", f"Grüße {MARKER}")
    file = f"new File(['{MARKER}'.repeat(150_000)], '{MARKER}.txt', {{ type: 'text/html' }})"
    await js.run(
        f"bob.send(ann.me, {{ name: '{MARKER}.txt' }}, {{ message_type: 'file', files: [{file}], reply_to: first }})"
        ".then((sent) => globalThis.second = sent)"
    )
    await js.run(
        f"Promise.all([ann.edit(first.message_id, 'edited {MARKER}'), "
        f"bob.react(first, '{MARKER}'), ann.react(first, '{MARKER}')])"
    )
    await js.run(f"bob.editCaption(second, 'caption {MARKER}')")
    await js.until(
        f"bob.got.update.some((u) => u.content === 'edited {MARKER}') && "
        f"ann.got.update.some((u) => u.emoji === '{MARKER}')"
    )
    for label, other in [("ann", "bob"), ("bob", "ann")]:
        second, first, _, plain = await js.run(f"{label}.history({other}.me)")
        assert (plain["text"], plain.get("encrypted")) == ("plain", None)
        assert (first["text"], first["encrypted"], "edited_at" in first) == (f"edited {MARKER}", True, True)
        assert [(r["emoji"], len(r["user_ids"])) for r in first["reactions"]] == [(MARKER, 2)]
        assert (
            second["reply_to"] == first["message_id"] and json.loads(second["content"])["text"] == f"caption {MARKER}"
        )
        assert await js.run(f"content({label}, second.media[0]).then((text) => text === '{MARKER}'.repeat(150_000))")
        assert (
            await js.run(f"{label}.link(second.media[0]).then(({{ file }}) => file.type)") == "application/octet-stream"
        )
        assert await js.run(f"{label}.search('EDITED {MARKER[:5]}').then((hits) => hits.map(shown))") == [
            f"edited {MARKER}"
        ]
        assert await js.run(f"{label}.attachments({other}.me).then((hits) => hits.map(shown))") == ["file"]
    await js.run("ann.forward(second, bob.me).then((sent) => globalThis.third = sent)")
    await js.run(f"ann.send(bob.me, 'last {MARKER}')")
    await js.until(
        f"bob.conversations().then(([row]) => row.encrypted && row.last_message_preview === 'last {MARKER}')"
    )
    await js.received("bob", f"last {MARKER}")
    assert await js.run("content(bob, third.media[0]).then((text) => text.length)") == len(MARKER) * 150_000
    assert f"last {MARKER}" in await js.run("ann.account.export()")
    assert (await js.run("bob.request('GET', '/v1/conversations')"))["conversations"][0]["encrypted"] is True

    body = "{ client_message_id: 'x', recipient_id: bob.user_id, recipient_type: 'user', "
    body += "message_type: 'text', content: 'x' }"
    assert await js.refusal(f"ann.request('POST', '/v1/messages', {body})") == "encryption_required"
    assert (
        await js.refusal("ann.request('PATCH', '/v1/messages/' + first.message_id, { content: 'x' })")
        == "encryption_required"
    )
    assert await js.refusal("ann.send(bob.me, 'x'.repeat(65_537))") == "message_too_long"
    assert (
        await js.run(
            "ann.send(bob.me, '😀'.repeat(65_536)).then(() => texts(bob, ann.me)).then((all) => all.at(-1).length)"
        )
        == 131_072
    )
    assert files_with(MARKER, module_cluster.directory) == []


async def test_the_store_keeps_no_plaintext_of_sent_messages(js, tmp_path):
    await pair(js)
    await js.run(f"ann.send(bob.me, '{MARKER}')")
    assert files_with(MARKER, tmp_path) == []


async def test_a_send_waits_while_the_keys_are_replaced(js):
    await pair(js)
    await js.run(
        "(ann.on('encryption', ({ status }) => status === 'locked' && void ann.send(bob.me, 'two').catch(() => {})), "
        "ann.encryption.replaceKeys())"
    )
    await js.received("bob", "two")


async def test_a_device_that_only_reads_renews_its_keys_after_a_week(js):
    await group(js)
    epoch = "ann.request('GET', `/v1/conversations/${g}/encryption`).then(({ epoch }) => epoch)"
    before = await js.run(epoch)
    await js.run("(globalThis.realNow = Date.now, Date.now = () => realNow() + 8 * 86_400_000, 0)")
    try:
        await js.run("ann.send(g, 'two')")
        await js.until(f"{epoch}.then((epoch) => epoch === {before + 2})")
    finally:
        await js.run("void (Date.now = realNow)")
    await js.run("ann.send(g, 'three')")
    await js.received("bob", "three")


async def test_timers_end_encrypted_messages(js):
    await pair(js)
    await js.run("ann.send(bob.me, 'brief', { expires_in_ms: 1_000 })")
    for label, other in [("ann", "bob"), ("bob", "ann")]:
        await js.until(f"texts({label}, {other}.me).then((all) => String(all.filter((t) => t !== '-')) === 'one')")
    await js.run("ann.set(bob.me, { disappearing_ms: 86_400_000 })")
    assert (await js.run("ann.send(bob.me, 'timed')"))["expires_in_ms"] == 86_400_000


async def test_a_deleted_file_is_not_taken_from_the_server_in_its_place(js):
    await pair(js)
    [media_id] = await js.run("""ann.send(bob.me, {}, { message_type: 'file', files: [new Blob(['content'])] })
      .then((sent) => (globalThis.file = sent).media)""")
    await js.received("bob", "file")
    await js.run("ann.remove(file)")
    await js.until(f"bob.link('{media_id}').then(() => false, ({{ message }}) => /key was deleted/.test(message))")


async def test_a_report_discloses_only_its_message(js, module_cluster):
    await pair(js)
    await js.run("ann.send(bob.me, 'abusive words').then((sent) => bob.report(sent.message_id, 'abuse'))")
    assert files_with("abusive words", module_cluster.directory) != []


async def test_linking_and_the_recovery_code_bring_the_history(js):
    _, bob = await pair(js)
    await js.run("ann.send(bob.me, 'timed', { expires_in_ms: 3_600_000 }).then(() => bob.send(ann.me, 'two'))")
    await js.received("bob", "timed")
    await js.link("tablet", "bob")
    assert await js.run("texts(tablet, ann.me)") == ["one", "timed", "two"]
    await js.run("tablet.send(ann.me, 'three').then(() => ann.send(bob.me, 'four'))")
    for label, text in [("ann", "three"), ("bob", "three"), ("tablet", "four")]:
        await js.received(label, text)

    code = await js.run("bob.encryption.recoveryCode()")
    await js.run("bob.signOut().then(() => tablet.signOut())")
    await js.run("ann.send(bob.me, 'waits')")
    await js.sign_in("laptop", bob)
    assert await js.run("laptop.encryption.status()") == "locked"
    assert set(await js.run("texts(laptop, ann.me)")) == {"?locked"}
    assert await js.refusal("laptop.send(ann.me, 'x')") == "keys_locked"
    assert await js.refusal(f"laptop.encryption.restore('{code[:-1]}')") == "invalid_recovery_code"
    assert await js.refusal("ann.encryption.recoveryCode().then(laptop.encryption.restore)") == "wrong_recovery_code"
    await js.run(f"laptop.encryption.restore(' {code.lower().replace('-', ' ')} ')")
    await js.run("ann.send(bob.me, 'five')")
    assert await js.run("texts(laptop, ann.me)") == ["one", "timed", "two", "three", "four", "waits", "five"]
    assert await js.run("ann.got.encryption") == []


async def test_new_keys_are_shown_and_stop_sends_to_a_verified_contact(js):
    _, bob = await pair(js)
    numbers = await js.run(
        "Promise.all([ann.encryption.safetyNumber(bob.user_id), bob.encryption.safetyNumber(ann.user_id)])"
    )
    assert numbers[0] == numbers[1] and len(numbers[0]["number"].replace(" ", "")) == 60
    verify = "ann.encryption.safetyNumber(bob.user_id).then(({ number }) => ann.encryption.verify(bob.user_id, number))"
    await js.run(verify)
    await js.link("stolen", "bob")
    old_code = await js.run("bob.encryption.recoveryCode()")
    await js.run("bob.encryption.replaceKeys()")
    assert await js.refusal("ann.send(bob.me, 'held')") == "keys_changed"
    await js.run("ann.groups.create('G', [bob.user_id]).then((group) => globalThis.g = group)")
    assert await js.run("ann.encryption.conversation(g).then(({ changed }) => changed)") == [bob]
    assert [(e["kind"], e["user_ids"]) for e in await js.run("ann.got.encryption")] == [("keys_changed", [bob])]
    assert await js.refusal(f"ann.encryption.verify(bob.user_id, '{numbers[0]['number']}')") == "keys_changed"
    await js.run(verify + ".then(() => ann.send(bob.me, 'two'))")
    assert await js.run("texts(bob, ann.me)") == ["one", "two"]
    assert (await js.run("texts(stolen, ann.me)"))[-1].startswith("?")
    await js.until("stolen.encryption.status().then((status) => status === 'locked')")
    assert len(await js.run("ann.got.encryption")) == 1
    assert await js.run(f"stolen.encryption.restore('{old_code}').catch((error) => error.was_replaced)") is True
    await js.run("stolen.encryption.requestKeys((code) => bob.account.approve(code))")
    assert await js.run("texts(stolen, ann.me)") == ["one", "two"]


async def test_groups_admit_by_addition_or_invite_key_and_a_removed_member_reads_nothing_later(js):
    await group(js, "cat", "dan", "eve")
    await js.run("ann.groups.add(g, [cat.user_id]).then(() => bob.send(g, 'two'))")
    await js.run(
        "ann.groups.invite(g).then(({ code }) => dan.groups.join(globalThis.code = code))"
        ".then(() => dan.send(g, 'three'))"
    )
    for label, text in [("cat", "two"), ("cat", "three"), ("bob", "three")]:
        await js.received(label, text)

    # The server lets a user in who has no invite key.
    await js.run("eve.groups.join(code.split('#')[0]).then(() => bob.send(g, 'four'))")
    await js.received("eve", "?not_for_device")
    assert await js.refusal("eve.send(g, 'x')") == "not_admitted"
    assert await js.run("bob.encryption.conversation(g).then(({ waiting }) => waiting[0] === eve.user_id)")
    await js.run("bob.encryption.admit(g, eve.user_id).then(() => cat.send(g, 'five'))")
    await js.received("eve", "five")

    await js.run("ann.groups.remove(g, cat.user_id).then(() => dan.groups.leave(g)).then(() => bob.send(g, 'six'))")
    assert await js.run("texts(ann, g)") == ["one", "two", "three", "four", "five", "six"]
    assert await js.run("ann.encryption.conversation(g).then(({ readers }) => readers.length)") == 3
    # A server that gives the removed member everything does not help it.
    log = "`/v1/conversations/${g}/encryption?after=0`"
    await js.run(
        f"ann.request('GET', {log}).then((log) => ann.request('GET', `/v1/conversations/${{g}}/messages`)"
        ".then((page) => intercept(/encryption\\?|messages/, (body) => body.messages ? page : log)))"
    )
    assert (await js.run("texts(cat, g)"))[1:] == ["two", "three", "four", "five", "?not_for_device"]


async def test_new_chats_are_encrypted_by_default_only_if_everyone_can(js, tmp_path):
    await js.open("ann", name="ann", encryption="default")
    await js.sign_up("bob")
    (tmp_path / "alone").mkdir()
    single = shutil.copy(bundle(), tmp_path / "alone")
    async with Program(module=single) as old:
        old_id = await old.connect(url=js.urls, name="old")
        assert await js.run("ann.send(bob.me, 'a').then((sent) => sent.encrypted)")
        assert not await js.run(f"ann.send({{ user_id: '{old_id}' }}, 'b').then((sent) => sent.encrypted)")
        assert await js.refusal(f"ann.encrypt({{ user_id: '{old_id}' }})") == "encryption_unavailable"
        await old.run(f"chat.send({{ user_id: '{await js.run('ann.user_id')}' }}, 'from old')")
        await js.received("ann", "from old")
        assert await old.run("chat.encryption.status()") == "unsupported"
    await js.run(
        "ann.groups.create('G', [bob.user_id]).then((g) => ann.groups.createHook(globalThis.g = g.group_id, 'CI'))"
    )
    assert not await js.run("ann.send(g, 'c').then((sent) => sent.encrypted)")
    assert await js.refusal("ann.encrypt(g)") == "forbidden"


async def test_a_message_that_requires_encryption_fails_in_a_plain_chat_until_it_is_retried(js, module_cluster):
    await js.sign_up("ann", "bob")
    for more in ["", f"files: [new Blob(['{MARKER}'])]"]:
        send = f"ann.send(bob.me, '{MARKER}', {{ require_encryption: true, {more} }})"
        assert await js.refusal(send) == "not_encrypted"
    assert files_with(MARKER, module_cluster.directory) == []
    options = "{ require_encryption: true, client_message_id: 'id' }"
    await js.run(f"ann.send(bob.me, 'anyway', {options}).catch(() => ann.retry('id'))")
    await js.received("bob", "anyway")


async def test_a_server_cannot_insert_a_device_or_swap_a_key_unnoticed(js):
    await group(js, "eve")
    listing = "eve.request('POST', '/v1/encryption/devices', { user_ids: [eve.user_id] })"
    await js.run(f"{listing}.then(({{ users }}) => globalThis.evil = users[0])")
    forge = (
        "intercept(/encryption\\/devices/, ({ users }) => { const user = users.find((u) => u.user_id === bob.user_id); "
        "if (user) CHANGE; })"
    )
    refresh = "ann.groups.change(g, { name: String(Math.random()) }).then(() => ann.send(g, 'next'))"
    epoch = "ann.request('GET', `/v1/conversations/${g}/encryption`).then(({ epoch }) => epoch)"
    await js.run(forge.replace("CHANGE", "user.devices.push(evil.devices[0])"))
    await js.run(refresh)
    assert await js.run(epoch) == 1
    await js.run(forge.replace("CHANGE", "Object.assign(user, { account_key: evil.account_key })"))
    await js.run(refresh)
    assert await js.run("ann.got.encryption.some((e) => e.kind === 'keys_changed' && e.user_ids[0] === bob.user_id)")


async def test_a_server_cannot_replay_forge_or_turn_encryption_off(js):
    await pair(js)
    forgeries = {
        "?replayed": "seq: 9, message_id: 'other'",
        "?invalid": "seq: 9, sender_id: bob.user_id",
        "?not_encrypted": "seq: 9, message_type: 'text', content: 'forged'",
    }
    for expected, fields in forgeries.items():
        await js.run(
            f"intercept(/messages/, (page) => void page.messages.unshift({{ ...page.messages[0], {fields} }}))"
        )
        assert await js.run("texts(bob, ann.me)") == ["one", expected]
    await js.run(
        "intercept(/encryption\\?/, (view) => ({ ...view, encrypted: false, generation: 0, epoch: 0, entries: [] }))"
    )
    await js.run("(ann.close(), 0)")
    await js.open("ann", name="ann")
    assert await js.refusal("ann.send(bob.me, 'x')") == "encryption_rollback"


async def test_an_invalid_commit_is_repaired_by_a_new_generation(js):
    await group(js)
    commit = "{ generation: 1, epoch: 1, commit: 'AAEAAg' }"
    await js.run(f"bob.request('POST', `/v1/conversations/${{g}}/encryption/commits`, {commit})")
    await js.run("ann.send(g, 'two').then(() => bob.send(g, 'three'))")
    for label in ["ann", "bob"]:
        assert await js.run(f"texts({label}, g)") == ["one", "two", "three"]


async def test_an_edit_changes_the_mentions(js, module_cluster):
    await group(js, "cat")
    cat = await js.run("cat.user_id")
    await js.run("ann.groups.add(g, [cat.user_id]).then(() => 0)")
    await js.run("ann.send(g, '@bob', { mentions: [bob.user_id] }).then((sent) => globalThis.first = sent)")
    await js.received("cat", "@bob")
    edits = [("@cat", {"mentions": [cat]}, [cat]), ("@cat!", {}, [cat]), ("-", {"mentions": []}, [])]
    for text, options, expected in edits:
        assert (await js.run(f"ann.edit(first, '{text}', {json.dumps(options)})"))["mentions"] == expected
        update = await js.until(f"cat.got.update.find((u) => u.content === '{text}')")
        [message] = await js.run("bob.history(g, { limit: 1 })")
        # The server's copy decides about notifications in muted groups.
        [stored] = (await js.run("bob.request('GET', `/v1/conversations/${g}/messages?limit=1`)"))["messages"]
        assert [each.get("mentions", []) for each in (update, message, stored)] == [expected] * 3
