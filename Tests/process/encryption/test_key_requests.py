"""A locked device asks the others, and a typed code hands over the keys. The server cannot take either side's place."""

import json

import pytest


pytestmark = pytest.mark.cluster(config={"encryption.default": True})

HELPERS = """(Object.assign(globalThis, {
  ask: (chat) => new Promise((show, fail) => {
    chat.asking = new AbortController();
    chat.outcome = chat.encryption.askForKeys(show, chat.asking).then(() => 'unlocked', (e) => (fail(e), e.code));
  }),
  prompts: (chat) => chat.got.encryption.findLast(({ kind }) => kind === 'key_requests')?.requests ?? [],
  unpack: (data) => JSON.parse(Buffer.from(data, 'base64url')),
  pack: (value) => Buffer.from(JSON.stringify(value)).toString('base64url'),
}), 0)"""


@pytest.fixture
async def js(js):
    """Ann has an encrypted chat, and a locked laptop."""
    await js.run("import('node:buffer').then(({ Buffer }) => void (globalThis.Buffer ??= Buffer))")
    await js.run(HELPERS)
    js.ann, _ = await js.sign_up("ann", "bob")
    await js.run("bob.encrypt(ann.me).then(() => bob.send(ann.me, 'before')).then(() => 0)")
    await js.received("ann", "before")
    await js.sign_in("laptop", js.ann)
    assert await js.run("laptop.encryption.status()") == "locked"
    await js.run("""laptop.encryption.devices()
      .then((all) => globalThis.device = all.find(({ current }) => current).device_id)""")
    return js


async def answer(js, code):
    return await js.refusal(f"ann.encryption.answerKeyRequest(device, {json.dumps(code)})")


async def test_a_request_is_declined_withdrawn_and_approved_by_a_device_that_comes_online_later(js):
    declined = await js.run("ask(laptop)")
    await js.until("prompts(ann)[0]?.device_id === device")
    assert await answer(js, None) == "accepted"
    assert await js.run("laptop.outcome") == "declined"
    assert await answer(js, declined) == "gone"

    await js.run("ask(laptop)")
    await js.until("prompts(ann).length")
    await js.run("laptop.asking.abort()")
    await js.until("!prompts(ann).length")

    await js.run("ann.close()")
    code = await js.run("ask(laptop)")
    await js.open("ann")
    await js.until("prompts(ann).length")
    for wrong in [declined, code[:-1], ""]:
        assert await answer(js, wrong) == "wrong_confirmation"
    assert await answer(js, code.lower().replace("-", " ").replace("0", "o").replace("1", "l")) == "accepted"
    assert await js.run("laptop.outcome") == "unlocked"
    assert await js.run("texts(laptop, bob.me)") == ["before"]
    assert await js.run("ann.encryption.keyRequests()") == []
    await js.until("ann.encryption.newDevices().then(([device]) => device?.has_keys)")


async def test_a_request_expires(js):
    code = await js.run("ask(laptop)")
    await js.until("prompts(ann).length")
    await js.run("((now) => void (Date.now = () => now() + 601_000))(Date.now)")
    assert await answer(js, code) == "gone"
    assert await js.run("laptop.outcome") == "gone"
    await js.until("!prompts(ann).length")


async def test_the_server_can_neither_substitute_its_key_nor_answer(js):
    code = await js.run("ask(laptop)")
    await js.run("""intercept(/archive.lookup/, ({ records }) => {
      for (const record of records.filter(({ data }) => data.startsWith('eyJrZXki'))) {
        globalThis.request = unpack(record.data);
        record.data = pack({ ...request, ...globalThis.forged });
      }
    })""")
    await js.until("globalThis.request")
    for forged in ["{ key: Buffer.alloc(32, 9).toString('base64url') }", "{ expires_at: request.expires_at + 1 }"]:
        await js.run(f"void (globalThis.forged = {forged})")
        assert await answer(js, code) == "wrong_confirmation"
    await js.run("(intercept(), laptop.asking.abort(), laptop.outcome)")

    # An answer that is sealed to the public key without the code is ignored, even if it has the right secret.
    await js.run("ask(laptop)")
    await js.run("""intercept(/archive.lookup/, ({ records }) => {
      for (const { data } of records) {
        if (data.startsWith('eyJrZXki')) globalThis.key = unpack(data).key;
        else if (globalThis.isPlanted) globalThis.offers = (globalThis.offers ?? 0) + 1;
      }
    })""")
    await js.until("globalThis.key")
    await js.run("ann.account.approve('keys#key=' + key).then(() => globalThis.isPlanted = true)")
    await js.until("globalThis.offers >= 2")
    assert await js.run("laptop.encryption.status()") == "locked"
