// Notifications and Web Push.

export { Notifier, worker } from "./notifications.js";
