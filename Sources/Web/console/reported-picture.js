import { el, note } from "./dom.js";

const SIDE_MAX = 8_000;

/**
 * Shows a picture that a user supplied. It is drawn on a canvas, so the console's policy need not allow `data:` URLs.
 * @param {string} base64
 */
export function reportedPicture(base64) {
  const canvas = el("canvas", { className: "picture", role: "img", ariaLabel: "The reported picture" });
  const draw = async () => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))]));
    const { width, height } = image, fits = Math.max(width, height) <= SIDE_MAX;
    if (fits) Object.assign(canvas, { width, height }).getContext("2d")?.drawImage(image, 0, 0);
    image.close();
    if (!fits) throw new RangeError("the picture is too large");
  };
  draw().catch(() => canvas.replaceWith(note("The reporter's file is not a picture that this browser can show.")));
  return el("div", {}, canvas);
}
