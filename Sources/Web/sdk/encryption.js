// Decides which conversations are encrypted, and loads /martlet-mls.js to handle them. Without that file or WebCrypto
// this is a client without MLS, which still never sends plaintext to a conversation that it knows to be encrypted.

/** @import { Engine } from "./e2ee/engine.js" */
/** @import { ConnectOptions, MessageRef } from "./martlet-types.d.ts" */
/** @import { EncryptedConversations } from "./encrypted-conversations.js" */
/** @import { Places } from "./places.js" */
/** @import { Json, Request, Self } from "./types.d.ts" */

import { segment } from "./encoding.js";
import { failure, isTransient, MartletError } from "./errors.js";
import { messageID } from "./ids.js";
import { requireBundle } from "./on-demand.js";
import { conform, uuid } from "./schema.js";

const REOPEN_AFTER_MS_MAX = 600_000;
/** Separates a link's code from the key in its fragment, which the server must not see. */
export const KEY_MARK = "#key=";

/** @param {Json} error */
export const canRetry = ({ code }) => isTransient(code) || code === "storage_failed" || code === "token_unavailable";

/** @param {string[]} [nodes] */
export async function loadBundle(nodes) {
  if (!globalThis.crypto?.subtle) {
    throw failure("encryption_unsupported", "encryption needs HTTPS: this page has no WebCrypto");
  }
  return await requireBundle(nodes);
}

/**
 * @typedef {object} EncryptionParts
 * @property {Self} self
 * @property {ConnectOptions} options
 * @property {Request} request
 * @property {EncryptedConversations} encrypted
 * @property {Places} places
 * @property {{ configured: string[] }} nodes
 * @property {Json} host Further fields for the engine.
 */

export class Encryption {
  isClosed = false;

  /** @type {Engine | undefined} */
  #engine;
  /** Why there is no engine. @type {Json} */
  #problem;
  #parts;
  #device = "";
  #encryptsNew = false;
  #onWelcome = () => {};
  /** @type {Promise<void> | undefined} */
  #opening = new Promise((resolve) => this.#onWelcome = () => resolve(this.#open()));
  /** Conversations that were found to be plain during this connection. @type {Set<string>} */
  #plain = new Set();
  #failedOpens = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #reopening;

  /** @param {EncryptionParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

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
    const { self, options, request, encrypted, nodes, host } = this.#parts;
    try {
      if (this.isClosed) throw failure("closed", "the client was closed");
      if (options.encryption === false || !this.#device) {
        throw failure("encryption_unsupported", "encryption is turned off");
      }
      const isDefault = options.encryption === "default", loading = loadBundle(isDefault ? nodes.configured : []);
      const [bundle, about] = await Promise.allSettled([loading, request("GET", "/v1/server")]);
      const { encryption, limits } = about.status === "fulfilled" ? about.value : /** @type {Json} */ ({});
      this.#encryptsNew = isDefault && (encryption ? !!encryption.default : !limits);
      if (bundle.status === "rejected") throw bundle.reason;
      if (about.status === "rejected" && !about.reason.status) throw about.reason;
      // A proxy may have sent an error or a page of its own, so retry instead of treating encryption as unsupported.
      if (!encryption && !limits) throw failure("unavailable", "the server's response was invalid");
      // Publishing keys would end the window in which an upgrade can be rolled back.
      if (!encryption && !isForced) throw failure("encryption_not_ready", "the cluster's upgrade is not complete");
      const { CheckingEngine } = bundle.value;
      if (!CheckingEngine) {
        throw failure("encryption_unsupported", "martlet-mls.js is older than martlet.js; update it");
      }
      const engine = await CheckingEngine.open({
        ...host,
        user_id: self.user_id,
        device_id: this.#device,
        limits,
        encryptsNew: this.#encryptsNew,
        encryptsNotes: isDefault,
        wasReset: !!options.reset && !options.keep_keys,
        recovery_code: options.recovery_code,
        searchIndex: options.search_index,
        request,
        since: encrypted.since,
        remember: encrypted.remember,
        MartletError,
      });
      if (this.isClosed) await engine.close(false);
      this.#engine = engine;
    } catch (error) {
      this.#problem = error;
      // Until the device has published its keys, others take it for one without encryption.
      clearTimeout(this.#reopening);
      const pause = Math.min(500 * 2 ** this.#failedOpens++, REOPEN_AFTER_MS_MAX);
      if (this.#mayOpen) this.#reopening = setTimeout(() => this.#engine || this.connected(this.#device), pause);
    }
    this.#opening = undefined;
  }

  get #mayOpen() {
    return !this.#engine && !this.isClosed &&
      (canRetry(this.#problem) || this.#problem.code === "encryption_not_ready");
  }

  /** The engine, or an error that says why there is none. */
  async engine(isForced = false) {
    await this.#opening;
    if (this.#mayOpen) await (this.#opening ??= this.#open(isForced));
    if (!this.#engine) throw this.#problem;
    return this.#engine;
  }

  /** Whether a first message would turn encryption on. @param {{ peer?: string }} target */
  #mayStart({ peer }) {
    const { self, options } = this.#parts;
    return this.#encryptsNew || options.encryption === "default" && peer === self.user_id;
  }

  /**
   * The engine if the conversation is encrypted, otherwise undefined.
   * @param {{ id: string, peer?: string }} target
   * @param {boolean} isSending A new conversation may be encrypted by default now.
   */
  async engineFor(target, isSending = false) {
    const { id } = target, { encrypted } = this.#parts;
    if (!encrypted.has(id)) await this.#opening;
    if (!encrypted.has(id)) {
      if (this.#plain.has(id) || !this.#engine && !(isSending && this.#mayStart(target) && canRetry(this.#problem))) {
        return;
      }
      if (!await (await this.engine()).activation.decide(target, isSending) && !encrypted.has(id)) {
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

  /** Whether a message can be sent as it is, without waiting. @param {{ id: string, peer?: string }} target */
  isPlain(target) {
    return !this.isEncrypted(target.id) &&
      (this.#plain.has(target.id) || !this.#opening && !this.#engine && !this.#mayStart(target));
  }

  /** @param {string} id */
  isEncrypted(id) {
    return this.#parts.encrypted.has(id);
  }

  /** The fields to send instead of an outbox item's; undefined in a plain conversation. @param {Json} item */
  async seal(item) {
    const target = this.#parts.places.target(item);
    if (item.encrypted) this.#parts.encrypted.remember(target.id);
    const engine = await this.engineForSend(target, item.require_encryption);
    if (!engine) return undefined;
    item.encrypted = true;
    const sealed = await engine.sending.sealMessage(target, item);
    // It can come from the conversation's timer.
    if (sealed.expires_in_ms) item.expires_in_ms = sealed.expires_in_ms;
    return sealed;
  }

  /** Whether the server's `sent` for an encrypted message can be true. @param {Json} item @param {Json} sent */
  async confirms(item, sent) {
    return await this.#engine?.sending.sent(this.#parts.places.target(item).id, item, sent) ?? true;
  }

  /** Returns true if the server's response means that the message must be encrypted again. @param {Json} item @param {Json} response */
  settled(item, response) {
    const { id } = this.#parts.places.target(item), { code } = response;
    if (code === "encryption_required") this.#parts.encrypted.remember(id);
    else if (!item.encrypted || code !== "stale_epoch" && code !== "stale_devices") return false;
    this.#engine?.sending.outdated(id);
    return !!this.#engine;
  }

  /** Runs `encrypted` or `plain` for a message, and `encrypted` after all if the server demands it. @type {(message: MessageRef, encrypted: (engine: Engine, target: Json, id: string) => Json, plain: () => Json) => Promise<Json>} */
  async change(message, encrypted, plain) {
    const { places, request } = this.#parts, message_id = messageID(message);
    await this.#opening;
    if (!this.#engine && this.#parts.encrypted.isEmpty) return plain();
    // The server is asked only about a message that this device has not seen encrypted.
    const conversation_id = /** @type {Json} */ (message).conversation_id ??
      await (await this.engineIfUsed())?.reading.conversationOf(message_id) ??
      (await request("GET", `/v1/messages/${segment(message_id)}/conversation`)).conversation_id;
    if (!conform(uuid, String(conversation_id).toLowerCase())) throw failure("not_found", "there is no such message");
    const target = await places.resolve({ conversation_id }), engine = await this.engineFor(target);
    return engine ? encrypted(engine, target, message_id) : plain().catch(async (/** @type {Json} */ error) => {
      if (error.code !== "encryption_required" || !this.#engine) throw error;
      return encrypted(await this.engine(), target, message_id);
    });
  }

  /** The engine; undefined if this client will never have one. */
  optionalEngine() {
    return this.engine().catch((error) => canRetry(error) ? Promise.reject(error) : undefined);
  }

  /** The engine, if any conversation is known to be encrypted. */
  async engineIfUsed() {
    return this.#parts.encrypted.isEmpty ? undefined : await this.optionalEngine();
  }

  /** The engine, if this client encrypts new conversations. */
  async engineForNew() {
    await this.#opening;
    return this.#encryptsNew ? await this.optionalEngine() : undefined;
  }

  /** Frames arrive before the engine is open. @param {Json} frame */
  async observe(frame) {
    await this.#opening;
    this.#engine?.observe(frame);
  }

  /** The last seq that may be acknowledged. @param {string} id @returns {number} */
  limit(id) {
    return this.#engine?.sharing.gaps.limit(id) ?? Infinity;
  }

  /** @param {boolean} forgets Also deletes this device's keys. */
  async close(forgets) {
    this.isClosed = true;
    clearTimeout(this.#reopening);
    if (!this.#device) this.#onWelcome();
    await this.#engine?.close(forgets).catch(console.error);
  }
}
