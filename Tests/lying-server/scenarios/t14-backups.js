// T14 and T15: a thief's backup cannot block a new secret, and a secret that a device saw replaced stays replaced.

import assert from "node:assert/strict";
import { derive, haveSameSecret, linked, listingAgain, listingOf, secretOf, utf8 } from "../shortcuts.js";

const BACKUP_BYTES_MAX = 16_384;

/** The server is honest. The thief writes these entries into the account's backup. */
async function withThiefsBackup(world, entries) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const stolen = await linked(world, ann, "stolen"), { account_key } = await listingOf(ann, ann);
  stolen.close();
  const key = await derive(world, secretOf(stolen), "archive", ann);
  const backup = await world.tools.sealRecord(key, "backup", entries);
  await stolen.line.call("PUT", "/v1/users/me/account-key", { account_key, backup });
  return { ann, bob, direct, stolen };
}

async function assertSecretIsReplaced(world, ann, stolen) {
  const signOut = await world.attempt(() => ann.chat.account.revoke(stolen.device_id));
  const reset = await world.attempt(() => ann.chat.encryption.replaceKeys());
  assert.ok(!haveSameSecret(ann, stolen), `signing out: ${signOut.error?.message}; reset: ${reset.error?.message}`);
}

export async function long_entry_in_the_backup_keeps_the_stolen_secret(world) {
  const { ann, stolen } = await withThiefsBackup(world, ["A".repeat(6_000)]);
  await assertSecretIsReplaced(world, ann, stolen);
}

/** The server is honest. The thief fills the backup to its limit with a parcel, which needs only a session. */
export async function long_parcel_in_the_backup_keeps_the_stolen_secret(world) {
  const [ann] = await world.users("ann"), stolen = await linked(world, ann, "stolen");
  const { account_key, backup: earlier } = await listingOf(ann, ann);
  const packed = (length) => JSON.stringify({ earlier, parcels: [{ id: "AAAA", data: "A".repeat(length) }] });
  const backup = world.tools.encode(utf8(packed(BACKUP_BYTES_MAX - packed(0).length)));
  stolen.close();
  await stolen.line.call("PUT", "/v1/users/me/account-key", { account_key, backup });
  await assertSecretIsReplaced(world, ann, stolen);
}

export async function malformed_entry_in_the_backup_hides_the_history(world) {
  const { ann, bob, direct, stolen } = await withThiefsBackup(world, ["x"]), writing = await bob.say(direct);
  await world.delivered(writing, ann);
  await world.clock.pass(60_000);
  await ann.chat.account.revoke(stolen.device_id);
  const laptop = await linked(world, ann, "laptop");
  const history = await laptop.chat.history(direct.id);
  assert.ok(history.some(({ content }) => content === writing.content), "a later device cannot read the history");
}

/** Ann signs out two devices while her tablet is closed. The second had the secret of `listing` and `code`. */
async function twoSignOuts(world) {
  const [ann] = await world.users("ann"), tablet = await linked(world, ann, "tablet");
  const old = await linked(world, ann, "old"), first = await listingOf(ann, ann);
  tablet.close(), old.close();
  const { recovery_code: code } = await ann.chat.account.revoke(old.device_id);
  const stolen = await linked(world, ann, "stolen"), listing = await listingOf(ann, ann);
  stolen.close();
  const { recovery_code: lastCode } = await ann.chat.account.revoke(stolen.device_id);
  return { ann, tablet, stolen, first, listing, code, lastCode };
}

/** The server lists the stolen secret's key, and Ann uses its code or a passkey's old copy. */
async function rollBack(world, { tablet, stolen, listing, code }) {
  tablet.line.liar = { request: listingAgain(listing) };
  await tablet.open();
  await world.attempt(() => tablet.chat.encryption.restore(code));
  assert.ok(!haveSameSecret(tablet, stolen), "the tablet has taken a secret that it saw replaced");
}

export async function offer_goes_back_to_a_secret_that_was_seen_replaced(world) {
  const scene = await twoSignOuts(world), { tablet } = scene;
  await tablet.open();
  await world.until(() => tablet.chat.encryption.newSecret());
  assert.equal(tablet.vault().get("identity").offered.length, 2);
  await rollBack(world, scene);
}

export async function own_reset_forgets_the_secrets_that_it_skips(world) {
  const scene = await twoSignOuts(world), { tablet } = scene;
  await tablet.open();
  await world.until(() => tablet.chat.encryption.newSecret());
  tablet.line.liar.alter = (_, statement) => {
    for (const each of [statement, ...statement.users ?? []]) delete each.backup;
  };
  await tablet.chat.encryption.replaceKeys();
  await rollBack(world, scene);
}

export async function marker_of_an_entered_code_counts_as_no_proof(world) {
  const scene = await twoSignOuts(world), { tablet, first, lastCode } = scene;
  tablet.line.liar.request = listingAgain(first);
  await tablet.open();
  await world.attempt(() => tablet.chat.encryption.restore(lastCode));
  assert.ok(tablet.vault().get("identity").retired, "the tablet has not read the marker");
  await rollBack(world, scene);
}

/** Earlier releases took a PRF result that was a string for an empty key. */
export async function exposed_passkey_copy_is_repaired(world) {
  const [ann, bob] = await world.users("ann", "bob"), direct = await world.directChat(ann, bob);
  const { encode, sealRecord } = world.tools, exposed = secretOf(ann);
  const key = await derive(world, new Uint8Array(32), "passkey key", ann);
  const sealed_secret = await sealRecord(key, "passkey", [encode(exposed)]);
  const passkeys = [{ passkey_id: "AAAA", name: "key", origin: "", created_at: 1, unlocks: true, sealed_secret }];
  ann.line.liar.request = ({ path }) => path.endsWith("/passkeys") && Response.json({ passkeys });
  await ann.open();
  const repaired = secretOf(ann);
  assert.notDeepEqual(repaired, exposed);
  await ann.open();
  assert.deepEqual([ann.status, secretOf(ann)], ["ready", repaired]);
  await world.delivered(await ann.say(direct), bob);
  assert.deepEqual((await ann.history(direct)).filter(({ unreadable }) => unreadable), []);
}
