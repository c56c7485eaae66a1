// Finds the keys of message bodies: on this device, then in the encryption log, then in the archive, and
// last through the account's standby.

import { synchronize } from "./commits.js";
import { isRejection } from "./errors.js";
import { readLog, takeFromEnvelope, takeLive } from "./log-reader.js";
import { LogTails } from "./log-tail.js";
import { StandbyReader } from "./standby-reader.js";

/** @import { Parts, Session } from "./session.js" */
/** @import { BodyKey, Json } from "./types.d.ts" */

/** Another device of the user may archive a missing key a moment later. */
const RETRIES_MS = [1_000, 3_000, 10_000, 60_000];
const AWAITED_MAX = 200;

/** For `catch`: a former member may no longer read the log. @param {Json} error */
export function unlessRefused(error) {
  if (!isRejection(error) || error.code === "unauthenticated") throw error;
}

export class KeyFinder {
  #parts;
  standby = new StandbyReader();
  /** @type {Map<string, { ids: Set<string>, timer: ReturnType<typeof setTimeout> }>} */
  #awaited = new Map();
  tails = new LogTails();

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** @param {Session} session @param {{ id: string, sender: string, envelope: Json }[]} wanted @param {number[]} [liveSeqs] Those of the first ones, if they have just arrived. */
  async find(session, wanted, liveSeqs) {
    const { keyring } = this.#parts, keys = await keyring.find(wanted.map(({ id }) => id));
    const missing = () => wanted.filter(({ id }) => !keys.has(id)), missingIDs = () => missing().map(({ id }) => id);
    /** @param {Map<string, BodyKey>} found */
    const take = (found) => found.forEach((key, id) => keys.set(id, key));
    if (liveSeqs) await this.tails.finished(session.id);
    else if (missing().length) take(await this.tails.find(session, missing()));
    if (!missing().length) return keys;
    await new Promise((resolve, reject) =>
      session.use(async () => {
        let isTaken = false;
        for (const [at, { id, envelope }] of wanted.slice(0, liveSeqs?.length ?? 0).entries()) {
          if (keys.has(id)) continue;
          if (!await takeLive(session, envelope, Number(liveSeqs?.[at]), id)) break;
          isTaken = true;
        }
        // Another tab may have taken the keys meanwhile.
        take(await keyring.find(missingIDs()));
        if (missing().length) {
          await readLog(session).catch(unlessRefused);
          take(await keyring.find(missingIDs()));
          // The log may have left an entry out.
          for (const { id, envelope } of missing()) await takeFromEnvelope(session, envelope, id);
          take(await keyring.find(missingIDs()));
        }
        // Showing the messages waits neither for storage nor for a join, which helps only later ones.
        const isLeftBehind = missing().length > 0 && session.view?.active && !session.isInEpoch();
        if (!isLeftBehind) resolve(0);
        if (isTaken || session.changes.size) await session.trySave();
        // Others write on after a commit that this device found invalid, so only a new generation brings it back.
        if (isLeftBehind) await synchronize(session, !!session.head.isBroken && !!liveSeqs).catch(() => {});
      }).then(resolve, reject)
    );
    if (missing().length) take(await keyring.fetch(missingIDs()));
    if (missing().length) {
      await session.use(() => this.standby.find(session, missing())).then(take, unlessRefused);
    }
    if (missing().length) this.#await(session.id, missingIDs());
    return keys;
  }

  /** Announces when missing keys have reached the archive. @param {string} conversation_id @param {string[]} ids */
  #await(conversation_id, ids) {
    const { host, keyring, vault } = this.#parts, earlier = this.#awaited.get(conversation_id);
    if (earlier || vault.isClosed) {
      return void ids.forEach((id) => Number(earlier?.ids.size) < AWAITED_MAX && earlier?.ids.add(id));
    }
    /** @param {number} attempt */
    const look = async (attempt) => {
      const found = await keyring.fetch([...awaited.ids]).catch(() => new Map());
      if (found.size) host.emit({ kind: "readable", conversation_id });
      if (found.size || vault.isClosed || attempt === RETRIES_MS.length) this.#awaited.delete(conversation_id);
      else awaited.timer = setTimeout(look, RETRIES_MS[attempt], attempt + 1);
    };
    const awaited = { ids: new Set(ids.slice(0, AWAITED_MAX)), timer: setTimeout(look, RETRIES_MS[0], 1) };
    this.#awaited.set(conversation_id, awaited);
  }

  close() {
    for (const { timer } of this.#awaited.values()) clearTimeout(timer);
    this.tails.forget();
  }
}
