// The part of calls that loads on demand.

import "./icons.js";

export { callsOf } from "./actions.js";
export { CallBanner } from "./banner.js";
export { CallLayer } from "./layer.js";
export { RecentCalls } from "./recent.js";
export { HideAddress } from "./settings.js";
