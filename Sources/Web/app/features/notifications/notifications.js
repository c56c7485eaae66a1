// The page's side of notifications: the user's setting and the Web Push subscription. worker.js shows them.

/** @import { Chat } from "../../../sdk/martlet-types.d.ts" */
/** @import { Withdrawal } from "../../lib/withdrawals.js" */

import { Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";
import { HIDES_TEXT } from "../../lib/notification-text.js";
import { SiteStorage, SUFFIX } from "../../lib/site.js";
import { isWithdrawn } from "../../lib/withdrawals.js";

const SETTING = "martlet notify", TEXT_SETTING = "martlet notify text";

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

/** @param {string} text In base64url. */
const decodeKey = (text) =>
  Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (letter) => letter.charCodeAt(0));

/** @typedef {{ start: string, end: string, time_zone: string }} QuietHours */

/** The server applies quiet hours to pushes, and the page to its own notifications. @param {QuietHours} hours */
function isQuiet({ start, end, time_zone }) {
  const now = new Date().toLocaleTimeString("en-GB", { timeZone: time_zone, hour: "2-digit", minute: "2-digit" });
  return start <= end ? start <= now && now < end : start <= now || now < end;
}

export class Notifier {
  /** @type {QuietHours | null} */
  quietHours = null;
  #chat;
  #storage;
  #server;
  /** Those shown without a worker, by conversation. @type {Map<string, Notification>} */
  #own = new Map();
  /** Changes of the subscription run one after the other. @type {Promise<unknown>} */
  #lastChange = Promise.resolve();

  /** @param {Chat} chat @param {SiteStorage} storage @param {() => { webpush_key?: string } | null} server */
  constructor(chat, storage, server) {
    this.#chat = chat;
    this.#storage = storage;
    this.#server = server;
  }

  get isOn() {
    return this.#storage.getItem(SETTING) === "on" && globalThis.Notification?.permission === "granted";
  }

  /** Whether neither the user nor the browser has decided yet. */
  get isUndecided() {
    return isSecureContext && !this.#storage.getItem(SETTING) && globalThis.Notification?.permission === "default";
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
      throw new Problem(t("Notifications are blocked. Allow them in your browser's settings for this site."));
    }
    this.#storage.setItem(SETTING, isOn ? "on" : "off");
    // An earlier user of this browser may have hidden the text.
    this.#tellWorker().catch(() => {});
    await this.#updateSubscription().finally(() => void register().catch(() => {}));
  }

  /**
   * Subscribes again if the browser dropped or replaced the subscription, or if the server removed it. Some browsers
   * allow that only after a click, so a failure is retried at the next one.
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

  /** The other fields are those of a push. @param {{ type?: "reaction" | "call", title: string, body: string, conversation_id: string } & Record<string, unknown>} message */
  async show(message) {
    if (!this.isOn || this.quietHours && isQuiet(this.quietHours)) return;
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
    for (const each of this.#own.values()) if (isWithdrawn(each.data, withdrawal)) each.close();
    // The worker of an earlier release takes this for a receipt that covers no message.
    if (this.isOn) (await worker)?.active?.postMessage({ type: "clear", seq: 0, ...withdrawal });
  }

  #updateSubscription() {
    const change = this.#lastChange.then(async () => {
      const manager = (await worker)?.pushManager, key = this.#server()?.webpush_key;
      if (!manager || !key) return;
      const { devices } = await this.#chat.account.devices();
      const device = devices.find((/** @type {{ current?: boolean }} */ each) => each.current);
      if (!device) return;
      if (this.isOn) return this.#subscribe(manager, decodeKey(key), device);
      await (await manager.getSubscription())?.unsubscribe();
      await this.#chat.account.push(device.device_id, null);
    });
    this.#lastChange = change.catch(() => {});
    return change;
  }

  /** @param {PushManager} manager @param {Uint8Array<ArrayBuffer>} key @param {{ device_id: string, push?: object }} device */
  async #subscribe(manager, key, device) {
    // `subscribe` returns the existing subscription, but fails if that was made for another server key.
    const existing = await manager.getSubscription();
    const existingKey = existing?.options?.applicationServerKey;
    if (existingKey && String(new Uint8Array(existingKey)) !== String(key)) await existing.unsubscribe();
    const { endpoint, keys } = (await manager.subscribe({ userVisibleOnly: true, applicationServerKey: key })).toJSON();
    const registration = { provider: "webpush", endpoint, keys };
    if (device.push && this.#storage.getItem("martlet push") === JSON.stringify(registration)) return;
    await this.#chat.account.push(device.device_id, registration);
    this.#storage.setItem("martlet push", JSON.stringify(registration));
  }
}
