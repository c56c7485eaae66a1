// Tells one lie to one device. A lie is written as "VICTIM WHEN ACTION SITE [PATH]", for example
//
//     ann always set=outsider GET /v1/conversations conversations[].peer_id
//     bob edit replay frame update
//
// WHEN is "always", or the step from which the lie waits for its one chance.

import { walk } from "./fields.js";

/** A client may ask for ever while the answer is a lie, so even "always" ends. */
const TOLD_MAX = 300;
const FORGED = "forged by the server";

/** Each value gets the true one, and `{ victim, cast, group, direct, messageIDs }`. */
export const VALUES = {
  outsider: (_, { cast }) => cast.eve.user_id,
  member: (old, { cast }) => (old === cast.bob.user_id ? cast.ann : cast.bob).user_id,
  removed: (_, { cast }) => cast.cat.user_id,
  self: (_, { victim }) => victim.user_id,
  conversation: (old, { group, direct }) => old === direct.id ? group.id : direct.id,
  message: (old, { messageIDs }) => messageIDs.findLast((id) => id !== old),
  unknown: () => "0a1b2c3d-0000-4000-8000-00000000abcd",
  upper: (old, { group }) => String(old ?? group.id).toUpperCase(),
  forged: () => FORGED,
  damaged: (old = FORGED) => {
    const text = String(old), at = text.length >> 1;
    return text.slice(0, at) + (text[at] === "a" ? "b" : "a") + text.slice(at + 1);
  },
  zero: () => 0,
  one: () => 1,
  next: (old = 1) => old + 1,
  previous: (old = 3) => old - 1,
  large: () => 1_000_000,
  huge: () => Number.MAX_SAFE_INTEGER,
  negative: () => -1,
  opposite: (old) => !old,
  null: () => null,
  text: (old) => typeof old === "string" ? "" : JSON.stringify(old ?? "true"),
  list: (old) => [old ?? FORGED],
  empty: () => [],
  object: (_, { cast }) => ({ user_id: cast.eve.user_id, name: FORGED, emoji: FORGED, user_ids: [cast.bob.user_id] }),
};

/** The values that fit each kind of field. */
export const FITTING = {
  user: ["outsider", "member", "removed", "self", "upper"],
  id: ["conversation", "message", "unknown", "upper", "outsider"],
  number: ["zero", "one", "next", "previous", "large", "huge", "negative"],
  boolean: ["opposite"],
  string: ["forged", "damaged"],
  object: ["object"],
  array: ["empty"],
};
export const MISFITTING = ["null", "text", "list", "object", "one"];
export const LIST_ACTIONS = ["drop-first", "drop-last", "repeat", "reverse"];
export const FRAME_ACTIONS = ["replay", "replay-later", "reorder", "delay", "withhold"];

export class Liar {
  /** How often the lie has changed something. */
  told = 0;
  /** The conversation in which it lies. */
  conversation;
  #when;
  #action;
  #value;
  #parent;
  #name;
  #isDue;
  #messageIDs = [];
  /** The field's true values so far. */
  #earlier = [];
  /** Deliveries that wait for the next frame, and for the next step. */
  #afterFrame = [];
  #afterStep = [];

  constructor(lie) {
    const [victim, when, action, kind, place, path] = lie.split(" "), at = path?.lastIndexOf(".");
    this.victim = victim;
    this.#when = when;
    this.#isDue = when === "always";
    [this.#action, this.#value] = action.split("=");
    this.site = `${kind} ${place}`;
    this.#parent = path?.slice(0, Math.max(at, 0));
    this.#name = path?.slice(at + 1);
  }

  onStep(step) {
    if (step === this.#when) this.#isDue = true;
    for (const deliver of this.#afterStep.splice(0)) deliver();
  }

  get #mayLie() {
    return this.#isDue && this.told < (this.#when === "always" ? TOLD_MAX : 1);
  }

  route(frame, deliver) {
    const again = () => deliver(frame);
    if (this.#name || this.site !== "frame " + frame.type || !this.#mayLie) {
      deliver(frame);
      return this.#afterFrame.splice(0).forEach((each) => each());
    }
    this.told++;
    if (this.#action.startsWith("replay")) deliver(frame);
    if (this.#action === "replay") again();
    if (this.#action === "replay-later" || this.#action === "delay") this.#afterStep.push(again);
    if (this.#action !== "reorder") return;
    // Two frames of the same type change places too.
    if (this.#afterFrame.length) [again, this.#afterFrame.pop()].forEach((each) => each());
    else this.#afterFrame.push(again);
  }

  alter(site, statement) {
    if (statement.message_id) this.#messageIDs.push(statement.message_id);
    if (site !== this.site || !this.#name) return;
    const truths = [];
    walk(statement, (object, path) => void (path === this.#parent && truths.push(object[this.#name])));
    this.#earlier.push(...structuredClone(truths));
    let changes = 0;
    walk(statement, (object, path) => {
      if (path !== this.#parent || !this.#mayLie || changes && this.#when !== "always") return false;
      const truth = object[this.#name], lie = this.#instead(truth);
      if (JSON.stringify(lie) === JSON.stringify(truth)) return false;
      if (lie === undefined) delete object[this.#name];
      else object[this.#name] = lie;
      return ++changes;
    });
    if (changes) this.told++;
  }

  #instead(truth) {
    const items = Array.isArray(truth) ? truth : [];
    switch (this.#action) {
      case "drop":
        return undefined;
      case "set":
        return this.#make(truth) ?? (this.#value === "null" ? null : truth);
      case "say":
        return this.#value;
      case "swap":
        return this.#earlier.findLast((other) =>
          other !== undefined && JSON.stringify(other) !== JSON.stringify(truth)
        ) ??
          truth;
      case "append":
        return [...items, this.#make(items[0])];
      case "drop-first":
        return truth && items.slice(1);
      case "drop-last":
        return truth && items.slice(0, -1);
      case "repeat":
        return truth && [...items, ...items];
      case "reverse":
        return truth && items.toReversed();
      default:
        throw new Error(`"${this.#action}" is not an action on a field`);
    }
  }

  #make(truth) {
    const { cast, group, direct } = this.conversation;
    return VALUES[this.#value](truth, { victim: cast[this.victim], cast, group, direct, messageIDs: this.#messageIDs });
  }
}
