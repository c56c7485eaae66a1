// The mentions of the message that is being edited. They are kept apart from those of the draft.

/** @import { Message, Person } from "../../../sdk/martlet-types.d.ts" */
/** @import { Draft } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { textOf } from "../../lib/content.js";
import { mentionsAfterEdit, NO_DRAFT, withMention } from "../../state/drafts.js";
import { labelsOf } from "../../ui/rich-text.js";

export class EditMentions {
  #session;
  #old;
  /** @type {Draft["mentioned"]} */
  #labels;

  /** @param {Session} session @param {Message} message @param {Draft["mentioned"]} [labels] Those of an edit that is resumed. */
  constructor(session, message, labels) {
    this.#session = session;
    this.#old = { text: textOf(message), mentions: message.mentions ?? [] };
    this.#labels = labels ?? this.#old.mentions.flatMap((user_id) => labelsOf(session, user_id));
  }

  get labels() {
    return this.#labels;
  }

  /** Returns the label for the text. @param {string} text @param {Person} person */
  add(text, { user_id, username }) {
    const person = { user_id, username, name: this.#session.name(user_id) };
    const added = withMention({ ...NO_DRAFT, mentioned: this.#labels }, text, person).mentioned.slice(-1);
    // The first of equal labels counts.
    this.#labels = [...added, ...this.#labels];
    return added[0][0];
  }

  /** The options of the edit. @param {string} text */
  options(text) {
    return { mentions: mentionsAfterEdit(this.#old, text, this.#labels) };
  }
}
