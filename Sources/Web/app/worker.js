// Caches the page's files, so that it opens without a server, shows notifications, serves encrypted videos and takes
// what other apps share.

import { checkPush } from "../sdk/receiving/push.js";
import { HIDES_TEXT, translatedReaction } from "./lib/notification-text.js";
import { dropOldShares, keepShare } from "./lib/shares.js";
import { answerStream, STREAM_PATH } from "./lib/streams.js";
import { isWithdrawn } from "./lib/withdrawals.js";

/** "/", or the path prefix under which a proxy serves the page. */
const BASE = new URL(".", location.href).pathname;
/** Caches and notification tags are shared by all installations on one origin. */
const SUFFIX = BASE === "/" ? "" : " " + BASE;
const CACHE = "martlet" + SUFFIX;
/** tools/bundle-pages defines PAGE_FILES, ON_DEMAND_FILES and RARE_FILES. */
const FILES = PAGE_FILES.map((name) => BASE + name);
/** A catalogue is cached once a page has used it. */
const isCatalogue = (path) => path.startsWith(BASE) && /^language-\w+\.json$/.test(path.slice(BASE.length));
/** Cached once somebody has signed in, so that they still load after this node has failed or was upgraded. */
const ENCRYPTION = BASE + "martlet-mls.js";
const LATER = [...ON_DEMAND_FILES.map((name) => BASE + name), ENCRYPTION];
/** Cached when a page first uses them. */
const RARE = RARE_FILES.map((name) => BASE + name);
const ICON = BASE + "icon-192.png";
const RETRY_MS = 5_000;
/** A tab opened with `?new` belongs to another user. */
const isChatPage = ({ url }) => [BASE, BASE + "index.html"].includes(new URL(url).pathname) && !new URL(url).searchParams.has("new");
const STORE = "martlet chat" + SUFFIX;
/** Browsers end a worker that takes long to show a push. */
const DECRYPTION_MS = 8_000;
const cachedPaths = async (cache) => (await cache.keys()).map(({ url }) => new URL(url).pathname);

// The page asks for this once notifications are on. A worker can import a script only if it did so when it was installed.
try {
  if (location.search === "?decrypts") importScripts("worker-mls.js");
} catch { /* Notifications have the default text. */ }

/** Fetches all files anew, or keeps those there are: never half of one version and half of another. */
async function renew() {
  const cache = await caches.open(CACHE);
  const kept = await cachedPaths(cache);
  const used = [LATER, RARE].filter((paths) => kept.some((path) => paths.includes(path)));
  const wanted = [...FILES, ...kept.filter(isCatalogue), ...used.flat()];
  await cache.addAll(wanted);
  await Promise.all(kept.filter((path) => !wanted.includes(path)).map((path) => cache.delete(path)));
}

/** Only the catalogue in use is kept. */
async function keepCatalogue(language) {
  const cache = await caches.open(CACHE), wanted = `${BASE}language-${language}.json`, kept = await cachedPaths(cache);
  if (language !== "en" && !kept.includes(wanted)) await cache.add(wanted);
  await Promise.all(kept.filter((path) => isCatalogue(path) && path !== wanted).map((path) => cache.delete(path)));
}

/** One file at a time, so that a line that drops loses only that one, and messages still get through. */
async function keep(paths) {
  const cache = await caches.open(CACHE);
  for (const path of paths) {
    if (await cache.match(path)) continue;
    await cache.add(path).catch(() => new Promise((done) => setTimeout(done, RETRY_MS)).then(() => cache.add(path)));
  }
}

async function translated(english) {
  const cache = await caches.open(CACHE), path = (await cachedPaths(cache)).find(isCatalogue);
  return path && (await (await cache.match(path)).json())[english] || english;
}

self.addEventListener("install", (event) => {
  // Browsers that know how answer from the cache themselves, without waiting for this worker to start.
  const pattern = (path) => new URLPattern({ pathname: path.replace(/[:*+?(){}\\]/g, "\\$&"), search: "", baseURL: location.origin });
  event.addRoutes?.({
    condition: { or: FILES.map((path) => ({ urlPattern: pattern(path) })) },
    source: { cacheName: CACHE },
  })?.catch(() => {});
  event.waitUntil(renew().then(() => self.skipWaiting()));
});
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));

// A page sends a notification, its language, or "renew" once it is idle, so that the next page is of the server's version.
self.addEventListener("message", (event) => {
  if (event.data?.type === "language") return event.waitUntil(keepCatalogue(event.data.language).catch(() => {}));
  if (event.data?.type === "encryption") return event.waitUntil(keep(LATER).catch(() => {}));
  if (event.data === "renew") event.waitUntil(dropOldShares(SUFFIX).catch(() => {}));
  event.waitUntil(event.data?.type ? notify(event.data, event.source?.id) : renew().catch(() => {}));
});

self.addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (origin === location.origin && pathname.startsWith(BASE + STREAM_PATH)) {
    return event.respondWith(self.clients.get(event.clientId).then((page) => answerStream(event.request, page)));
  }
  if (event.request.method === "POST" && origin === location.origin && pathname === BASE + "share") {
    return event.respondWith(keepShare(event.request, SUFFIX).then((id) => Response.redirect(`${BASE}?share=${id}`, 303)));
  }
  if (event.request.method === "GET" && origin === location.origin && RARE.includes(pathname)) {
    return event.respondWith(keep([pathname]).then(() => caches.match(pathname, { cacheName: CACHE }), () => fetch(event.request)));
  }
  if (event.request.method !== "GET" || origin !== location.origin || !(FILES.includes(pathname) || isCatalogue(pathname) || LATER.includes(pathname))) return;
  event.respondWith(caches.match(pathname, { cacheName: CACHE }).then((kept) => kept ?? fetch(event.request)));
});

// Every push leaves a notification, even if a page has focus, or the payload is unreadable or out of date:
// - Firefox looks for one three seconds after the push, and unsubscribes after at most 16 misses.
// - Chromium looks when the event ends, and may show a text of its own.
// - WebKit requires a call of showNotification within 30 seconds, and unsubscribes after three misses.
self.addEventListener("push", (event) => {
  let payload;
  try {
    payload = event.data.json();
  } catch { /* Shows the default text. */ }
  event.waitUntil(showPush(payload ?? {}));
  const count = payload?.badge;
  if (Number.isSafeInteger(count) && count >= 0) event.waitUntil(navigator.setAppBadge?.(count).catch(() => {}));
});

const after = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
/** How long a push may wait for its text. Firefox's three seconds include the start of this worker. */
const patience = () => /Firefox\//.test(navigator.userAgent) ? 1_500 : 15_000;
const t = (english) => translated(english).catch(() => english);

async function showPush(payload) {
  const { type, title, conversation_id, message_id, seq, changed_seq, change, read } = payload;
  // The text of an edit or a deletion never comes from the server. Only pages send `clear`, so a push could only forge one.
  const checked = change === "deleted" ? { type: "deleted", title, conversation_id, seq: changed_seq ?? seq }
    : type === "clear" ? { type, conversation_id, seq, changed_seq, change }
    : opened(payload);
  const showing = notify(checked, undefined, read).then(() => true, () => false);
  if (await Promise.race([showing, after(patience())])) return;
  // The real notification replaces this one.
  const body = await Promise.race([t("New message"), after(200)]);
  if (change || ["clear", "call", "reaction"].includes(type)) await showBriefly(title);
  else await self.registration.showNotification(title || "Martlet", { body, tag: chatTag(conversation_id), renotify: true, icon: ICON, data: { conversation_id, message_id, seq } });
  await Promise.race([showing, after(DECRYPTION_MS)]);
}

const opened = (payload) => checkPush(payload, STORE).then(withText);
const hidesText = () => caches.has(HIDES_TEXT + SUFFIX).catch(() => true);

/** Adds the text of an encrypted message, if it can be had in time. */
async function withText(payload) {
  if (payload.type === "reaction") payload = { ...payload, body: await translatedReaction(payload, translated).catch(() => {}) };
  if (!payload.encrypted || !["message", "reaction"].includes(payload.type) || !self.mls || await hidesText()) return payload;
  const signal = AbortSignal.timeout(DECRYPTION_MS);
  const text = self.mls.readPush(payload, { url: location.origin + BASE.slice(0, -1), store: STORE, signal })
    .then((opened) => opened && self.mls.notificationText(opened, translated)).catch(() => {});
  return { ...payload, ...await Promise.race([text, new Promise((resolve) => signal.onabort = () => resolve())]) };
}

// Only a page has the token to register the new subscription. If none is open, the user is asked to open one.
self.addEventListener("pushsubscriptionchange", (event) => {
  event.waitUntil(self.clients.matchAll({ type: "window" }).then(async (pages) => {
    for (const page of pages) page.postMessage({ type: "subscription_changed" });
    if (pages.some(isChatPage)) return;
    const body = await t("Notifications have stopped in this browser.");
    await self.registration.showNotification("Martlet", { body, tag: "stopped" + SUFFIX, icon: ICON, data: { until: 0 } });
  }).catch(() => {}));
});

let lastNotification = Promise.resolve();

/**
 * Handles one at a time, because several tabs and a push can report the same message at once. Then closes those whose
 * time is over, and those of messages that the push reports as `read`.
 */
function notify(payload, page, read) {
  return lastNotification = lastNotification.catch(() => {}).then(async () => {
    payload = await payload;
    // Chromium can lose a notification that is listed just after it was shown.
    const before = await tagged(), tag = payload && await showOrClear(payload, page);
    const isOver = (data) => data.until <= Date.now() || read && isWithdrawn(data, { settled: read });
    before.filter((each) => each.tag !== tag && isOver(each.data ?? {})).forEach(dismiss);
  });
}

const tagged = (tag) => self.registration.getNotifications({ tag }).catch(() => []);
const isWebKit = () => /iPhone|iPad|Macintosh.*Version\//.test(navigator.userAgent);
/** WebKit refuses to close a notification in its first 30 seconds. */
const CLOSABLE_MS = 31_000;

/** The second attempt does not keep the worker alive, because a push that is not finished could delay the next one. */
function dismiss(notification) {
  notification.close();
  if (isWebKit()) setTimeout(() => notification.close(), CLOSABLE_MS);
}

/** WebKit does not replace a notification that has the same tag. */
async function replace(shown, title, options) {
  if (isWebKit()) shown.forEach(dismiss);
  await self.registration.showNotification(title, options);
  return options.tag;
}

/** Longer than Firefox waits before it looks for a notification. */
const BRIEF_MS = 5_000;
/** A ring ends sooner, but the push that says so can get lost. */
const RING_MS = 90_000;

/** For a push that has no news. The timer does not extend the event, because Chromium looks at its end. */
async function showBriefly(title, body, data, tag = "brief" + SUFFIX) {
  await replace(isWebKit() ? await tagged(tag) : [], title || "Martlet", { body, tag, silent: true, icon: ICON, data: { ...data, until: Date.now() + BRIEF_MS } });
  setTimeout(notify, BRIEF_MS + 100);
  return tag;
}

const chatTag = (conversation_id) => (conversation_id ?? "martlet") + SUFFIX;
const callTag = (conversation_id) => "call " + conversation_id + SUFFIX;
/** The state in which each conversation's last call stopped ringing. Pages and pushes can overtake each other. */
const silenced = new Map();

/** A conversation has one notification for calls. It rings, and then goes away or becomes "Missed call". */
async function showCall({ title, conversation_id, call_id, video, state }, page) {
  if (state === "elsewhere") state = "stopped";
  const tag = callTag(conversation_id), shown = await tagged(tag), last = silenced.get(conversation_id);
  if (last && last.call_id === call_id && state !== "missed") state = last.state;
  if (state !== "ringing") silenced.set(conversation_id, { call_id, state });
  const same = shown.filter(({ data }) => data?.call_id === call_id);
  if (state === "stopped" && page) return same.forEach(dismiss);
  if (state === "stopped") return showBriefly(title, await t("Answered or declined"), { conversation_id, call_id }, tag);
  const isRinging = state === "ringing", text = state === "missed" ? "Missed call" : video ? "Video call" : "Voice call";
  return replace(shown, title || "Martlet", {
    body: await translated(text).catch(() => text),
    tag, renotify: isRinging && !same.length, requireInteraction: isRinging, ...isRinging && { vibrate: [600, 400, 600, 400, 600] },
    icon: ICON, data: { conversation_id, call_id, isRinging, page: page ?? same[0]?.data.page, ...isRinging && { until: Date.now() + RING_MS } },
  });
}

/** A push or another tab can report a message just after it was read, edited or deleted. */
const OVERTAKEN_MS = 30_000, WITHDRAWALS_MAX = 200;
let withdrawals = [];

const shownText = async (body, standard = "New message") => !await hidesText() && body || await translated(standard).catch(() => standard);

const remember = (withdrawal) => withdrawals = withdrawal.all ? [] : [...withdrawals.slice(1 - WITHDRAWALS_MAX), { ...withdrawal, at: Date.now() }];

/** A push cannot just close the notification of a deleted message, so it replaces the text. */
async function showDeleted({ title, conversation_id, seq }) {
  remember({ conversation_id, changed_seq: seq, change: "deleted" });
  const tag = chatTag(conversation_id), shown = (await tagged(tag)).filter(({ data }) => data?.seq === seq);
  const body = await t("This message was deleted.");
  if (!shown.length) return showBriefly(title, body, { conversation_id });
  return replace(shown, shown[0].title, { body, tag, icon: ICON, data: shown[0].data, silent: true });
}

/** Closes the notifications that no longer apply. That of an edited message gets the new text, without a sound. */
async function withdraw(withdrawal) {
  const { conversation_id, change } = withdrawal;
  remember(withdrawal);
  const outdated = (await tagged()).filter(({ data }) => isWithdrawn(data ?? {}, withdrawal));
  if (change !== "edited" || !outdated.length) return outdated.forEach(dismiss);
  const { title, tag, icon, data, body: before } = outdated.at(-1);
  const body = await shownText(withdrawal.body ?? (await opened({ type: "message", conversation_id, message_id: data.message_id })).body);
  if (body !== before) return replace(outdated, title, { body, tag, icon, data, silent: true });
}

async function clear(withdrawal) {
  const { conversation_id, changed_seq } = withdrawal, tag = await withdraw(withdrawal);
  if (changed_seq || !conversation_id) return tag;
  const calls = await tagged(callTag(conversation_id));
  // In WebKit, a call's ringing notification can have outlasted the one that says that it was missed.
  const ended = calls.filter(({ data }) => !data?.isRinging).map(({ data }) => data?.call_id);
  calls.filter(({ data }) => ended.includes(data?.call_id)).forEach(dismiss);
}

/** Returns the tag of what it has shown. Without `page`, this is a push, and it always shows something. */
async function showOrClear(payload, page) {
  const { type, title, body, conversation_id, message_id, seq, user_id } = payload;
  if (type === "call") return showCall(payload, page);
  if (type === "deleted") return showDeleted(payload);
  if (type === "clear") {
    const tag = await clear(payload);
    return tag || page ? tag : showBriefly(title, await (payload.change ? t("edited") : t("Already read")), { conversation_id });
  }
  // A reaction must not replace the notification of an unread message.
  const isReaction = type === "reaction", tag = (isReaction ? "reaction " : "") + chatTag(conversation_id);
  const shown = await tagged(tag);
  const since = withdrawals.filter((each) => !isReaction && seq && !each.settled && Date.now() - each.at < OVERTAKEN_MS && isWithdrawn({ conversation_id, seq }, each));
  const overtaking = since.find(({ change }) => change !== "edited");
  if (overtaking) {
    if (page) return;
    shown.filter(({ data }) => data?.seq === seq).forEach(dismiss);
    return showBriefly(title, await (overtaking.change ? t("This message was deleted.") : t("Already read")), { conversation_id });
  }
  // Without `renotify`, a notification that replaces one with the same tag makes no sound.
  const isRepeat = !!message_id && shown.some(({ data }) => data?.message_id === message_id && data.user_id === user_id);
  const standard = isReaction ? "Reacted to your message" : "New message";
  return replace(shown, title || "Martlet", {
    body: await shownText(since.at(-1)?.body ?? body, standard),
    tag, renotify: !isRepeat, icon: ICON, data: { conversation_id, message_id, seq, page, ...isReaction && { user_id } },
  });
}

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  const { conversation_id = "", call_id, page: sender } = event.notification.data ?? {};
  event.waitUntil(self.clients.matchAll({ type: "window" }).then((pages) => {
    const page = pages.find(({ id }) => id === sender) ?? pages.find(isChatPage);
    if (!page) return self.clients.openWindow(BASE + "#" + conversation_id);
    page.postMessage({ type: "open", conversation_id, call_id });
    return page.focus();
  }));
});
