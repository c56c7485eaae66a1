// Stand-ins for the components in screens.js, which load it when they are first shown.

import { toastError } from "./overlays.js";
import { html, useEffect, useState } from "preact";

/** @type {Record<string, unknown> | undefined} */
let screens;

/** The page also calls this after its start, so that the screens still open after its node has failed. */
export const loadScreens = async () => screens ??= await import("./screens.js");

/** @param {keyof typeof import("./screens.js")} name */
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
