// The parts of the public client that involve the engine: `chat.encryption`, and what groups and accounts do with keys.

/** @import { Account, Encryption as EncryptionAPI, Groups, Passkeys, Place } from "../martlet-types.d.ts" */
/** @import { Encryption } from "../sending/encryption.js" */
/** @import { Incoming } from "../receiving/incoming.js" */
/** @import { Places } from "../sending/places.js" */
/** @import { Json, Self } from "../types.d.ts" */

import { briefly } from "../basics/clock.js";
import { historyAllowed } from "../e2ee/core/entitlement.js";
import { bareCode } from "../basics/encoding.js";
import { KEY_MARK, unlessWithoutMLS } from "../sending/encryption.js";
import { canRetry, failure } from "../basics/errors.js";
import { createdGroup, isBotAccount, placeID, randomID } from "../basics/ids.js";

/** @param {Place} place */
const groupOf = (place) => ({ id: placeID(place).toLowerCase() });

/** The engine, if this client encrypts new groups. @param {Encryption} encryption */
const engineForNew = async (encryption) =>
  (await encryption.policy()).startsNew ? encryption.optionalEngine() : undefined;

/** A group that is still new may be encrypted later. @param {Encryption} encryption @param {Place} place */
const engineForGroup = async (encryption, place) =>
  await encryption.engineFor(groupOf(place)).catch(unlessWithoutMLS) ?? engineForNew(encryption);

/** @param {Encryption} encryption @param {Place} place @param {string} code */
async function inviteCode(encryption, place, code) {
  const engine = await engineForGroup(encryption, place).catch(encryption.log.failed("making a link's key"));
  const secret = await engine?.invites.secretFor(groupOf(place), code)
    // The user can put this right, and would not notice that the link has no key.
    .catch((error) => error.code === "keys_changed" || canRetry(error) ? Promise.reject(error) : undefined);
  return secret ? code + KEY_MARK + secret : code;
}

/** What works with the account's keys, once the server has this device's. @param {Encryption} encryption */
async function keysOf(encryption) {
  const engine = await encryption.engine();
  await engine.ready();
  return engine.keys;
}

/** `chat.passkeys`. @param {Encryption} encryption @returns {Passkeys} */
export const passkeysAPI = (encryption) => ({
  list: async () => (await keysOf(encryption)).recovery.list(),
  add: async (options) => (await keysOf(encryption)).recovery.add(options),
  remove: async (passkey_id) => (await keysOf(encryption)).recovery.remove(passkey_id),
  use: async (passkey_id) => (await keysOf(encryption)).recovery.use(passkey_id),
});

/** `chat.encryption`. @param {Encryption} encryption @param {Places} places @returns {EncryptionAPI} */
export function encryptionAPI(encryption, places) {
  const engine = () => encryption.engine(), keys = () => keysOf(encryption);
  return {
    status: async () => await (await encryption.optionalEngine())?.status() ?? "unsupported",
    mode: async (place) => encryption.mode(await places.resolve(place)),
    diagnostics: () => Promise.resolve(encryption.diagnostics()),

    async conversation(place, { check = false } = {}) {
      const opened = await engine(), target = await places.resolve(place);
      const policy = await encryption.policy(target);
      // The user may have allowed plaintext here.
      const startsNew = policy.startsNew &&
        !(policy.needsConsent &&
          await encryption.mode(target, false).catch(encryption.log.failed("looking up a consent")) === "plain");
      return opened.describe(target, { ...policy, startsNew }, check);
    },
    acknowledge: async (place, ids) => (await engine()).description.acknowledge(await places.resolve(place), ids),
    async admit(place, user_ids) {
      const { activation, members } = await engine(), target = await places.resolve(place), users = [user_ids].flat();
      await activation.requireKeys(users);
      await members.intend(target, users);
      await members.update(target);
    },
    answerShareRequest: async (place, id, isAgreed) =>
      (await engine()).sharing.answer((await places.resolve(place)).id, id, isAgreed === true),
    inviteCode: (place, code) => inviteCode(encryption, place, code),

    recoveryCode: async () => (await keys()).recoveryCode(),
    restore: async (code) => (await keys()).restore(code),
    replaceKeys: async () => (await keys()).replaceKeys(),
    isRekeyingPending: async () => (await keys()).isRekeyingPending(),
    newSecret: async () => (await keys()).newSecret(),
    confirmSecret: async (begins) => (await keys()).confirmSecret(begins),
    requestKeys: async (show, options) => (await keys()).requestKeys(show, options),
    askForKeys: async (show, options) => (await keys()).requests.ask(show, options),
    keyRequests: async () => (await keys()).requests.list(),
    answerKeyRequest: async (device_id, code) => (await keys()).requests.answer(device_id, code),
    preference: async (name, own) => (await keys()).preference(name, own),
    safetyNumber: async (user_id) => (await keys()).safetyNumber(user_id),
    verify: async (user_id, number, isVerified) => (await keys()).verify(user_id, number, isVerified),

    devices: async () => (await engine()).ownDevices.listed(),
    newDevices: async () => (await engine()).ownDevices.unacknowledged(),
    acknowledgeDevices: async (device_ids) => (await engine()).ownDevices.apply({ type: "acknowledged", device_ids }),
  };
}

/** @typedef {{ self: Self, encryption: Encryption, places: Places }} GroupParts */

/** @param {Groups} groups @param {GroupParts} parts @returns {Groups["create"]} */
const creating =
  (groups, { self, encryption, places }) =>
  async (name, member_ids = [], { encrypted, request_id = randomID(), ...more } = {}) => {
    const target = { id: createdGroup(/** @type {Json} */ (more).sender_id ?? self.user_id, request_id) };
    const engine = encrypted ? await encryption.engine() : encrypted ?? await engineForNew(encryption);
    const { needsConsent } = await encryption.policy();
    const bots = member_ids.filter(isBotAccount);
    const isDefault = async () =>
      engine && needsConsent && await engine.status() === "ready" &&
      !(bots.length && (await engine.activation.abilities(bots, true)).unable.length);
    const isEncrypted = engine && (encrypted || await isDefault());
    if (isEncrypted) await engine.activation.requireKeys(needsConsent ? bots : member_ids);
    const history = historyAllowed(more.settings);
    // The server can hold the response back, and meanwhile welcome this device to a group of its own.
    if (isEncrypted) await engine.members.founded(target, member_ids, history, true);
    const group = await groups.create(name, member_ids, { ...more, request_id, encrypted });
    if (encrypted === false && needsConsent && !encryption.isEncrypted(target.id)) {
      await encryption.allowPlaintext(target);
    }
    if (!engine) return places.remember(group);
    if (isEncrypted) encryption.fix(target);
    else await engine.members.founded(target, member_ids, history);
    if (isEncrypted) {
      // The group exists, and its first message tries again.
      await engine.activation.encrypt(target, needsConsent)
        .catch((error) =>
          needsConsent && canRetry(error) ? encryption.log.failed("encrypting")(error) : Promise.reject(error)
        );
    }
    return places.remember({ ...group, group_id: target.id, conversation_id: target.id });
  };

/** Makes changes of members, links and the history setting take effect in the MLS group too. @type {(groups: Groups, parts: GroupParts) => Groups} */
export const encryptingGroups = (groups, { self, encryption, places }) => ({
  ...groups,
  create: creating(groups, { self, encryption, places }),
  change: async (place, changes) => {
    const request = () => groups.change(place, changes), chosen = /** @type {Json} */ (changes?.settings ?? {});
    const engine = (chosen.history || chosen.history_last) && await engineForGroup(encryption, place);
    if (!engine) return request();
    const isComplete = chosen.history && (chosen.history !== "last" || chosen.history_last);
    const settings = isComplete ? chosen : { ...(await groups.get(place)).settings, ...chosen };
    // Only the user's own words are signed.
    if (!chosen.history && settings.history !== "last") return request();
    return engine.settings.setHistory(groupOf(place), historyAllowed(settings), request);
  },
  add: async (place, user_ids) => {
    const target = groupOf(place),
      engine = await encryption.engineFor(target),
      request = () => groups.add(place, user_ids);
    if (engine) {
      await engine.activation.requireKeys(user_ids, (await encryption.policy()).needsConsent);
      return engine.members.admitWith(target, user_ids, request);
    }
    await (await engineForNew(encryption))?.members.amendFounders(target, user_ids, []);
    return request();
  },
  approve: async (place, user_id) => {
    const target = groupOf(place), request = () => groups.approve(place, user_id);
    const engine = await encryption.engineFor(target).catch(unlessWithoutMLS);
    return engine ? engine.members.admitWith(target, [user_id], request) : request();
  },
  remove: async (place, user_id) => {
    const target = groupOf(place), request = () => groups.remove(place, user_id);
    const engine = await encryption.engineFor(target).catch(unlessWithoutMLS);
    if (engine && user_id !== self.user_id) return engine.members.remove(target, user_id, request);
    await (await engineForNew(encryption))?.members.amendFounders(target, [], [user_id]);
    return request();
  },
  leave: async (place) => {
    const target = groupOf(place);
    await briefly(encryption.engineFor(target).then((engine) => engine?.members.leaving(target)));
    return groups.leave(place);
  },
  invite: async (place, options) => {
    const invite = await groups.invite(place, options);
    return { ...invite, code: await inviteCode(encryption, place, invite.code) };
  },
  invites: async (place) => {
    const { invites } = await groups.invites(place), target = groupOf(place);
    const engine = encryption.isEncrypted(target.id) ? await encryption.optionalEngine() : undefined;
    const ended = await engine?.invites.haveEnded(target, invites.map(({ code }) => code));
    return { invites: invites.map((invite, at) => ended?.[at] ? { ...invite, ended: true } : invite) };
  },
  revokeInvite: async (place, text) => {
    const code = bareCode(text), request = () => groups.revokeInvite(place, code);
    const engine = await engineForGroup(encryption, place);
    return engine ? engine.invites.revoke(groupOf(place), code, request) : request();
  },
  join: async (text) => {
    const [code, secret] = String(text).split(KEY_MARK), result = await groups.join(code), id = result.group_id;
    if (!id || !secret) return result;
    await encryption.engine().then((engine) => engine.members.joined({ id }, secret)).catch(
      encryption.log.failed("joining"),
    );
    return result;
  },
});

/** Ignores case, spacing and look-alike letters. @param {string} code */
const typed = (code) => code.toUpperCase().replace(/[^\dA-Z]/g, "").replace(/O/g, "0").replace(/[IL]/g, "1");

/**
 * Links hand the keys over, and revoking a device replaces the keys that it knew.
 * @type {(account: Account, parts: { encryption: Encryption, incoming: Incoming }) => Account}
 */
export const encryptingAccount = (account, { encryption, incoming }) => ({
  ...account,
  approve: async (text, { confirmation } = {}) => {
    const [code, key] = String(text).split(KEY_MARK), isForKeys = code === "keys";
    if (confirmation !== undefined) {
      const shown = isForKeys ? await (await encryption.engine()).keys.confirmationOf(key) : code;
      if (!typed(shown) || typed(confirmation) !== typed(shown)) {
        throw failure("wrong_confirmation", "this is not the code that the new device shows");
      }
    }
    // Anything longer than twice the server's codes may be a key or a recovery code.
    if (typed(code).length > 16) throw failure("not_found", "this is not the code that the new device shows");
    try {
      if (key) await (await encryption.engine()).keys.handOver(key);
    } catch (/** @type {Json} */ error) {
      // The new device can still sign in, and get the keys from elsewhere.
      if (isForKeys || canRetry(error)) throw error;
    }
    return isForKeys ? /** @type {Json} */ ({}) : account.approve(code);
  },
  revoke: async (device_id) => {
    const request = () => account.revoke(device_id);
    return (await encryption.engine().catch(unlessWithoutMLS))?.keys.revoke(device_id, request) ?? request();
  },
  export: async () => incoming.exported(await account.export()),
});
