// Writes queued messages to the connection, in order for each recipient and within the server's rate limit.

/** @import { Outgoing } from "../martlet-types.d.ts" */
/** @import { Connection } from "../connection/connection.js" */
/** @import { Encryption } from "./encryption.js" */
/** @import { Places } from "./places.js" */
/** @import { Json, OutboxEntry, Request } from "../types.d.ts" */

import { checkFrame } from "../receiving/claims.js";
import { backoff, FAILING_MS, now, retryPause, sleep } from "../basics/clock.js";
import { toJSON } from "../basics/encoding.js";
import { canRetry, isNodeFailure, isRejection, isTransient } from "../basics/errors.js";

const FRAME_BYTES_MAX = 1_000_000;
const WINDOW_MAX = 20;
/** A token bucket that stays below the server's default rate limit. */
const BURST = 40, SENDS_PER_MS = 0.015;
const RESPONSE_GRACE_MS = 2_000;
/** The server responds sooner than this, even if the outcome is unknown. */
const RESPONSE_TIMEOUT_MS = 15_000;
const INVALID_RESPONSE = { code: "unknown", message: "the server's response was invalid" };
const TAKEN_ID = { code: "encryption_rollback", message: "the server has given this message the ID of another" };
/** A message fails after this many retries if its ID is still another message's, so that it blocks no later one. */
const TAKEN_ID_RETRIES_MAX = 5;
/** A message fails after the key store has failed this often in a row. */
const STORAGE_ATTEMPTS_MAX = 8;

/**
 * The messages to one recipient.
 * @typedef {object} Lane
 * @property {OutboxEntry[]} entries
 * @property {number} window How many may be in flight. It drops to 1 after an error, so that retries stay in order.
 * @property {number} pausedUntil
 * @property {boolean} [blamesNode] The pause follows a failure that another node need not have.
 * @property {number} retries
 * @property {boolean} [isSealing] Whether its next message is being encrypted.
 */

/** The fields that go to the server. @param {Outgoing} item */
const sendFrame = ({ sender: _sender, text: _text, files: _files, poll: _poll, ...item }) => ({
  ...item,
  copy_of: undefined,
  batch: undefined,
  unsaved: undefined,
  type: "send",
});

/**
 * The epoch, members and devices for which a message is encrypted. Its envelope starts with the first two.
 * @param {Json} sealed
 */
const readersOf = (sealed) => sealed ? sealed.content.split('"message"', 1) + sealed.recipient_devices : "";

export class Sender {
  #connection;
  #places;
  #request;
  #encryption;
  #due;
  #onSettled;
  /** @type {Map<string, Lane>} */
  #lanes = new Map();
  /** Written to the current connection, without a response yet. @type {Map<string, OutboxEntry>} */
  #inFlight = new Map();
  /** Written to any connection, so the server may have stored them. @type {Map<string, OutboxEntry>} */
  #attempted = new Map();
  /** @type {WeakSet<OutboxEntry>} */
  #needsHTTP = new WeakSet();
  /** The encrypted form of messages; null for one in a plain conversation. @type {WeakMap<OutboxEntry, Json>} */
  #sealed = new WeakMap();
  #bucket = { tokens: BURST, filledAt: 0 };
  #checks = Promise.resolve();
  /** When each message was last written. @type {WeakMap<OutboxEntry, number>} */
  #writtenAt = new WeakMap();
  /** Since when this connection has failed each message, or not responded to it. @type {WeakMap<OutboxEntry, number>} */
  #failingSince = new WeakMap();

  /**
   * @param {object} parts
   * @param {Connection} parts.connection
   * @param {Places} parts.places
   * @param {Request} parts.request
   * @param {Encryption} parts.encryption
   * @param {(entries: OutboxEntry[]) => OutboxEntry[]} parts.due Leaves out those that wait for something else.
   * @param {(entry: OutboxEntry) => void} parts.onSettled Called when a message's status becomes `sent` or `failed`.
   */
  constructor({ connection, places, request, encryption, due, onSettled }) {
    this.#due = due;
    this.#encryption = encryption;
    this.#connection = connection;
    this.#places = places;
    this.#request = request;
    this.#onSettled = onSettled;
  }

  get isWaiting() {
    return this.#inFlight.size > 0;
  }

  /** @param {string} id */
  wasAttempted(id) {
    return this.#attempted.has(id);
  }

  /** @param {OutboxEntry} entry @param {boolean} wasAttempted Whether an earlier run may have sent it. */
  add(entry, wasAttempted) {
    // Earlier messages may have been addressed to the conversation, before its other user was known.
    const { id } = this.#places.target(entry.item);
    if (this.#lanes.has(id) && !this.#lanes.has(entry.to)) entry.to = id;
    const lane = this.#lanes.get(entry.to) ?? { entries: [], window: WINDOW_MAX, pausedUntil: 0, retries: 0 };
    this.#lanes.set(entry.to, lane);
    lane.entries.push(entry);
    if (wasAttempted) this.#attempted.set(entry.item.client_message_id, entry);
  }

  /** @param {OutboxEntry} entry */
  remove(entry) {
    this.#inFlight.delete(entry.item.client_message_id);
    this.#attempted.delete(entry.item.client_message_id);
    const entries = this.#lanes.get(entry.to)?.entries ?? [];
    const at = entries.indexOf(entry);
    if (at >= 0) entries.splice(at, 1);
    if (!entries.length) this.#lanes.delete(entry.to);
  }

  /** @param {boolean} wasTooLarge Whether the server closed the connection because a frame exceeded its limit. */
  connectionLost(wasTooLarge) {
    // The server does not say which frame it was, and sending it again would close the next connection too.
    if (wasTooLarge) { for (const entry of this.#inFlight.values()) this.#needsHTTP.add(entry); }
    this.#inFlight.clear();
    this.#failingSince = new WeakMap();
    for (const lane of this.#lanes.values()) {
      if (lane.blamesNode && lane.pausedUntil < Infinity) lane.pausedUntil = 0;
      this.#rewind(lane);
    }
  }

  /** A timer can fire early, when the lane is still paused. @param {Lane} lane @param {number} time */
  async #resume(lane, time) {
    do await sleep(time - now() + 1); while (now() < time && lane.pausedUntil === time);
    this.flush();
  }

  /** A retry is encrypted again, because later messages may have overtaken its key. @param {Lane} lane */
  #rewind(lane) {
    lane.window = 1;
    for (const entry of lane.entries.slice(0, WINDOW_MAX)) {
      if (!this.#inFlight.has(entry.item.client_message_id)) this.#sealed.delete(entry);
    }
  }

  /** @param {OutboxEntry} entry */
  #frame(entry) {
    const sealed = this.#sealed.get(entry);
    return sealed ? { type: "send", ...sealed } : sendFrame(entry.item);
  }

  /** @param {Json} item */
  #mayNeedSealing(item) {
    return item.encrypted || item.require_encryption || !this.#encryption.isPlain(this.#places.target(item));
  }

  /** @param {Lane} lane @param {OutboxEntry} entry */
  async #seal(lane, entry) {
    if (lane.isSealing) return;
    lane.isSealing = true;
    for (let attempts = 1; lane.entries.includes(entry) && this.#connection.isOpen; attempts++) {
      try {
        this.#sealed.set(entry, await this.#encryption.seal(entry.item) ?? null);
        break;
      } catch (/** @type {Json} */ error) {
        const isFinal = !canRetry(error) || error.code === "storage_failed" && attempts >= STORAGE_ATTEMPTS_MAX;
        if (!isFinal) await sleep(backoff(attempts - 1));
        else if (lane.entries.includes(entry) && this.#connection.isRunning) {
          this.#settle(entry, { code: "encryption_failed", ...error, message: error.message });
        }
      }
    }
    lane.isSealing = false;
    this.flush();
  }

  /** Writes every message that may be written now. */
  flush() {
    if (!this.#connection.isOpen) return;
    for (const lane of this.#lanes.values()) {
      if (lane.pausedUntil > now()) continue;
      const due = this.#due(lane.entries).slice(0, lane.window);
      for (const [at, entry] of due.entries()) {
        const { item } = entry, id = item.client_message_id;
        // An HTTP request can overtake other sends and be overtaken, so it goes alone.
        if (entry !== lane.entries[0] && (this.#needsHTTP.has(entry) || this.#needsHTTP.has(lane.entries[0]))) break;
        if (this.#inFlight.has(id)) continue;
        if (!item.recipient_type) {
          this.#resolveRecipient(lane);
          break;
        }
        if (!this.#sealed.get(entry) && this.#encryption.isEncrypted(this.#places.target(item).id)) {
          this.#sealed.delete(entry);
        }
        if (!this.#sealed.has(entry) && this.#mayNeedSealing(item)) {
          this.#seal(lane, entry);
          break;
        }
        // The server would accept this message, and refuse those that were encrypted before a change.
        const readers = readersOf(this.#sealed.get(entry));
        if (due.slice(0, at).some((earlier) => readersOf(this.#sealed.get(earlier)) !== readers)) break;
        if (!this.#takeToken()) return;
        const text = toJSON({ ...this.#frame(entry), follows: at > 0 || undefined });
        // Making a blob is slow, and no UTF-16 unit takes more than three bytes.
        if (3 * text.length > FRAME_BYTES_MAX && new Blob([text]).size > FRAME_BYTES_MAX) {
          const error = { client_message_id: id, code: "frame_too_large", message: "the message is too large" };
          return this.#settle(entry, error);
        }
        this.#inFlight.set(id, entry);
        this.#attempted.set(id, entry);
        this.#writtenAt.set(entry, now());
        if (!this.#failingSince.has(entry)) this.#failingSince.set(entry, now());
        if (this.#needsHTTP.has(entry)) this.#post(entry);
        else this.#connection.send(text);
      }
    }
  }

  /** Call this every second. A response can be lost or invalid while the connection stays open. */
  checkResponses() {
    const isStuck = (/** @type {Lane} */ { entries }) =>
      now() - Number(this.#failingSince.get(entries[0])) >= FAILING_MS;
    if (this.#connection.isOpen && [...this.#lanes.values()].some(isStuck)) this.#connection.suspect();
    const isOverdue = (/** @type {OutboxEntry} */ entry) =>
      !this.#needsHTTP.has(entry) && now() - Number(this.#writtenAt.get(entry)) > RESPONSE_TIMEOUT_MS;
    if (![...this.#inFlight.values()].some(isOverdue)) return;
    this.connectionLost(false);
    this.flush();
  }

  /** Handles a `sent` or `error` frame. @param {Json} frame */
  receive(frame) {
    if (!this.#connection.isRunning) return;
    const entry = this.#attempted.get(frame.client_message_id);
    if (entry) this.#respond(entry, frame);
    else if (!frame.client_message_id && !frame.ref) this.#recover();
  }

  /** Responses to encrypted messages are checked first, in order. @param {OutboxEntry} entry @param {Json} response */
  #respond(entry, response) {
    const { item } = entry;
    if (!item.encrypted) return this.#settle(entry, response);
    this.#checks = this.#checks.then(async () => {
      const isValid = response.type !== "sent" || await this.#encryption.confirms(item, response);
      const isWaiting = this.#connection.isRunning && this.#attempted.get(item.client_message_id) === entry;
      const isLasting = Number(this.#lanes.get(entry.to)?.retries) >= TAKEN_ID_RETRIES_MAX;
      if (isWaiting) this.#settle(entry, isValid ? response : isLasting ? TAKEN_ID : INVALID_RESPONSE);
    }).catch(console.error);
  }

  /** With an empty bucket, messages go one at a time, so that the server refuses few of them. */
  #takeToken() {
    const bucket = this.#bucket;
    bucket.tokens = Math.min(BURST, bucket.tokens + (now() - bucket.filledAt) * SENDS_PER_MS);
    bucket.filledAt = now();
    if (bucket.tokens < 1 && this.isWaiting) return false;
    bucket.tokens = Math.max(0, bucket.tokens - 1);
    return true;
  }

  /** @param {OutboxEntry} entry @param {Json} response */
  #settle(entry, response) {
    const { item } = entry;
    const lane = /** @type {Lane} */ (this.#lanes.get(entry.to));
    const isOutdated = this.#encryption.settled(item, response);
    if (!isNodeFailure(response.code)) this.#failingSince.delete(entry);
    if (response.type === "sent") {
      const { message_id, seq, timestamp } = response, conversation_id = this.#places.target(item).id;
      Object.assign(item, { message_id, conversation_id, seq, timestamp, status: "sent" });
      lane.window = Math.min(lane.window + 1, WINDOW_MAX);
      this.#places.remember(item);
      lane.retries = 0;
    } else if (isOutdated || isTransient(response.code)) {
      // The messages behind the first are refused because of it, and must not lengthen its wait.
      if (entry === lane.entries[0]) lane.retries++;
      const pause = isOutdated
        ? response.retry_after_ms ?? backoff(lane.retries / 4 - 3)
        : retryPause(response, lane.retries);
      this.#inFlight.delete(item.client_message_id);
      if (!isOutdated && response.code !== "overloaded") this.#bucket.tokens = 0;
      this.#rewind(lane);
      lane.blamesNode = isNodeFailure(response.code) && (lane.blamesNode || lane.pausedUntil <= now());
      lane.pausedUntil = Math.max(lane.pausedUntil, now() + pause);
      if (lane.pausedUntil < Infinity) this.#resume(lane, lane.pausedUntil);
      // Another lane may have waited for this response.
      this.flush();
      return;
    } else {
      Object.assign(item, { error: response, status: "failed" });
    }
    this.#onSettled(entry);
  }

  /**
   * Handles an error that does not say which frame caused it. Messages that stay without a response are sent again
   * over HTTP, where every request gets its own response. Sending is idempotent, so none is stored twice.
   */
  async #recover() {
    const suspects = [...this.#inFlight];
    if (!suspects.length) return;
    await sleep(RESPONSE_GRACE_MS);
    for (const [id, entry] of suspects) {
      if (this.#inFlight.get(id) !== entry || this.#needsHTTP.has(entry)) continue;
      this.#needsHTTP.add(entry);
      this.#inFlight.delete(id);
    }
    this.flush();
  }

  /** Sends a message over HTTP. @param {OutboxEntry} entry */
  async #post(entry) {
    const checked = (/** @type {Json} */ sent) => checkFrame({ ...sent, type: "sent" }, "") ?? INVALID_RESPONSE;
    const response = await this.#request("POST", "/v1/messages", this.#frame(entry)).then(checked, (error) => ({
      code: isRejection(error) && error.code !== "unauthenticated" ? error.code : "unavailable",
      message: error.message,
    }));
    if (this.#inFlight.get(entry.item.client_message_id) === entry) this.#respond(entry, response);
  }

  /** @param {Lane} lane */
  async #resolveRecipient(lane) {
    lane.pausedUntil = Infinity;
    try {
      const recipient = await this.#places.lookUp(lane.entries[0].to);
      for (const { item } of lane.entries) Object.assign(item, recipient);
    } catch (/** @type {Json} */ error) {
      const isFinal = isRejection(error) && error.code !== "unauthenticated" && lane.entries.length > 0;
      if (isFinal) this.#settle(lane.entries[0], { code: error.code, message: error.message });
      else await sleep(1_000);
    }
    lane.pausedUntil = 0;
    this.flush();
  }
}
