// What several scenarios use.

import assert from "node:assert/strict";

export const DIRECTORY = "POST /v1/encryption/devices", COMMIT = "POST /v1/conversations/{id}/encryption/commits";

export const utf8 = (text) => new TextEncoder().encode(text);
export const isView = (site) => site.endsWith("/encryption");
export const isLookup = (site) => site.endsWith("/archive/lookup");
export const refusal = (code, status) => Response.json({ error: { code, message: "no" } }, { status });
export const stale = () => refusal("stale_epoch", 409);

export const secretOf = (device) => device.vault().get("identity").secret;
export const haveSameSecret = (one, other) => String(secretOf(one)) === String(secretOf(other));
export const stateOf = (device, { id }) => device.vault().get("admissions " + id);
/** The state in which decisions under held keys count. */
export const ifAccepted = (device, group) => stateOf(device, group).awaited?.state ?? stateOf(device, group);
export const derive = ({ tools }, secret, purpose, { user_id }) =>
  tools.mls.expandWithLabel(secret, "martlet " + purpose, utf8(user_id));
export const listingOf = async (asker, { user_id }) =>
  (await asker.line.call("POST", "/v1/encryption/devices", { user_ids: [user_id] })).users[0];

/** A further device, which its owner has acknowledged. */
export async function linked(world, owner, name) {
  const device = world.device(name);
  await device.link(owner);
  await world.settle();
  await owner.chat.encryption.acknowledgeDevices();
  return device;
}

/** A `request` that lists an earlier entry of the directory as the account's present one. */
export const listingAgain = (listing) => ({ site, path }) =>
  site === DIRECTORY ? Response.json({ users: [listing] }) : path.endsWith("/account-key") && Response.json(listing);

/** Posts a member's commit for each of these decisions, and resolves to the member's next state. */
export async function decide({ tools: { mls } }, forger, ...list) {
  let group = forger.ownGroup();
  for (const decisions of list) {
    const { proof, authenticatedData } = await forger.sign(await forger.self(), decisions);
    const result = await mls.createCommit(group, { accept: () => true, authenticatedData });
    await forger.commit(result, { decisions: proof });
    group = result.next;
  }
  return group;
}

/** Whether a device that was closed can read a writing. */
export async function reads(device, group, writing) {
  await device.open();
  return !!writing && (await device.chat.history(group.id)).some(({ content }) => content === writing.content);
}

/** The group waits for a contact's held key, also if the server no longer lists them. The user then verifies it. */
export async function acceptAwaited(device, contact, group) {
  await assert.rejects(device.say(group), { code: "keys_changed", user_ids: [contact.user_id] });
  assert.deepEqual((await device.chat.encryption.conversation(group.id)).changed, [contact.user_id]);
  await device.verify(contact);
}

/** The kinds of the notices that a device's user has had to acknowledge. */
export const pendingOf = (device) => device.events.encryption.filter(({ pending }) => pending).map(({ kind }) => kind);

/** For `alter`: the directory has this entry for a user. */
export const listingAs = (user_id, entry) => (site, { users }) => {
  for (const user of site === DIRECTORY ? users : []) if (user.user_id === user_id) Object.assign(user, entry);
};

/** For `alter`: the standby finds no welcome. */
export function withoutStandby(site, statement) {
  if (site.endsWith("/proofs")) statement.entries = [];
}

/** For `alter`. */
export function hideTimer(_, statement) {
  if ("disappearing_ms" in statement) statement.disappearing_ms = 0;
}
