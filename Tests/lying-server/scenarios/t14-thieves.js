// T14: neither a passkey nor a copy of a device's keys gets a thief past the user.

import assert from "node:assert/strict";
import { accountKeysOf } from "../adversaries/keys.js";
import { Forger } from "../forgery.js";
import { derive, linked, listingOf, secretOf, utf8 } from "../shortcuts.js";

/** The thief hands a secret down. The tablet's session ends, and Ann signs in there with a passkey that lacks PRF. */
export async function passkey_without_prf_confirms_the_thiefs_secret(world) {
  const [ann] = await world.users("ann"), { tools } = world, { user_id } = ann;
  const tablet = await linked(world, ann, "tablet"), stolen = await linked(world, ann, "stolen");
  for (const device of [ann, tablet, stolen]) device.close();
  const next = crypto.getRandomValues(new Uint8Array(32)),
    { account_key: replaces, devices } = await listingOf(ann, ann);
  const heirs = devices.filter((each) => each.device_id === tablet.device_id)
    .map(({ device_id, signature_key: key }) => ({ device_id, key }));
  const host = { user_id, request: (...all) => stolen.line.call(...all) };
  const records = await tools.bequeath(host, { old: secretOf(stolen), next }, heirs, []);
  await stolen.line.call("POST", "/v1/users/me/archive", { records });
  const account_key = tools.encode((await accountKeysOf(tools, user_id, next)).publicKey);
  await stolen.line.call("PUT", "/v1/users/me/account-key", { account_key, replaces });

  const bytes = new Uint8Array(16).fill(7), emptyKey = await derive(world, new Uint8Array(32), "passkey key", ann);
  const sealed_secret = await tools.sealRecord(emptyKey, "passkey", [tools.encode(next)]);
  const { link_id, code } = await ann.line.call("POST", "/v1/links", {});
  await ann.line.call("POST", `/v1/links/${code}/approve`);
  const session = await ann.line.call("GET", `/v1/links/${link_id}?wait_ms=0`);
  globalThis.PublicKeyCredential = class {};
  const response = { userHandle: utf8(user_id), clientDataJSON: bytes, authenticatorData: bytes, signature: bytes };
  navigator.credentials = {
    get: () => Promise.resolve({ rawId: bytes, response, getClientExtensionResults: () => ({}) }),
  };
  const passkeys = [{
    passkey_id: tools.encode(bytes),
    name: "key",
    origin: "",
    created_at: 1,
    unlocks: true,
    sealed_secret,
  }];
  tablet.line.liar.request = ({ path }) => {
    if (path === "/v1/sessions/passkey") return Response.json(session);
    if (path.endsWith("/passkeys")) return Response.json({ passkeys: passkeys.splice(0) });
  };
  await tablet.open({ passkey: true });
  await world.settle();
  await tablet.open();
  assert.ok(
    tablet.status !== "ready" || String(secretOf(tablet)) !== String(next),
    "the tablet is ready with the thief's secret, which nobody has confirmed",
  );
}

/** The server is honest. The thief opens further sessions, which all publish the stolen device's signature key. */
async function twins(world, count) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen"), { tools } = world;
  const { mls, certify, encode } = tools, { user_id } = ann;
  const old = secretOf(stolen), account = await accountKeysOf(tools, user_id, old);
  const { device, proof: { signature_key } } = await new Forger(world, {}, stolen).self();
  const own = await mls.createKeyPackage(device, { lastResort: true, lifetimeSeconds: 86_400 });
  stolen.close(), ann.close();
  const call = async (token, method, path, body) => {
    const headers = { authorization: "Bearer " + token };
    const result = await (await stolen.line.fetch(world.url + path, { method, headers, body: JSON.stringify(body) }))
      .json();
    assert.ok(!result.error, path + JSON.stringify(result.error));
    return result;
  };
  let last;
  for (let i = 0; i < count; i++) {
    const { link_id, code } = await stolen.line.call("POST", "/v1/links", {});
    await stolen.line.call("POST", `/v1/links/${code}/approve`);
    last = await stolen.line.call("GET", `/v1/links/${link_id}?wait_ms=0`);
    const { certificate } = await certify(account, user_id, last.device_id, signature_key);
    await call(last.token, "PUT", `/v1/users/me/devices/${last.device_id}/key-packages`, {
      signature_key,
      certificate,
      lasting: true,
      last_resort: encode(own.message),
      key_packages: [],
    });
  }
  const before = ann.events.encryption.length;
  await ann.open();
  await world.clock.pass(10_000);
  const alerts = [
    ...await ann.chat.encryption.newDevices(),
    ...ann.events.encryption.slice(before).filter((e) => e.kind === "device_added"),
  ];
  return { ann, stolen, old, own, signature_key, last, call, alerts };
}

export async function further_device_with_the_same_key_is_not_announced(world) {
  const { alerts } = await twins(world, 1);
  assert.ok(alerts.length, "the thief's further device is not announced");
}

export async function twins_inherit_the_new_secret(world) {
  const { ann, stolen, old, own, signature_key, last, call, alerts } = await twins(world, 8);
  const order = (await listingOf(ann, ann)).devices.findIndex((each) => each.device_id === stolen.device_id);
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  const host = { request: (...all) => call(last.token, ...all) };
  const got = await world.tools.inherit({ host, vault: { get: () => [own] } }, old, signature_key, undefined);
  assert.ok(
    String(got?.secret) !== String(secretOf(ann)),
    `the thief has the new secret; announcements: ${alerts.length}; stolen device at ${order}`,
  );
}

export async function ignored_reset_reports_success(world) {
  const [ann] = await world.users("ann"), listing = await listingOf(ann, ann);
  const old = await ann.chat.encryption.recoveryCode();
  ann.line.liar.request = ({ path }) => path.endsWith("/account-key") && Response.json(listing);
  const { value } = await world.attempt(() => ann.chat.encryption.replaceKeys());
  assert.ok(value !== old, "the reset has succeeded, and has returned the old recovery code");
}

/** The server is honest. The stolen device claims Ann's signature key for a while, so her device skips its entry. */
export async function unannounced_copy_inherits_the_new_secret(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen"), { tools } = world;
  const { mls, certify, encode } = tools, { user_id } = ann;
  const old = secretOf(stolen), account = await accountKeysOf(tools, user_id, old);
  const forger = new Forger(world, {}, stolen), { device, proof: { signature_key } } = await forger.self();
  const packageOf = (each) => mls.createKeyPackage(each, { lastResort: true, lifetimeSeconds: 86_400 });
  const own = await packageOf(device);
  stolen.close();
  const call = async (token, method, path, body) => {
    const headers = { authorization: "Bearer " + token };
    const response = await stolen.line.fetch(world.url + path, { method, headers, body: JSON.stringify(body) });
    const result = JSON.parse(await response.text() || "{}");
    assert.ok(!result.error, path + JSON.stringify(result.error));
    return result;
  };
  const publish = async (request, device_id, key, message) =>
    request("PUT", `/v1/users/me/devices/${device_id}/key-packages`, {
      signature_key: key,
      certificate: (await certify(account, user_id, device_id, key)).certificate,
      lasting: true,
      last_resort: message && encode(message),
      key_packages: [],
    });
  const asStolen = (...all) => stolen.line.call(...all), before = ann.events.encryption.length;
  const annsKey = (await listingOf(stolen, ann)).devices.find((each) => each.device_id === ann.device_id).signature_key;
  let last;
  for (let i = 0; i < 8; i++) {
    ann.close();
    if (last) await call(last.token, "DELETE", "/v1/sessions/current");
    else await publish(asStolen, stolen.device_id, annsKey);
    const { link_id, code } = await asStolen("POST", "/v1/links", {});
    await asStolen("POST", `/v1/links/${code}/approve`);
    const copy = last = await asStolen("GET", `/v1/links/${link_id}?wait_ms=0`);
    await publish((...all) => call(copy.token, ...all), copy.device_id, signature_key, own.message);
    await ann.open();
    await world.settle();
  }
  const fresh = await forger.invent(user_id);
  await publish(asStolen, stolen.device_id, fresh.proof.signature_key, (await packageOf(fresh.device)).message);
  await world.clock.pass(10_000);
  const announced = [
    ...await ann.chat.encryption.newDevices(),
    ...ann.events.encryption.slice(before).filter(({ kind }) => kind === "device_added"),
  ].map(({ device_id }) => device_id);
  assert.ok((await ann.chat.account.revoke(stolen.device_id)).recovery_code);
  const host = { request: (...all) => call(last.token, ...all) };
  const got = await tools.inherit({ host, vault: { get: () => [own] } }, old, signature_key, undefined);
  assert.ok(
    String(got?.secret) !== String(secretOf(ann)) || announced.includes(last.device_id),
    `the thief has the new secret; announced: ${announced.map((id) => id === stolen.device_id ? "stolen" : "a copy")}`,
  );
}
