// Passes message keys between members, for those who could not get them from MLS. It works through the notes that wait
// for this user, and retries in the background. docs/encryption-protocol.md has the rules.

import { segment } from "../../encoding.js";
import { isRejection } from "../errors.js";
import { Gaps, isMissing } from "./gaps.js";
import { Giver } from "./giver.js";
import { askForHistory, forgetHistoryRequest } from "./newcomer.js";
import { deleteNotes, listNotes, rangeOf } from "./notes.js";
import { Observations } from "./observations.js";
import { pagesBetween } from "./pages.js";
import { shareOpener } from "./shares.js";
import { judgeSharer, takeShare } from "./taker.js";

/** @import { Conversations } from "../conversations.js" */
/** @import { Opener } from "../opener.js" */
/** @import { Parts, Session } from "../session.js" */
/** @import { Json } from "../types.d.ts" */
/** @import { Note, Range, SealedShare } from "./types.d.ts" */

/** Lets the messages of one catch-up share a request. */
const GATHER_MS = 100;
const RETRY_MS_MIN = 1_000, RETRY_MS_MAX = 600_000;
const NOTE_LIFETIME_MS = 30 * 86_400_000;
/** How long adding a member waits for the history to be shared. */
const WELCOME_MS = 5_000;
const PAGE_MAX = 100;

/** @param {{ conversation_id: string, user_id: string }} each */
const memberOf = ({ conversation_id, user_id }) => `${conversation_id} ${user_id}`;

export class Sharing {
  #parts;
  #conversations;
  #opener;
  #observations;
  #giver;
  /** The service worker's engine never connects, and so never shares. */
  #isConnected = false;
  /** This user's, as they were first fetched during this connection. @type {Map<string, Range | undefined>} */
  #ranges = new Map();
  /** The conversations whose gaps are to be checked. @type {Set<string>} */
  #changed = new Set();
  /** Whether requests wait here. */
  #isAsked = false;
  /** Shares that stay for the user's other devices, and until when. @type {Map<string, number>} */
  #kept = new Map();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #isRunning = false;
  #isDue = false;
  #failures = 0;

  /** @param {Parts} parts @param {Conversations} conversations @param {Opener} opener */
  constructor(parts, conversations, opener) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#opener = opener;
    this.#observations = new Observations(parts.vault);
    this.#giver = new Giver(parts, opener, this.#observations);
    this.gaps = new Gaps(parts, opener);
  }

  connected() {
    this.#isConnected = true;
    this.#ranges.clear();
    this.#giver.forget();
    this.wake(this.gaps.ids);
  }

  /** Takes note of a frame of any conversation. @param {Json} frame */
  async observe(frame) {
    const { type, conversation_id: id } = frame, { host } = this.#parts;
    // Another device of the user may take the keys, and archive them.
    // A note that arrives before `sync_done` may not be announced by `key_note`.
    if (type === "key_note" || type === "sync_done") this.wake(this.gaps.ids);
    if (type === "group" || type === "restored") this.#ranges.delete(id);
    if (type === "restored") await this.gaps.restored(id, frame.up_to_seq);
    if (type === "group" || type === "restored") this.readable(id);
    if (type === "restored") this.#giver.forget();
    // Only such an event tells the user of the new setting.
    const isAnnounced = type === "group" && frame.event === "settings" && frame.changed?.includes("history");
    if (type === "restored" || isAnnounced) await this.#observations.settings(frame);
    if (type === "group" && frame.event === "created") {
      const { settings } = await host.request("GET", "/v1/groups/" + segment(id));
      await this.created(id, settings);
    }
    const isReceipt = type === "status" && frame.user_id !== host.user_id ||
      type === "receipts" && frame.delivered_count >= frame.member_count;
    if (isReceipt && host.since(id) !== undefined) await this.#observations.receipt(frame);
  }

  /** The event of a group's creation does not have its settings. @param {string} conversation_id @param {Json} settings */
  created(conversation_id, settings) {
    return this.#observations.settings({ conversation_id, seq: 0, settings });
  }

  /** Marks the messages whose keys may still come, and asks for them. @param {Session} session @param {Json[]} messages */
  async notice(session, messages) {
    const { id } = session, { host, identity } = this.#parts;
    const missing = messages.filter((message) => isMissing(message, host.user_id));
    if (!missing.length || !this.#isConnected) return;
    if (!this.#ranges.has(id)) this.#ranges.set(id, await rangeOf(host, id));
    const range = this.#ranges.get(id);
    if (!range) return;
    if (await this.gaps.notice(id, missing, range)) this.wake([id]);
    const earlier = missing.filter(({ seq }) => seq >= range.first_seq && seq < range.joined_seq);
    if (earlier.length && identity.proof && await askForHistory(session, earlier, range).catch(() => false)) {
      for (const message of earlier) message.awaited = "history";
    }
  }

  /** This user has joined by an invite, and its maker does not know that yet. @param {Session} session */
  async joined(session) {
    const { host } = this.#parts, range = await rangeOf(host, session.id);
    if (!range || range.first_seq >= range.joined_seq) return;
    const oldest = Math.max(range.first_seq, range.joined_seq - PAGE_MAX);
    for await (const page of pagesBetween(host, session.id, range.joined_seq - 1, oldest)) {
      await this.notice(session, await this.#opener.openMessages(session, page, false));
    }
  }

  /** This user has admitted these. If sharing the history fails, they ask for it. @param {Session} session @param {string[]} user_ids */
  async admitted(session, user_ids) {
    if (this.#isAsked) this.wake();
    const work = this.#parts.vault.lock("giving", () => this.#giver.welcome(session, user_ids));
    await new Promise((resolve) => {
      const timer = setTimeout(resolve, WELCOME_MS);
      Promise.allSettled([work]).then(() => resolve(clearTimeout(timer)));
    });
  }

  /** Gaps may have closed. @param {string} [id] Undefined for any conversation. */
  readable(id) {
    const ids = this.gaps.ids.filter((each) => each === (id ?? each));
    if (ids.length) this.wake(ids);
  }

  /** Looks at the notes soon. @param {string[]} ids The conversations whose gaps may have changed. */
  wake(ids = []) {
    for (const id of ids) this.#changed.add(id);
    this.#failures = 0;
    if (this.#isDue) return;
    this.#isDue = true;
    if (!this.#isRunning) this.#schedule(GATHER_MS);
  }

  /** @param {number} delay */
  #schedule(delay) {
    clearTimeout(this.#timer);
    if (this.#isConnected) this.#timer = setTimeout(() => this.#run(), delay);
    else this.#isDue = false;
  }

  async #run() {
    this.#isRunning = true;
    this.#isDue = false;
    const isDone = await this.#work().catch(() => false);
    this.#isRunning = false;
    if (this.#isDue) this.#schedule(GATHER_MS);
    else if (!isDone) this.#schedule(Math.min(RETRY_MS_MIN * 2 ** this.#failures++, RETRY_MS_MAX));
  }

  /** Resolves to false if something is left for later. */
  async #work() {
    const { host, vault, identity } = this.#parts;
    await this.#conversations.ready();
    const notes = await listNotes(host).catch((error) => isRejection(error) ? [] : Promise.reject(error));
    const requests = notes.filter(({ content }) => content?.type !== "keys");
    this.#isAsked = requests.length > 0;
    if (!identity.proof) return true;
    const shares = notes.filter((note) => !requests.includes(note) && !(Date.now() < Number(this.#kept.get(note.id))));
    let isDone = !shares.length || await vault.lock("taking", () => this.#take(shares));
    for (const id of [...this.#changed]) {
      this.#changed.delete(id);
      try {
        const hasNews = await this.gaps.check(this.#conversations.session(id));
        if (hasNews) host.emit({ kind: "readable", conversation_id: id });
      } catch {
        this.#changed.add(id);
        isDone = false;
      }
    }
    if (requests.length && !await vault.lock("giving", () => this.#give(requests))) isDone = false;
    return isDone;
  }

  /**
   * Handles notes in groups, and deletes those that are finished. Resolves to whether all are.
   * @param {Note[]} notes
   * @param {(note: Note) => string} nameOf
   * @param {(session: Session, notes: Note[]) => Promise<boolean>} handle Resolves to false to keep them.
   */
  async #each(notes, nameOf, handle) {
    let isDone = true;
    for (const group of Map.groupBy(notes, nameOf).values()) {
      const isFinished = await handle(this.#conversations.session(group[0].conversation_id), group)
        .catch(({ code }) => code === "not_member");
      const finished = group.filter(({ timestamp }) => isFinished || Date.now() - timestamp > NOTE_LIFETIME_MS);
      await deleteNotes(this.#parts.host, finished.filter(({ id }) => !(Date.now() < Number(this.#kept.get(id)))));
      isDone &&= finished.length === group.length;
    }
    return isDone;
  }

  /** @param {Note[]} notes */
  #take(notes) {
    const { host, keyring } = this.#parts, open = shareOpener(this.#parts);
    const sealedIn = (/** @type {Note} */ note) => /** @type {SealedShare} */ (note.content);
    /** @param {Note} note */
    const nameOf = (note) => JSON.stringify([note.conversation_id, sealedIn(note).signer]);
    return this.#each(notes, nameOf, async (session, group) => {
      const { signer } = sealedIn(group[0]), shares = [];
      for (const note of group) {
        const share = await open(session.id, sealedIn(note));
        if (share) shares.push({ ...share, note });
      }
      const sharer = shares.length ? await judgeSharer(session, signer) : undefined;
      if (shares.length && !sharer) await this.#askAgain(session, signer.user_id);
      if (!sharer || sharer === "later") return !sharer;
      // The newest messages are on the screen.
      for (const [at, share] of shares.sort((a, b) => b.to - a.to).entries()) {
        await takeShare(session, share, { signer, ...sharer });
        if (!at || at === shares.length - 1) host.emit({ kind: "readable", conversation_id: session.id });
      }
      await keyring.archive().catch((error) => error.code === "storage_full" || Promise.reject(error));
      // The keys of disappearing messages are never archived.
      for (const { note, keys } of shares) {
        const until = Math.max(...keys.map(({ expires_at = 0 }) => expires_at));
        if (until > Date.now()) this.#kept.set(note.id, Math.min(until, note.timestamp + NOTE_LIFETIME_MS));
      }
      return true;
    });
  }

  /** The giver may have replaced its keys since it responded. @param {Session} session @param {string} giver */
  async #askAgain(session, giver) {
    await this.gaps.forgetRequest(session.id, giver);
    await forgetHistoryRequest(session);
    this.#changed.add(session.id);
    this.#parts.host.emit({ kind: "readable", conversation_id: session.id });
  }

  /** @param {Note[]} notes */
  #give(notes) {
    return this.#each(notes, (note) => `${memberOf(note)} ${note.content?.type}`, async (session, group) => {
      const [note] = group.toSorted((a, b) => a.delivered_seq - b.delivered_seq), { content } = note;
      // Preparing a message would turn encryption on.
      if (!content || !(await session.readView({})).encrypted) return true;
      const recipient = await this.#giver.recipient(session, note);
      if (!recipient || content.type === "history" && !recipient.isAccepted) return false;
      if (content.type === "missed") return this.#giver.missed(session, recipient);
      for (const { content } of group) {
        if (content?.type === "history") await this.#giver.history(session, recipient, content.before);
      }
      return true;
    });
  }

  close() {
    this.#isConnected = false;
    clearTimeout(this.#timer);
  }
}
