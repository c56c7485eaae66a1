// One conversation's state on this device. It is private, and changes only in a transaction, which holds the
// conversation's lock and reads the state again. So two tabs never encrypt from the same state. Ratchet, log position and
// body keys are stored in one write.

import { random } from "../../../mls/crypto.js";
import { loadGroup, saveEpochState, saveMessageState } from "../../../mls/storage.js";
import { query, segment } from "../../basics/encoding.js";
import { isDirectID, isPeerOf } from "../../basics/ids.js";
import { encode } from "../base/encoding.js";
import { expect, VIEW } from "../base/responses.js";
import { isSameDevice } from "../base/signatures.js";
import { compareEpochs } from "../core/epochs.js";
import { founded, reduce, withPeer } from "../core/group-state.js";
import { admissionOf, chosenSetting, remaining } from "../core/intents.js";
import { shown, withNotice } from "../core/notices.js";
import { PINS_VERSION } from "../identity/trust.js";
import { keysOfRoster, stateWithRoster, upgradedHead, upgradedState } from "../legacy/records.js";
import { ReaderKeys } from "./reader-keys.js";

/** @import { Source } from "../base/vault.js" */
/** @import { GroupEvent, GroupState, KeyInUse, StoredNotice } from "../core/types.d.ts" */
/** @import { BodyKey, Checked, Group, Head, Json, Parts, PendingCommit, Roster, View } from "../types.d.ts" */

/**
 * The part that changes only with commits, and is stored under a tag.
 * @typedef {object} Epoch
 * @property {Group} [group] The last epoch that this device was in; undefined if it was removed.
 * @property {Roster} [roster] That of `group`, or the last one known.
 * @property {GroupState} [state] Undefined until this device has been in the group.
 * @property {PendingCommit} [pending]
 * @property {Map<string, KeyInUse>} inUse
 */

/** @type {Head} */
const NEW_HEAD = {
  afterSeq: 0,
  generation: 0,
  epoch: 0,
  admitting: [],
  distrusted: [],
  invites: [],
  notices: [],
  renewedAt: 0,
};

export class Session {
  // These are only in memory, and decide nothing about trust.
  /** The other user of a direct conversation, once a caller has named it. @type {string | undefined} */
  peer;
  /** The server's latest description of the conversation. @type {View} */
  view = /** @type {Json} */ (undefined);
  /** When the roster was last compared with the members' devices. @type {Checked | undefined} */
  checked;
  /** The seqs of this tab's messages whose log entries have not been read. @type {Set<number>} */
  ownSeqs = new Set();
  /** The generation and epoch in which this user was found not to be admitted. */
  unadmittedIn = "";
  /** The same, for an admitted user whom the group lacked. */
  leftOutIn = "";
  /** Whether a rollback was first noticed during this connection. */
  hasSeenRollback = false;
  /** Members without admission whose commit a send has waited for already. @type {Set<string>} */
  waitedFor = new Set();
  /** The contacts whose held keys have last stopped a commit, which may have had no stored state. @type {string[]} */
  heldUpBy = [];
  /** The removals that this tab has begun. The server can delay storing them, by keeping the lock taken. @type {Set<{ user_id: string, isFirst?: boolean }>} */
  removals = new Set();
  /** The timer that the server last told the user about. @type {number | undefined} */
  shownTimer;
  /** The seq after which the commit stands that is being taken. @type {number | undefined} */
  commitSeq;
  /** When this device last tried to renew its keys without sending. */
  renewalTriedAt = 0;
  /** Resolves to whether all body keys that this tab has released so far were stored. */
  keysStored = Promise.resolve(true);

  #head = NEW_HEAD;
  /** @type {Epoch} */
  #epoch = { inUse: new Map() };
  /** @type {Epoch & { tag: string }} */
  #stored = { tag: "", inUse: new Map() };
  /** @type {string | undefined} */
  #pinsVersion;
  /** Further values for the next save. @type {Map<string, Json>} */
  #changes = new Map();
  /** The body keys that the ratchet has yielded, and that are not among `#changes` yet. @type {BodyKey[]} */
  #yielded = [];
  /** Settles `keysStored` for the keys among `#changes`. @type {((isStored: boolean) => void) | undefined} */
  #onKeysStored;
  /** @type {StoredNotice[]} */
  #unannounced = [];
  #isChanged = false;
  #isInTransaction = false;

  /** @param {Parts} parts @param {string} id @param {"copy" | "standby"} [kind] Such a session only decrypts, and is never saved. */
  constructor(parts, id, kind) {
    this.parts = parts;
    this.id = id;
    this.kind = kind;
    this.keys = new ReaderKeys(this);
  }

  /** @returns {Readonly<Head>} */
  get head() {
    return this.#head;
  }
  get group() {
    return this.#epoch.group;
  }
  get roster() {
    return this.#epoch.roster;
  }
  get state() {
    return this.#epoch.state;
  }
  get pending() {
    return this.#epoch.pending;
  }
  /** @returns {ReadonlyMap<string, KeyInUse>} */
  get inUse() {
    return this.#epoch.inUse;
  }
  /** That of the pins when the transaction began. */
  get pinsVersion() {
    return this.#pinsVersion;
  }

  /** T3: the creator of an encrypted group knows its first readers, whatever log the server shows. */
  get knownState() {
    const { founders } = this.#head;
    return this.state ?? (founders?.isEncrypted ? founded([this.parts.host.user_id, ...founders.users], 0) : undefined);
  }

  /** The timer that this user or another member has set. */
  get signedTimer() {
    return chosenSetting(this.#head, this.state, "timer") ?? this.state?.timer;
  }

  /** @param {number} generation */
  place(generation = this.#head.generation) {
    return { id: this.id, self: this.parts.host.user_id, peer: this.#head.peer, generation };
  }

  /** Whether this is the other user of a direct conversation. @param {string | undefined} user */
  isPeer(user) {
    return !!user && isDirectID(this.id) && isPeerOf(this.id, this.parts.host.user_id, user);
  }

  /** Who of the server's members may read. The two users of a direct conversation need no admission. @param {string[]} members */
  admission(members, state = this.state) {
    if (isDirectID(this.id)) return { admitted: members, waiting: [], chosen: [] };
    const { user_id: self, clock } = this.parts.host;
    return admissionOf(state, { self, intents: this.#head, members, now: clock.now() });
  }

  /** @param {string} path Below the conversation's `/encryption`. @param {object} fields */
  get(path, fields = {}) {
    return this.parts.host.request("GET", `/v1/conversations/${segment(this.id)}/encryption${path}${query(fields)}`);
  }

  /** The server's description of the conversation. @param {object} fields @returns {Promise<View>} */
  readView(fields) {
    return expect(VIEW, this.get("", fields));
  }

  /** Negative if this device's epoch is before the server's, positive if it is after it. */
  compareEpoch() {
    return compareEpochs(this.#head, this.view);
  }

  /** Whether this device is in the server's current epoch, with its present keys. */
  isInEpoch() {
    const { proof } = this.parts.identity;
    return !!this.group && !this.#head.isBroken && this.compareEpoch() === 0 &&
      isSameDevice(proof, proof && this.roster?.devices.get(proof.signature_key));
  }

  // Transactions

  /**
   * Runs `work` on the stored state, and saves that if it succeeds. `work` gets a snapshot of the values in `names`,
   * which are read together with the state.
   * @type {<T>(work: (snapshot: Source) => T | Promise<T>, names?: string[]) => Promise<T>}
   */
  transact(work, names) {
    const { vault } = this.parts;
    return vault.lock("conversation " + this.id, async () => {
      const source = names ? await vault.snapshot([...this.#stateNames, ...names]) : vault;
      await this.#load(source);
      this.#isInTransaction = true;
      try {
        const result = await work(source);
        await this.checkpoint();
        return result;
      } finally {
        this.#isInTransaction = false;
        this.#settleKeys(false);
      }
    });
  }

  /** The stored state, without waiting for the lock. @param {Session} copy An earlier copy, which is cheaper to bring up to date. */
  async copy(copy = new Session(this.parts, this.id, "copy")) {
    await copy.#load();
    return copy;
  }

  /**
   * Nothing that was encrypted from this state may be sent before this has succeeded.
   * @param {Iterable<[string, Json]>} more Further changes for this write. A later save does not repeat them if it fails.
   */
  async save(isDurable = true, more = []) {
    if (this.kind) throw new Error("two writers would corrupt a ratchet");
    if (this.#yielded.length) await this.releaseKeys();
    const { group, roster, state, pending, inUse } = this.#epoch, { host, vault, archive } = this.parts;
    const changes = this.#changes;
    let stored = this.#stored;
    const isSame = group?.epochState === stored.group?.epochState && roster === stored.roster &&
      state === stored.state && pending === stored.pending && inUse === stored.inUse;
    if (!isSame) {
      stored = { ...this.#epoch, tag: encode(random(12)) };
      changes.set("admissions " + this.id, state);
      changes.set("epoch " + this.id, { epochState: group && saveEpochState(group), roster, pending, inUse });
    }
    const messageState = group && saveMessageState(group);
    changes.set("conversation " + this.id, { tag: stored.tag, head: this.#head, messageState });
    try {
      await vault.write([...changes, ...more], isDurable);
    } finally {
      for (const notice of this.#unannounced.splice(0)) host.emit({ ...shown(notice), conversation_id: this.id });
    }
    this.#settleKeys(true);
    archive.stored(changes);
    // Only the epoch's part is kept in memory, so that used message keys are gone.
    this.#stored = { ...stored, group: group && /** @type {Group} */ ({ epochState: group.epochState }) };
    this.#changes = new Map();
    this.#isChanged = false;
  }

  /** Keeps the progress so far, even if the transaction fails later. If that is lost, the same entries are read again. */
  async checkpoint() {
    if (this.kind || !this.#isChanged && !this.#changes.size) return;
    await this.save(false).catch(this.parts.host.log.failed("saving progress", { conversation: this.id }));
  }

  get #stateNames() {
    return ["conversation " + this.id, "identity", PINS_VERSION];
  }

  /** @param {Source} source */
  async #load(source = this.parts.vault) {
    const { host: { user_id: self }, vault, identity } = this.parts;
    const [first, own, pinsVersion] = await source.get(this.#stateNames);
    await identity.adopt(own);
    let saved = first;
    if ((saved?.tag ?? "") !== this.#stored.tag) {
      // A copy holds no lock, so a commit may have been saved since. All parts must come from one read.
      const [{ epochState, roster, pending, inUse } = /** @type {Json} */ ({}), state, current] = await vault.get([
        "epoch " + this.id,
        "admissions " + this.id,
        "conversation " + this.id,
      ]);
      saved = current;
      this.#stored = {
        tag: saved?.tag ?? "",
        group: epochState && loadGroup(epochState, saved.messageState),
        roster,
        state: saved && stateWithRoster(self, saved.head, roster, upgradedState(state, self)),
        pending: pending && { ...pending, admissions: upgradedState(pending.admissions, self) },
        inUse: inUse ?? keysOfRoster(saved?.head ?? NEW_HEAD, roster),
      };
    }
    const { group, roster } = this.#stored;
    this.#epoch = { ...this.#stored, group: group && loadGroup(group, saved.messageState) };
    const head = upgradedHead(saved?.head ?? NEW_HEAD, { self, group, roster });
    this.#head = { ...head, peer: head.peer ?? this.peer };
    this.#pinsVersion = pinsVersion;
    this.#changes = new Map();
    this.#yielded = [];
    this.#unannounced = [];
    this.#isChanged = false;
    this.keys.forget();
  }

  #willChange() {
    if (!this.#isInTransaction && !this.kind) throw new Error("a session changes only in a transaction");
    this.#isChanged = true;
  }

  // Changes

  /** @param {Partial<Head>} fields */
  amend(fields) {
    const isSame = Object.entries(fields).every(([name, value]) => /** @type {Json} */ (this.#head)[name] === value);
    if (isSame) return;
    this.#willChange();
    this.#head = { ...this.#head, ...fields };
  }

  /** @param {Partial<Epoch>} fields */
  replace(fields) {
    this.#willChange();
    this.#epoch = { ...this.#epoch, ...fields };
  }

  /**
   * K11: MLS erases what it needs to derive a key again, so the new ratchet is never saved without that key.
   * @param {Group} group
   * @param {BodyKey | undefined} key
   */
  advanceRatchet(group, key) {
    this.replace({ group });
    if (key && !this.kind) this.#yielded.push(key);
  }

  /** Lets the keyring find the ratchet's keys before they are saved. @param {boolean} [areNew] None can be stored already. */
  async releaseKeys(areNew) {
    if (!this.#yielded.length) return;
    if (!this.#onKeysStored) {
      const stored = new Promise((resolve) => this.#onKeysStored = resolve);
      this.keysStored = this.keysStored.then((areStored) => areStored && stored);
    }
    await this.parts.keyring.add(this, this.#yielded, areNew);
    this.#yielded = [];
  }

  /** @param {boolean} areStored */
  #settleKeys(areStored) {
    this.#onKeysStored?.(areStored);
    this.#onKeysStored = undefined;
  }

  /** The values that are stored with the next save. */
  get changes() {
    if (!this.#isInTransaction && !this.kind) throw new Error("a session changes only in a transaction");
    return this.#changes;
  }

  /** Returns the state after an event, and ends the intents that the event overtakes. @param {GroupState} before @param {GroupEvent} event */
  fold(before, event) {
    const self = this.parts.host.user_id;
    if (event.type === "commit" && this.isPeer(event.author)) before = withPeer(before, String(event.author));
    const intents = remaining(this.#head, { self, before, event });
    if (JSON.stringify({ ...this.#head, ...intents }) !== JSON.stringify(this.#head)) this.amend(intents);
    return reduce(before, self, event);
  }

  /** @param {GroupEvent} event */
  apply(event) {
    const state = this.state && this.fold(this.state, event);
    if (state !== this.state) this.replace({ state });
  }

  /** Where a new notice stands. */
  get #seq() {
    return this.commitSeq ?? this.view?.last_seq ?? this.#head.afterSeq;
  }

  /** @param {StoredNotice} notice */
  moveToEnd(notice) {
    const seq = Math.max(notice.seq, this.#seq);
    this.amend({ notices: this.#head.notices.map((each) => each === notice ? { ...each, seq } : each) });
  }

  /** Records something that the user must be shown. @param {Omit<StoredNotice, "seq" | "timestamp"> & Partial<StoredNotice>} notice */
  notify(notice, isPending = true) {
    const { clock, log } = this.parts.host,
      when = { seq: this.#seq, timestamp: clock.now() };
    this.amend({ notices: withNotice(this.#head.notices, { ...when, ...notice, pending: isPending || undefined }) });
    this.#unannounced.push(...this.#head.notices.slice(-1));
    if (!this.kind) log.note("notice", { conversation: this.id, kind: notice.kind, epoch: this.#head.epoch });
  }
}
