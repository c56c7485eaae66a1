/** @import { Acknowledgements } from "./acknowledgements.js" */
/** @import { Emitter } from "./emitter.js" */
/** @import { People } from "./people.js" */
/** @import { Places } from "./places.js" */
/** @import { Receipts } from "./receipts.js" */
/** @import { Json } from "./types.d.ts" */

/**
 * @typedef {object} InboxParts
 * @property {Emitter} emitter
 * @property {People} people
 * @property {Places} places
 * @property {Receipts} receipts
 * @property {Acknowledgements} acknowledgements
 */

/**
 * The server repeats an unacknowledged message in its current form, instead of sending the updates that led to it.
 * @param {Json} message
 * @returns {Json[]}
 */
function updatesIn({ conversation_id, message_id, seq, sender_id, deleted, content, edited_at, reactions = [] }) {
  const update = { type: "update", conversation_id, message_id, seq };
  if (deleted) return [{ ...update, change: "deleted", for: "everyone" }];
  const updates = edited_at ? [{ ...update, change: "edited", user_id: sender_id, content, edited_at }] : [];
  return updates.concat(
    reactions.flatMap((/** @type {{ emoji: string, user_ids: string[] }} */ { emoji, user_ids }) =>
      user_ids.map((user_id) => ({ ...update, change: "reaction", user_id, emoji }))
    ),
  );
}

/** Passes the server's events to the listeners: in order, once each, and with the profiles that they mention. */
export class Inbox {
  /** Whether a message arrived before there was a listener. Nothing is acknowledged until it has come again. */
  hasSkipped = false;

  #parts;
  #previous = Promise.resolve();
  /** The last seq passed on in each conversation. @type {Map<string, number>} */
  #lastSeq = new Map();
  /** Resolves when a conversation's listeners have finished. @type {Map<string, Promise<void>>} */
  #handling = new Map();

  /** @param {InboxParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** @param {Json} frame */
  receive(frame) {
    const profiles = this.#parts.people.ready([frame.sender_id, frame.user_id, frame.actor].filter(Boolean));
    this.#previous = this.#previous.then(() => profiles).then(() => this.#dispatch(frame)).catch(console.error);
  }

  /** @param {Json} frame */
  #dispatch(frame) {
    const { emitter, people, receipts } = this.#parts;
    const subject = frame.user_id ?? frame.actor;
    if (subject) frame.person = people.get(subject);
    switch (frame.type) {
      case "message":
      case "group":
      case "gone":
        return this.#deliver(frame);
      case "restored":
        // The seqs after this one will be used again.
        this.#lastSeq.delete(frame.conversation_id);
        this.#parts.acknowledgements.forget(frame.conversation_id);
        return void emitter.emit(frame.type, frame);
      case "status":
        return receipts.receive(frame);
      case "receipts":
        return receipts.receiveTotals(frame);
      case "profile":
        return people.invalidate(frame.user_id, frame.version);
      case "update":
      case "typing":
      case "presence":
      case "conversation":
      case "password_changed":
        emitter.emit(frame.type, frame);
    }
  }

  /** Emits an event that has a seq, and acknowledges it when the listeners have finished. @param {Json} frame */
  #deliver(frame) {
    const { emitter, people, places, acknowledgements } = this.#parts;
    const { type, conversation_id: id } = frame;
    const seq = frame.up_to_seq ?? frame.seq;
    places.remember(frame);
    if (type === "message" && !emitter.isObserved(type)) {
      this.hasSkipped = true;
      return;
    }
    // A new connection can repeat events.
    if (seq <= (this.#lastSeq.get(id) ?? 0)) return updatesIn(frame).forEach((update) => this.#dispatch(update));
    this.#lastSeq.set(id, seq);
    const emitted = emitter.emit(type, type === "message" ? people.annotate(frame) : frame);
    const handled = Promise.all([this.#handling.get(id), emitted]).then(() => {
      if (this.#handling.get(id) === handled) this.#handling.delete(id);
      if (!this.hasSkipped) acknowledgements.advance("delivered", id, seq);
    });
    this.#handling.set(id, handled);
  }
}
