"""Messages go to the account: whoever has its secret reads what was sent while it had no device."""

import pytest


pytestmark = pytest.mark.cluster(config={"encryption.default": True})

WEEK_MS = 7 * 86_400_000
ANNS_STANDBY = """bob.request('POST', '/v1/encryption/devices', { user_ids: [ann.user_id] })
  .then(({ users }) => users[0].devices.find(({ device_id }) => device_id === 'martlet-standby')?.signature_key)"""


async def start_chat(js):
    """Returns Ann's ID. Her recovery code is in `code`."""
    ann, _ = await js.sign_up("ann", "bob")
    await js.run("ann.encryption.recoveryCode().then((text) => void (globalThis.code = text))")
    await js.run("bob.encrypt(ann.me).then(() => bob.send(ann.me, 'before')).then(() => 0)")
    await js.received("ann", "before")
    return ann


async def restore(js, label, user_id):
    await js.sign_in(label, user_id)
    assert await js.run(f"{label}.encryption.status()") == "locked"
    await js.run(f"{label}.encryption.restore(code)")


async def test_a_lost_phone_loses_nothing_although_the_senders_are_offline(js):
    ann = await start_chat(js)
    await js.sign_up("cat", "dan")
    await js.run("""bob.groups.create('Old', [ann.user_id, cat.user_id], { encrypted: true })
      .then((group) => globalThis.old = group)""")
    await js.run("ann.close()")
    await js.run("""(async () => {
      const sent = await bob.send(ann.me, 'typo');
      await bob.edit(sent, 'edited');
      await bob.react(sent, '👍');
      await bob.send(ann.me, {}, { message_type: 'file', files: [new Blob(['content'])] });
      await cat.send(old, 'by a member who left');
      await cat.groups.leave(old);
      await bob.groups.add(old, [dan.user_id]);
      await dan.send(old, 'by a newcomer');
      globalThis.fresh = await dan.groups.create('New', [ann.user_id], { encrypted: true });
      await dan.send(fresh, 'in a new group');
      for (const chat of [bob, cat, dan]) chat.close();
    })()""")
    await restore(js, "phone", ann)
    assert await js.run("texts(phone, bob.me)") == ["before", "edited", "file"]
    assert await js.run("texts(phone, old)") == ["by a member who left", "by a newcomer"]
    assert await js.run("texts(phone, fresh)") == ["in a new group"]
    file, edited, *_ = await js.run("phone.history(bob.me)")
    assert await js.run(f"content(phone, '{file['media'][0]}')") == "content"
    assert [reaction["emoji"] for reaction in edited["reactions"]] == ["👍"]
    marked = await js.run("phone.history(old).then((page) => page.filter(({ unverified }) => unverified).map(shown))")
    assert marked == ["by a member who left"]
    assert await js.run("phone.encryption.newDevices()") == [], "the standby is not a device to its user"


async def test_a_message_waits_for_a_user_who_has_signed_out(js):
    ann = await start_chat(js)
    await js.run("ann.signOut()")
    await js.run("bob.send(ann.me, 'waits').then(() => bob.close())")
    await restore(js, "phone", ann)
    assert await js.run("texts(phone, bob.me)") == ["before", "waits"]


async def test_the_earlier_code_opens_what_was_sent_before_new_keys(js):
    ann = await start_chat(js)
    await js.run("ann.signOut().then(() => bob.send(ann.me, 'missed')).then(() => 0)")
    await js.sign_in("phone", ann)
    await js.run("phone.encryption.replaceKeys()")
    assert await js.run("texts(phone, bob.me)") == ["?not_for_device"] * 2
    await js.run("phone.encryption.restore(code)")
    assert await js.run("texts(phone, bob.me)") == ["before", "missed"]


async def test_a_replaced_secret_opens_no_later_message(js):
    ann = await start_chat(js)
    await restore(js, "stolen", ann)
    device = await js.run("stolen.account.login().then(({ device_id }) => device_id)")
    before = await js.run(ANNS_STANDBY)
    await js.run(f"ann.account.revoke('{device}').then((result) => void (code = result.recovery_code))")
    assert await js.run(ANNS_STANDBY) not in (before, None)
    await js.run("ann.signOut().then(() => bob.send(ann.me, 'after')).then(() => 0)")
    group = await js.run("""bob.conversation(ann.me)
      .then((row) => bob.request('GET', `/v1/conversations/${row.conversation_id}/encryption/group-info`))
      .then(({ message }) => Buffer.from(message, 'base64url').toString('hex'))""")
    assert await js.run(f"Buffer.from('{before}', 'base64url').toString('hex')") not in group, "its leaf is gone"
    await restore(js, "phone", ann)
    assert (await js.run("texts(phone, bob.me)"))[-1] == "after"


async def test_the_weekly_renewal_welcomes_the_standby_again(js):
    ann = await start_chat(js)
    await js.run("ann.send(bob.me, 'one').then(() => 0)")
    welcomes = """bob.conversation(ann.me)
      .then((row) => bob.request('GET', `/v1/conversations/${row.conversation_id}/encryption/proofs?after=0`))
      .then(({ entries }) => entries.filter(({ welcome }) => welcome).length)"""
    count = await js.run(welcomes)
    await js.run(f"""(async () => {{
      const {{ now }} = Date;
      Date.now = () => now() + {WEEK_MS + 1_000};
      await ann.send(bob.me, 'two').finally(() => Date.now = now);
    }})()""")
    await js.received("bob", "two")
    assert await js.run(welcomes) > count
    await js.run("ann.close(), bob.send(ann.me, 'three').then(() => 0)")
    await restore(js, "phone", ann)
    assert await js.run("texts(phone, bob.me)") == ["before", "one", "two", "three"]


async def test_a_disappearing_message_expires_by_the_time_it_was_sent(js):
    ann = await start_chat(js)
    await js.run("ann.close(), bob.send(ann.me, 'brief', { expires_in_ms: 86_400_000 }).then(() => 0)")
    await restore(js, "phone", ann)
    await js.run("globalThis.realNow = Date.now, Date.now = () => realNow() + 0.9 * 86_400_000, 0")
    assert (await js.run("texts(phone, bob.me)"))[-1] == "brief"
    await js.run("Date.now = () => realNow() + 1.1 * 86_400_000, 0")
    assert (await js.run("texts(phone, bob.me)"))[-1] == "-"


async def test_an_account_without_encrypted_history_gets_new_keys_only_on_request(js):
    ann, _ = await js.sign_up("ann", "bob")
    assert await js.run("ann.encryption.status()") == "ready"
    await js.sign_in("laptop", ann)
    assert await js.run("laptop.encryption.status()") == "locked", "the first device keeps its keys"
    await js.run("Promise.all([laptop.signOut(), ann.signOut()])")
    await js.sign_in("phone", ann)
    assert await js.run("phone.encryption.status()") == "locked"
    await js.run("phone.encryption.replaceKeys()")
    await js.run("phone.encrypt(bob.me).then(() => phone.send(bob.me, 'hello')).then(() => 0)")
    await js.received("bob", "hello")


async def test_a_faked_welcome_does_not_stop_the_standby(js):
    ann = await start_chat(js)
    await js.run("ann.close(), bob.send(ann.me, 'missed').then(() => 0)")
    await restore(js, "phone", ann)
    await js.run("""intercept(/proofs/, ({ entries: [real, ...rest], ...view }) =>
      ({ ...view, entries: [real, { ...real, position: real.position + 1 }, ...rest] }))""")
    assert await js.run("texts(phone, bob.me)") == ["before", "missed"]


async def test_a_deleted_message_gets_no_key_back(js):
    ann = await start_chat(js)
    await js.run("ann.close()")
    body = await js.run("""(async () => {
      const sent = await bob.send(ann.me, 'regretted');
      const { messages } = await bob.request('GET', `/v1/conversations/${sent.conversation_id}/messages`);
      await bob.remove(sent).then(() => bob.send(ann.me, 'kept'));
      const body = Buffer.from(JSON.parse(messages[0].content).body, 'base64url');
      const hash = await crypto.subtle.digest('SHA-256', body);
      return Buffer.from(hash).toString('base64url');
    })()""")
    await restore(js, "phone", ann)
    assert await js.run("texts(phone, bob.me)") == ["before", "-", "kept"]
    await js.run("phone.encryption.recoveryCode()")
    archived = await js.run(f"phone.request('POST', '/v1/users/me/archive/lookup', {{ ids: ['{body}'] }})")
    assert archived == {"records": []}
