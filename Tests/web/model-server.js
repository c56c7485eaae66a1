// A model of the server and the SDK for one group. Nothing reaches the page until the test delivers it: live events in
// order, and acknowledgements and pages of history in any order.

import { CHAT, ME, message, update } from "./support.js";

export class ModelServer {
  /** The messages that the user can see, in their current form. */
  log = [];
  head = 0;
  events = [];
  acknowledgements = [];
  requests = [];
  /** The most messages on each side of a page's middle, as with very long messages. */
  sideMax = Infinity;
  #listeners = new Map();
  #clock = 0;
  #backup = { log: [], head: 0 };

  constructor(random) {
    this.random = random;
  }

  /** A client for a page that has just loaded. What was in flight to the previous one is lost. */
  connect() {
    this.requests = [];
    this.acknowledgements = [];
    const listeners = this.#listeners = new Map();
    return {
      user_id: ME,
      on: (event, listener) => listeners.set(event, listener),
      outgoing: () => [],
      conversation: () => Promise.resolve({ conversation_id: CHAT, last_seq: this.head, last_message_at: 1 }),
      history: (_, options) => new Promise((resolve, reject) => this.requests.push({ options, resolve, reject })),
    };
  }

  write(sender_id) {
    const seq = ++this.head, id = ++this.#clock;
    const sent = message(seq, { sender_id, message_id: "m" + id, content: "text " + id, recipient_type: "group" });
    this.log.push(sent);
    if (sender_id !== ME) return this.events.push(["message", sent]);
    const acknowledgement = ["outgoing", { ...sent, client_message_id: "c" + id, status: "sent" }];
    this.events.push(acknowledgement);
    this.acknowledgements.push(acknowledgement);
  }

  /** Changes a message, mostly a recent one. */
  change(kind) {
    const at = this.log.length - 1 - this.random.below(this.random.pick([5, 100, this.log.length]));
    const known = this.log[at], time = ++this.#clock;
    if (!known || known.deleted && kind !== "hide") return;
    const user_id = this.random.pick([ME, "bob"]), emoji = this.random.pick(["👍", "❤️", null]);
    const votes = { ...known.votes, [user_id]: emoji };
    const [fields, next] = {
      edit: [
        { change: "edited", content: "edit " + time, edited_at: time },
        { content: "edit " + time, text: "edit " + time, edited_at: time },
      ],
      remove: [{ change: "deleted" }, { deleted: true, content: undefined, text: "", votes: {}, reactions: [] }],
      react: [{ change: "reaction", user_id, emoji }, { votes, reactions: reactionsOf(votes) }],
      hide: [{ change: "deleted", for: "me" }],
    }[kind];
    this.log = next ? this.log.with(at, { ...known, ...next }) : this.log.toSpliced(at, 1);
    this.events.push(["update", update(known.seq, { message_id: known.message_id, ...fields })]);
  }

  expire() {
    const up_to_seq = this.random.below(this.head / 2);
    this.log = this.log.filter(({ seq }) => seq > up_to_seq);
    this.events.push(["gone", { conversation_id: CHAT, up_to_seq }]);
  }

  backUp() {
    this.#backup = { log: [...this.log], head: this.head };
  }

  restore() {
    this.log = [...this.#backup.log];
    this.head = this.#backup.head;
    this.acknowledgements = [];
    this.events.length = this.random.below(this.events.length + 1);
    this.events.push(["restored", { conversation_id: CHAT, up_to_seq: this.head }]);
  }

  deliverEvent() {
    const event = this.events.shift();
    this.acknowledgements = this.acknowledgements.filter((each) => each !== event);
    if (event) this.#listeners.get(event[0])(event[1]);
  }

  /** An acknowledgement overtakes the events before it, except a restore. */
  deliverAcknowledgement() {
    const at = this.events.indexOf(this.acknowledgements[0]);
    if (at < 0 || this.events.slice(0, at).some(([name]) => name === "restored")) return;
    this.events.unshift(...this.events.splice(at, 1));
    this.deliverEvent();
  }

  /** A request takes two steps: the server reads its page, and later the page arrives. */
  advanceRequest({ fails = false } = {}) {
    const request = this.random.pick(this.requests);
    if (!request) return;
    if (!request.page) return void (request.page = this.#page(request.options));
    this.requests = this.requests.filter((each) => each !== request);
    if (fails || request.page.code) request.reject({ code: request.page.code ?? "unavailable" });
    else request.resolve(request.page);
  }

  #page({ limit, around }) {
    const { log } = this, side = Math.min(limit / 2, this.sideMax);
    let start = Math.max(0, log.length - 2 * side), end = log.length;
    if (around !== undefined) {
      const middle = log.findIndex(({ seq, message_id }) => message_id === around || seq >= around);
      if (middle < 0 && typeof around === "string") return { code: "not_found" };
      if (middle >= 0) [start, end] = [Math.max(0, middle - side), Math.min(log.length, middle + side)];
    }
    return Object.assign(log.slice(start, end).reverse(), {
      next_cursor: start > 0 ? "older" : null,
      prev_cursor: end < log.length ? "newer" : null,
      newest_seq: this.head,
    });
  }
}

const reactionsOf = (votes) =>
  [...Map.groupBy(Object.keys(votes), (user_id) => votes[user_id])]
    .filter(([emoji]) => emoji).map(([emoji, user_ids]) => ({ emoji, user_ids }));
