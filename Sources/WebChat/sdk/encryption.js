// Decides which conversations are encrypted, and loads /martlet-mls.js to handle them. Without that file or WebCrypto
// this is a client without MLS, which still never sends plaintext to a conversation that it knows to be encrypted.

/** @import { Engine } from "../e2ee/engine.js" */
/** @import { ConnectOptions, Encryption as EncryptionAPI, MessageRef, Place } from "../martlet-types.d.ts" */
/** @import { Places } from "./places.js" */
/** @import { Json, Request, Self, Store } from "./types.d.ts" */

import { backoff, sleep } from "./clock.js";
import { segment } from "./encoding.js";
import { failure, isTransient, MartletError } from "./errors.js";
import { messageID } from "./ids.js";

const KEY_PREFIX = "encrypted ";
/** Separates a link's code from the key in its fragment, which the server must not see. */
export const KEY_MARK = "#key=";

/** @param {Json} error */
export const canRetry = ({ code }) => isTransient(code) || code === "storage_failed" || code === "token_unavailable";

let failedLoads = 0;

/** @returns {Promise<typeof import("../e2ee/martlet-mls.js")>} */
export async function loadBundle() {
  const missing = failure("encryption_unsupported", "encryption needs martlet-mls.js beside martlet.js");
  if (!globalThis.crypto?.subtle) throw failure(missing.code, "encryption needs HTTPS: this page has no WebCrypto");
  let url;
  try {
    // Browsers remember a failed import.
    url = new URL("martlet-mls.js" + (failedLoads ? "?" + failedLoads : ""), import.meta.url);
    // Deno would ask for permission.
    const permissions = url.protocol === "file:" && /** @type {Json} */ (globalThis).Deno?.permissions;
    if (permissions && permissions.querySync({ name: "read", path: url }).state !== "granted") throw missing;
    return await import(url.href);
  } catch {
    if (!url?.protocol.startsWith("http") || !globalThis.document) throw missing;
    failedLoads++;
    const response = await fetch(url).catch(() => {});
    const isThere = !response || response.status >= 429 ||
      response.ok && /script/.test(response.headers.get("content-type") ?? "");
    throw isThere ? failure("unavailable", "martlet-mls.js could not be loaded") : missing;
  }
}

/**
 * @typedef {object} EncryptionParts
 * @property {Self} self
 * @property {ConnectOptions} options
 * @property {Request} request
 * @property {Store} store
 * @property {Places} places
 * @property {Json} host Further fields for the engine.
 */

export class Encryption {
  /** @type {Engine | undefined} */
  #engine;
  /** Why there is no engine. @type {Json} */
  #problem;
  #parts;
  #device = "";
  #isClosed = false;
  #encryptsNew = false;
  #onWelcome = () => {};
  /** @type {Promise<void> | undefined} */
  #opening = new Promise((resolve) => this.#onWelcome = () => resolve(this.#open()));
  /** For each encrypted conversation, the seq after which it has no plaintext. @type {Map<string, number>} */
  #since = new Map();
  /** Conversations that were found to be plain during this connection. @type {Set<string>} */
  #plain = new Set();
  /** Frames that are being decrypted, by conversation. @type {Map<string, Promise<void>>} */
  #queues = new Map();

  /** @param {EncryptionParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  async restore() {
    for (const { id, since } of await this.#parts.store.all(KEY_PREFIX)) this.#since.set(id, since);
  }

  /** Clients remember for good that a conversation is encrypted. @param {string} id @param {number} since */
  #remember = (id, since) => {
    if (!(since < (this.#since.get(id) ?? Infinity))) return;
    this.#since.set(id, since);
    this.#parts.store.set(KEY_PREFIX + id, { id, since });
  };

  /** Resolves when the device's keys are published, or cannot be. @param {string} device_id */
  async connected(device_id) {
    this.#plain.clear();
    const isFirst = !this.#device;
    this.#device = device_id;
    if (isFirst) this.#onWelcome();
    else if (!this.#engine) this.#opening ??= this.#open();
    await this.#opening;
    await this.#engine?.connected().catch(() => {});
  }

  async #open(isForced = false) {
    const { self, options, request, host } = this.#parts;
    try {
      if (this.#isClosed) throw failure("closed", "the client was closed");
      if (options.encryption === false || !this.#device) {
        throw failure("encryption_unsupported", "encryption is turned off");
      }
      const [bundle, about] = await Promise.allSettled([loadBundle(), request("GET", "/v1/server")]);
      const { encryption, limits } = about.status === "fulfilled" ? about.value : /** @type {Json} */ ({});
      this.#encryptsNew = options.encryption === "default" && (!!encryption?.default || about.status === "rejected");
      if (bundle.status === "rejected") throw bundle.reason;
      if (about.status === "rejected") throw about.reason;
      // Publishing keys would end the window in which an upgrade can be rolled back.
      if (!encryption && !isForced) throw failure("encryption_not_ready", "the cluster's upgrade is not complete");
      const engine = await bundle.value.Engine.open({
        ...host,
        user_id: self.user_id,
        device_id: this.#device,
        limits,
        encryptsNew: this.#encryptsNew,
        wasReset: !!options.reset,
        request,
        since: (/** @type {string} */ id) => this.#since.get(id),
        remember: this.#remember,
        MartletError,
      });
      if (this.#isClosed) await engine.close(false);
      this.#engine = engine;
    } catch (error) {
      this.#problem = error;
    }
    this.#opening = undefined;
  }

  /** The engine, or an error that says why there is none. */
  async engine(isForced = false) {
    await this.#opening;
    const mayWork = !this.#engine && (canRetry(this.#problem) || this.#problem.code === "encryption_not_ready");
    if (mayWork) await (this.#opening ??= this.#open(isForced));
    if (!this.#engine) throw this.#problem;
    return this.#engine;
  }

  /**
   * The engine if the conversation is encrypted, otherwise undefined.
   * @param {{ id: string, peer?: string }} target
   * @param {boolean} isSending A new conversation may be encrypted by default now.
   */
  async engineFor(target, isSending = false) {
    const { id } = target;
    if (!this.#since.has(id)) {
      await this.#opening;
      if (this.#plain.has(id) || !this.#engine && !(this.#encryptsNew && isSending && canRetry(this.#problem))) return;
      if (!await (await this.engine()).activation.decide(target, isSending)) {
        return void (isSending && this.#plain.add(id));
      }
    }
    return this.engine();
  }

  /** Like `engineFor`, for a message or its files. @param {{ id: string, peer?: string }} target @param {boolean} [isRequired] */
  async engineForSend(target, isRequired) {
    if (isRequired) this.#plain.delete(target.id);
    const engine = await this.engineFor(target, true);
    if (!engine && isRequired) throw failure("not_encrypted", "the conversation is not encrypted; nothing was sent");
    return engine;
  }

  /** Whether a message can be sent as it is, without waiting. @param {string} id */
  isPlain(id) {
    return !this.#since.has(id) && (this.#plain.has(id) || !this.#opening && !this.#engine && !this.#encryptsNew);
  }

  /** The fields to send instead of an outbox item's; undefined in a plain conversation. @param {Json} item */
  async seal(item) {
    const target = this.#parts.places.target(item), engine = await this.engineForSend(target, item.require_encryption);
    if (!engine) return undefined;
    item.encrypted = true;
    const sealed = await engine.sending.sealMessage(target, item);
    // It can come from the conversation's timer.
    if (sealed.expires_in_ms) item.expires_in_ms = sealed.expires_in_ms;
    return sealed;
  }

  /** Returns true if the server's response means that the message must be encrypted again. @param {Json} item @param {Json} response */
  settled(item, response) {
    const { id } = this.#parts.places.target(item), { code } = response;
    if (item.encrypted && response.type === "sent") this.#engine?.sending.sent(response);
    if (code === "encryption_required") this.#remember(id, Number.MAX_SAFE_INTEGER);
    else if (!item.encrypted || code !== "stale_epoch" && code !== "stale_devices") return false;
    this.#engine?.sending.outdated(id);
    return !!this.#engine;
  }

  /** Runs `encrypted` or `plain` for a message, and `encrypted` after all if the server demands it. @type {(message: MessageRef, encrypted: (engine: Engine, target: Json, id: string) => Json, plain: () => Json) => Promise<Json>} */
  async change(message, encrypted, plain) {
    const { places, request } = this.#parts, message_id = messageID(message);
    await this.#opening;
    if (!this.#engine && !this.#since.size) return plain();
    const place = /** @type {Json} */ (message).conversation_id ??
      (await request("GET", `/v1/messages/${segment(message_id)}/conversation`)).conversation_id;
    const target = await places.resolve(place), engine = await this.engineFor(target);
    return engine ? encrypted(engine, target, message_id) : plain().catch(async (/** @type {Json} */ error) => {
      if (error.code !== "encryption_required" || !this.#engine) throw error;
      return encrypted(await this.engine(), target, message_id);
    });
  }

  /** Whether a frame or message belongs to an encrypted conversation. @param {Json} message */
  #notes({ conversation_id: id, seq, message_type, event }) {
    if (message_type === "encrypted" || event === "encrypted") this.#remember(id, seq);
    return this.#since.has(id);
  }

  /** Without an engine, nothing after the start of encryption can be trusted. Returns false for an update to drop. @param {Json} message */
  #withhold(message) {
    if (message.type === "update") return !["edited", "reaction"].includes(message.change);
    const isCovered = message.seq >= Number(this.#since.get(message.conversation_id));
    if (isCovered && message.message_type && message.message_type !== "system" && !message.deleted) {
      Object.assign(message, {
        message_type: "encrypted",
        unreadable: "unsupported",
        content: undefined,
        media: undefined,
        reactions: [],
      });
    }
    return true;
  }

  /** Decrypts a frame and passes it on, in order within its conversation. @param {Json} frame @param {(frame: Json) => void} deliver */
  receive(frame, deliver) {
    const id = frame.conversation_id, earlier = this.#queues.get(id);
    if (frame.type === "update" && /^{"generation":/.test(frame.emoji)) this.#remember(id, Number.MAX_SAFE_INTEGER);
    const isEncrypted = ["message", "update", "group", "gone", "restored", "conversation"].includes(frame.type) &&
      this.#notes(frame);
    if (!earlier && !isEncrypted) return deliver(frame);
    const done = Promise.resolve(earlier).then(async () => {
      const opened = isEncrypted ? await this.#openFrame(frame) : frame;
      if (this.#queues.get(id) === done) this.#queues.delete(id);
      if (opened && !this.#isClosed) deliver(opened);
    });
    this.#queues.set(id, done);
  }

  /** Waits out failures of the network and of storage, because the message would otherwise be lost. @param {Json} frame */
  async #openFrame(frame) {
    for (let attempts = 0; !this.#isClosed; attempts++) {
      try {
        const copy = structuredClone(frame);
        return await (await this.engine()).reading.receive(copy) && copy;
      } catch (error) {
        if (!canRetry(error)) return this.#withhold(frame) && frame;
        await sleep(backoff(attempts));
      }
    }
  }

  /** The engine; undefined if this client will never have one. */
  #optional() {
    return this.engine().catch((error) => canRetry(error) ? Promise.reject(error) : undefined);
  }

  /** The engine, if any conversation is known to be encrypted. */
  async engineIfUsed() {
    return this.#since.size ? await this.#optional() : undefined;
  }

  /** Decrypts a page of history in place. @param {string} id @param {Json[]} messages */
  async openHistory(id, messages) {
    for (const message of messages) {
      const isStart = message.message_type === "system" && message.content?.startsWith('{"event":"encrypted"');
      this.#notes(isStart ? { ...message, event: "encrypted" } : message);
    }
    if (!this.#since.has(id)) return;
    const engine = await this.#optional();
    if (engine) await engine.reading.openMessages(id, messages);
    else messages.forEach((message) => this.#withhold(message));
  }

  /** Completes rows of the conversation list in place. @param {Json[]} rows */
  async openRows(rows) {
    await Promise.all(rows.map(async (row) => {
      if (row.encrypted) this.#remember(row.conversation_id, row.last_seq + 1);
      if (!this.#since.has(row.conversation_id)) return;
      row.encrypted = true;
      if (!row.last_message_preview) return;
      row.last_message_preview = await this.engine().then((engine) => engine.reading.preview(row)).catch(() =>
        "[encrypted]"
      );
    }));
  }

  /** @param {boolean} forgets Also deletes this device's keys. */
  async close(forgets) {
    this.#isClosed = true;
    if (!this.#device) this.#onWelcome();
    await this.#engine?.close(forgets).catch(console.error);
  }

  /** `chat.encryption`. @returns {EncryptionAPI} */
  api() {
    const { places } = this.#parts;
    const keys = async () => {
      const engine = await this.engine();
      await engine.ready();
      return engine.keys;
    };
    return {
      status: () =>
        this.engine().then(
          (engine) => engine.status(),
          (error) => canRetry(error) ? Promise.reject(error) : "unsupported",
        ),
      conversation: async (place, { check = false } = {}) =>
        (await this.engine()).activation.describe(await places.resolve(place), check),
      admit: async (place, user_ids) => {
        const engine = await this.engine(), target = await places.resolve(place);
        await engine.members.intendToAdmit(target, [user_ids].flat());
        await engine.members.update(target);
      },
      inviteCode: (place, code) => this.#inviteCode(place, code),
      recoveryCode: async () => (await keys()).recoveryCode(),
      restore: async (code) => (await keys()).restore(code),
      replaceKeys: async () => (await keys()).replaceKeys(),
      requestKeys: async (show, options) => (await keys()).requestKeys(show, options),
      safetyNumber: async (user_id) => (await keys()).safetyNumber(user_id),
      verify: async (user_id, number, isVerified) => (await keys()).verify(user_id, number, isVerified),
    };
  }

  /** A group that is still new may be encrypted later. @param {Place} place @param {string} code */
  async #inviteCode(place, code) {
    const target = this.#group(place), engine = await this.engineFor(target).catch(() => {});
    const secret = await (engine ?? (this.#encryptsNew ? this.#engine : undefined))?.members.inviteSecret(target, code)
      .catch(
        (error) => {
          if (canRetry(error)) throw error;
        },
      );
    return secret ? code + KEY_MARK + secret : code;
  }

  /** @param {Place} place */
  #group(place) {
    return { id: this.#parts.places.recipient(place).recipient_id };
  }

  /** Makes changes of members take effect in the MLS group too. @type {(groups: import("../martlet-types.d.ts").Groups) => import("../martlet-types.d.ts").Groups} */
  groups(groups) {
    /** If the commit fails, the next message makes it. @type {(place: Place, change: () => Json, added?: string[]) => Promise<Json>} */
    const commit = async (place, change, added) => {
      const target = this.#group(place),
        engine = await this.engineFor(target).catch((error) => added && Promise.reject(error));
      if (added) await engine?.members.intendToAdmit(target, added);
      const result = await change();
      await engine?.members.update(target).catch(() => {});
      return result;
    };
    return {
      ...groups,
      create: async (...details) => this.#parts.places.remember(await groups.create(...details)),
      add: (place, user_ids) => commit(place, () => groups.add(place, user_ids), user_ids),
      remove: (place, user_id) => commit(place, () => groups.remove(place, user_id)),
      invite: async (place, options) => {
        const invite = await groups.invite(place, options);
        return { ...invite, code: await this.#inviteCode(place, invite.code) };
      },
      join: async (text) => {
        const [code, secret] = String(text).split(KEY_MARK), result = await groups.join(code);
        const id = result.group_id ?? result.conversation_id;
        if (id && secret) await this.engine().then((engine) => engine.members.joined({ id }, secret)).catch(() => {});
        return result;
      },
    };
  }

  /** Links hand the keys over, and a revoked device leaves every group. @type {(account: import("../martlet-types.d.ts").Account) => import("../martlet-types.d.ts").Account} */
  account(account) {
    return {
      ...account,
      approve: async (text) => {
        const [code, key] = String(text).split(KEY_MARK), isForKeys = code === "keys";
        try {
          if (key) await (await this.engine()).keys.handOver(key);
        } catch (error) {
          // The new device can still sign in, and get the keys from elsewhere.
          if (isForKeys || canRetry(error)) throw error;
        }
        return isForKeys ? {} : account.approve(code);
      },
      revoke: async (device_id) => {
        const result = await account.revoke(device_id);
        await this.#engine?.revoked().catch(() => {});
        return result;
      },
      export: async () => {
        const text = await account.export();
        return text.includes('"message_type":"encrypted"') &&
            await (await this.#optional())?.reading.openExport(text) || text;
      },
    };
  }
}
