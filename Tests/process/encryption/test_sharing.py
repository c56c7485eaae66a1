"""Members pass on the keys of missed messages and of a group's history, and no more than those."""

import json
import uuid

import pytest


# `lie` changes the notes that a client lists, and `listed` counts how often it has seen one of a type.
HELPERS = """(Object.assign(globalThis, {
  notes: async (chat) => (await chat.request('GET', '/v1/users/me/notes')).notes,
  typeOf: (note) => JSON.parse(Buffer.from(note.data, 'base64url')).type,
  listed: {},
  lie: (change = () => {}) => intercept(/me\\/notes(\\?|$)/, (page) => {
    for (const note of page.notes) listed[typeOf(note)] = (listed[typeOf(note)] ?? 0) + 1;
    for (const note of page.notes) Object.assign(note, change(note));
  }),
  tick: async (chat, message) => (await chat.info(message)).status,
  group: async (name, others, settings) => {
    const made = await bob.groups.create(name, others.map(({ user_id }) => user_id), { encrypted: true, settings });
    return globalThis[name] = { group_id: made.group_id };
  },
}), 0)"""

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.js(script=HELPERS)]


async def sees(js, reader, place, texts):
    await js.until(f"texts({reader}, {place}).then((all) => String(all) === {json.dumps(','.join(texts))})")


async def drained(js, *labels):
    for label in labels:
        await js.until(f"notes({label}).then(({{ length }}) => !length)")


async def answer(js, sender, place, count, agrees=True):
    """The sender is asked about this many messages."""
    asked = f"{sender}.encryption.conversation({place}).then(({{ share_requests }}) => share_requests[0])"
    request = await js.until(f"{asked}.then((request) => request?.count === {count} && request)")
    await js.run(f"{sender}.encryption.answerShareRequest({place}, '{request['id']}', {json.dumps(agrees)})")


async def lose_phone(js):
    """Ann receives one message, loses her phone, and misses another. Returns her ID."""
    ann, _ = await js.sign_up("ann", "bob")
    await js.run("globalThis.receipts = [], bob.on('receipt', (each) => receipts.push(each)), 0")
    await js.run("bob.encrypt(ann.me).then(() => bob.send(ann.me, 'received')).then((sent) => globalThis.first = sent)")
    await js.until("receipts.some(({ seq }) => seq === first.seq)")
    await js.run("ann.close(), bob.send(ann.me, 'missed').then((sent) => globalThis.missed = sent)")
    return ann


async def new_keys(js, label, user_id):
    await js.sign_in(label, user_id)
    await js.run(f"{label}.encryption.replaceKeys()")


async def test_missed_messages_are_sent_again_and_not_read_before(js):
    ann = await lose_phone(js)
    await js.run("""bob.edit(missed, 'edited').then(() => bob.react(missed, '👍'))
      .then(() => bob.send(ann.me, {}, { message_type: 'file', files: [new Blob(['content'])] }))
      .then(() => bob.close())""")
    await js.sign_in("phone", ann)
    await js.until("phone.got.message.some(({ seq }) => seq > missed.seq)")
    await js.run("phone.conversation(bob.me).then((row) => phone.read(row))")
    await js.run("phone.encryption.replaceKeys()")
    assert await js.run("phone.history(bob.me).then((page) => page.slice(0, 3).map((m) => m.awaited ?? ''))") == [
        "sender",
        "sender",
        "",
    ]
    await js.open("watcher", user_id=await js.run("bob.user_id"), password="correct horse battery", encryption=False)
    await js.until("notes(watcher).then(({ length }) => length)")
    assert await js.run("tick(watcher, missed)") == "sent"
    await js.run("phone.close(), watcher.close()")

    await js.open("bob")
    await answer(js, "bob", "ann.me", 2)
    await drained(js, "bob")
    await js.run("bob.close()")
    await js.open("phone")
    await sees(js, "phone", "bob.me", ["?not_for_device", "edited", "file"])
    file, edited, *_ = await js.run("phone.history(bob.me)")
    assert await js.run(f"content(phone, '{file['media'][0]}')") == "content"
    assert [each["emoji"] for each in edited["reactions"]] == ["👍"]
    assert "unverified" not in edited
    await js.run("phone.conversation(bob.me).then((row) => phone.read(row))")
    await js.open("bob")
    await js.until("tick(bob, missed).then((status) => status === 'read')")
    await js.link("laptop", "phone")
    assert (await js.run("texts(laptop, bob.me)"))[1:] == ["edited", "file"]


async def test_a_later_message_does_not_turn_a_missed_one_blue(js):
    ann, *_ = await js.sign_up("ann", "bob", "cat")
    await js.run("""group('club', [ann, cat]).then(() => ann.close()).then(() => bob.send(club, 'missed'))
      .then((sent) => { globalThis.missed = sent; bob.close(); })""")
    await new_keys(js, "phone", ann)
    await js.run("cat.send(club, 'later').then((sent) => globalThis.later = sent)")
    await js.received("phone", "later")
    # Receipts keep their order, so the one for the direct chat shows that the group's has been handled.
    await js.run("phone.read(later), cat.send(phone.me, 'direct').then((sent) => globalThis.direct = sent)")
    await js.received("phone", "direct")
    await js.run("phone.read(direct)")
    await js.until("tick(cat, direct).then((status) => status === 'read')")
    receipt = "cat.info(later).then(({ members }) => members.find(({ user_id }) => user_id === phone.user_id))"
    assert not {"delivered_at", "read_at"} & {name for name, time in (await js.run(receipt)).items() if time}
    await js.open("bob")
    await answer(js, "bob", "club", 1)
    await sees(js, "phone", "club", ["missed", "later"])
    await js.until(receipt + ".then(({ read_at }) => read_at)")


async def test_new_keys_get_nothing_if_the_sender_declines(js):
    ann = await lose_phone(js)
    await js.run("lie(() => ({ delivered_seq: 0, joined_seq: 0 }))")
    await new_keys(js, "phone", ann)
    await answer(js, "bob", "ann.me", 2, agrees=False)
    await drained(js, "bob", "phone")
    assert await js.run("texts(phone, bob.me)") == ["?not_for_device"] * 2


async def test_a_later_device_can_agree_to_send_earlier_messages(js):
    ann, _ = await js.sign_up("ann", "bob")
    await js.run("ann.close(), bob.encrypt(ann.me).then(() => bob.send(ann.me, 'missed'))")
    await js.link("laptop", "bob")
    await js.run("bob.close(), laptop.send(ann.me, 'later')")
    await new_keys(js, "phone", ann)
    await answer(js, "laptop", "ann.me", 2)
    await sees(js, "phone", "bob.me", ["missed", "later"])


async def test_a_verified_contact_gets_nothing_until_the_new_keys_are_accepted(js):
    ann = await lose_phone(js)
    await js.link("laptop", "bob")
    verify = """{0}.encryption.safetyNumber(ann.user_id)
      .then(({{ number }}) => {0}.encryption.verify(ann.user_id, number))"""
    await js.run("laptop.send(ann.me, 'too').then(() => 0)")
    await js.run(verify.format("bob"))
    await js.run("bob.close(), lie()")
    await new_keys(js, "phone", ann)
    await js.until("listed.missed >= 3")
    assert await js.run("texts(phone, bob.me)") == ["?not_for_device"] * 3, "the verification follows the account"
    assert await js.refusal("laptop.send(ann.me, 'no')") == "keys_changed"
    await js.run(verify.format("laptop"))
    await answer(js, "laptop", "ann.me", 2)
    await sees(js, "phone", "bob.me", ["?not_for_device", "missed", "too"])
    await js.run("laptop.close()")
    await js.open("bob")
    assert await js.refusal("bob.send(ann.me, 'yes')") == "accepted"
    assert (await js.run("bob.encryption.safetyNumber(ann.user_id)"))["verified"]


async def test_messages_wait_for_somebody_who_has_never_signed_in(js, module_cluster):
    dan = f"dan-{uuid.uuid4()}"
    await module_cluster.rest(1, "PUT", f"/v1/users/{dan}", token=module_cluster.token("backend", scope="server"))
    await js.open("bob", name="bob", encryption="default")
    await js.sign_up("cat")
    await js.run(f"globalThis.dan = {{ user_id: '{dan}' }}, 0")
    assert (await js.run("bob.encryption.conversation(dan)"))["by_default"]
    await js.run("""(async () => {
      await bob.send(dan, 'direct', { require_encryption: true, expires_in_ms: 86_400_000 });
      await group('founded', [cat, dan]);
      await cat.send(founded, 'from cat').then(() => bob.send(founded, 'from bob'));
      await group('added', [cat]);
      await bob.send(added, 'before').then(() => bob.groups.add(added, [dan.user_id]));
      await cat.send(added, 'after');
    })()""")
    await js.open("dan", token=module_cluster.token(dan, device="phone"))
    await sees(js, "dan", "bob.me", ["direct"])
    await js.open("laptop", token=module_cluster.token(dan, device="laptop"))
    await js.run("dan.encryption.recoveryCode().then((code) => laptop.encryption.restore(code))")
    await sees(js, "laptop", "bob.me", ["direct"])
    await sees(js, "dan", "founded", ["from cat", "from bob"])
    await sees(js, "dan", "added", ["after"])
    await js.run("dan.send(added, 'here').then(() => 0)")
    await js.received("cat", "here")


async def test_a_member_who_is_let_in_late_reads_from_joining_on(js):
    await js.sign_up("ann", "bob", "cat")
    await js.run("""(async () => {
      await group('club', [cat]);
      await cat.send(club, 'before');
      await ann.groups.join((await bob.groups.invite(club)).code.split('#')[0]);
      await cat.send(club, 'meanwhile');
      lie();
    })()""")
    await js.until("listed.missed >= 2")
    assert await js.run("texts(ann, club)") == ["?not_for_device"]
    await js.run("bob.encryption.admit(club, ann.user_id)")
    await sees(js, "ann", "club", ["meanwhile"])


async def club_with_history(js, settings):
    await js.sign_up("ann", "bob", "cat")
    await js.run(f"""(async () => {{
      await group('club', [cat], {json.dumps(settings)});
      await cat.send(club, 'one');
      await bob.react(await cat.send(club, 'typo').then((sent) => cat.edit(sent, 'two')), '👍');
      await cat.remove(await cat.send(club, 'regretted'));
      await bob.send(club, 'three');
      cat.close();
    }})()""")


async def test_a_newcomer_gets_the_history_from_the_member_who_adds_them(js):
    await club_with_history(js, {"history": "all"})
    await js.run("ann.close(), bob.groups.add(club, [ann.user_id]).then(() => 0)")
    notices = (await js.run("bob.encryption.conversation(club)"))["notices"]
    assert [each["user_ids"] for each in notices if each["kind"] == "history_shared"] == [[await js.run("ann.user_id")]]
    await js.run("bob.close()")
    await js.open("ann")
    await sees(js, "ann", "club", ["one", "two", "-", "three"])
    three, _, two, _ = [each for each in await js.run("ann.history(club)") if each["message_type"] != "system"]
    assert (two["unverified"], two["shared_by"]) == ("shared", await js.run("bob.user_id"))
    assert [each["emoji"] for each in two["reactions"]] == ["👍"]
    assert "unverified" not in three, "the sharer vouches for its own message"
    await js.until("ann.search('two', { conversation: club }).then((hits) => hits.length)")


async def test_a_newcomer_with_a_link_asks_its_maker(js):
    await club_with_history(js, {"history": "last", "history_last": 2})
    await js.run("bob.groups.invite(club).then(({ code }) => (bob.close(), ann.groups.join(code))).then(() => 0)")
    assert await js.run("ann.history(club).then((page) => page[1].awaited)") == "history"
    await js.open("bob")
    await sees(js, "ann", "club", ["-", "three"])


@pytest.mark.slow
async def test_a_long_history_is_shared_in_pages(js):
    await js.sign_up("ann", "bob")
    await js.run("""(async () => {
      await bob.groups.change(await group('club', []), { settings: { history: 'all' } });
      await Promise.all(Array.from({ length: 230 }, (_, at) => bob.send(club, String(at))));
      await bob.groups.add(club, [ann.user_id]);
    })()""")
    await js.until("""(async () => {
      const all = [];
      for (let page, cursor; !page || (cursor = page.next_cursor); all.push(...page)) {
        page = await ann.history(club, { limit: 100, cursor });
      }
      return all.filter(({ encrypted, content }) => encrypted && content).length === 230;
    })()""")


async def test_the_server_cannot_claim_that_a_group_shows_its_history(js):
    await js.sign_up("ann", "bob")
    await js.run("group('club', []).then(() => bob.send(club, 'secret'))")
    await js.run("bob.groups.add(club, [ann.user_id])")
    await js.run("""(async () => {
      globalThis.posted = [];
      lie(() => ({ first_seq: 1, joined_seq: 99, delivered_seq: 0 }));
      const lying = fetch;
      globalThis.fetch = (url, options) => (/encryption\\/notes/.test(url) && posted.push(url), lying(url, options));
      for (const content of [{ type: 'history', before: 99 }, { type: 'missed' }]) {
        const data = Buffer.from(JSON.stringify(content)).toString('base64url');
        const body = { id: data, user_ids: [bob.user_id], data };
        await ann.request('POST', `/v1/conversations/${club.group_id}/encryption/notes`, body);
      }
    })()""")
    await drained(js, "bob")
    assert await js.run("posted.length") == 2, "only the requests"


@pytest.mark.parametrize("moves_commits", [False, True])
async def test_the_server_cannot_move_the_start_of_a_membership_back(js, moves_commits):
    ann, _ = await js.sign_up("ann", "bob")
    if moves_commits:
        await js.run("intercept(/encryption\\?/, ({ entries }) => entries?.forEach((each) => each.after_seq = 0))")
    await js.run("""group('club', []).then(() => bob.send(club, 'secret')).then(() => ann.close())
      .then(() => bob.groups.add(club, [ann.user_id])).then(() => bob.send(club, 'missed')).then(() => 0)""")
    await js.run("""(() => {
      globalThis.sizes = [];
      lie(() => ({ first_seq: 0, joined_seq: 0, delivered_seq: 0 }));
      const lying = fetch;
      globalThis.fetch = (url, options) => {
        const data = /encryption\\/notes/.test(url) && JSON.parse(options.body).data;
        const { ciphertext } = data ? JSON.parse(Buffer.from(data, 'base64url')) : {};
        if (ciphertext) sizes.push(Buffer.from(ciphertext, 'base64url').length);
        return lying(url, options);
      };
    })()""")
    await new_keys(js, "phone", ann)
    await answer(js, "bob", "club", 1)
    await sees(js, "phone", "club", ["missed"])
    assert max(await js.run("sizes")) < 280, "one key, not two"


async def test_the_server_cannot_name_another_sharer(js):
    await club_with_history(js, {"history": "all"})
    await js.run("ann.close(), bob.groups.add(club, [ann.user_id]).then(() => bob.close())")
    await js.run("""lie((note) => {
      const share = JSON.parse(Buffer.from(note.data, 'base64url'));
      share.signer &&= { ...share.signer, user_id: cat.user_id };
      return { data: Buffer.from(JSON.stringify(share)).toString('base64url') };
    })""")
    await js.open("ann")
    await js.until("listed.keys")
    await js.run("intercept()")
    await drained(js, "ann")
    assert await js.run("texts(ann, club)") == ["?not_for_device"] * 2 + ["-", "?not_for_device"]


async def test_keys_count_only_from_a_member(js):
    await club_with_history(js, {"history": "all"})
    await js.open("cat")
    await js.run("""(async () => {
      ann.close();
      await bob.groups.add(club, [ann.user_id]);
      await bob.groups.leave(club).then(() => bob.close());
      // Cat's commit tells of the departure only if she has seen it.
      await cat.history(club);
      await cat.send(club, 'after').then(() => cat.close());
      lie();
    })()""")
    await js.open("ann")
    await js.until("listed.keys >= 3")
    assert await js.run("texts(ann, club)") == ["?not_for_device"] * 2 + ["-", "?not_for_device", "after"]


async def test_notes_are_for_members_and_have_limits(js):
    await js.sign_up("ann", "bob", "cat")
    await js.run("group('club', [cat]).then(() => (cat.close(), 0))")
    post = "{}.request('POST', `/v1/conversations/${{club.group_id}}/encryption/notes`, {{ id: 'AA', {} }})".format
    assert await js.refusal(post("ann", "user_ids: [bob.user_id], data: 'AA'")) == "not_member"
    assert await js.run(post("bob", "user_ids: [ann.user_id, cat.user_id], data: 'AA'")) == {
        "user_ids": [await js.run("cat.user_id")]
    }
    assert await js.refusal(post("bob", "user_ids: [cat.user_id], data: 'A'.repeat(44_000)")) == "invalid_request"
    path = "/v1/conversations/${{club.group_id}}/encryption/range?user_id=${{{}.user_id}}"
    range_of = f"bob.request('GET', `{path}`)".format
    assert "delivered_seq" not in await js.run(range_of("cat"))
    assert await js.refusal(range_of("ann")) == "not_found"
    await js.open("cat")
    await drained(js, "cat")
