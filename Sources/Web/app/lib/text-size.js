// The size of text on this device, in percent of the browser's font size. Style sheets follow it through `rem`.

import { SUFFIX } from "./site.js";

export const TEXT_SIZES = [90, 100, 115, 130, 150, 175, 200];

/** Not a key of `SiteStorage`, so that the choice survives signing out. */
const SETTING = "martlet-text-size" + SUFFIX;

export const textSize = () => TEXT_SIZES.find((size) => String(size) === localStorage.getItem(SETTING)) ?? 100;

const apply = () => void (document.documentElement.style.fontSize = textSize() + "%");

/** @param {string} size One of `TEXT_SIZES`. */
export function chooseTextSize(size) {
  localStorage.setItem(SETTING, size);
  apply();
}

/** Applies the size now, and when another tab changes it. */
export function followTextSize() {
  apply();
  addEventListener("storage", ({ key }) => key === SETTING && apply());
}
