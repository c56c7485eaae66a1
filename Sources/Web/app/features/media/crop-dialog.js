// Crops and rotates a picture before it is sent.

/** @import { Crop, Edge } from "./crop.js" */

import { html, useLayoutEffect, useRef, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { Pending, useAction, useAnswer } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { dragged, isWhole, layoutOf, turned, WHOLE, withEdge } from "./crop.js";
import { decoded } from "./files.js";

const PREVIEW = { side: 1_200, pixels: Infinity };
/** The largest canvas that all browsers can draw. */
const FULL_SIZE = { side: 16_384, pixels: 16_000_000 };
const CORNERS = ["left top", "right top", "left bottom", "right bottom"];

/** @param {HTMLCanvasElement} canvas @param {HTMLImageElement} image @param {Crop} crop @param {typeof PREVIEW} limits */
function draw(canvas, image, crop, limits) {
  const { transform, ...size } = layoutOf(crop, image.naturalWidth, image.naturalHeight, limits);
  const context = /** @type {CanvasRenderingContext2D} */ (Object.assign(canvas, size).getContext("2d"));
  context.imageSmoothingQuality = "high";
  context.setTransform(new DOMMatrix(transform));
  context.drawImage(image, 0, 0);
  return canvas;
}

/** A new file, so that nothing outside the frame is sent, not even with "Send as file". @param {File} file @param {HTMLImageElement} image @param {Crop} crop */
async function cropped(file, image, crop) {
  // The other formats can be transparent.
  const [type, extension] = /jpeg|hei[cf]/.test(file.type) ? ["image/jpeg", ".jpg"] : ["image/png", ".png"];
  const canvas = draw(document.createElement("canvas"), image, crop, FULL_SIZE);
  const blob = await new Promise((resolve) => canvas.toBlob(resolve, type, 0.95));
  if (!blob) throw new Error("the picture could not be encoded");
  return new File([blob], file.name.replace(/\.\w+$/, "") + extension, { type });
}

/** @param {{ image: HTMLImageElement, crop: Crop, onChange: (crop: Crop) => void }} props */
function Frame({ image, crop, onChange }) {
  const canvas = useRef(), drag = useRef(), whole = { ...WHOLE, turns: crop.turns };
  useLayoutEffect(() => void draw(canvas.current, image, whole, PREVIEW), [crop.turns]);
  /** @param {PointerEvent & { target: HTMLElement }} event */
  const down = ({ target, pointerId, clientX, clientY }) => {
    target.setPointerCapture(pointerId);
    drag.current = { id: pointerId, crop, x: clientX, y: clientY, edges: target.dataset.edges?.split(" ") ?? [] };
  };
  /** @param {PointerEvent} event */
  const move = ({ pointerId, clientX, clientY }) => {
    if (drag.current?.id !== pointerId) return;
    const { crop, edges, x, y } = drag.current, { width, height } = canvas.current.getBoundingClientRect();
    onChange(dragged(crop, edges, (clientX - x) / width, (clientY - y) / height));
  };
  const end = () => drag.current = undefined;
  const { width, height } = layoutOf(whole, image.naturalWidth, image.naturalHeight, PREVIEW);
  const inset = [crop.top, 1 - crop.right, 1 - crop.bottom, crop.left].map((share) => 100 * share + "%").join(" ");
  return html`
    <div class="crop" aria-hidden="true">
      <div style=${{ width: `min(100%, ${42 * width / height}vh)` }}>
        <canvas ref=${canvas}></canvas>
        <div class="crop-frame" style=${{ inset }} onPointerDown=${down} onPointerMove=${move}
          onPointerUp=${end}
          onPointerCancel=${end}>
          ${CORNERS.map((edges) => html`<i data-edges=${edges}></i>`)}
        </div>
      </div>
    </div>
  `;
}

/** @param {{ file: File, initial?: Crop, onDone: (file: File, crop: Crop) => void, onClose: () => void }} props */
export function CropDialog({ file, initial = WHOLE, onDone, onClose }) {
  const [image] = useAnswer(() => decoded(file));
  const [crop, setCrop] = useState(initial);
  const [run, isBusy, problem] = useAction();
  const done = () => run(async () => onDone(isWhole(crop) ? file : await cropped(file, image, crop), crop));
  /** @param {Edge} edge @param {string} label */
  const slider = (edge, label) => {
    const moved = (/** @type {any} */ { target }) => setCrop(withEdge(crop, edge, target.value / 100));
    const value = Math.round(100 * crop[edge]);
    return html`<label>${label}<input type="range" aria-label=${label} value=${value} onInput=${moved} /></label>`;
  };
  return html`
    <${Dialog} title=${t("Crop and rotate")} onClose=${onClose}>
      ${image
        ? html`<${Frame} image=${image} crop=${crop} onChange=${setCrop} />`
        : html`<${Pending} response=${image} />`}
      <div class="crop-edges" dir="ltr">
        ${slider("left", t("Left edge"))}${slider("right", t("Right edge"))}
        ${slider("top", t("Top edge"))}${slider("bottom", t("Bottom edge"))}
      </div>
      ${problem}
      <div class="crop-buttons">
        <button type="button" class="button quiet" onClick=${() => setCrop(turned)}>${t("Rotate")}</button>
        <button type="button" class="button quiet" onClick=${() => setCrop(WHOLE)}>${t("Reset")}</button>
        <button type="button" class="button" disabled=${!image || isBusy} onClick=${done}>${t("Done")}</button>
      </div>
    <//>
  `;
}
