// T12: the requests for earlier messages that wait for this user's answer. An answer holds only for the messages that
// were counted in the question, and for the key that was in use.

import { random } from "../../../mls/crypto.js";
import { encode } from "../base/encoding.js";
import { failure } from "../base/errors.js";

/** @import { ShareRequest } from "../../martlet-types.d.ts" */
/** @import { Parts } from "../types.d.ts" */
/** @import { Question, Topic, Withheld } from "./types.d.ts" */

const PREFIX = "question ";
const STORED_MAX = 10_000;

/** @param {Topic} topic */
const nameOf = ({ conversation_id, user_id, kind }) => `${PREFIX}${conversation_id} ${user_id} ${kind}`;

export class Questions {
  #parts;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** What was asked and answered about a topic, for this key. @param {Topic} topic @param {string} account @returns {Promise<Question | undefined>} */
  async get(topic, account) {
    const [question] = await this.#parts.vault.get([nameOf(topic)]);
    return question?.account === account ? question : undefined;
  }

  /** Asks about the bodies that the user has not declined. Resolves to whether there are any. @param {Topic} topic @param {string} account @param {Withheld[]} withheld */
  ask(topic, account, withheld) {
    return this.#parts.vault.lock("questions", async () => {
      const before = await this.get(topic, account), declined = new Set(before?.declined);
      const open = withheld.filter(({ id }) => !declined.has(id)),
        count = open.filter(({ isMessage }) => isMessage).length;
      const bodies = count ? open.map(({ id }) => id) : [];
      if (String(bodies) !== String(before?.open ?? [])) {
        const { agreed = [], declined = [] } = before ?? {},
          again = open.every(({ verdict }) => verdict === "again") || undefined;
        await this.#set({ topic, account, id: encode(random(12)), open: bodies, count, again, agreed, declined });
      }
      return count > 0;
    });
  }

  /** Ends the questions whose requests another device has answered. @param {Topic[]} requested */
  keepOnly(requested) {
    return this.#parts.vault.lock("questions", async () => {
      const names = new Set(requested.map(nameOf));
      for (const question of await this.#all("")) {
        const isOver = !names.has(nameOf(question.topic)) && question.open.length + question.agreed.length > 0;
        if (isOver) await this.#set({ ...question, open: [], agreed: [] });
      }
    });
  }

  /** @param {string} conversation_id @returns {Promise<ShareRequest[]>} */
  async open(conversation_id) {
    return (await this.#all(conversation_id)).filter(({ open }) => open.length)
      .map(({ id, topic: { user_id, kind }, count, again }) => ({ id, user_id, kind, count, ...again && { again } }));
  }

  /** @param {string} conversation_id @param {string} id @param {boolean} isAgreed */
  answer(conversation_id, id, isAgreed) {
    return this.#parts.vault.lock("questions", async () => {
      const question = (await this.#all(conversation_id)).find((each) => each.id === id && each.open.length);
      if (!question) throw failure("gone", "this request has been answered, or has changed");
      const list = isAgreed ? "agreed" : "declined";
      await this.#set({ ...question, open: [], [list]: [...question[list], ...question.open] });
    });
  }

  /** @param {string} conversation_id @returns {Promise<Question[]>} */
  async #all(conversation_id) {
    return (await this.#parts.vault.list(PREFIX + conversation_id, STORED_MAX)).map(([, question]) => question);
  }

  /** @param {Question} question */
  async #set(question) {
    const { host, vault } = this.#parts, { topic, open, agreed, declined } = question;
    await vault.write([[nameOf(topic), open.length + agreed.length + declined.length ? question : undefined]], true);
    host.emit({ kind: "share_requests", conversation_id: topic.conversation_id });
  }
}
