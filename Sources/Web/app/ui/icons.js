// Icons, ticks, and buttons that show only an icon.

import { html } from "preact";
import { t } from "../lib/i18n.js";

/** Code that loads on demand can add its own. @type {Record<string, string>} */
export const ICONS = {
  archive: "M4 5h16v4H4zM5.5 9v10.5h13V9M10 13h4",
  attach:
    "M19.5 11l-8.3 8.3a4.8 4.8 0 0 1-6.8-6.8l8.5-8.5a3.2 3.2 0 0 1 4.5 4.5l-8.4 8.4a1.6 1.6 0 0 1-2.3-2.3l7.6-7.6",
  back: "M15 5l-7 7 7 7",
  block: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM6 6l12 12",
  bell: "M18 9a6 6 0 0 0-12 0c0 6-2.5 7-2.5 8h17c0-1-2.5-2-2.5-8M10 20.5h4",
  camera: "M3.5 8h4L9 5.5h6L16.5 8h4v11h-17zM12 10a3.2 3.2 0 1 0 0 6.4 3.2 3.2 0 0 0 0-6.4z",
  check: "M5 12.5l4.5 4.5L19 7.5",
  close: "M6 6l12 12M18 6L6 18",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  device: "M7 3h10v18H7zM11 18h2",
  down: "M5 9l7 7 7-7",
  edit: "M4 20l1-4L16.5 4.5l3 3L8 19zM14 7l3 3",
  file: "M6 3.5h7.5L18 8v12.5H6zM13.5 3.5V8H18",
  flag: "M6 21V4h12l-2.5 4.5L18 13H6",
  letters: "M2 19 7.5 5 13 19M4 14.5h7M15 19l3.5-9 3.5 9M16.2 16.5h4.6",
  globe:
    "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM3.5 12h17M12 3.5c-4.5 4.5-4.5 12.5 0 17 4.5-4.5 4.5-12.5 0-17z",
  export: "M12 4v11M7.5 10.5L12 15l4.5-4.5M4 20h16",
  forward: "M15 6l5 5-5 5M19.5 11H10c-4 0-6 2.5-6 7",
  group:
    "M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20c0-4 2.5-6 6.5-6s6.5 2 6.5 6M16 4.5a3.5 3.5 0 0 1 0 6.5M18 14.5c2.3.8 3.5 2.7 3.5 5.5",
  image: "M4 5h16v14H4zM4 16l5-5 4 4 2.5-2.5L20 17M15.5 8.8v.2",
  info: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM12 11v5M12 7.8v.2",
  link: "M10 14a4 4 0 0 0 5.7 0l3-3A4 4 0 0 0 13 5.3l-1 1M14 10a4 4 0 0 0-5.7 0l-3 3A4 4 0 0 0 11 18.7l1-1",
  leave: "M10 4H5v16h5M15 8l4 4-4 4M19 12H9",
  lock: "M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3",
  unlocked: "M4 11h12v9H4zM13.5 11V7a3.5 3.5 0 0 1 7 0v2",
  mic: "M12 3.5a3 3 0 0 0-3 3v5a3 3 0 0 0 6 0v-5a3 3 0 0 0-3-3zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v3",
  more:
    "M12 5.5a.5.5 0 1 0 0 1 .5.5 0 0 0 0-1zM12 11.5a.5.5 0 1 0 0 1 .5.5 0 0 0 0-1zM12 17.5a.5.5 0 1 0 0 1 .5.5 0 0 0 0-1z",
  mute: "M4 9.5v5h3.5L12 18.5v-13L7.5 9.5zM16 9.5l5 5M21 9.5l-5 5",
  next: "M9 5l7 7-7 7",
  notes: "M6.5 4h11v16.5L12 16.5l-5.5 4z",
  pause: "M9 6v12M15 6v12",
  phone: "M5 4h4l1.5 4.5-2.3 1.7a11 11 0 0 0 5.6 5.6l1.7-2.3L20 15v4l-1 1C10.7 20 4 13.3 4 5z",
  pin: "M9 3.5h6l-.7 6 3.2 3.5H6.5l3.2-3.5zM12 13v7.5",
  place:
    "M12 21c4.3-4.4 6.5-8 6.5-11a6.5 6.5 0 0 0-13 0c0 3 2.2 6.6 6.5 11zM12 7.7a2.3 2.3 0 1 0 0 4.6 2.3 2.3 0 0 0 0-4.6z",
  play: "M8 5.5v13l10.5-6.5z",
  plus: "M12 5v14M5 12h14",
  poll: "M6 19.5v-8M12 19.5v-15M18 19.5v-11",
  reply: "M9 6l-5 5 5 5M4.5 11H14c4 0 6 2.5 6 7",
  search: "M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13zM15.5 15.5L20 20",
  settings: "M4 7h9M17 7h3M15 4.5v5M4 12h3M11 12h9M9 9.5v5M4 17h7M15 17h5M13 14.5v5",
  smile: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM8.5 14c1.8 2.7 5.2 2.7 7 0M9 9.5v.5M15 9.5v.5",
  star: "M12 3.8l2.6 5.3 5.8.8-4.2 4.1 1 5.8-5.2-2.7-5.2 2.7 1-5.8-4.2-4.1 5.8-.8z",
  sticker: "M20 13V7a3 3 0 0 0-3-3H7a3 3 0 0 0-3 3v10a3 3 0 0 0 3 3h6zh-4a3 3 0 0 0-3 3v4",
  timer: "M12 6a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15zM12 9.5v4l2.5 1.5M9.5 3h5",
  trash: "M4.5 7h15M9.5 7V4.5h5V7M6.5 7l1 13h9l1-13M10.5 11v5M13.5 11v5",
  unread: "M20 11.5a7.5 7.5 0 0 1-11 6.6L4.5 19.5l1.4-4A7.5 7.5 0 1 1 20 11.5z",
  user: "M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8zM4.5 20.5c0-4.5 3-6.5 7.5-6.5s7.5 2 7.5 6.5",
  video: "M3 6.5h12.5v11H3zM15.5 10.5L21 7.5v9l-5.5-3",
  write:
    "M20 12v6.5a1.5 1.5 0 0 1-1.5 1.5h-13A1.5 1.5 0 0 1 4 18.5v-13A1.5 1.5 0 0 1 5.5 4H12M10 14l.6-3L18 3.5l2.5 2.5L13 13.5z",
};

export const MARTLET =
  "M19.63 3.85C20.09 4.83 19.86 6.02 18.78 7.28 22.81 8.4 25.03 14.31 20.45 22.5 21.61 16.55 19.08 13.15 15.25 " +
  "11.94 13.66 13.58 12.23 14.81 11.04 15.69 10.11 17.65 9.4 19.81 8.97 22.21 8.18 20.17 8.01 18.12 8.34 16.39 " +
  "6.66 16.89 4.6 16.94 2.48 16.38 4.83 15.69 6.9 14.76 8.75 13.63 9.51 12.36 10.57 10.8 12.04 9.05 10.44 5.37 " +
  "6.79 3.2 1 4.98 8.66-.43 14.78 1.17 16.3 5.06 17.45 3.85 18.61 3.5 19.63 3.85Z";

/** These point the other way in a mirrored layout. */
const DIRECTED = ["back", "forward", "leave", "next", "reply"];

/** @param {{ name: string, size?: number | string }} props */
export const Icon = ({ name, size = 22 }) =>
  html`
    <svg class=${DIRECTED.includes(name)
      ? "directed"
      : null} data-icon=${name} width=${size} height=${size} viewBox="0 0 24 24" fill="none"
      stroke="currentColor" stroke-width="1.7"
      stroke-linecap="round" stroke-linejoin="round" aria-hidden="true">
      <path d=${ICONS[name]} />
    </svg>
  `;

/** @param {{ size?: number | string }} props */
export const Logo = ({ size = 24 }) =>
  html`
    <svg width=${size} height=${size} viewBox="0 0 24 24" fill="currentColor" aria-hidden="true">
      <path d=${MARTLET} />
    </svg>
  `;

const TICKS = {
  waiting: "M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11zM8 5v3.2l2 1.3",
  sent: "M4 8.5l3 3 6-7",
  delivered: "M1 8.5l3 3 6-7M8.3 10.8l.7.7 6-7",
  read: "M1 8.5l3 3 6-7M8.3 10.8l.7.7 6-7",
};

/** @param {keyof typeof TICKS} state */
const tickName = (state) =>
  ({ waiting: t("waiting"), sent: t("sent"), delivered: t("delivered"), read: t("read") })[state];

/** How far an own message has come. Its accessible name is the state. @param {{ state: keyof typeof TICKS }} props */
export const Tick = ({ state }) =>
  html`
    <svg class="tick ${state}" role="img" aria-label=${tickName(
      state,
    )} width="16" height="16" viewBox="0 0 16 16" fill="none"
      stroke="currentColor" stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round">
      <path d=${TICKS[state]} />
    </svg>
  `;

/** Other props become attributes. @param {{ icon: string, label: string }} props */
export const IconButton = ({ icon, label, ...more }) =>
  html`
    <button type="button" class="icon" aria-label=${label} title=${label}
      ...${more}><${Icon} name=${icon} /></button>
  `;

/** @param {object} more Attributes. */
export const SendButton = (more) =>
  html`
    <button type="submit" class="send" aria-label=${t("Send")} title=${t("Send")} ...${more}>
      <svg class="directed" width="20" height="20" viewBox="0 0 24 24" fill="currentColor" aria-hidden="true">
        <path d="M3.5 4.2c-.3-.9.6-1.7 1.5-1.3l16 7.9c1 .5 1 1.9 0 2.4l-16 7.9c-.9.4-1.8-.4-1.5-1.3L6 13.2 13 12 6 10.8z" />
      </svg>
    </button>
  `;
