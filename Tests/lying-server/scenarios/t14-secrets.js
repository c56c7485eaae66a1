// T14: a device that is signed out keeps no secret.

import assert from "node:assert/strict";
import { Forger } from "../forgery.js";
import {
  derive,
  DIRECTORY,
  haveSameSecret,
  linked,
  listingAgain,
  listingOf,
  refusal,
  secretOf,
  utf8,
} from "../shortcuts.js";

export async function stripped_certificate_keeps_secret(world) {
  const [ann] = await world.users("ann");
  ann.line.liar.alter = (_, statement) => {
    for (const { devices = [] } of [statement, ...statement.users ?? []]) {
      for (const each of devices) {
        if (![ann.device_id, "martlet-standby"].includes(each.device_id)) delete each.certificate;
      }
    }
  };
  const stolen = await linked(world, ann, "stolen");
  assert.equal(stolen.status, "ready");
  stolen.close();
  await ann.chat.account.revoke(stolen.device_id);
  assert.notDeepEqual(secretOf(ann), secretOf(stolen), "the secret was not replaced");
}

export async function unannounced_heir(world) {
  const [ann] = await world.users("ann"),
    stolen = await linked(world, ann, "stolen"),
    { mls, certify, encode } = world.tools;
  await ann.chat.encryption.acknowledgeDevices();
  stolen.close();
  const old = secretOf(stolen), account = await mls.signatureKeyPair(await derive(world, old, "account", ann));
  const { device, proof: { signature_key } } = await new Forger(world, {}, ann).invent(ann.user_id);
  const own = await mls.createKeyPackage(device, { lifetimeSeconds: 86_400 }),
    stolenKey = stolen.vault().get("identity").proof.signature_key;
  const entries = await Promise.all([stolenKey, signature_key].map(async (key) => (
    {
      device_id: "twin",
      signature_key: key,
      certificate: (await certify(account, ann.user_id, "twin", key)).certificate,
    }
  )));
  ann.line.liar = {
    request: ({ site }) =>
      site === "POST /v1/encryption/key-packages" &&
      Response.json({ key_packages: [{ user_id: ann.user_id, device_id: "twin", key_package: encode(own.message) }] }),
    alter(site, { users }) {
      if (site !== DIRECTORY || users[0].account_key !== encode(account.publicKey)) return;
      users[0].devices = [...users[0].devices.filter(({ device_id }) => device_id !== stolen.device_id), ...entries];
    },
  };
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  ann.line.liar = {};
  await ann.open();
  const host = { request: (...all) => ann.line.call(...all) };
  const got = await world.tools.inherit({ host, vault: { get: () => [own] } }, old, signature_key, undefined);
  const alerts = await ann.chat.encryption.newDevices();
  assert.notDeepEqual(got?.secret, secretOf(ann), "the thief has the new secret; alerts: " + JSON.stringify(alerts));
}

export async function pending_secret_goes_to_revoked_heir(world) {
  const [ann] = await world.users("ann"),
    first = await linked(world, ann, "first"),
    second = await linked(world, ann, "second");
  first.close(), second.close();
  const listing = await listingOf(ann, ann), vault = second.vault();
  let isStalling = true;
  ann.line.liar = {
    request({ method, path }) {
      if (method === "DELETE" && path.endsWith(second.device_id)) isStalling = false;
      return isStalling && path.endsWith("/account-key") && Response.json(listing);
    },
    route: (frame, deliver) => frame.type === "devices_changed" || deliver(frame),
  };
  await assert.rejects(ann.chat.account.revoke(first.device_id), { code: "unavailable" });
  assert.ok((await ann.chat.account.revoke(second.device_id)).recovery_code);
  await world.clock.pass(60_000);
  const { secret, proof } = vault.get("identity"), host = { request: (...all) => ann.line.call(...all) };
  const got = await world.tools.inherit(
    { host, vault: { get: (names) => names.map((name) => vault.get(name)) } },
    secret,
    proof.signature_key,
    undefined,
  );
  assert.notDeepEqual(got?.secret, secretOf(ann), "the signed-out device has the new secret");
}

/** The account's listed secret stands for one that the server has made: the mock seals it under the empty key. */
export async function passkey_unlocks_with_servers_secret(world) {
  const [ann] = await world.users("ann"),
    { encode, sealRecord } = world.tools,
    planted = secretOf(ann),
    bytes = new Uint8Array(16).fill(7);
  const sealed_secret = await sealRecord(await derive(world, new Uint8Array(32), "passkey key", ann), "passkey", [
    encode(planted),
  ]);
  const { link_id, code } = await ann.line.call("POST", "/v1/links", {});
  await ann.line.call("POST", `/v1/links/${code}/approve`);
  const session = await ann.line.call("GET", `/v1/links/${link_id}?wait_ms=0`);
  ann.close();
  globalThis.PublicKeyCredential = class {};
  const response = { userHandle: utf8(ann.user_id), clientDataJSON: bytes, authenticatorData: bytes, signature: bytes };
  navigator.credentials = {
    get: () => Promise.resolve({ rawId: bytes, response, getClientExtensionResults: () => ({}) }),
  };
  const phone = Object.assign(world.device("phone"), { user_id: ann.user_id });
  const passkeys = [{
    passkey_id: encode(bytes),
    name: "key",
    origin: "",
    created_at: 1,
    unlocks: true,
    sealed_secret,
  }];
  let isFirst = true;
  phone.line.liar.request = ({ path }) => {
    if (path === "/v1/sessions/passkey") return Response.json(session);
    if (path.endsWith("/passkeys")) return Response.json({ passkeys: passkeys.splice(0) });
    if (path.endsWith("/account-key") && isFirst) return isFirst = false, refusal("forbidden", 403);
  };
  await world.attempt(() => phone.open({ passkey: true }));
  await world.settle();
  await phone.open();
  assert.ok(
    phone.status !== "ready" || String(secretOf(phone)) !== String(planted),
    "the phone is ready with the server's secret",
  );
}

export async function locked_device_bequeaths_to_thief(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const other = await linked(world, ann, "other"), tablet = await linked(world, ann, "tablet");
  const listing = await listingOf(tablet, ann), vault = stolen.vault();
  const packages = await ann.line.call("POST", "/v1/encryption/key-packages", {
    devices: [{ user_id: ann.user_id, device_id: stolen.device_id }],
  });
  for (const device of [stolen, other, tablet]) device.close();
  await ann.chat.account.revoke(stolen.device_id);
  ann.close();
  tablet.line.liar.alter = (_, statement) => {
    for (const each of [statement, ...statement.users ?? []]) {
      if (each.account_key && each.devices) each.devices = listing.devices;
    }
  };
  await tablet.open();
  assert.ok(await tablet.chat.encryption.newSecret());
  let account_key = listing.account_key;
  tablet.line.liar = {
    request({ site, path, body }) {
      if (site === "POST /v1/encryption/key-packages") return Response.json(packages);
      if (path.endsWith("/account-key")) ({ account_key } = JSON.parse(body));
      return listingAgain({ ...listing, account_key })({ site, path });
    },
  };
  await world.attempt(() => tablet.chat.account.revoke(other.device_id));
  const { secret, proof } = vault.get("identity"), host = { request: (...all) => ann.line.call(...all) };
  const parts = { host, vault: { get: (names) => names.map((name) => vault.get(name)) } };
  const got = await world.tools.inherit(parts, secret, proof.signature_key, undefined);
  assert.notDeepEqual(got?.secret, secretOf(tablet), "the signed-out device has the tablet's new secret");
}

export async function sign_out_announces_known_devices(world) {
  const [ann] = await world.users("ann"), old = await linked(world, ann, "old");
  const tablet = await linked(world, ann, "tablet");
  old.close(), tablet.close();
  await ann.chat.account.revoke(old.device_id);
  await tablet.open();
  await world.settle();
  await tablet.chat.encryption.confirmSecret((await tablet.chat.encryption.newSecret()).begins);
  await world.settle();
  assert.deepEqual([await ann.chat.encryption.newDevices(), await tablet.chat.encryption.newDevices()], [[], []]);
}

export async function pending_secret_outlives_sign_out_elsewhere(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const other = await linked(world, ann, "other"), tablet = await linked(world, ann, "tablet");
  const listing = await listingOf(tablet, ann), vault = stolen.vault();
  for (const device of [ann, stolen, other]) device.close();
  const { secret, proof } = vault.get("identity"), host = { request: (...all) => ann.line.call(...all) };
  const parts = { host, vault: { get: (names) => names.map((name) => vault.get(name)) } };
  let account_key;
  tablet.line.liar.request = ({ path, body }) => {
    if (!path.endsWith("/account-key")) return;
    ({ account_key } = JSON.parse(body));
    return Response.json(listing);
  };
  await assert.rejects(tablet.chat.account.revoke(other.device_id), { code: "unavailable" });
  tablet.close();
  const got = await world.tools.inherit(parts, secret, proof.signature_key, undefined);
  await ann.open();
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  ann.close();
  tablet.line.liar = {};
  await tablet.open();
  tablet.line.liar.request = listingAgain({ ...listing, account_key });
  await tablet.open();
  assert.ok(
    tablet.status !== "ready" || String(secretOf(tablet)) !== String(got.secret),
    "the tablet saw the sign-out, and is ready with a secret that the signed-out device has",
  );
}

export async function sign_out_retried_after_another_reset(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const other = await linked(world, ann, "other");
  stolen.close();
  ann.line.liar.request = ({ path }) => path.endsWith("/account-key") && refusal("unavailable", 503);
  await assert.rejects(ann.chat.account.revoke(stolen.device_id));
  ann.close();
  await other.chat.encryption.replaceKeys();
  other.close();
  ann.line.liar = {};
  await ann.open();
  const outcomes = [];
  for (let i = 0; i < 2; i++) {
    outcomes.push((await world.attempt(() => ann.chat.account.revoke(other.device_id))).error);
  }
  assert.ok(outcomes.includes(undefined), "every attempt fails: " + outcomes.map((error) => error?.message));
}

/** The laptop is locked with a replaced secret. The device that is stolen afterwards has the present one. */
async function lockedLaptop(world) {
  const [ann] = await world.users("ann"), laptop = await linked(world, ann, "laptop");
  const code = await ann.chat.encryption.replaceKeys(), stolen = await linked(world, ann, "stolen");
  ann.close(), stolen.close();
  await laptop.open();
  assert.equal(laptop.status, "locked");
  return { laptop, stolen, code };
}

export async function unlocking_during_a_sign_out_keeps_the_secret(world) {
  const { laptop, stolen, code } = await lockedLaptop(world), { promise: unlocked, resolve } = Promise.withResolvers();
  laptop.line.liar.request = ({ method }) => method === "DELETE" && unlocked;
  const signingOut = world.attempt(() => laptop.chat.account.revoke(stolen.device_id));
  await world.settle();
  await laptop.chat.encryption.restore(code);
  resolve();
  const { value, error } = await signingOut;
  assert.ok(
    error || !haveSameSecret(laptop, stolen),
    `the sign-out succeeded, and the thief has the secret; it showed the thief's code: ${
      value?.recovery_code === code
    }`,
  );
}

/** The server is honest, but fails just after it has ended the stolen device's session. */
export async function unlocking_after_half_a_sign_out_keeps_the_secret(world) {
  const { laptop, stolen, code } = await lockedLaptop(world);
  let isDown = false;
  laptop.line.liar.request = ({ method, site }) => {
    isDown ||= method === "DELETE";
    return isDown && site === DIRECTORY && refusal("unavailable", 503);
  };
  await assert.rejects(laptop.chat.account.revoke(stolen.device_id));
  laptop.line.liar = {};
  await laptop.open();
  await laptop.chat.encryption.restore(code);
  await world.settle();
  await laptop.open();
  const listed = await laptop.chat.encryption.devices();
  assert.ok(
    listed.some(({ device_id }) => device_id === stolen.device_id) || !haveSameSecret(laptop, stolen),
    "the stolen device has left the list, and still has the account's secret",
  );
}
