// Collects the evidence with which the trust boundary judges messages, updates and annotations, and remembers what it accepts.

import {
  fingerprintOf,
  hasContent,
  isEnvelope,
  isOutdated,
  isOver,
  isPrivate,
  judgeAnnotation,
  judgeMessage,
  judgeUpdate,
  keyChangeMark,
  payloadOf,
  revisionOf,
  sealedInOf,
} from "../../receiving/boundary.js";
import { conform, list, name } from "../../basics/schema.js";
import { privateContext } from "./annotating.js";
import { bodyID, openBody, openRecord } from "../base/ciphers.js";
import { decode, parse } from "../base/encoding.js";
import { nameOf } from "../core/body-names.js";
import { isBefore } from "../core/epochs.js";
import { Arrivals } from "./arrivals.js";
import { isJunk, KeyFinder } from "./key-finder.js";
import { REACTION } from "./message-records.js";
import { Unstored } from "./unstored.js";

/** @import { Opened, Payload } from "../../types.d.ts" */
/** @import { Source } from "../base/vault.js" */
/** @import { Wanted } from "./key-finder.js" */
/** @import { Files } from "../files/files.js" */
/** @import { Session } from "../groups/session.js" */
/** @import { BodyKey, Bytes, Json, Parts } from "../types.d.ts" */

/** @typedef {{ message: Json, text: string, sender: string }} Item An envelope, with its message and its claimed sender. */
/** @typedef {Wanted & { body: Bytes }} Sealed */

/** @param {Json} message @returns {Item} */
const itemOf = (message) => ({ message, text: message.content, sender: message.sender_id });

/** @param {Item} item @returns {Promise<Sealed>} */
async function sealedOf({ message: { message_id }, text, sender }) {
  const envelope = parse(text), body = decode(envelope.body);
  return { id: await bodyID(body), sender, position: envelope.position, envelope, message_id, body };
}

/** @param {Json} message @param {Opened | undefined} opened */
function sightingOf({ conversation_id: id, sender_id }, { payload, generation } = {}) {
  const fingerprint = payload && fingerprintOf(id, sender_id, payload);
  if (!fingerprint) return undefined;
  const { timestamp, client_message_id } = payload;
  return {
    fingerprint,
    timestamp,
    singles: [fingerprint, [id, generation, sender_id, timestamp, client_message_id].join(" ")],
  };
}

/** The standby yields a key at any time, so its timer runs from the time of sending. @param {BodyKey} key @param {Payload | undefined} payload */
const expiryOf = ({ expiresAt, isFromStandby }, payload) =>
  expiresAt && isFromStandby && payload?.timestamp && payload.expires_in_ms
    ? Math.min(expiresAt, payload.timestamp + payload.expires_in_ms)
    : expiresAt;

/** @param {Opened | undefined} opened */
const needsJoinedSeq = (opened) => opened?.doubt === "retired_key" || opened?.sharedBy || opened?.isInherited;

/** Undefined unless it limits the trust in one of these bodies. @param {Session} session @param {(Opened | undefined)[]} bodies */
const joinedSeqFor = (session, bodies) =>
  bodies.some(needsJoinedSeq) ? session.transact(() => session.head.joinedSeq) : undefined;

/** An edit can be later than the join although its message is not. @param {Session} session @param {Opened} opened */
const isSinceJoining = ({ head: { joinedIn } }, { key, payload } = {}) =>
  !!joinedIn && payload?.kind === "message" && key?.epoch !== undefined && !key.isArchived &&
  !isBefore({ ...key, epoch: key.epoch }, joinedIn);

/** Only the server says at which seq this device joined, but that was before these messages. @param {Session} session @param {Json[]} messages */
async function lowerJoinedSeq(session, messages) {
  const before = Math.min(...messages.map(({ seq }) => seq)) - 1;
  if (!(before < Number(session.head.joinedSeq))) return;
  await session.transact(() => session.amend({ joinedSeq: Math.min(before, session.head.joinedSeq ?? before) }));
}

/**
 * Whether a body opens as another sender's, so that no key for the claimed one can come.
 * @type {(session: Session, body: Bytes, keys: BodyKey[]) => Promise<boolean>}
 */
async function isOfAnother({ id }, body, keys) {
  const opened = await Promise.all(keys.map(({ key, sender }) => openBody(body, key, [id, sender])));
  return opened.some((each) => !!payloadOf(each));
}

/** @param {Json} message */
const isOrdinary = ({ message_type, deleted, reactions, annotations }) =>
  message_type === "encrypted" && !deleted && !reactions?.length && !annotations?.length;

/** @param {Json} message @param {Json} annotation */
const slotOf = ({ message_id }, { user_id, kind }) => ({ message_id, user_id, kind });

export class Opener {
  /** Whether an update was dropped for lack of keys, so that the server has to repeat it. */
  hasSkippedUpdate = false;
  #parts;
  #files;
  #finder;
  #arrivals;
  /** When the key of each message that was opened expires. @type {WeakMap<object, number | undefined>} */
  expiries = new WeakMap();
  /** @type {WeakMap<object, Opened[]>} */
  #bodies = new WeakMap();

  /** @param {Parts} parts @param {Files} files */
  constructor(parts, files) {
    this.#parts = parts;
    this.#files = files;
    this.#finder = new KeyFinder(parts);
    this.#arrivals = new Arrivals(parts);
    this.unstored = new Unstored(parts);
  }

  /** @param {Session} session @param {Json[]} claimed Messages of one conversation. @param {boolean} isLive @returns {Promise<Json[]>} */
  async openMessages(session, claimed, isLive) {
    const verdicts = isLive && await this.#openArrived(session, claimed) ||
      await this.#openAny(session, claimed, isLive);
    if (claimed.length) this.unstored.add(session, Math.min(...claimed.map(({ seq }) => seq)));
    await Promise.all(verdicts.map(async (verdict) => {
      const { payload, expiresAt } = this.bodiesOf(verdict)[0] ?? {};
      if (verdict.media && payload?.files && !await this.#files.remember(payload.files, expiresAt)) {
        delete verdict.media;
      }
    }));
    return verdicts;
  }

  /** Opens ordinary live messages with one read and one write. Undefined for any others. @param {Session} session @param {Json[]} claimed */
  async #openArrived(session, claimed) {
    if (!claimed.every(isOrdinary)) return undefined;
    const sealed = await Promise.all(claimed.map(itemOf).map(sealedOf));
    if (sealed.some(({ body }) => !body.length)) return undefined;
    await this.#finder.tails.finished(session);
    return this.#arrivals.open(session, claimed, sealed, async (keys, snapshot) => {
      const all = await this.#decrypt(session, sealed, keys);
      if (all.some(needsJoinedSeq) || claimed.some(({ seq }) => seq <= Number(session.head.joinedSeq))) {
        return undefined;
      }
      const bodies = new Map(claimed.map((message, index) => [message, all[index]]));
      const verdicts = await this.#judge(session, claimed, { bodies, reactionsTo: new Map() }, snapshot);
      return claimed.map((message) => verdicts.get(message));
    });
  }

  /** @param {Session} session @param {Json[]} claimed @param {boolean} isLive @returns {Promise<Json[]>} */
  async #openAny(session, claimed, isLive) {
    const sealed = claimed.filter((message) => message.message_type === "encrypted" && !message.deleted);
    const reactions = claimed.filter((message) => !message.deleted).flatMap((message) =>
      (message.reactions ?? []).filter((/** @type {Json} */ { emoji }) => isEnvelope(emoji))
        .map((/** @type {Json} */ { emoji, user_ids }) => (
          { message, text: emoji, sender: user_ids[0] }
        ))
    );
    const liveSeqs = isLive && sealed.length ? sealed.map(({ seq }) => seq) : undefined;
    const all = await this.#open(session, [...sealed.map(itemOf), ...reactions], liveSeqs);
    const bodies = new Map(sealed.map((message, index) => [message, all[index]]));
    /** @type {Map<Json, Json[]>} */
    const reactionsTo = new Map(claimed.map((message) => [message, []]));
    for (const [index, { message, sender }] of reactions.entries()) {
      const slot = { message_id: message.message_id, user_id: sender, kind: REACTION };
      reactionsTo.get(message)?.push({ user_id: sender, opened: all[sealed.length + index], slot });
    }
    await lowerJoinedSeq(session, sealed.filter((message) => isSinceJoining(session, bodies.get(message))));
    const joinedSeq = await joinedSeqFor(session, all);
    const verdicts = await this.#judge(session, claimed, { bodies, reactionsTo, joinedSeq });
    await this.#annotate(session, verdicts);
    this.#parts.records.save();
    return claimed.map((message) => verdicts.get(message));
  }

  /**
   * Resolves to the verdicts by claimed message. The caller saves the records.
   * @param {Session} session
   * @param {Json[]} claimed
   * @param {{ bodies: Map<Json, Opened | undefined>, reactionsTo: Map<Json, Json[]>, joinedSeq?: number }} evidence
   * @param {Source} [source]
   * @returns {Promise<Map<Json, Json>>}
   */
  async #judge(session, claimed, { bodies, reactionsTo, joinedSeq }, source) {
    const { host, identity, records } = this.#parts;
    const sightings = new Map([...bodies].map(([message, opened]) => [message, sightingOf(message, opened)]));
    await records.load({
      ids: claimed.flatMap((message) => [message.message_id, bodies.get(message)?.payload?.reply_to]),
      sightings: [...sightings.values()].filter((each) => !!each),
      slots: [...reactionsTo.values()].flat().map(({ slot }) => slot),
    }, source);

    const conversation = { self: host.user_id, since: host.since(session.id) ?? 0 }, verdicts = new Map();
    for (const message of claimed.toSorted((a, b) => a.seq - b.seq)) {
      const opened = bodies.get(message), payload = opened?.payload, sighting = sightings.get(message);
      const reactions = reactionsTo.get(message)?.filter(({ slot, opened }) =>
        !isOutdated(opened, records.latest(slot))
      ) ?? [];
      const first = sighting && records.firstSeen(sighting);
      const verdict = judgeMessage(message, conversation, {
        opened,
        whyNoKey: identity.proof ? "not_for_device" : "locked",
        record: records.get(message.message_id),
        quoted: records.get(payload?.reply_to),
        first,
        firstRecord: records.get(first?.message_id),
        reactions,
        cluster: host.cluster(),
        joinedSeq,
        now: host.clock.now(),
      });
      const shown = reactions.filter(({ user_id, opened }) =>
        opened?.payload?.target === message.message_id &&
        verdict.reactions?.some((/** @type {Json} */ each) =>
          each.emoji === opened.payload.emoji && each.user_ids.includes(user_id)
        )
      );
      for (const { slot, opened } of shown) this.#advance(slot, opened);
      if (verdict.encrypted && verdict.content !== undefined && opened) {
        this.#remember(verdict, opened);
        this.#bodies.set(verdict, [opened, ...shown.map(({ opened }) => opened)]);
      }
      if (verdict.unreadable || verdict.unverified) {
        const { seq, unreadable, unverified } = verdict, { generation, epoch, position } = parse(message.content ?? "");
        const place = { generation: Number(generation), epoch: Number(epoch), position: Number(position) };
        host.log.note("message", { conversation: session.id, seq, unreadable, unverified, ...place });
      }
      verdicts.set(message, verdict);
      this.expiries.set(verdict, records.get(message.message_id)?.expiresAt ?? opened?.expiresAt);
    }
    return verdicts;
  }

  /** Gives the readable messages their annotations. @param {Session} session @param {Map<Json, Json>} verdicts By claimed message. */
  async #annotate(session, verdicts) {
    const items = [...verdicts].flatMap(([{ annotations = [] }, message]) => {
      if (!annotations.length || message.content === undefined || message.message_type === "system") return [];
      message.annotations = [];
      const distinct = new Map(annotations.map((/** @type {Json} */ each) => [`${each.kind} ${each.user_id}`, each]));
      return [...distinct.values()].map((claimed) => ({ message, claimed }));
    });
    if (!items.length) return;
    const bodies = await this.#openAnnotations(session, items), joinedSeq = await joinedSeqFor(session, bodies);
    for (const [at, { message }] of items.entries()) {
      if (!message.unverified) Object.assign(message, keyChangeMark(message, [bodies[at]], joinedSeq));
    }
    for (const [at, { message, claimed }] of items.entries()) {
      const annotation = this.#judgeAnnotation(claimed, message, bodies[at], joinedSeq), opened = bodies[at];
      if (annotation && annotation.value !== null) message.annotations.push(annotation);
      if (annotation && !annotation.unreadable && opened?.key) this.#bodies.get(message)?.push(opened);
    }
  }

  /**
   * The frame of an annotation, as it may be passed on; undefined if it must be dropped.
   * @param {Session} session
   * @param {Json} claimed
   * @param {() => Promise<Json>} readTarget Reads the message that it is for.
   */
  async openAnnotation(session, claimed, readTarget) {
    const { host, records } = this.#parts, { type, conversation_id, message_id, seq } = claimed;
    const place = { conversation_id, message_id };
    const [opened] = await this.#openAnnotations(session, [{ message: place, claimed }]);
    const joinedSeq = await joinedSeqFor(session, [opened]);
    await records.load({ ids: [message_id] });
    const record = records.get(message_id);
    if (record && record.conversation_id !== conversation_id || isOver(record, host.clock.now())) return undefined;
    const message = record || !opened?.payload ? { ...record, ...place } : await readTarget();
    if (!message || message.unreadable || message.deleted) return undefined;
    const annotation = this.#judgeAnnotation(claimed, message, opened, joinedSeq);
    if (annotation && claimed.value == null && isPrivate(claimed.kind)) {
      await records.removed(slotOf(place, claimed), claimed.timestamp ?? 0);
    }
    records.save();
    // A repeated or misplaced body must not take the place of the real one. One without a key may be real.
    const isForged = annotation?.unreadable && opened && !opened.doubt;
    return annotation && !isForged && (annotation.encrypted || annotation.value === null)
      ? { type, ...place, seq, ...annotation }
      : undefined;
  }

  /** @param {Session} session @param {{ message: Json, claimed: Json }[]} items @returns {Promise<(Opened | undefined)[]>} */
  async #openAnnotations(session, items) {
    const { identity, records } = this.#parts;
    const shared = items.filter(({ claimed }) => claimed.encrypted && claimed.value && !isPrivate(claimed.kind));
    const sealed = shared.map(({ message, claimed }) => ({ message, text: claimed.value, sender: claimed.user_id }));
    const bodies = new Map((shared.length ? await this.#open(session, sealed) : []).map((b, at) => [shared[at], b]));
    const keys = items.some(({ claimed }) => isPrivate(claimed.kind)) ? identity.archiveKeys() : [];
    const all = await Promise.all(items.map(async (item) => {
      const { message, claimed: { kind, value } } = item;
      if (!isPrivate(kind)) return bodies.get(item);
      const body = value && await openRecord(keys, privateContext(message, kind), value);
      return body && { payload: payloadOf({ ...body, kind: "annotation", target: message.message_id, name: kind }) };
    }));
    await records.load({ slots: items.map(({ message, claimed }) => slotOf(message, claimed)) });
    return all;
  }

  /** @param {Json} claimed @param {Json} message @param {Opened | undefined} opened @param {number} [joinedSeq] */
  #judgeAnnotation(claimed, message, opened, joinedSeq) {
    const { host, records } = this.#parts, slot = slotOf(message, claimed);
    const evidence = { self: host.user_id, opened, latest: records.latest(slot), joinedSeq };
    const annotation = judgeAnnotation(claimed, message, evidence);
    if (annotation?.encrypted && !annotation.unreadable) this.#advance(slot, opened);
    return annotation;
  }

  /** @param {import("./message-records.js").Slot} slot @param {Opened | undefined} opened One that has been shown. */
  #advance(slot, opened) {
    if (!opened) return;
    const { records } = this.#parts, latest = records.latest(slot), revision = revisionOf(opened);
    const isSeen = latest?.doubted?.revision === revision.revision;
    const seenAt = isSeen ? latest?.doubted?.seenAt : this.#parts.host.clock.now();
    const next = opened.doubt
      ? { ...latest, doubted: { ...revision, seenAt } }
      : { ...revision, doubted: latest?.doubted };
    records.advance(slot, /** @type {import("../../types.d.ts").Revision} */ (next), opened.expiresAt);
  }

  /** The authentic bodies of a message that was opened, and of its reactions and annotations. @param {Json} message */
  bodiesOf(message) {
    return this.#bodies.get(message) ?? [];
  }

  /** @param {Json} message @param {Opened} opened */
  #remember({ conversation_id, message_id, sender_id, user_id: sender = sender_id, media = [] }, opened) {
    const payload = /** @type {Payload} */ (opened.payload),
      fingerprint = fingerprintOf(conversation_id, sender, payload);
    const record = {
      conversation_id,
      sender,
      fingerprint,
      sealedIn: sealedInOf(opened),
      revision: payload.revision,
      bodies: [String(opened.id)],
      positions: { [String(opened.id)]: Number(opened.position) },
      media,
    };
    this.#parts.records.add(message_id, record, { ...opened, timestamp: payload.timestamp });
  }

  /**
   * Undefined for an update that must be dropped: it is forged, outdated or unreadable.
   * @param {Session} session
   * @param {Json} claimed
   * @param {() => Promise<unknown>} readTarget Reads the message that it changes.
   */
  async openUpdate(session, claimed, readTarget) {
    const { host, records } = this.#parts, { change, message_id, user_id } = claimed;
    const text = change === "edited" ? claimed.content : claimed.emoji;
    const [opened] = hasContent(claimed)
      ? await this.#open(session, [{ message: claimed, text, sender: user_id }])
      : [];
    if (change === "edited" && !opened) this.hasSkippedUpdate = true;
    // The edits of earlier releases have no revision, so they are ordered like reactions.
    const slot = { message_id, user_id, kind: change === "edited" ? " edit" : REACTION };
    await records.load({ ids: [message_id], slots: [slot] });
    if (opened?.payload?.kind === "edit" && !records.get(message_id)) await readTarget();
    const update = judgeUpdate(claimed, { opened, record: records.get(message_id), now: host.clock.now() });
    if (update?.change === "reaction" && !opened) await records.removed(slot, claimed.timestamp ?? 0);
    if (!update || !opened) return update;
    if (isOutdated(opened, records.latest(slot))) return undefined;
    this.#advance(slot, opened);
    if (change === "edited") this.#remember(update, opened);
    records.save();
    return update;
  }

  /** @param {Session} session @param {Item[]} items @param {number[]} [liveSeqs] @returns {Promise<(Opened | undefined)[]>} */
  async #open(session, items, liveSeqs) {
    const sealed = await Promise.all(items.map(sealedOf)), wanted = sealed.filter(({ body }) => body.length);
    const keys = await this.#finder.find(session, wanted, liveSeqs?.filter((_, at) => sealed[at].body.length));
    return this.#decrypt(session, sealed, keys);
  }

  /** @param {Session} session @param {Sealed[]} sealed @param {Map<string, BodyKey>} keys @returns {Promise<(Opened | undefined)[]>} */
  #decrypt(session, sealed, keys) {
    const missing = new Set(sealed.filter((each) => each.body.length && !keys.has(nameOf(each))).map(({ id }) => id));
    const others = missing.size
      ? [...keys.values(), ...this.#parts.keyring.recent()].filter(({ id }) => missing.has(id))
      : [];
    return Promise.all(sealed.map(async (each) => {
      const { sender, envelope } = each, key = keys.get(nameOf(each));
      if (!key) {
        // The sender's own key may have arrived since the search.
        const named = others.filter((other) => other.id === each.id && other.sender !== sender);
        return isJunk(envelope) || await isOfAnother(session, each.body, named) ? {} : undefined;
      }
      const { id, generation, isFromRetiredArchive, sharedBy, position = envelope.position } = key;
      const body = await openBody(each.body, key.key, [session.id, sender]);
      // A thief could have put any record into the archive of an earlier secret.
      const { accountKey } = this.#parts.identity, isInherited = (key.fetchedUnder ?? accountKey) !== accountKey;
      const isAccepted = key.doubt === "keys_changed" && await this.#isAccepted(key);
      const doubt = (isAccepted ? undefined : key.doubt) || (isInherited ? "retired_key" : undefined);
      const payload = payloadOf(body), expiresAt = expiryOf(key, payload);
      const waiting = conform(list(name), body?.waiting);
      const isEarlier = isFromRetiredArchive || key.isFromStandby || key.isShared;
      const origin = { doubt, sharedBy, isFromRetiredArchive, isEarlier, isInherited };
      return { id, key, payload, waiting, generation, expiresAt, position, ...origin };
    }));
  }

  /** The doubt about a message's sender ends when the key that it came with is pinned. @param {BodyKey} key */
  async #isAccepted({ sender, account = "", isArchived }) {
    const { host, trust } = this.#parts;
    // An archived doubt is another device's, which may know better than the directory.
    if (!isArchived) await trust.meet(sender).catch(host.log.failed("pinning a sender"));
    const [pin] = await trust.pins([sender]);
    // After a reset, this user's former keys include what the server listed before.
    const former = pin?.isSelf ? this.#parts.identity.ownedAccountKeys : pin?.former;
    return pin?.key === account && !pin.isHeldAgain || !!former?.includes(account);
  }

  forget() {
    this.#finder.tails.forget();
    this.#finder.standby.forget();
  }
}
