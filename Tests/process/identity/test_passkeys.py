"""Passkeys and the recovery code sign in: by the API, and with martlet.js."""

import asyncio
import base64
import itertools
import json
import secrets

import pytest

from account_steps import operator
from authenticator import PRESENT, Authenticator, encode
from curl import curl
from encrypted_clients import files_with, urls

pytestmark = pytest.mark.js(on="node")

PASSKEYS = "/v1/users/me/passkeys"
addresses = (f"198.51.100.{number}" for number in itertools.count(1))


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    """It trusts `X-Forwarded-For`, so that each account has a rate limit of its own."""
    return await start_module_cluster(config={"limits.trusted_proxies": ["127.0.0.1"]})


class Account:
    def __init__(self, cluster):
        self.cluster, self.address = cluster, next(addresses)

    async def sign_up(self):
        session = (await self.post("/v1/accounts", {"request_id": secrets.token_hex(), "name": "Ann"})).json
        self.id, self.token = session["user_id"], session["token"]
        return self

    def post(self, path, body=None):
        return curl(urls(self.cluster)[0] + path, "-XPOST", headers={"X-Forwarded-For": self.address}, data=body)

    def call(self, method, path, body=None):
        return self.cluster.rest(1, method, path, body, token=self.token)

    async def challenge(self):
        return (await self.post("/v1/sessions/challenge")).json["challenge"]

    async def add(self, authenticator, **changes):
        return await self.call("POST", PASSKEYS, authenticator.create(await self.challenge(), **changes))

    async def sign_in(self, authenticator, **changes):
        return await self.post("/v1/sessions/passkey", authenticator.get(await self.challenge(), self.id, **changes))


def refusal_of_sign_in(js, **options):
    return js.refusal(f"connect({json.dumps({'url': js.urls, 'store': None, **options})})")


@pytest.mark.parametrize("algorithm", ["ES256", "EdDSA", "RS256"])
async def test_a_passkey_signs_in_once_per_challenge_until_it_is_removed(node, algorithm):
    ann, passkey = await Account(node).sign_up(), Authenticator(algorithm)
    added = await ann.add(passkey)
    assert (added.status, added.json["passkey_id"], added.json["unlocks"]) == (201, encode(passkey.id), False)
    challenge = await ann.challenge()
    answers = [await ann.post("/v1/sessions/passkey", passkey.get(challenge, ann.id)) for _ in range(2)]
    assert [answer.status for answer in answers] == [201, 410]
    ann.token = answers[0].json["token"]
    assert "used_at" in (await ann.call("GET", PASSKEYS)).json["passkeys"][0]
    altered = passkey.get(await ann.challenge(), ann.id) | {"signature": encode(passkey.sign(b"something else"))}
    assert (await ann.post("/v1/sessions/passkey", altered)).status == 401
    assert (await ann.call("DELETE", f"{PASSKEYS}/{encode(passkey.id)}")).status == 204
    assert (await ann.sign_in(passkey)).status == 401


async def test_every_part_of_an_assertion_is_checked(node):
    ann, passkey = await Account(node).sign_up(), Authenticator()
    await ann.add(passkey)
    for changes, status in [
        ({"origin": "https://other.example.org"}, 401),
        ({"origin": "https://chat.example.org:8443"}, 401),
        ({"host": "example.org"}, 401),
        ({"flags": PRESENT}, 401),
        ({"counter": 1}, 401),
        ({"crossOrigin": True}, 400),
        ({"type": "webauthn.create"}, 400),
        ({}, 201),
    ]:
        assert (await ann.sign_in(passkey, **changes)).status == status, changes
    assert (await ann.post("/v1/sessions/passkey", passkey.get(encode(bytes(56)), ann.id))).status == 410
    bob = await Account(node).sign_up()
    challenge = await ann.challenge()
    others = [await ann.post("/v1/sessions/passkey", passkey.get(challenge, user)) for user in (bob.id, "nobody")]
    assert others[0].status == 401 and others[0].json == others[1].json
    statuses = [(await ann.sign_in(Authenticator())).status for _ in range(12)]
    assert statuses[0] == 401 and statuses[-1] == 429


async def test_only_a_verified_credential_without_attestation_is_added(node):
    ann = await Account(node).sign_up()
    for changes in [
        {"attestation": "packed"},
        {"flags": PRESENT},
        {"host": "example.org"},
        {"origin": "http://chat.example.org"},
        {"type": "webauthn.get"},
    ]:
        assert (await ann.add(Authenticator(), **changes)).status == 400, changes
    assert (await ann.add(Authenticator("RS256", rsa_bits=1024))).status == 400
    assert (await ann.call("POST", PASSKEYS, Authenticator().create("made-up"))).status == 410
    body = Authenticator().create(await ann.challenge())
    whole = base64.urlsafe_b64decode(body["attestation_object"] + "==")
    for broken in [whole[:length] for length in range(1, len(whole), 17)] + [b"\x81" * 4000, b"\x9b" + b"\xff" * 8]:
        assert (await ann.call("POST", PASSKEYS, body | {"attestation_object": encode(broken)})).status == 400
    assert (await ann.call("GET", PASSKEYS)).json == {"passkeys": []}
    assert (await node.rest(1, "GET", PASSKEYS, user="backend-user")).status == 403


async def test_a_packed_self_attestation_is_checked_and_accepted(node):
    ann = await Account(node).sign_up()
    for algorithm in ["ES256", "EdDSA", "RS256"]:
        own = Authenticator(algorithm)
        assert (await ann.add(own, attestation="packed", signer=Authenticator(algorithm))).status == 400
        assert (await ann.add(own, attestation="packed", signer=own)).status == 201


async def test_the_recovery_code_alone_signs_in_and_unlocks_until_it_is_replaced(node, js):
    ann, bob = await js.sign_up("ann", "bob")
    await js.run(f"ann.encrypt('{bob}').then(() => ann.send('{bob}', 'before')).then(() => 0)")
    code = await js.run("ann.encryption.recoveryCode()")
    await js.run("ann.close()")
    assert await js.open("phone", recovery_code=code.lower()) == ann
    assert await js.run("phone.encryption.status()") == "ready"
    assert await js.run(f"texts(phone, '{bob}')") == ["before"]
    assert files_with(code, node.directory) == []

    await js.run("phone.close()")
    await js.open("phone", recovery_code=code.lower())
    assert len((await js.run("phone.account.devices()"))["devices"]) == 2, "the stored session is used again"

    new = await js.run("phone.encryption.replaceKeys()")
    assert await refusal_of_sign_in(js, recovery_code=code) == "wrong_credentials"
    assert await refusal_of_sign_in(js, recovery_code=code, user_id=ann) == "wrong_credentials"
    assert await refusal_of_sign_in(js, recovery_code=new[:-5]) == "invalid_recovery_code"
    assert await js.open("tablet", recovery_code=new) == ann

    await operator(node, "POST", f"/users/{ann}/suspend", {})
    assert await refusal_of_sign_in(js, recovery_code=new) == "suspended"
    await operator(node, "POST", f"/users/{ann}/unsuspend", {})
    await js.open("laptop", recovery_code=new)
    await js.run("laptop.account.delete()")
    assert await refusal_of_sign_in(js, recovery_code=new) == "wrong_credentials"


async def test_the_recovery_code_unlocks_a_resumed_session(js):
    await js.sign_up("ann")
    code = await js.run("ann.encryption.recoveryCode()")
    # As a program that ends before it has unlocked.
    await js.open("phone", recovery_code=code, encryption=False)
    await js.run("phone.close()")
    await js.open("phone", recovery_code=code)
    await js.until("phone.encryption.status().then((status) => status === 'ready')", 10)
    assert len((await js.run("phone.account.devices()"))["devices"]) == 2


async def test_a_code_that_was_never_registered_works_with_the_username(node, js):
    # As a client that knows no such route.
    await js.run(
        """void (globalThis.fetch = (url, options) =>
          url.endsWith('/recovery-lookup')
            ? new Response(null, { status: 204, headers: { 'martlet-cluster': 'ours' } })
            : realFetch(url, options))"""
    )
    [ann] = await js.sign_up("ann")
    await js.run("ann.account.profile({ username: 'Zoë' })")
    code = await js.run("ann.encryption.recoveryCode()")
    await js.run("ann.close(), intercept()")
    assert await refusal_of_sign_in(js, recovery_code=code) == "wrong_credentials"
    assert await js.open("phone", recovery_code=code, username="zoe") == ann
    assert await js.open("tablet", recovery_code=code) == ann
    asked = await Account(node).post("/v1/sessions/challenge", {"lookup": encode(bytes(32)), "username": "zoe"})
    assert asked.json["user_id"] == "zoe", "strangers no longer learn the ID"


async def test_wrong_passwords_do_not_block_the_recovery_code(node, js):
    [ann] = await js.sign_up("ann")
    stranger, guess = Account(node), {"user_id": ann, "password": "not the password"}
    assert 429 in [(await stranger.post("/v1/sessions", guess)).status for _ in range(8)]
    attempt = {"user_id": ann, "challenge": await stranger.challenge(), "signature": encode(bytes(64))}
    assert (await stranger.post("/v1/sessions/recovery-code", attempt)).status == 401, "it is checked, not limited"


async def test_a_passkey_does_not_bring_back_a_replaced_secret(node, js):
    [ann] = await js.sign_up("ann")
    account, passkey = Account(node), Authenticator()
    session = await account.post("/v1/sessions", {"user_id": ann, "password": "correct horse battery"})
    account.token = session.json["token"]
    await account.add(passkey)
    await js.run(
        f"""void (globalThis.PublicKeyCredential = Object, navigator.credentials = {{ get: async () => ({{
          rawId: new Uint8Array({list(passkey.id)}),
          response: {{}},
          getClientExtensionResults: () => ({{ prf: {{ results: {{ first: new Uint8Array(32).fill(7) }} }} }}),
        }}) }})"""
    )
    await js.run("ann.passkeys.use()")
    old = (await account.call("POST", "/v1/encryption/devices", {"user_ids": [ann]})).json
    await js.run("ann.encryption.replaceKeys()")
    assert not (await js.run("ann.passkeys.list()"))[0]["unlocks"]

    await js.run("ann.close()")
    await js.sign_in("phone", ann)
    await js.run("phone.encryption.replaceKeys().then(() => phone.close())")
    await js.open("ann")
    await js.until("ann.encryption.status().then((status) => status === 'locked')")
    await js.run(f"intercept(/encryption.devices$/, () => ({json.dumps(old)}))")
    assert await js.refusal("ann.passkeys.use()") == "passkey_outdated"


async def test_a_reset_link_can_keep_the_keys(node, js):
    ann, bob = await js.sign_up("ann", "bob")
    await js.run(f"ann.encrypt('{bob}').then(() => ann.send('{bob}', 'before')).then(() => 0)")
    code = await js.run("ann.encryption.recoveryCode()")
    await js.open("phone", reset=(await operator(node, "POST", f"/users/{ann}/reset"))["url"], keep_keys=True)
    statuses = await asyncio.gather(js.run("phone.encryption.status()"), js.run("ann.encryption.status()"))
    assert statuses == ["locked", "ready"]
    await js.run(f"phone.encryption.restore('{code}')")
    assert await js.run(f"texts(phone, '{bob}')") == ["before"]
