// Stand-ins for tools.js.

import { html } from "preact";
import { ICONS } from "../../ui/icons.js";
import { OnDemand, onDemand } from "../../ui/lazy.js";

ICONS.share = "M12 15V4M8 8l4-4 4 4M5 12v8h14v-8";

export const loadTools = onDemand(() => import("./tools.js"), "media");

export const canShare = () => "share" in navigator;

/** @param {object} props */
export const SaveDialog = (props) => html`<${OnDemand} load=${loadTools} view="SaveDialog" ...${props} />`;
