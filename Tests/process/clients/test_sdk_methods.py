"""martlet.js: pins, invites, join requests, profiles and the account's encryption devices."""

import pytest

from encrypted_clients import Clients, urls

pytestmark = pytest.mark.js(shared=True)


async def encrypted_group(js):
    """Ann's group `g`, which approves joins, and its invite `code`."""
    options = "{ encrypted: true, settings: { approve_joins: true } }"
    await js.run(f"ann.groups.create('G', [], {options}).then((group) => globalThis.g = group)")
    return await js.run("ann.groups.invite(g).then((invite) => globalThis.code = invite.code)")


@pytest.mark.parametrize("is_encrypted", [False, True])
async def test_pins(js, is_encrypted):
    await js.sign_up("ann", "bob")
    if is_encrypted:
        await js.run("ann.encrypt(bob.me)")
    sent = await js.run("Promise.all([...'1234'].map((text) => ann.send(bob.me, text))).then((m) => globalThis.m = m)")
    ids = [message["message_id"] for message in sent]
    await js.run("Promise.all(m.slice(0, 3).map((each) => ann.pin(each)))")
    assert await js.refusal("ann.pin(m[3])") == "pins_full"
    await js.run("bob.unpin(m[0])")
    assert sorted(await js.run("ann.conversation(bob.me).then((row) => row.pins)")) == sorted(ids[1:3])
    await js.until("ann.got.update.some((u) => u.change === 'unpinned' && u.message_id === m[0].message_id)")


async def test_revoking_an_invite_leaves_the_others_and_does_not_send_its_key(js):
    await js.sign_up("ann", "bob")
    code, key = (await encrypted_group(js)).split("#key=")
    other = (await js.run("ann.groups.invite(g)"))["code"].split("#")[0]
    codes = "ann.groups.invites(g).then(({ invites }) => invites.map((invite) => invite.code).sort())"
    for missing in ["undefined", "''"]:
        assert await js.refusal(f"ann.groups.revokeInvite(g, {missing})") == "not_found"
    assert await js.run(codes) == sorted([code, other])

    await js.run("(globalThis.asked = [], intercept({ test: (url) => void asked.push(url) }))")
    await js.run("ann.groups.revokeInvite(g, code)")
    asked = " ".join(await js.run("asked"))
    assert code in asked and key not in asked
    assert await js.run(codes) == [other]
    assert await js.refusal("bob.groups.join(code)") == "not_found"


async def test_approving_a_join_request_admits_its_user_with_or_without_the_invite_key(js):
    _, bob, cat, dan = await js.sign_up("ann", "bob", "cat", "dan")
    await encrypted_group(js)
    await js.run("Promise.all([bob.groups.join(code), cat.groups.join(code), dan.groups.join(code.split('#')[0])])")
    first = await js.run("ann.groups.requests(g, { limit: 2 })")
    rest = await js.run(f"ann.groups.requests(g, {{ cursor: '{first['next_cursor']}' }})")
    assert (first["has_more"], rest["has_more"], rest["next_cursor"]) == (True, False, None)
    assert sorted(each["user_id"] for each in first["requests"] + rest["requests"]) == sorted([bob, cat, dan])

    await js.run("Promise.all([bob, dan].map(({ user_id }) => ann.groups.approve(g, user_id)))")
    await js.run("ann.groups.reject(g, cat.user_id)")
    assert (await js.run("ann.groups.requests(g)"))["requests"] == []
    assert await js.refusal("bob.groups.requests(g)") == "forbidden"
    assert (await js.run("ann.groups.get(g)"))["member_count"] == 3
    await js.run("bob.send(g, 'hello')")
    await js.received("ann", "hello")
    await js.received("dan", "hello")
    assert (await js.run("ann.encryption.conversation(g)"))["waiting"] == []


async def test_invites_and_join_requests_cannot_name_another_conversation(js):
    await js.sign_up("ann", "bob")
    await encrypted_group(js)
    await js.run("bob.groups.join(code)")
    await js.run("""intercept(/invites|requests/, (body) => {
      const items = body.invites ?? body.requests, other = crypto.randomUUID();
      Object.assign(items[0], { conversation_id: other, group_id: other });
      items.push(null, { code: 1, user_id: 1 });
    })""")
    [invite] = (await js.run("ann.groups.invites(g)"))["invites"]
    assert invite["group_id"] == await js.run("g.group_id") and "conversation_id" not in invite
    [request] = (await js.run("ann.groups.requests(g)"))["requests"]
    assert set(request) == {"user_id", "requested_at"}


async def test_a_profile_is_fetched_by_its_exact_id(js):
    await js.sign_up("ann", "bob")
    assert (await js.run("ann.profile(bob.user_id)"))["name"] == "bob"
    assert await js.run("ann.profile(bob.user_id).then((found) => found === ann.person(bob.user_id))")
    assert await js.refusal("ann.profile('nobody')") == "not_found"
    await js.run("intercept(/users/, (body) => ({ ...body, user_id: ann.user_id }))")
    assert await js.refusal("ann.profile(bob.user_id)") == "not_found"


async def test_only_a_certified_device_counts_as_having_the_keys(js):
    [ann] = await js.sign_up("ann")
    await js.link("tablet", "ann")
    await js.sign_in("locked", ann)
    states = ".encryption.devices().then((all) => all.map((each) => [each.has_keys, each.current]).sort())"
    assert await js.run("ann" + states) == [[False, False], [True, False], [True, True]]
    assert await js.run("locked" + states) == [[False, True], [True, False], [True, False]]
    await js.run("""intercept(/encryption\\/devices/, ({ users: [{ devices }] }) => {
      for (const device of devices) device.certificate ??= devices.find((each) => each.certificate).certificate;
    })""")
    assert await js.run("ann" + states) == [[False, False], [True, False], [True, True]]


async def test_signing_out_with_a_backends_token_ends_push(shared_program, start_cluster, tmp_path):
    (tmp_path / "push").write_text("ab" * 32)
    (tmp_path / "push").chmod(0o600)
    config = {"push.webhook.secret_file": tmp_path / "push", "push.webhook.hosts": "127.0.0.1"}
    cluster = await start_cluster(partitions=4, config=config)
    js = await Clients(await shared_program(), urls(cluster), tmp_path).start()

    async def registered():
        [device] = (await cluster.rest(1, "GET", "/v1/users/me/devices", user="cat")).json["devices"]
        return "push" in device

    await js.open("cat", token=cluster.token("cat"))
    await js.until("cat.state === 'online'")
    hook = f"{{ provider: 'webhook', url: 'https://127.0.0.1:{cluster.client_port(1)}/push' }}"
    await js.run(f"cat.account.devices().then(({{ devices }}) => cat.account.push(devices[0].device_id, {hook}))")
    assert await registered()
    await js.run("cat.signOut()")
    assert not await registered()
