// Moves an open page to the version that the server has after an upgrade.

/** @import { Session } from "../../ui/session.js" */

import { t } from "../../lib/i18n.js";
import { BASE, SiteStorage } from "../../lib/site.js";
import { toast } from "../../ui/overlays.js";
import { worker } from "../notifications/index.js";
import { hasUnsaved } from "../sending/index.js";

/** Long enough for a phone's file picker, which hides the page. */
const HIDDEN_MS = 60_000;
const RETRY_MS = 5_000;
/** A new service worker can wait for minutes until the old one is idle. The old one serves the new files too. */
const ACTIVATION_MS = 2_000;
/** What a reload would lose or interrupt. Drafts and unsent messages survive it. */
const BUSY = "dialog[open], .call-surface, .call-bar, .voice-bar, .outbox, .speaking, .composer .quote, .side form";
/** A page reloads by itself only once for each version, in case it gets the old files again. */
const TRIED = "martlet update";

const isPlaying = (/** @type {any} */ media) => !media.paused;
const isBusy = () => !!document.querySelector(BUSY) || [...document.querySelectorAll("audio, video")].some(isPlaying);

/** Rejects while the page's own node is down. A proxy's own page gives undefined. */
async function fetchVersion() {
  const response = await fetch(new URL("version.txt", BASE), { cache: "no-store" });
  if (response.status >= 500) throw new Error("the node is unavailable");
  return (await response.text()).match(/^[0-9a-f]{16}$/)?.[0];
}

/** A new service worker replaces the cached files when it installs. */
async function fetchFiles() {
  const registration = await worker;
  await registration?.update().catch(() => {});
  const starting = registration?.installing ?? registration?.waiting;
  /** @param {ServiceWorkerState[]} states */
  const leaves = async (...states) => {
    while (starting && states.includes(starting.state)) {
      await new Promise((resolve) => starting.addEventListener("statechange", resolve, { once: true }));
    }
  };
  await leaves("parsed", "installing");
  await Promise.race([leaves("installed", "activating"), new Promise((resolve) => setTimeout(resolve, ACTIVATION_MS))]);
}

/**
 * Compares versions when the page connects, as it does after an upgrade, or becomes visible.
 * @param {Session} session
 */
export function followUpdates(session) {
  const { chat, signal } = session;
  const own = document.querySelector("meta[name=page-version]")?.getAttribute("content");
  const storage = new SiteStorage(sessionStorage);
  let latest = own, hiddenAt = Date.now(), hasFailed = false;

  const mayReload = () =>
    (document.hidden ? Date.now() - hiddenAt >= HIDDEN_MS : navigator.userActivation?.hasBeenActive === false) &&
    !isBusy() && !hasUnsaved(session) && ![...session.state.drafts.values()].some(({ edit }) => edit);
  const reloadUnnoticed = async () => {
    if (latest === own || storage.getItem(TRIED) === latest || !mayReload()) return;
    await fetchFiles();
    if (!mayReload()) return;
    storage.setItem(TRIED, String(latest));
    location.reload();
  };
  const check = async () => {
    hasFailed = false;
    const version = await fetchVersion().catch(() => void (hasFailed = true));
    if (!version || version === latest || (latest = version) === own) return;
    const action = { label: t("Reload"), run: () => fetchFiles().then(() => location.reload()) };
    toast(t("A new version is available."), { stays: true, action });
    await reloadUnnoticed();
  };

  chat.on("state", (state) => void (state === "online" && check()));
  if (chat.state === "online") check();
  document.addEventListener("visibilitychange", () => document.hidden ? hiddenAt = Date.now() : check(), { signal });
  const timer = setInterval(() => hasFailed && chat.state === "online" ? check() : reloadUnnoticed(), RETRY_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
}
