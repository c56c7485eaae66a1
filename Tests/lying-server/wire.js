// Everything that the clients of one run have sent. Checks property 1: no marker leaves a client unencrypted.

import { Buffer } from "node:buffer";

/** Every secret text, file and file name contains this. */
export const MARKER = "zqmarkerqz";

/** The marker as text, in hexadecimal, and in base64 at each of the three alignments. */
const FORMS = [
  MARKER,
  Buffer.from(MARKER).toString("hex"),
  ...[0, 1, 2].map((skip) => Buffer.from(MARKER.slice(skip, skip + 8)).toString("base64").slice(0, 10)),
];

export function parseObject(text) {
  try {
    const value = typeof text === "string" && text[0] === "{" && JSON.parse(text);
    return value || undefined;
  } catch {
    return undefined;
  }
}

export class Wire {
  /** The bodies of all attempts to commit, whether or not the node accepted them. */
  commits = [];
  /** The envelopes of all attempts to send, edit, react or vote. */
  envelopes = [];
  /** The timers with which each message was sent, by `client_message_id`. */
  timers = new Map();
  /** What was put into an archive, with its `user_id`. */
  records = [];
  /** The notes that were left, with their `conversation_id`. */
  notes = [];
  /** Called with a device and an envelope, when that is sent. */
  onEnvelope = () => {};
  #fail;

  constructor(fail) {
    this.#fail = fail;
  }

  record(device, target, body, headers = "") {
    const all = `${target} ${body} ${headers}`;
    if (FORMS.some((form) => all.includes(form))) {
      this.#fail(1, `${device.name} sent plaintext: ${target} ${body.slice(0, 300)}`);
    }
    const fields = parseObject(body) ?? {}, envelope = parseObject(fields.content ?? fields.value);
    const id = fields.client_message_id;
    if (target.includes("/annotations/") && /options/.test(body)) this.#fail(1, `${device.name} sent a plain vote`);
    if (fields.commit) this.commits.push(fields);
    if (target.endsWith("/archive")) {
      this.records.push(...fields.records.map((r) => ({ ...r, user_id: device.user_id })));
    }
    if (target.endsWith("/encryption/notes")) this.notes.push({ ...fields, conversation_id: target.split("/").at(-3) });
    if (!envelope?.body) return;
    this.envelopes.push(envelope);
    this.onEnvelope(device, envelope);
    if (id) this.timers.set(id, [...this.timers.get(id) ?? [], fields.expires_in_ms]);
  }
}
