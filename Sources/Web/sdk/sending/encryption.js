// Loads /martlet-mls.js, and collects the facts from which e2ee/core/mode.js decides how a conversation is written to.
// Without that file or WebCrypto this is a client without MLS, which still never sends plaintext to a conversation that
// it knows to be encrypted.

/** @import { Mode } from "../e2ee/core/mode.js" */
/** @import { Engine } from "../e2ee/engine.js" */
/** @import { Target } from "../e2ee/types.d.ts" */
/** @import { ConnectOptions, MessageRef } from "../martlet-types.d.ts" */
/** @import { EncryptedConversations } from "../storage/encrypted-conversations.js" */
/** @import { Places } from "./places.js" */
/** @import { Json, Request, Self } from "../types.d.ts" */

import { now } from "../basics/clock.js";
import { modeOf } from "../e2ee/core/mode.js";
import { segment } from "../basics/encoding.js";
import { canRetry, failure, isRejection } from "../basics/errors.js";
import { importBundle } from "../basics/hosting.js";
import { messageID } from "../basics/ids.js";
import { eraseKeyStore } from "../storage/key-store.js";
import { Log } from "../basics/log.js";
import { conform, uuid } from "../basics/schema.js";

const REOPEN_AFTER_MS_MAX = 600_000, CONSENT_RECHECK_MS = 60_000;
/** Separates a link's code from the key in its fragment, which the server must not see. */
export const KEY_MARK = "#key=";

/** For `catch`: only a client without MLS may leave a decision to the server. @param {Json} error */
export const unlessWithoutMLS = (error) => error.code === "encryption_unsupported" ? undefined : Promise.reject(error);

/** @type {Awaited<ReturnType<typeof importBundle>> | undefined} */
let bundle;

/** @param {Parameters<typeof importBundle>[0]} [isExpected] */
export async function loadBundle(isExpected) {
  if (!globalThis.crypto?.subtle) {
    throw failure("encryption_unsupported", "encryption needs HTTPS: this page has no WebCrypto");
  }
  return bundle ??= await importBundle(isExpected);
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
  log = new Log();

  /** @type {Engine | undefined} */
  #engine;
  /** Why there is no engine. @type {Json} */
  #problem;
  #parts;
  #device = "";
  /** The server's `encryption.default`; true while that is unknown. */
  #isDefault = true;
  #onWelcome = () => {};
  /** @type {Promise<void> | undefined} */
  #opening = new Promise((resolve) => this.#onWelcome = () => resolve(this.#open()));
  /** @type {{ ids: Set<string>, since: number } | undefined} */
  #found;
  #failedOpens = 0;
  #forgets = false;
  /** The conversations whose receipts wait for the engine. @type {Set<string>} */
  #unacknowledged = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #reopening;

  /** @param {EncryptionParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  // The engine

  /** Resolves when the device's keys are published, or cannot be. @param {string} device_id */
  async connected(device_id) {
    this.#found = undefined;
    const isFirst = !this.#device;
    this.#device = device_id;
    if (isFirst) this.#onWelcome();
    else if (!this.#engine) this.#opening ??= this.#open();
    await this.#opening;
    await this.#engine?.connected().then(() => this.#parts.encrypted.rememberKeys()).catch(
      this.log.failed("connecting"),
    );
    if (this.#parts.encrypted.wasDefault) this.#engine?.activation.recordDefault().catch(this.log.failed("recording"));
  }

  async #open() {
    const { self, options, request, encrypted, nodes, host } = this.#parts, choice = options.encryption;
    try {
      if (this.isClosed) throw failure("closed", "the client was closed");
      if (choice === false || !this.#device) throw failure("encryption_unsupported", "encryption is turned off");
      /** @param {string} url */
      const isExpected = (url) =>
        choice === "required" ||
        this.#followsServer && nodes.configured.some((node) => url.startsWith(node + "/martlet-mls.js"));
      const [loaded, about] = await Promise.allSettled([loadBundle(isExpected), request("GET", "/v1/server")]);
      const { encryption, limits } = /** @type {Json} */ (about.status === "fulfilled" && about.value || {});
      const isKnown = !!(encryption || limits);
      if (isKnown) this.#isDefault = !!encryption?.default;
      if (encryption?.default && (this.#followsServer || choice === "required")) encrypted.rememberDefault();
      if (loaded.status === "rejected" && (isKnown || choice !== "adaptive")) throw loaded.reason;
      if (about.status === "rejected" && !about.reason.status) throw about.reason;
      // A proxy may have sent an error or a page of its own, so retry instead of treating encryption as unsupported.
      if (!isKnown || loaded.status === "rejected") throw failure("unavailable", "the server's response was invalid");
      const engine = await loaded.value.EncryptionEngine.open({
        ...host,
        emit: (/** @type {Json} */ event) => {
          // Another device's consent ends with the secret.
          if (event.kind === "status") this.#found = undefined;
          if (event.status === "ready") encrypted.rememberKeys();
          host.emit(event);
        },
        user_id: self.user_id,
        device_id: this.#device,
        limits,
        wasReset: !!options.reset && !options.keep_keys,
        restoredAs: host.restoredAs?.(),
        replacesLostKeys: options.replace_lost_keys,
        recovery_code: options.recovery_code,
        searchIndex: options.search_index,
        request,
        since: encrypted.since,
        remember: encrypted.remember,
        log: this.log,
      });
      if (this.isClosed) await engine.close(this.#forgets);
      this.#engine = engine;
    } catch (error) {
      this.log.failed("loading")(this.#problem = error);
      // Until the device has published its keys, others take it for one without encryption.
      clearTimeout(this.#reopening);
      const pause = Math.min(500 * 2 ** this.#failedOpens++, REOPEN_AFTER_MS_MAX);
      if (this.#mayOpen) this.#reopening = setTimeout(() => this.#engine || this.connected(this.#device), pause);
    }
    this.#opening = undefined;
    if (!this.#mayOpen) { for (const id of this.#unacknowledged) host.acknowledge(id); }
  }

  get #mayOpen() {
    return !this.#engine && !this.isClosed && canRetry(this.#problem);
  }

  get #engineState() {
    const { code, is_broken } = this.#problem ?? {};
    const isMissing = code === "encryption_unsupported" && !is_broken;
    return this.#engine ? "open" : isMissing ? "missing" : "failing";
  }

  /** The engine, or an error that says why there is none. */
  async engine() {
    await this.#opening;
    // An engine that opens late has missed the connection.
    if (this.#mayOpen) {
      await (this.#opening ??= this.#open().then(() => void (this.#engine && this.connected(this.#device))));
    }
    if (!this.#engine) throw this.#problem;
    return this.#engine;
  }

  /** The engine; undefined if this client will never have one. */
  optionalEngine() {
    return this.engine().catch((error) => canRetry(error) ? Promise.reject(error) : undefined);
  }

  /** The engine, if any conversation is known to be encrypted. */
  async engineIfUsed() {
    return this.#parts.encrypted.isEmpty ? undefined : await this.optionalEngine();
  }

  /** The engine if the conversation is encrypted, for work that sends no content. @param {Target} target */
  async engineFor(target) {
    if (!this.isEncrypted(target.id)) await this.#opening;
    const activation = this.#plain.has(target.id) ? undefined : this.#engine?.activation;
    // The account may know better than the server.
    if (!this.isEncrypted(target.id) && this.#policy(target).needsConsent) await activation?.recall(target);
    if (!this.isEncrypted(target.id)) await activation?.isEncrypted(target);
    return this.isEncrypted(target.id) ? this.engine() : undefined;
  }

  // The mode

  /** Conversations that were found to be plain during this connection. Another tab can end a consent at any time. */
  get #plain() {
    const isStale = this.#policy({}).needsConsent && now() - Number(this.#found?.since) > CONSENT_RECHECK_MS;
    if (!this.#found || isStale) this.#found = { ids: new Set(), since: now() };
    return this.#found.ids;
  }

  get #followsServer() {
    return this.#parts.options.encryption === "default" || this.#parts.options.encryption === "adaptive";
  }

  /** What the application wants for a conversation, or for a new group. @param {{ peer?: string }} target */
  #policy({ peer }) {
    const { self, options: { encryption: choice }, encrypted } = this.#parts;
    const needsConsent = choice === "required" || choice === "adaptive" && encrypted.wasDefault;
    return {
      needsConsent,
      startsNew: needsConsent || this.#followsServer && (this.#isDefault || peer === self.user_id),
    };
  }

  /** @param {{ peer?: string }} target */
  async policy(target = {}) {
    await this.#opening;
    return this.#policy(target);
  }

  /** @param {Target} target @param {boolean} mayStart A first message may turn encryption on. @returns {Promise<Mode>} */
  async mode(target, mayStart = true) {
    const { id } = target, { self, encrypted } = this.#parts;
    if (!encrypted.has(id)) await this.#opening;
    if (encrypted.has(id) || this.#plain.has(id)) return encrypted.has(id) ? "encrypt" : "plain";
    const activation = this.#engine?.activation, engine = this.#engineState;
    const isChosen = this.#followsServer || this.#policy(target).needsConsent;
    const recalled = isChosen ? await activation?.recall(target) : undefined;
    if (recalled?.wasDefault && encrypted.rememberDefault()) this.#plain.clear();
    const isAllowed = !!recalled?.isAllowed || isChosen && await encrypted.isAllowed(self.user_id, id);
    let { needsConsent, startsNew } = this.#policy(target);
    startsNew &&= mayStart;
    if (engine === "failing") {
      const { is_broken } = this.#problem, view = await this.#readState(id);
      // An engine that cannot be loaded must not stop the chats that were plain all along.
      if (!needsConsent && is_broken) startsNew &&= view.new !== false;
    }
    const canStart = !!await activation?.canStart(target, { needsConsent, startsNew: startsNew && !isAllowed });
    const mode = modeOf({ needsConsent, startsNew, isAllowed, canStart, engine, isEncrypted: encrypted.has(id) });
    if (mode !== "ask" || !recalled || recalled.isComplete) return mode;
    throw failure("unavailable", "the account's consent could not be looked up; retry");
  }

  /** Learns without the engine whether a conversation is encrypted. Throws if the server cannot tell. @param {string} id */
  async #readState(id) {
    const view = await this.#parts.request("GET", `/v1/conversations/${segment(id)}/encryption`)
      .catch((error) => error.code === "not_member" ? { encrypted: false } : Promise.reject(error));
    if (typeof view?.encrypted !== "boolean") throw failure("unavailable", "the server's response was invalid");
    if (view.encrypted) this.#parts.encrypted.remember(id);
    return view;
  }

  /**
   * Like `engineForSend`. A client without MLS asks too, because the server stores a file before it refuses its message.
   * @param {Target} target
   * @param {boolean} [isRequired]
   */
  async engineForUpload(target, isRequired) {
    await this.#opening;
    if (!this.#engine && !this.isEncrypted(target.id)) await this.#readState(target.id);
    return this.engineForSend(target, isRequired);
  }

  /**
   * The engine with which to write, or undefined for plaintext. Throws if neither is possible.
   * @param {Target} target
   * @param {boolean} [isRequired] The caller allows no plaintext.
   * @param {boolean} [mayStart]
   * @returns {Promise<Engine | undefined>}
   */
  async engineForSend(target, isRequired, mayStart = true) {
    if (isRequired) this.#plain.delete(target.id);
    const plain = this.#plain, mode = await this.mode(target, mayStart);
    // The secret may have been replaced while the server held a response back.
    if (mode === "plain" && plain !== this.#plain) return this.engineForSend(target, isRequired, mayStart);
    if (mode === "ask") {
      throw failure("plaintext_not_allowed", "the conversation is not encrypted, and the user has not allowed that");
    }
    if (mode === "plain" && isRequired) {
      throw failure("not_encrypted", "the conversation is not encrypted; nothing was sent");
    }
    if (mode === "plain") return void (mayStart && this.#plain.add(target.id));
    const engine = await this.engine();
    if (this.isEncrypted(target.id)) return engine;
    if (mode === "wait") return this.engineForSend(target, isRequired, mayStart);
    try {
      await engine.activation.encrypt(target, this.#policy(target).needsConsent);
      return engine;
    } catch (/** @type {Json} */ error) {
      // Only those who may edit a group can encrypt it.
      if (target.peer || !isRejection(error) || error.code !== "forbidden") throw error;
      return this.engineForSend(target, isRequired, false);
    }
  }

  /** @param {Target} target */
  async allowPlaintext(target) {
    const { self, encrypted } = this.#parts;
    if (encrypted.has(target.id)) throw failure("encryption_required", "the conversation is encrypted for good");
    await encrypted.allow(self.user_id, target.id);
    await this.#opening;
    await this.#engine?.activation.recordConsent(target).catch(this.log.failed("recording consent"));
  }

  /** The user has asked for encryption, so nothing that the server says can make it plain. @param {Target} target */
  fix({ id }) {
    this.#parts.encrypted.remember(id);
  }

  /** Whether a message can be sent as it is, without waiting. @param {Target} target */
  isPlain(target) {
    if (this.isEncrypted(target.id)) return false;
    const facts = { ...this.#policy(target), isEncrypted: false, isAllowed: false, canStart: false };
    return this.#plain.has(target.id) ||
      !this.#opening && this.#engineState === "missing" && modeOf({ ...facts, engine: "missing" }) === "plain";
  }

  /** @param {string} id */
  isEncrypted(id) {
    return this.#parts.encrypted.has(id);
  }

  // Writing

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

  /**
   * Runs `encrypted` or `plain` for a message, and `encrypted` after all if the server demands it.
   * @param {MessageRef} message
   * @param {(engine: Engine, target: Target, id: string) => Json} encrypted
   * @param {() => Json} plain
   * @param {boolean} hasContent `plain` would show the server something that the user has written.
   * @returns {Promise<Json>}
   */
  async change(message, encrypted, plain, hasContent = true) {
    const { places, request } = this.#parts, message_id = messageID(message), { needsConsent } = await this.policy();
    const skipsCheck = hasContent ? this.#engineState === "missing" : !this.#engine;
    if (skipsCheck && this.#parts.encrypted.isEmpty && !needsConsent) return plain();
    // The server is asked only about a message that this device has not seen encrypted.
    const known = /** @type {Json} */ (message).conversation_id ??
      await (await this.engineIfUsed())?.reading.conversationOf(message_id);
    const conversation_id = known ??
      (await request("GET", `/v1/messages/${segment(message_id)}/conversation`)).conversation_id;
    if (!conform(uuid, String(conversation_id).toLowerCase())) throw failure("not_found", "there is no such message");
    const target = await places.resolve({ conversation_id });
    const engine = await (hasContent ? this.engineForSend(target, false, false) : this.engineFor(target));
    if (!engine && !known && hasContent && needsConsent) {
      throw failure(
        "plaintext_not_allowed",
        "only the server says that this message is plain; pass its conversation_id too",
      );
    }
    return engine ? encrypted(engine, target, message_id) : plain().catch(async (/** @type {Json} */ error) => {
      if (error.code !== "encryption_required" || !this.#engine) throw error;
      return encrypted(await this.engine(), target, message_id);
    });
  }

  /** Searches this device's index without a request. @param {Json} fields @returns {Promise<Json[]>} */
  async searchStored(fields) {
    const { self: { user_id }, encrypted, host: { storeName } } = this.#parts;
    if (this.#engine) return this.#engine.reading.searchStored(fields);
    return encrypted.isEmpty || this.isClosed ? [] : (await loadBundle()).searchStore({ storeName, user_id }, fields);
  }

  diagnostics() {
    const state = `engine=${this.#engineState} option=${this.#parts.options.encryption} default=${this.#isDefault}`;
    return [state, ...this.#engine?.diagnostics() ?? [], this.log.text].join("\n");
  }

  /** Frames arrive before the engine is open. @param {Json} frame */
  async observe(frame) {
    await this.#opening;
    this.#engine?.observe(frame);
  }

  /** Resolves to whether the engine has stored all changes that it was given. */
  async stored() {
    return !this.#engine || await this.#engine.reading.stored();
  }

  /** The last seq that may be acknowledged. @param {string} id @returns {number} */
  limit(id) {
    if (this.#engine) return this.#engine.sharing.gaps.limit(id);
    if (!this.isEncrypted(id) || !this.#opening && !this.#mayOpen) return Infinity;
    this.#unacknowledged.add(id);
    return 0;
  }

  /** @param {boolean} forgets Also deletes this device's keys. */
  async close(forgets) {
    this.isClosed = true;
    clearTimeout(this.#reopening);
    if (!this.#device) this.#onWelcome();
    this.#forgets ||= forgets;
    await this.#engine?.close(forgets).catch(console.error);
    const { self, host: { storeName } } = this.#parts;
    // The engine opens only with a connection.
    if (forgets && storeName) await eraseKeyStore(storeName, self.user_id);
  }
}
