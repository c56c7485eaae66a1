// What martlet.js calls to encrypt conversations: it assembles the parts, and starts and stops them.
// sdk/encryption.js decides when.

import { isSupported } from "../mls/crypto.js";
import { Activation } from "./activation.js";
import { Contacts } from "./contacts.js";
import { Conversations } from "./conversations.js";
import { failure, useErrorClass } from "./errors.js";
import { Files } from "./files.js";
import { Identity } from "./identity.js";
import { Keyring } from "./keyring.js";
import { Keys } from "./keys.js";
import { Members } from "./members.js";
import { Reading } from "./reading.js";
import { Sending } from "./sending.js";
import { Vault } from "./vault.js";

/** @import { Host } from "./types.d.ts" */

const PURGE_MS = 60_000;

export class Engine {
  #parts;
  #conversations;
  #purging;
  /** @type {Promise<void> | undefined} */
  #setUp;

  /** @param {Host} host @param {Vault} vault */
  constructor(host, vault) {
    const identity = new Identity(host, vault), keyring = new Keyring(host, vault, identity);
    const parts = this.#parts = { host, vault, identity, keyring, contacts: new Contacts(host, vault) };
    const conversations = this.#conversations = new Conversations(parts, () => this.ready());
    this.files = new Files(host, vault);
    this.keys = new Keys(parts, () => conversations.joinAll());
    this.activation = new Activation(parts, conversations);
    this.members = new Members(parts, conversations, this.activation);
    this.reading = new Reading(parts, conversations, this.activation, this.files);
    this.sending = new Sending(parts, conversations, this.files, this.reading);
    this.#purging = setInterval(() => keyring.purge().catch(() => {}), PURGE_MS);
  }

  /** Uses only local storage. @param {Host} host */
  static async open(host) {
    useErrorClass(host.MartletError);
    if (!await isSupported()) {
      throw failure(
        "encryption_unsupported",
        "encryption needs HTTPS, and a browser whose WebCrypto has X25519 and Ed25519",
      );
    }
    const engine = new Engine(host, await Vault.open(host));
    try {
      await engine.#parts.identity.load();
    } catch (error) {
      await engine.close(false);
      throw error;
    }
    engine.#parts.keyring.purge().catch(() => {});
    return engine;
  }

  /** Resolves when the server has this device's keys. A failed attempt is repeated by the next call. @returns {Promise<void>} */
  ready() {
    return this.#setUp ??= this.keys.setUp().then(() => this.#parts.keyring.scheduleArchive(), (error) => {
      this.#setUp = undefined;
      throw error;
    });
  }

  /** Anything may have happened while there was no connection, even a restore from a backup. */
  connected() {
    this.#conversations.reset();
    this.reading.forget();
    const earlier = this.#setUp;
    this.#setUp = undefined;
    return Promise.allSettled([earlier]).then(() => this.ready());
  }

  async status() {
    await this.#parts.identity.load();
    await this.ready();
    return this.#parts.identity.proof ? "ready" : "locked";
  }

  /** Removes revoked devices from every group. */
  revoked() {
    return this.#conversations.joinAll(true);
  }

  /** Archives what the user's other devices may still need. */
  leave() {
    return this.#conversations.joinAll(false);
  }

  /** @param {boolean} forgets Also deletes the keys. */
  async close(forgets) {
    clearInterval(this.#purging);
    for (const part of [this.#parts.keyring, this.reading, this.files]) part.close();
    await this.#parts.vault.close(forgets);
  }
}
