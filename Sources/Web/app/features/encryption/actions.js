// Fetching the state of the account's keys and of a chat's encryption, and acting on their changes.

/** @import { Events, Message, Outgoing, SecurityNotice, ShareRequest } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { hasEncryptedChats, placeOf, withSecurity } from "../../state/conversations.js";
import { changeAccount, changeTalk, talkOf } from "../../state/state.js";
import { loadList, refresh, reload } from "../sync/index.js";

const RECOVERY_SEEN_KEY = "martlet recovery seen", RECOVERED_KEY = "martlet recovered";

/** The sessions that are signing out another device. @type {WeakSet<Session>} */
const signingOut = new WeakSet();

/** @param {Session} session */
export function followEncryption(session) {
  const { chat, storage, signal } = session;
  const loadKeys = async () => {
    session.dispatch(changeAccount, { keys: await chat.encryption.status() });
    await Promise.all([loadNewDevices(session), loadOfferedCode(session)]);
    const keyRequests = await chat.encryption.keyRequests();
    if (keyRequests.length) session.dispatch(changeAccount, { keyRequests });
  };
  const readStorage = () =>
    session.dispatch(changeAccount, {
      hasSeenRecoveryCode: !!storage.getItem(RECOVERY_SEEN_KEY),
      hasRecovered: !!storage.getItem(RECOVERED_KEY),
    });
  chat.on("encryption", (event) => onEncryption(session, event));
  chat.on("state", (state) => void (state === "online" && loadKeys().catch(() => {})));
  if (chat.state === "online") loadKeys().catch(() => {});
  storage.watch(readStorage, signal);
  readStorage();
}

/** @param {Session} session */
export const dismissFullArchive = (session) => session.dispatch(changeAccount, { archive: "dismissed" });

/** @param {Session} session @param {Events["encryption"]} event */
function onEncryption(session, event) {
  const id = "conversation_id" in event ? event.conversation_id : undefined;
  const isUnlocked = event.kind === "status" && event.status === "ready";
  if (event.kind === "status") session.dispatch(changeAccount, { keys: event.status });
  if (event.kind === "status") loadOfferedCode(session);
  if (event.kind === "recovery_code_changed") codeReplaced(session);
  if (event.kind === "held") session.dispatch(changeAccount, { holdChanges: (session.account.holdChanges ?? 0) + 1 });
  if (event.kind === "archive_full" && !session.account.archive) session.dispatch(changeAccount, { archive: "full" });
  if (event.kind === "key_requests") session.dispatch(changeAccount, { keyRequests: event.requests });
  if (event.kind === "device_added" || session.account.newDevices.length) loadNewDevices(session);
  if (isUnlocked) retry(session, session.chat.outgoing(), "keys_locked");
  if (id) session.dispatch(changeTalk, id, (talk) => ({ ...talk, securityChanges: talk.securityChanges + 1 }));
  if (event.kind !== "readable" && !isUnlocked) return;
  reloadWhere(session, ({ unreadable, poll }) => !!(unreadable || poll?.unreadable), id);
  if (!id) loadList(session).catch(() => {});
  // Beyond its first page, the list is not loaded again.
  for (const { conversation_id, last_message } of session.state.conversations.values()) {
    const isAffected = (id ?? conversation_id) === conversation_id && last_message?.unreadable;
    if (isAffected) refresh(session, conversation_id).catch(() => {});
  }
}

/** Reloads the conversations that hold such a message. @param {Session} session @param {(message: Message) => boolean} isAffected @param {string} [only] */
function reloadWhere(session, isAffected, only) {
  for (const [id, { messages, request }] of session.state.timelines) {
    // A page that is on its way may have been decrypted already.
    if ((only ?? id) === id && (request || messages.some(isAffected))) reload(session, id);
  }
}

/** Sends the messages again that failed for a reason that has ended. @param {Session} session @param {readonly Outgoing[]} items @param {string} code */
function retry({ chat }, items, code) {
  for (const { error, client_message_id } of items) {
    if (error?.code === code) chat.retry(client_message_id).catch(() => {});
  }
}

/** @param {Session} session */
export async function loadNewDevices(session) {
  const newDevices = await session.chat.encryption.newDevices().catch(() => []);
  if (newDevices.length || session.account.newDevices.length) session.dispatch(changeAccount, { newDevices });
}

/** @param {Session} session @param {boolean} hasSeenRecoveryCode False once there is a new code. */
export function setRecoveryCodeSeen(session, hasSeenRecoveryCode) {
  if (hasSeenRecoveryCode) session.storage.setItem(RECOVERY_SEEN_KEY, "yes");
  else session.storage.removeItem(RECOVERY_SEEN_KEY);
  session.dispatch(changeAccount, { hasSeenRecoveryCode });
}

/** Somebody who has never needed a recovery code is not shown the new one. @param {Session} session */
function codeReplaced(session) {
  const { hasSeenRecoveryCode, isListed, isListPartial } = session.account;
  if (hasSeenRecoveryCode || !isListed || isListPartial || hasEncryptedChats(session.state.conversations)) {
    session.dispatch(changeAccount, { replacedCode: signingOut.has(session) ? "signed_out" : "other" });
  }
  setRecoveryCodeSeen(session, false);
}

/** @param {Session} session */
export const closeReplacedCode = (session) => session.dispatch(changeAccount, { replacedCode: undefined });

/** Call this after unlocking in a way that needs no reminder of the code. Unlocking can itself replace the code. @param {Session} session */
export function noteCodeKnown(session) {
  if (!session.account.replacedCode) setRecoveryCodeSeen(session, true);
}

/** @param {Session} session @param {boolean} hasRecovered */
export function setRecovered(session, hasRecovered) {
  if (hasRecovered) session.storage.setItem(RECOVERED_KEY, "yes");
  else session.storage.removeItem(RECOVERED_KEY);
  session.dispatch(changeAccount, { hasRecovered });
}

/** The user has signed in or unlocked this device without another one. @param {Session} session @param {"code" | "passkey"} means */
export function noteRecovery(session, means) {
  if (means === "code") noteCodeKnown(session);
  setRecovered(session, true);
}

/** Resolves to whether that has replaced the recovery code. @param {Session} session @param {string} device_id */
export async function signOutDevice(session, device_id) {
  signingOut.add(session);
  const { recovery_code } = await session.chat.account.revoke(device_id).finally(() => signingOut.delete(session));
  setRecovered(session, false);
  await loadNewDevices(session);
  return !!recovery_code;
}

/** @param {Session} session */
export const loadOfferedCode = (session) =>
  session.refetch("offered code", async () => {
    const offer = session.account.keys === "locked" ? await session.chat.encryption.newSecret() : undefined;
    session.dispatch(changeAccount, { offeredCode: offer?.begins });
  }).catch(() => {});

/** Returns nothing if the lookup fails. @param {Session} session @param {Talk} talk */
export const loadSecurity = (session, talk) =>
  session.refetch("security " + talk.conversation_id, () => fetchSecurity(session, talk));

/** @param {Session} session @param {Talk} talk */
async function fetchSecurity(session, talk) {
  const id = talk.conversation_id, { me, chat: { encryption } } = session, place = placeOf(talk);
  const [described, mode] = await Promise.all([
    encryption.conversation(place).catch(() => {}),
    encryption.mode(place).catch(() => {}),
  ]);
  if (mode) session.dispatch(changeTalk, id, (each) => each.mode === mode ? each : { ...each, mode });
  if (!described) return;
  // A new chat stays plain if the user has allowed that.
  const security = { ...described, by_default: described.by_default && mode !== "plain" && mode !== "ask" };
  const { security: before, waiting } = talkOf(session.state, id);
  session.dispatch(changeTalk, id, (each) => withSecurity(each, security));
  if (before?.waiting.includes(me) && !security.waiting.includes(me)) retry(session, waiting, "not_admitted");
  if (before?.changed.length && !security.changed.length) retry(session, waiting, "keys_changed");
  if (security.encrypted) retry(session, waiting, "plaintext_not_allowed");
  return security;
}

/** The user has seen these notices. @param {Session} session @param {Talk} talk @param {SecurityNotice[]} notices */
export async function acknowledgeNotices(session, talk, notices) {
  await session.chat.encryption.acknowledge(placeOf(talk), notices.flatMap(({ id }) => id ?? []));
  await loadSecurity(session, talk);
}

/** Call this when the user has accepted somebody's keys. @param {Session} session */
export function recheckSenders(session) {
  reloadWhere(session, ({ unverified, poll }) => unverified === "keys_changed" || !!poll?.unreadable);
  const { openID } = session.state;
  if (openID) loadSecurity(session, talkOf(session.state, openID));
}

/** @param {Session} session @param {Talk} talk */
export async function turnOnEncryption(session, talk) {
  await session.chat.encrypt(placeOf(talk));
  session.dispatch(changeTalk, talk.conversation_id, (each) => ({ ...each, encrypted: true }));
}

/** Records the user's consent for all their devices. A chat that is encrypted by now needs none. @param {Session} session @param {Talk} talk */
export async function allowPlaintext(session, talk) {
  await session.chat.allowPlaintext(placeOf(talk)).catch((error) => {
    if (error.code !== "encryption_required") throw error;
  });
  session.dispatch(changeTalk, talk.conversation_id, (each) => ({
    ...each,
    mode: undefined,
    isPromised: false,
    securityChanges: each.securityChanges + 1,
  }));
}

/** @param {Session} session @param {Talk} talk @param {ShareRequest} request @param {boolean} isAgreed */
export const answerShareRequest = (session, talk, { id }, isAgreed) =>
  session.chat.encryption.answerShareRequest(placeOf(talk), id, isAgreed).finally(() => loadSecurity(session, talk));
