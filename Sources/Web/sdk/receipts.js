/** @import { Info, Message } from "./martlet-types.d.ts" */
/** @import { Emitter } from "./emitter.js" */
/** @import { Json, Self } from "./types.d.ts" */

import { sleep } from "./clock.js";
import { directConversation } from "./ids.js";

const STATUSES = ["sent", "delivered", "read"];

/** @param {string} conversation_id @param {string} user_id @param {string} status */
const keyOf = (conversation_id, user_id, status) => JSON.stringify([conversation_id, user_id, status]);

/** Tracks how far all other members have received and read this user's messages. */
export class Receipts {
  #self;
  #emitter;
  #info;
  #around;
  /** @type {Map<string, { delivered: number, read: number }>} */
  #watermarks = new Map();
  /** The group messages whose status is about to be requested. @type {Set<string>} */
  #checking = new Set();
  /** Each group member's latest receipt, by `keyOf`. @type {Map<string, Json>} */
  #latest = new Map();

  /**
   * @param {Self} self
   * @param {Emitter} emitter
   * @param {(message_id: string) => Promise<Info>} info
   * @param {(conversation_id: string, message_id: string) => Promise<Json[]>} around The server's messages near one.
   */
  constructor(self, emitter, info, around) {
    this.#around = around;
    this.#self = self;
    this.#emitter = emitter;
    this.#info = info;
  }

  /** @param {string} conversation_id @param {number} seq */
  status(conversation_id, seq) {
    const { read, delivered } = this.#watermarksOf(conversation_id);
    return seq <= read ? "read" : seq <= delivered ? "delivered" : "sent";
  }

  /** The seqs after `seq` will be used again. @param {string} conversation_id @param {number} seq */
  rewind(conversation_id, seq) {
    const { read, delivered } = this.#watermarksOf(conversation_id);
    this.#watermarks.set(conversation_id, { read: Math.min(read, seq), delivered: Math.min(delivered, seq) });
  }

  /** Handles a `receipts` frame: the totals of a large group. @param {Json} frame */
  receiveTotals({ conversation_id, seq, read_count, delivered_count, member_count }) {
    if (delivered_count >= member_count) {
      this.#advance(conversation_id, seq, read_count >= member_count ? "read" : "delivered");
    }
  }

  /** Handles a `status` frame: one user's receipt. @param {Json} frame */
  receive(frame) {
    const { conversation_id, user_id, seq, status } = frame;
    const isOwn = user_id === this.#self.user_id;
    frame.all = !isOwn && conversation_id === directConversation(this.#self.user_id, user_id);
    if (frame.all) return this.#advance(conversation_id, seq, status, frame);
    this.#emitter.emit("receipt", frame);
    if (isOwn) return;
    this.#latest.set(keyOf(conversation_id, user_id, status), frame);
    this.#checkGroup(frame);
  }

  /**
   * Finds the watermarks within a page of history by binary search. Starting with the newest message usually takes one
   * request.
   * @param {string} conversation_id
   * @param {Message[]} messages
   */
  async discover(conversation_id, messages) {
    const own = messages.filter((m) => m.mine && m.message_type !== "system").sort((a, b) => b.seq - a.seq);
    const known = this.#watermarksOf(conversation_id);
    /** The index in STATUSES of each message that was checked. @type {number[]} */
    const ranks = [];
    for (const status of /** @type {const} */ (["read", "delivered"])) {
      let low = 0, high = own.findIndex((m) => m.seq <= Math.max(known[status], known.read));
      if (high < 0) high = own.length;
      for (let at = 0; low < high; at = (low + high) >> 1) {
        ranks[at] ??= await this.#info(own[at].message_id).then((info) => STATUSES.indexOf(info.status), () => 0);
        if (ranks[at] >= STATUSES.indexOf(status)) high = at;
        else low = at + 1;
      }
      if (own[low]?.seq > known[status]) this.#advance(conversation_id, own[low].seq, status);
    }
  }

  /** Asks whether this receipt was the last one missing. A burst of receipts shares one request. @param {Json} frame */
  async #checkGroup({ conversation_id, message_id, seq }) {
    if (this.#checking.has(message_id)) return;
    this.#checking.add(message_id);
    await sleep(100);
    this.#checking.delete(message_id);
    const info = await this.#info(message_id).catch(() => {});
    if (!info) return;
    const self = this.#self.user_id, isOwn = ![info.members].flat().some((member) => member?.user_id === self);
    for (const status of /** @type {const} */ (["delivered", "read"])) {
      const slowest = this.#slowest(conversation_id, info, status);
      if (!(slowest?.seq < seq)) continue;
      // Nobody is behind that receipt, so one check is enough.
      if (isOwn) this.#latest.delete(keyOf(conversation_id, slowest.user_id, status));
      this.#checkGroup(slowest);
    }
    if (info.status === "sent") return;
    if (isOwn) return this.#advance(conversation_id, seq, info.status);
    // The status of another member's message leaves that member out.
    const messages = await this.#around(conversation_id, message_id).catch(() => []);
    await this.discover(conversation_id, messages.map((each) => ({ ...each, mine: each.sender_id === self })));
  }

  /**
   * Members who lack a status for one message may all have it for an earlier one.
   * @param {string} conversation_id @param {Info} info @param {"delivered" | "read"} status
   * @returns {Json} The receipt of the member who is furthest behind, if all of theirs are above the watermark.
   */
  #slowest(conversation_id, { members }, status) {
    const receipts = [members].flat()
      .filter((member) => member?.user_id !== this.#self.user_id && !member?.[`${status}_at`])
      .map((member) => this.#latest.get(keyOf(conversation_id, member?.user_id, status)));
    const watermark = this.#watermarksOf(conversation_id)[status];
    return receipts.every((each) => each?.seq > watermark) ? receipts.sort((a, b) => a.seq - b.seq)[0] : undefined;
  }

  /** @param {string} conversation_id @param {number} seq @param {"delivered" | "read"} status @param {Json} [frame] */
  #advance(conversation_id, seq, status, frame) {
    const watermarks = this.#watermarksOf(conversation_id);
    if (seq > watermarks[status]) watermarks[status] = seq;
    this.#emitter.emit("receipt", frame ?? { conversation_id, seq, status, all: true });
  }

  /** @param {string} conversation_id */
  #watermarksOf(conversation_id) {
    const watermarks = this.#watermarks.get(conversation_id) ?? { delivered: 0, read: 0 };
    this.#watermarks.set(conversation_id, watermarks);
    return watermarks;
  }
}
