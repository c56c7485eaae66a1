// Takes everything that the server says about messages to the trust boundary. The engine collects the evidence for it;
// without an engine, nothing in an encrypted conversation is readable.

/** @import { EncryptedConversations } from "../storage/encrypted-conversations.js" */
/** @import { Encryption } from "../sending/encryption.js" */
/** @import { Json, Self } from "../types.d.ts" */

import { isEnvelope, judgeBareRow, judgeBareUpdate, judgeUnopened } from "./boundary.js";
import { checkMessages, checkRow } from "./claims.js";
import { backoff, sleep } from "../basics/clock.js";
import { canRetry } from "../basics/errors.js";

const ORDERED_FRAMES = ["message", "update", "annotation", "group", "gone", "restored", "conversation"];

/** Frames come in order, so plaintext after the start of encryption is a repetition or a forgery. @param {Json} frame @param {Set<string>} pastPlaintext */
function isLate({ type, conversation_id: id, event, encrypted, before_encryption }, pastPlaintext) {
  if (type === "restored") pastPlaintext.delete(id);
  if (event === "encrypted" || type === "message" && encrypted) pastPlaintext.add(id);
  return before_encryption && pastPlaintext.has(id);
}

export class Incoming {
  /** Whether a frame could not be opened that a later run may be able to open. */
  hasFailed = false;

  #self;
  #encrypted;
  #encryption;
  /** Frames that are being decrypted, by conversation. @type {Map<string, [done: Promise<void>, waiting: Json[]]>} */
  #queues = new Map();
  /** The conversations whose frames have passed the start of encryption. @type {Set<string>} */
  #pastPlaintext = new Set();
  /** The calls that go before a backlog of frames. @type {Set<Promise<unknown>>} */
  #urgent = new Set();

  /** @param {Self} self @param {EncryptedConversations} encrypted @param {Encryption} encryption */
  constructor(self, encrypted, encryption) {
    this.#self = self;
    this.#encrypted = encrypted;
    this.#encryption = encryption;
  }

  /** Passes a checked frame on, in order within its conversation. @param {Json} frame @param {(frame: Json) => void} deliver */
  frame(frame, deliver) {
    const id = frame.conversation_id, pastPlaintext = this.#pastPlaintext;
    const [earlier, waiting = []] = this.#queues.get(id) ?? [];
    if (frame.type === "update" && isEnvelope(frame.emoji)) this.#encrypted.remember(id);
    const isEncrypted = ORDERED_FRAMES.includes(frame.type) && this.#encrypted.learn(frame);
    if (!earlier && !isEncrypted) return deliver(frame);
    waiting.push(frame);
    const done = Promise.resolve(earlier).then(async () => {
      waiting.shift();
      const opened = isEncrypted ? await this.#open(frame, waiting) : frame;
      if (!waiting.length) this.#queues.delete(id);
      if (opened && !this.#encryption.isClosed && !isLate(opened, pastPlaintext)) deliver(opened);
    });
    this.#queues.set(id, [done, waiting]);
  }

  /** For a method whose result the user waits to see. @type {<A extends unknown[], T>(method: (...values: A) => Promise<T>) => (...values: A) => Promise<T>} */
  urgent = (method) => (...values) => {
    const call = method(...values);
    this.#urgent.add(call);
    return call.finally(() => this.#urgent.delete(call));
  };

  /** Resolves to whether all frames so far have been opened before the client ended. */
  async handled() {
    await Promise.all([...this.#queues.values()].map(([done]) => done));
    return !this.#encryption.isClosed;
  }

  /** The client asks for frames again that nobody has listened to. */
  rewind() {
    this.#pastPlaintext = new Set();
  }

  /** Waits out failures of the network and of storage, because the message would otherwise be lost. @param {Json} frame @param {Json[]} waiting */
  async #open(frame, waiting) {
    for (let attempts = 0, wasLocked = false; !this.#encryption.isClosed; attempts++) {
      try {
        return await (await this.#encryption.engine()).reading.receive(frame, waiting, this.#urgent);
      } catch (/** @type {Json} */ error) {
        this.#encryption.log.failed("opening a frame", { type: frame.type, seq: frame.seq })(error);
        // The device was locked in the middle of the work, or the session is about to end or to get a new token.
        const mayPass = canRetry(error) || error.code === "keys_locked" && !wasLocked || error.status === 401;
        wasLocked ||= error.code === "keys_locked";
        this.hasFailed ||= !mayPass && (error.code !== "encryption_unsupported" || !!error.is_broken);
        if (mayPass) await sleep(backoff(attempts));
        else if (frame.type === "message") return this.#withoutEngine(frame);
        else if (frame.type === "update") return judgeBareUpdate(frame);
        else return frame.type === "annotation" ? undefined : frame;
      }
    }
  }

  /** @param {Json} message */
  #withoutEngine(message) {
    const since = Number(this.#encrypted.since(message.conversation_id));
    return judgeUnopened(message, { since }, {});
  }

  /** The messages of a page of history. @param {string} id @param {Json} raw @returns {Promise<Json[]>} */
  async history(id, raw) {
    const messages = checkMessages(raw).filter(({ conversation_id }) => conversation_id === id);
    for (const message of messages) this.#encrypted.learn(message);
    if (!this.#encrypted.has(id)) return messages;
    const engine = await this.#encryption.engineIfUsed();
    return engine ? engine.reading.openMessages(id, messages) : messages.map((each) => this.#withoutEngine(each));
  }

  /** The server cannot search encrypted conversations, so its hits there are left out. @param {Json} raw */
  hits(raw) {
    return checkMessages(raw).filter((hit) => !this.#encrypted.learn(hit));
  }

  /** A checked row of the conversation list. @param {Json} row @returns {Promise<Json>} */
  async row(row) {
    if (row.encrypted) this.#encrypted.remember(row.conversation_id, row.last_seq ? row.last_seq + 1 : undefined);
    if (!this.#encrypted.has(row.conversation_id)) return row;
    return await this.#encryption.engine().then((engine) => engine.reading.row(row)).catch(() => judgeBareRow(row));
  }

  /** An account's export. @param {string} text JSON lines. */
  async exported(text) {
    const lines = text.split("\n").map((line) => line && JSON.parse(line)), result = [];
    for (const message of checkMessages(lines)) this.#encrypted.learn(message);
    for (const line of lines) {
      const row = line.type === "conversation" && checkRow(line, this.#self.user_id);
      if (row) result.push({ type: line.type, ...await this.row(row) });
      else if (line.type === "message") result.push(...await this.history(line.conversation_id, [line]));
      else if (line.type !== "conversation") result.push(line);
    }
    return result.map((line) => line && JSON.stringify(line)).join("\n");
  }
}
