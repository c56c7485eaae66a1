// Stand-ins for the screens that the page does not need to start, which load them when they are first shown.

import { html, useEffect, useState } from "preact";
import { toastError } from "./overlays.js";

/** @type {Record<string, unknown> | undefined} */
let screens;
/** @type {() => Promise<Record<string, unknown>>} */
let load;

/** The root provides the screens, so that a feature can open one without importing it. @param {typeof load} loader */
export const provideScreens = (loader) => void (load = loader);

/** The page also calls this after its start, so that the screens still open after its node has failed. */
export const loadScreens = async () => screens ??= await load();

/** @param {string} name An export of the root's screens.js. */
export const lazy = (name) => (/** @type {{ onClose: () => void }} */ props) => {
  const [, redraw] = useState({});
  useEffect(() => {
    if (screens) return redraw({});
    loadScreens().then(() => redraw({}), () => {
      toastError({ code: "unavailable" });
      props.onClose();
    });
  }, []);
  return screens && html`<${screens[name]} ...${props} />`;
};
