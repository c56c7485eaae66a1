// Passes message keys between members, for those who could not get them from MLS. It works through the notes that wait
// for this user, and retries in the background. docs/encryption-protocol.md has the rules.

import { unlessRefused } from "../base/errors.js";
import { askAgain, Gaps, isMissing } from "./gaps.js";
import { Giver } from "./giver.js";
import { askForHistory, forgetHistoryRequest } from "./newcomer.js";
import { deleteNotes, listNotes, rangeOf } from "./notes.js";
import { Holds } from "./holds.js";
import { Questions } from "./questions.js";
import { pagesBetween } from "./pages.js";
import { shareOpener } from "./shares.js";
import { judgeSharer, takeShare } from "./taker.js";

/** @import { Conversations } from "../groups/conversations.js" */
/** @import { Opener } from "../messages/opener.js" */
/** @import { Session } from "../groups/session.js" */
/** @import { Parts } from "../types.d.ts" */
/** @import { Json } from "../types.d.ts" */
/** @import { Note, Range, SealedShare, Topic } from "./types.d.ts" */

/** Lets the messages of one catch-up share a request. */
const GATHER_MS = 100;
const RETRY_MS_MIN = 1_000, RETRY_MS_MAX = 600_000;
const NOTE_LIFETIME_MS = 30 * 86_400_000;
/** How long a request waits for another of this user's devices. */
const LEFT_MS = 7 * 86_400_000;
/** How long adding a member waits for the history to be shared. */
const WELCOME_MS = 5_000;
const PAGE_MAX = 100;

/** @param {Note} note @returns {Topic} */
const topicOf = ({ conversation_id, user_id, content }) => (
  { conversation_id, user_id, kind: content?.type === "history" ? "history" : "missed" }
);

export class Sharing {
  #parts;
  #conversations;
  #opener;
  #giver;
  /** The service worker's engine never connects, and so never shares. */
  #isConnected = false;
  /** This user's, as they were first fetched during this connection. @type {Map<string, Range | undefined>} */
  #ranges = new Map();
  /** The conversations whose gaps are to be checked. @type {Set<string>} */
  #changed = new Set();
  #hasNewNote = false;
  /** Whether requests wait here. */
  #isAsked = false;
  /** Shares that stay for the user's other devices, and until when. @type {Map<string, number>} */
  #kept = new Map();
  /** The requests that wait for the user or for another device, so that they need not be read again. @type {Set<string>} */
  #waiting = new Set();
  #cancelRun = () => {};
  #isRunning = false;
  #isDue = false;
  #failures = 0;

  /** @param {Parts} parts @param {Conversations} conversations @param {Opener} opener */
  constructor(parts, conversations, opener) {
    this.#parts = parts;
    this.#conversations = conversations;
    this.#opener = opener;
    this.#giver = new Giver(parts, opener);
    this.questions = new Questions(parts);
    this.holds = new Holds(parts);
    this.gaps = new Gaps(parts, opener);
  }

  connected() {
    this.#isConnected = true;
    this.#ranges.clear();
    this.#giver.forget();
    this.#waiting.clear();
    this.wake(this.gaps.ids);
  }

  /** Takes note of a frame of any conversation. @param {Json} frame */
  async observe(frame) {
    const { type, conversation_id: id } = frame;
    this.#hasNewNote ||= type === "key_note";
    // A note that arrives before `sync_done` may not be announced by `key_note`.
    if (type === "key_note" || type === "sync_done") this.wake(this.gaps.ids);
    if (type === "group" || type === "restored") this.#ranges.delete(id);
    if (type === "restored") await this.gaps.restored(id, frame.up_to_seq);
    if (type === "group" || type === "restored" || frame.change === "deleted") this.readable(id);
    if (type === "restored") this.#giver.forget();
  }

  /** @param {string} id @param {string[]} user_ids Their keys have changed in this conversation. */
  keysChanged(id, user_ids) {
    this.#waiting.clear();
    this.holds.notice(id, user_ids).then(
      (isHeld) => (isHeld || this.#isAsked) && this.wake(),
      this.#failed("noting a hold"),
    );
  }

  /** Answers one of `questions`. Sharing goes on in the background. @param {string} conversation_id @param {string} id @param {boolean} isAgreed */
  async answer(conversation_id, id, isAgreed) {
    await this.questions.answer(conversation_id, id, isAgreed);
    this.#waiting.clear();
    this.wake();
  }

  /** @param {string} work */
  #failed(work) {
    return this.#parts.host.log.failed(work);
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
    if (!identity.proof) return;
    const passed = missing.filter(({ seq, awaited }) => seq > range.joined_seq && !awaited);
    if (passed.length) askAgain(session, passed).catch(this.#failed("asking for keys"));
    const earlier = missing.filter(({ seq }) => seq >= range.first_seq && seq < range.joined_seq);
    if (earlier.length && await askForHistory(session, earlier, range).catch(this.#failed("asking for history"))) {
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
    await this.#parts.host.clock.within(WELCOME_MS, work.catch(this.#failed("sharing history")));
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
    this.#cancelRun();
    if (this.#isConnected) this.#cancelRun = this.#parts.host.clock.after(delay, () => this.#run());
    else this.#isDue = false;
  }

  async #run() {
    this.#isRunning = true;
    this.#isDue = false;
    const isDone = await this.#work().catch(this.#failed("sharing"));
    this.#isRunning = false;
    if (this.#isDue) this.#schedule(GATHER_MS);
    else if (!isDone) this.#schedule(Math.min(RETRY_MS_MIN * 2 ** this.#failures++, RETRY_MS_MAX));
  }

  /** Resolves to false if something is left for later. */
  async #work() {
    const { host, vault, identity } = this.#parts;
    await this.#conversations.ready();
    const hasNewNote = this.#hasNewNote;
    this.#hasNewNote = false;
    const notes = await listNotes(host).catch(unlessRefused) ?? [];
    /** @param {(string | undefined)[]} types */
    const ofType = (...types) => notes.filter(({ content }) => types.includes(content?.type));
    const requests = ofType("missed", "history", undefined),
      shares = ofType("keys").filter((note) => !this.#isKept(note));
    this.#isAsked = requests.length > 0;
    for (const id of this.#waiting) if (!requests.some((note) => note.id === id)) this.#waiting.delete(id);
    if (!identity.proof) return true;
    await this.holds.take(ofType("held", "released"));
    await this.holds.tell();
    await this.questions.keepOnly(requests.map(topicOf));
    // Another device of the user may have taken the keys. It has then archived them.
    for (const id of hasNewNote ? this.#ranges.keys() : []) host.emit({ kind: "readable", conversation_id: id });
    let isDone = !shares.length || await vault.lock("taking", () => this.#take(shares));
    for (const id of [...this.#changed]) {
      this.#changed.delete(id);
      try {
        const hasNews = await this.gaps.check(this.#conversations.session(id));
        if (hasNews) host.emit({ kind: "readable", conversation_id: id });
      } catch (error) {
        this.#failed("checking a gap")(error);
        this.#changed.add(id);
        isDone = false;
      }
    }
    if (requests.length && !await vault.lock("giving", () => this.#give(requests))) isDone = false;
    return isDone;
  }

  /** @param {Note} note */
  #isKept({ id }) {
    return this.#parts.host.clock.now() < Number(this.#kept.get(id));
  }

  /**
   * Handles notes in groups, and deletes those that are finished. Resolves to false if some need another attempt.
   * @param {Note[]} notes
   * @param {(note: Note) => string} nameOf
   * @param {(session: Session, notes: Note[]) => Promise<boolean>} handle Resolves to false to keep them.
   */
  async #each(notes, nameOf, handle) {
    const { host } = this.#parts;
    let isDone = true;
    for (const group of Map.groupBy(notes, nameOf).values()) {
      const isFinished = await handle(this.#conversations.session(group[0].conversation_id), group)
        .catch((error) => this.#failed("handling notes")(error) ?? error.code === "not_member");
      const finished = group.filter(({ timestamp }) => isFinished || host.serverTime() - timestamp > NOTE_LIFETIME_MS);
      await deleteNotes(host, finished.filter((note) => !this.#isKept(note)));
      // Nothing announces that another device has answered a question.
      isDone &&= finished.length === group.length;
    }
    return isDone;
  }

  /** @param {Note[]} notes */
  #take(notes) {
    const { host, archive } = this.#parts, open = shareOpener(this.#parts);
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
      await archive.upload();
      // The keys of disappearing messages are never archived.
      for (const { note, keys } of shares) {
        const until = Math.max(...keys.map(({ expires_at = 0 }) => expires_at));
        if (until > host.clock.now()) this.#kept.set(note.id, Math.min(until, note.timestamp + NOTE_LIFETIME_MS));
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
    return this.#each(notes, (note) => JSON.stringify([topicOf(note), !note.content]), async (session, group) => {
      if (group.every(({ id }) => this.#waiting.has(id))) return false;
      const [note] = group.toSorted((a, b) => a.delivered_seq - b.delivered_seq), topic = topicOf(note);
      // Preparing a message would turn encryption on.
      if (!note.content || !(await session.readView({})).encrypted) return true;
      const recipient = await this.#giver.recipient(session, note);
      if (!recipient) return false;
      const account = recipient.inUse.key, agreed = new Set((await this.questions.get(topic, account))?.agreed);
      const named = new Set(group.flatMap(({ content }) => content?.type === "missed" && content.seqs || []));
      const withheld = topic.kind === "missed" ? await this.#giver.missed(session, recipient, agreed, named) : [];
      const limits = new Set(group.flatMap(({ content }) => content?.type === "history" ? content.before : []));
      for (const before of limits) withheld.push(...await this.#giver.history(session, recipient, agreed, before));
      const asked = new Map(withheld.filter(({ verdict }) => verdict !== "leave").map((body) => [body.id, body]));
      const isLeft = topic.kind === "missed" && withheld.some(({ verdict }) => verdict === "leave") &&
        group.every(({ timestamp }) => this.#parts.host.serverTime() - timestamp < LEFT_MS);
      const isOpen = await this.questions.ask(topic, account, [...asked.values()]) || isLeft;
      for (const { id } of isOpen ? group : []) this.#waiting.add(id);
      return !isOpen;
    });
  }
}
