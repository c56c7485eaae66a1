// An account's keys, its records, and the ways in which its secret travels.

import assert from "node:assert/strict";
import { encryptionKeyPair, verifyWithLabel } from "../../../Sources/Web/mls/mls.js";
import { decode, encode, jsonBytes } from "../../../Sources/Web/sdk/e2ee/base/encoding.js";
import { isCertified } from "../../../Sources/Web/sdk/e2ee/base/signatures.js";
import { nextPin, standingOf } from "../../../Sources/Web/sdk/e2ee/core/pins.js";
import * as accountKey from "../../../Sources/Web/sdk/e2ee/identity/account-key.js";
import { AccountRecords } from "../../../Sources/Web/sdk/e2ee/identity/account-records.js";
import { recoveryCode } from "../../../Sources/Web/sdk/e2ee/identity/codes.js";
import { KeyRequests } from "../../../Sources/Web/sdk/e2ee/identity/key-requests.js";
import { collect } from "../../../Sources/Web/sdk/e2ee/identity/linking.js";
import { Recovery } from "../../../Sources/Web/sdk/e2ee/identity/recovery.js";
import { accountKeysOf, describe } from "../../../Sources/Web/sdk/e2ee/identity/secret-record.js";
import { signIn } from "../../../Sources/Web/sdk/e2ee/identity/sign-in.js";
import { standbyDevice } from "../../../Sources/Web/sdk/e2ee/identity/standby.js";
import { inherit } from "../../../Sources/Web/sdk/e2ee/identity/succession.js";
import { archiveKey, DERIVED, hostWith, identity, SEALED, secret, STATEMENTS, vaultWith } from "./account.js";
import { cases, vectors } from "./files.js";

const { user_id } = DERIVED, { records } = SEALED;
const described = { bytes: secret, account: DERIVED.account_key, archive: DERIVED.archive_key };

Deno.test("the keys of a secret", async () => {
  assert.deepEqual(await describe(user_id, secret), described);
  assert.equal(encode((await accountKeysOf(user_id, secret)).privateKey), DERIVED.account_seed);
  assert.equal(encode((await standbyDevice(archiveKey)).identity), DERIVED.standby_key);
});

Deno.test("a certificate", async () => {
  const { fields, key, signature } = STATEMENTS.certificate;
  assert.ok(await isCertified({ ...fields, account_key: key, certificate: signature }));
});

Deno.test("signing in with the recovery code", async () => {
  const { fields, key, label, content } = STATEMENTS.sign_in, posted = {};
  const post = (path, body) => Promise.resolve((posted[path] = body, fields));
  await signIn({ recovery_code: await recoveryCode(secret) }, post, {});
  assert.equal(posted.challenge.lookup, DERIVED.lookup);
  const signature = decode(posted["recovery-code"].signature);
  assert.ok(await verifyWithLabel(decode(key), label, new TextEncoder().encode(content), signature));
});

Deno.test("a passkey's copy of the secret", async () => {
  const passkey = { passkey_id: "AA", name: "", origin: "", created_at: 0, unlocks: true }, restored = [];
  const host = {
    signedInWith: { passkey_id: "AA", output: decode(DERIVED.passkey.output) },
    request: () => Promise.resolve({ passkeys: [{ ...passkey, sealed_secret: records.passkey.data }] }),
  };
  const locked = { derive: identity.derive, restore: (bytes) => Promise.resolve(restored.push(bytes)) };
  await new Recovery({ host, identity: locked }).arrive();
  assert.deepEqual(restored, [secret]);
});

Deno.test("a link's parcel", async () => {
  const keys = await encryptionKeyPair(decode(SEALED.link.private_key));
  assert.deepEqual(await collect(hostWith({ [DERIVED.link.id]: SEALED.link.data }), keys), secret);
});

Deno.test("a request for the secret", async () => {
  const { device_id, link_key: key, expires_at, code, id, tag, context } = DERIVED.key_request, given = [];
  const host = hostWith({ [id]: encode(jsonBytes({ key, expires_at, tag })) });
  const parts = { host: { ...host, log: { failed() {} } }, identity, ownDevices: { all: () => [{ device_id }] } };
  await new KeyRequests(parts, { give: (...values) => given.push(values) }).answer(device_id, code);
  assert.deepEqual(given, [[key, decode(context)]]);
});

Deno.test("a marker, a backup and a farewell", async () => {
  const { marker, backup } = records, listing = SEALED.backup_with_parcels;
  assert.deepEqual(
    await accountKey.markerKeys(hostWith({ [DERIVED.marker_id]: marker.data }), described),
    marker.value,
  );
  assert.deepEqual(await accountKey.backupKeys({ backup: backup.data }, described), backup.value);
  assert.deepEqual(await accountKey.backupKeys(listing, described), backup.value);
  assert.deepEqual(await accountKey.farewellOf(hostWith(), described), DERIVED.farewell);
  assert.ok(await accountKey.hasFarewell(hostWith(), listing, described));
});

Deno.test("a succession", async () => {
  const { succession } = SEALED, { id, heir } = DERIVED.succession;
  const own = { message: decode(succession.package), initPrivateKey: decode(succession.init_private_key) };
  const vault = vaultWith({ ["package " + encode(decode(succession.data).slice(0, 32))]: own });
  const inherited = await inherit({ host: hostWith({ [id]: succession.data }), vault }, secret, heir);
  assert.deepEqual(inherited, { secret: decode(succession.secret), revoked: succession.revoked });
});

cases("choice", DERIVED.choices, async ({ name, id }) => {
  assert.equal(encode(await identity.derive(secret, name)), id);
});

Deno.test("a choice's record", async () => {
  const [{ name, id }] = DERIVED.choices, host = hostWith({ [id]: records.choice.data });
  assert.deepEqual(await new AccountRecords(host, vaultWith(), identity).fetch([name], false), [records.choice.value]);
});

cases("pin", vectors("pins").cases, ({ events, pin, in_use, standings }) => {
  const decision = (type, key) => ({ type: "decided", verification: { key, isVerified: type === "verified", at: 1 } });
  const after = events.map(({ type, key }) =>
    ["verified", "accepted"].includes(type) ? decision(type, key) : { type, key }
  )
    .reduce(nextPin, undefined);
  const { key, offered, isVerified, isUnconfirmed, former = [], passed = [] } = after;
  assert.deepEqual(
    { key, offered, verified: !!isVerified, unconfirmed: !!isUnconfirmed, former, passed },
    { offered: undefined, verified: false, unconfirmed: false, former: [], passed: [], ...pin },
  );
  for (const [key, standing] of Object.entries(standings)) {
    assert.equal(standingOf(after, key, { key: in_use }), standing);
  }
});
