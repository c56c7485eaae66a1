// The page's side of notifications: the user's setting and the Web Push subscription. worker.js shows them.

/** @import { Chat } from "../../../sdk/martlet-types.d.ts" */
/** @import { Withdrawal } from "../../lib/withdrawals.js" */

import { server } from "martlet";
import { Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { HIDES_TEXT } from "../../lib/notification-text.js";
import { BASE, SiteStorage, SUFFIX } from "../../lib/site.js";
import { isWithdrawn } from "../../lib/withdrawals.js";
import { REGISTERED, subscribe, unsubscribe } from "./subscription.js";
import { isViewed } from "./viewing.js";

const SETTING = "martlet notify", TEXT_SETTING = "martlet notify text";
/** Set once the user knows that this browser cannot subscribe. */
const FAILURE_KNOWN = "martlet push failure known";

/** Only a user who gets notifications needs a worker that can decrypt them. */
const workerURL = () =>
  new URL("worker.js" + (new SiteStorage(localStorage).getItem(SETTING) === "on" ? "?decrypts" : ""), import.meta.url);

/** Undefined where the browser allows no service worker. @type {Promise<ServiceWorkerRegistration | undefined>} */
export const worker = register().catch(() => undefined);

/** `navigator.serviceWorker.ready` could be the worker of another installation, at the root of this origin. */
async function register() {
  const registration = await navigator.serviceWorker.register(workerURL());
  const starting = registration.installing ?? registration.waiting;
  while (starting && !registration.active && starting.state !== "redundant") {
    await new Promise((resolve) => starting.addEventListener("statechange", resolve, { once: true }));
  }
  return registration.active ? registration : undefined;
}

/** The tabs share one subscription, so they change it one after the other. @param {(manager: PushManager) => Promise<unknown>} change */
async function changeSubscription(change) {
  const manager = (await worker)?.pushManager;
  if (manager) await navigator.locks.request("martlet subscription" + SUFFIX, () => change(manager));
}

/** Keeps a user's notifications from the next user of this browser. @param {SiteStorage} storage */
export function forgetSubscription(storage) {
  // The page may have closed between subscribing and storing the registration.
  const mayBeSubscribed = storage.getItem(REGISTERED) || storage.getItem(SETTING) === "on";
  if (mayBeSubscribed) changeSubscription(unsubscribe).catch(() => {});
}

/** @typedef {{ start: string, end: string, time_zone: string }} QuietHours */

/** The server applies quiet hours to pushes, and the page to its own notifications. @param {QuietHours} hours */
function isQuiet({ start, end, time_zone }) {
  const now = new Date().toLocaleTimeString("en-GB", { timeZone: time_zone, hour: "2-digit", minute: "2-digit" });
  return start <= end ? start <= now && now < end : start <= now || now < end;
}

/** The other fields are those of a push. @typedef {{ type?: "reaction" | "call", title: string, body: string, conversation_id: string } & Record<string, unknown>} Notice */

export class Notifier {
  /** @type {QuietHours | null} */
  quietHours = null;
  #chat;
  #storage;
  /** Those shown without a worker, by conversation. @type {Map<string, Notification>} */
  #own = new Map();
  /** The last attempt to subscribe has failed. */
  #hasFailed = false;
  /** As of the last `refresh`. Chromium blocks the page for each lookup, which is too slow for rendering. */
  #permission = globalThis.Notification?.permission;
  /** @type {Set<() => void>} */
  #watchers = new Set();
  /** A withdrawal must not overtake its notification. @type {Promise<unknown>} */
  #lastShown = Promise.resolve();

  /** @param {Chat} chat @param {SiteStorage} storage */
  constructor(chat, storage) {
    this.#chat = chat;
    this.#storage = storage;
  }

  /** The user's setting, whatever the browser allows. */
  get isWanted() {
    return this.#storage.getItem(SETTING) === "on";
  }

  get isOn() {
    return this.isWanted && globalThis.Notification?.permission === "granted";
  }

  /** Whether the user has not decided yet, and the browser would allow notifications. */
  get isUndecided() {
    return isSecureContext && !this.#storage.getItem(SETTING) && ["default", "granted"].includes(this.#permission);
  }

  get hasFailed() {
    return this.#hasFailed;
  }

  /** Whether the user wants notifications, and must be told that the permission or the subscription is gone. */
  get hasStopped() {
    return this.isWanted &&
      (this.#permission !== "granted" || this.#hasFailed && !this.#storage.getItem(FAILURE_KNOWN));
  }

  /** @param {() => void} onChange @returns {() => void} Stops. */
  watch(onChange) {
    this.#watchers.add(onChange);
    return () => void this.#watchers.delete(onChange);
  }

  /** Call this when the permission may have changed. */
  refresh() {
    this.#permission = globalThis.Notification?.permission;
    for (const watcher of this.#watchers) watcher();
  }

  get showsText() {
    return this.#storage.getItem(TEXT_SETTING) !== "off";
  }

  /** @param {boolean} isOn */
  async showText(isOn) {
    await this.#tellWorker(isOn);
    this.#storage.setItem(TEXT_SETTING, isOn ? "on" : "off");
  }

  async #tellWorker(showsText = this.showsText) {
    await (showsText ? caches.delete(HIDES_TEXT + SUFFIX) : caches.open(HIDES_TEXT + SUFFIX));
  }

  /** Call this from a click, because browsers ask for permission only then. @param {boolean} isOn */
  async turn(isOn) {
    if (isOn && await Notification.requestPermission() !== "granted") {
      this.refresh();
      throw new Problem(t("Notifications are blocked. Allow them in your browser's settings for this site."));
    }
    this.#storage.setItem(SETTING, isOn ? "on" : "off");
    this.refresh();
    // An earlier user of this browser may have hidden the text.
    this.#tellWorker().catch(() => {});
    await this.#updateSubscription().finally(() => void register().catch(() => {}));
  }

  /** Closes the banner. Without a subscription, the open page still notifies. */
  async dismiss() {
    if (!this.isOn) return await this.turn(false);
    this.#storage.setItem(FAILURE_KNOWN, "1");
    this.refresh();
  }

  /**
   * Subscribes again if the browser dropped or replaced the subscription, or if the server removed it or has a new key.
   * Some browsers allow that only after a click, so a failure is retried at the next one.
   */
  async repair() {
    if (!this.isOn) return;
    this.#chat.account.settings().then(({ quiet_hours }) => this.quietHours = quiet_hours, () => {});
    try {
      await this.#updateSubscription();
    } catch {
      addEventListener("click", this.#retry, { once: true });
    }
  }

  #retry = () => this.isOn && this.#updateSubscription().catch(() => {});

  /** @param {Notice} message */
  show(message) {
    return this.#lastShown = this.#lastShown.then(() => this.#show(message)).catch(() => {});
  }

  /** @param {Notice} message */
  async #show(message) {
    if (!this.isOn || this.quietHours && isQuiet(this.quietHours)) return;
    if (message.type !== "call" && await isViewed(this.#chat.user_id, message.conversation_id)) return;
    if (!this.showsText && message.type !== "call") {
      message = { ...message, body: message.type ? t("Reacted to your message") : t("New message") };
    }
    const active = (await worker)?.active;
    // Mobile browsers throw on `new Notification`, so it is only the fallback.
    if (active) return active.postMessage({ type: "message", ...message });
    if (message.state === "stopped") return;
    try {
      const options = { body: message.body, tag: message.conversation_id, renotify: true, icon: "icon-192.png" };
      const notification = new Notification(message.title, { ...options, data: message });
      this.#own.set(message.conversation_id, notification);
      notification.onclick = () => {
        focus();
        location.hash = message.conversation_id;
        notification.close();
      };
    } catch { /* This browser cannot show one at all. */ }
  }

  /** Closes a conversation's notification once it is read. @param {string} conversation_id @param {number} seq */
  clear(conversation_id, seq) {
    return this.withdraw({ conversation_id, seq });
  }

  /** @param {Withdrawal} withdrawal */
  async withdraw(withdrawal) {
    // Signing out clears the setting.
    const { isWanted } = this;
    await this.#lastShown;
    for (const each of this.#own.values()) if (isWithdrawn(each.data, withdrawal)) each.close();
    if (isWanted) (await worker)?.active?.postMessage({ type: "clear", ...withdrawal });
  }

  #updateSubscription() {
    return changeSubscription(async (manager) => {
      // The key can have changed since the page was loaded.
      const [{ webpush_key }, { devices }] = await Promise.all([server(BASE.href), this.#chat.account.devices()]);
      const device = devices.find((/** @type {{ current?: boolean }} */ each) => each.current);
      if (!webpush_key || !device) return;
      if (!this.isOn) {
        // The subscription can belong to the user of another tab.
        if (this.#storage.getItem(REGISTERED)) await unsubscribe(manager);
        this.#storage.removeItem(REGISTERED);
        return await this.#chat.account.push(device.device_id, null);
      }
      try {
        await subscribe({ manager, chat: this.#chat, storage: this.#storage }, webpush_key, device);
        this.#hasFailed = false;
        this.#storage.removeItem(FAILURE_KNOWN);
      } catch (error) {
        this.#hasFailed = true;
        throw error;
      } finally {
        this.refresh();
      }
    });
  }
}
