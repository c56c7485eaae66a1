/** @import { Info, Message } from "./martlet-types.d.ts" */
/** @import { Emitter } from "./emitter.js" */
/** @import { Json, Self } from "./types.d.ts" */

import { sleep } from "./clock.js";
import { directConversation } from "./ids.js";

const STATUSES = ["sent", "delivered", "read"];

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
    if (!isOwn) this.#checkGroup(frame);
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
    if (!info || info.status === "sent") return;
    const self = this.#self.user_id;
    if (![info.members].flat().some((member) => member?.user_id === self)) {
      return this.#advance(conversation_id, seq, info.status);
    }
    // The status of another member's message leaves that member out.
    const messages = await this.#around(conversation_id, message_id).catch(() => []);
    await this.discover(conversation_id, messages.map((each) => ({ ...each, mine: each.sender_id === self })));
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
