// The icons that only the call screens use.

import { ICONS } from "../../ui/icons.js";

const STROKE = "M4 4l16 16";

Object.assign(ICONS, {
  flip: "M4.5 11a7.6 7.6 0 0 1 13.6-3.6M18.5 3.5v4h-4M19.5 13a7.6 7.6 0 0 1-13.6 3.6M5.5 20.5v-4h4",
  "hang-up": "M2.5 12c5.5-5 13.5-5 19 0l-2.3 3.5-4-1.7v-2.6a11 11 0 0 0-6.4 0v2.6l-4 1.7z",
  "mic-off": ICONS.mic + STROKE,
  screen: "M3 5h18v12H3zM9 20.5h6M12 14V8.5M9.5 10.5L12 8l2.5 2.5",
  "video-off": ICONS.video + STROKE,
});
