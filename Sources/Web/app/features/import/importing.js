// Makes an import, whole or not at all. The files are uploaded first, and only then is the group created. A journal in
// the browser's storage lets the next visit delete the uploads of an interrupted import, or finish its last step.

/** @import { Session } from "../../ui/session.js" */
/** @import { Draft } from "./export-file.js" */
/** @import { Attached } from "./stored.js" */

import { plural, t } from "../../lib/i18n.js";
import { toast } from "../../ui/overlays.js";
import { measurer } from "./attachments.js";
import { JOURNAL_PREFIX, SEQ_MAX } from "./carriers.js";
import { carriersOf, encodeHistory, FILE_NAME } from "./stored.js";

/**
 * @typedef {object} Journal
 * @property {string} id
 * @property {string} name
 * @property {boolean} isEncrypted
 * @property {number} startedAt
 * @property {string[]} media What has been uploaded.
 * @property {ReturnType<typeof carriersOf>} [carriers] Set once all files are uploaded.
 */

const TRANSIENT = ["unavailable", "unknown", "overloaded", "draining", "rate_limited"];
const RETRY_MS = 2_000;
/** The server deletes unused uploads after this time. */
const UPLOAD_LIFETIME_MS = 86_400_000;

/** @param {Session} session @param {Journal} journal */
function save({ storage, signal }, journal) {
  signal.throwIfAborted();
  try {
    storage.setItem(JOURNAL_PREFIX + journal.id, JSON.stringify(journal));
  } catch { /* Without space, only an interruption is worse off. */ }
}

/** Repeats `work` while the server is away. @template T @param {() => Promise<T>} work @param {AbortSignal} signal @returns {Promise<T>} */
async function patiently(work, signal) {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await work();
    } catch (/** @type {any} */ error) {
      if (!TRANSIENT.includes(error?.code)) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/** Removes what an import has made so far. @param {Session} session @param {Journal} journal @param {string} [group_id] */
async function undo({ chat, storage, signal }, { id, media, carriers = [] }, group_id) {
  /** @param {() => Promise<unknown>} work */
  const attempt = (work) => patiently(work, signal).catch(() => {});
  for (const { options } of carriers) chat.discard(options.client_message_id);
  if (group_id) {
    await attempt(() => chat.groups.delete({ group_id }));
    await attempt(() => chat.clear({ group_id }));
  }
  for (const each of media) {
    await attempt(() => chat.request("DELETE", "/v1/media/uploads/" + encodeURIComponent(each)));
  }
  // A session that has only ended continues after the next sign-in.
  if (!signal.aborted) storage.removeItem(JOURNAL_PREFIX + id);
}

/**
 * Uploads the files, and returns the messages that will carry them.
 * @param {Session} session
 * @param {Journal} journal
 * @param {Draft} draft
 * @param {AbortSignal} signal
 * @param {(share: number) => void} onProgress
 */
async function upload(session, journal, { text, entries, packs }, signal, onProgress) {
  const { id, isEncrypted, media } = journal, measure = measurer();
  // The history is taken to be as large as the text.
  const total = packs.flat().reduce((sum, { size }) => sum + size, 2 * text.size);
  let done = 0;
  /** @param {Blob} file @param {string} ending */
  const send = async (file, ending, weight = file.size) => {
    const progress = (/** @type {number} */ share) => onProgress((done + share * weight) / total);
    const options = { id: `${id} ${media.length}`, name: FILE_NAME + ending, require_encryption: isEncrypted };
    const { media_id } = await patiently(() => session.chat.upload(file, { ...options, signal, progress }), signal);
    done += weight;
    media.push(media_id);
    save(session, journal);
    return media_id;
  };
  const textID = await send(text, ".txt"), packIDs = [];
  /** @type {Map<string | undefined, Attached>} */
  const attached = new Map();
  for (const [pack, members] of packs.entries()) {
    const files = [];
    let offset = 0;
    for (const { name, size, read } of members) {
      signal.throwIfAborted();
      const file = await read();
      files.push(file);
      attached.set(name, { name, pack, offset, size, ...await measure(name, file) });
      offset += size;
    }
    // The server takes no empty file.
    packIDs.push(await send(new Blob(offset ? files : ["\n"]), ".bin", offset));
  }
  const history = await encodeHistory(
    entries.map(({ fileName, ...entry }) => ({ ...entry, file: attached.get(fileName) })),
  );
  const historyID = await send(history, ".json.gz", text.size), count = entries.length;
  const caption = plural(count, "Imported from WhatsApp: {count} message", "Imported from WhatsApp: {count} messages");
  signal.throwIfAborted();
  return carriersOf({ id, count, caption, textSize: text.size }, [textID, historyID, ...packIDs]);
}

/** Creates the group and sends the carriers. Each step can be repeated. @param {Session} session @param {Journal} journal */
async function commit(session, journal) {
  const { chat, storage, signal } = session, { id, name, isEncrypted, carriers = [] } = journal;
  const options = { request_id: "import-" + id, settings: { history: "all" }, ...!isEncrypted && { encrypted: false } };
  let group_id;
  try {
    ({ group_id } = await patiently(() => chat.groups.create(name, [], /** @type {object} */ (options)), signal));
    const group = { group_id };
    if (isEncrypted) await patiently(() => chat.encrypt(group), signal);
    const queued = chat.outgoing().map((item) => item.client_message_id);
    const stored = await patiently(() => chat.history(group, { order: "asc", limit: SEQ_MAX }), signal);
    await Promise.all(carriers.map(({ content, options }) => {
      const { client_message_id } = options;
      if (chat.outgoing().some((item) => item.client_message_id === client_message_id)) {
        return chat.retry(client_message_id);
      }
      const isSent = queued.includes(client_message_id) ||
        stored.some((each) => each.client_message_id === client_message_id);
      return isSent || chat.send(group, content, { ...options, require_encryption: isEncrypted || undefined });
    }));
  } catch (error) {
    if (!signal.aborted && ["online", "connecting"].includes(chat.state)) await undo(session, journal, group_id);
    throw error;
  }
  storage.removeItem(JOURNAL_PREFIX + id);
  return group_id;
}

/**
 * Resolves to the new group's ID. `signal` cancels the import until `onProgress` has reported 1.
 * @param {Session} session
 * @param {Draft} draft
 * @param {{ name: string, isEncrypted: boolean, signal: AbortSignal, onProgress: (share: number) => void }} options
 * @returns {Promise<string>}
 */
export function importChat(session, draft, { name, isEncrypted, signal, onProgress }) {
  const id = crypto.getRandomValues(new Uint32Array(3)).join("-");
  /** @type {Journal} */
  const journal = { id, name, isEncrypted, startedAt: Date.now(), media: [] };
  const run = async () => {
    try {
      save(session, journal);
      journal.carriers = await upload(session, journal, draft, signal, (share) => onProgress(Math.min(share, 0.99)));
      save(session, journal);
    } catch (error) {
      undo(session, journal);
      throw error;
    }
    onProgress(1);
    return commit(session, journal);
  };
  return navigator.locks?.request(JOURNAL_PREFIX + id, run) ?? run();
}

/** @param {Session} session @param {string} key @param {boolean} isAbandoned No other tab is working on it. */
async function recoverOne(session, key, isAbandoned) {
  /** @type {Journal | null} */
  const journal = JSON.parse(session.storage.getItem(key) ?? "null");
  if (!journal) return;
  const { name, carriers, startedAt } = journal;
  const report = () =>
    session.signal.aborted ||
    toast(t("The import of “{name}” was interrupted, and nothing was imported. Please start it again.", { name }), {
      stays: true,
    });
  if (carriers) await commit(session, journal).catch(report);
  else if (isAbandoned || Date.now() - startedAt > UPLOAD_LIFETIME_MS) await undo(session, journal).then(report);
}

/** Pages without HTTPS have no locks, and so cannot tell whether another tab is still uploading. @param {Session} session */
export async function recover(session) {
  for (const key of session.storage.keys().filter((each) => each.startsWith(JOURNAL_PREFIX))) {
    await (navigator.locks?.request(key, () => recoverOne(session, key, true)) ?? recoverOne(session, key, false));
  }
}
