// K9: tells a contact that their new keys wait for this user's decision, so that they see why nothing arrives. Such
// notes are only claims, and change nothing but what is shown.

import { unlessRefused } from "../base/errors.js";
import { deleteNotes, leaveNote } from "./notes.js";

/** @import { Parts } from "../types.d.ts" */
/** @import { Note } from "./types.d.ts" */

const PREFIX = "hold ";

export class Holds {
  #parts;
  /** The contacts who hold this user's keys. @type {string[]} */
  holders = [];

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** Resolves to whether there is something to tell. @param {string} conversation_id @param {string[]} user_ids Their keys have changed there. */
  async notice(conversation_id, user_ids) {
    const { trust, vault } = this.#parts, held = await trust.held(user_ids);
    const known = await vault.get(held.map((user) => PREFIX + user)), added = held.filter((_, at) => !known[at]);
    if (added.length) await vault.write(added.map((user) => [PREFIX + user, { conversation_id }]));
    return held.length > 0;
  }

  /** Tells the contacts whose holds have begun or ended. */
  async tell() {
    const { host, trust, vault } = this.#parts;
    for (const [name, { conversation_id, told }] of await vault.list(PREFIX)) {
      const user_id = name.slice(PREFIX.length), [pin] = await trust.pins([user_id]), key = pin?.offered;
      const note = key ? { type: "held", key } : { type: "released" };
      if (key !== told) await leaveNote(host, conversation_id, [user_id], note).catch(unlessRefused);
      if (key !== told || !key) await vault.write([[name, key && { conversation_id, told: key }]]);
    }
  }

  /** A hold's note stays on the server, for all devices, until its release has come. @param {Note[]} notes */
  async take(notes) {
    const { host, identity } = this.#parts;
    const latest = new Map(notes.toSorted((a, b) => a.timestamp - b.timestamp).map((note) => [note.user_id, note]));
    const standing = [...latest.values()].filter(({ content }) =>
      content?.type === "held" && content.key === identity.accountKey
    );
    const holders = standing.map(({ user_id }) => user_id).sort();
    if (String(holders) !== String(this.holders)) {
      this.holders = holders;
      host.emit({ kind: "held" });
    }
    await deleteNotes(host, notes.filter((note) => !standing.includes(note)));
  }
}
