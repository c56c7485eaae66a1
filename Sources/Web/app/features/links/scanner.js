// Reads QR codes with the camera. Safari and Firefox have no BarcodeDetector, so all browsers use ZXing.

import { html, useEffect, useRef } from "preact";
import { t } from "../../lib/i18n.js";

const PAUSE_MS = 150, SIDE_MAX = 720;

/** The text of the QR code in the middle square of the picture, which is what the user sees. @param {typeof import("zxing")} zxing @param {HTMLVideoElement} video @param {HTMLCanvasElement} canvas @param {number} turns */
function readFrame(zxing, video, canvas, turns) {
  const { videoWidth: width, videoHeight: height } = video, seen = Math.min(width, height);
  const side = canvas.width = canvas.height = Math.min(seen, SIDE_MAX);
  const context = canvas.getContext("2d", { willReadFrequently: true });
  if (!side || !context) return undefined;
  // ZXing cannot read about one code in a hundred in a given orientation, however steady the camera is.
  context.translate(side / 2, side / 2);
  context.rotate(turns * Math.PI / 2);
  context.drawImage(video, (width - seen) / 2, (height - seen) / 2, seen, seen, -side / 2, -side / 2, side, side);
  const { data } = context.getImageData(0, 0, side, side), grey = new Uint8ClampedArray(side * side);
  for (let at = 0; at < grey.length; at++) grey[at] = (data[4 * at] + 2 * data[4 * at + 1] + data[4 * at + 2]) / 4;
  const bitmap = new zxing.BinaryBitmap(new zxing.HybridBinarizer(new zxing.RGBLuminanceSource(grey, side, side)));
  try {
    return new zxing.QRCodeReader().decode(bitmap).getText();
  } catch {
    return undefined;
  }
}

/** Reports each code once while it stays the last one seen. @param {HTMLVideoElement} video @param {(text: string) => void} onText @param {AbortSignal} signal */
async function scan(video, onText, signal) {
  const loading = import("zxing").catch(() => {});
  const stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment", height: SIDE_MAX } });
  const stop = () => stream.getTracks().forEach((track) => track.stop());
  signal.addEventListener("abort", stop);
  try {
    signal.throwIfAborted();
    video.srcObject = stream;
    const zxing = await loading, canvas = document.createElement("canvas");
    if (!zxing) return t("Couldn't load this. Try again in a moment.");
    for (let last, turns = 0; stream.active; turns = (turns + 1) % 4) {
      const text = document.hidden ? undefined : readFrame(zxing, video, canvas, turns);
      if (text && text !== last) onText(last = text);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  } finally {
    stop();
  }
}

/** Pages served over plain HTTP get no camera. */
export const canScan = () => !!navigator.mediaDevices?.getUserMedia;

/** The camera is on while this is shown. @param {{ onText: (text: string) => void, onFailure: (text: string) => void }} props */
export function Scanner(props) {
  const video = useRef(), latest = useRef();
  latest.current = props;
  useEffect(() => {
    const controller = new AbortController(), { signal } = controller;
    const noCamera = t("Can't use the camera. Allow it for this site, or paste the link.");
    scan(video.current, (text) => latest.current.onText(text), signal).catch(() => {})
      .then((text) => signal.aborted || latest.current.onFailure(text ?? noCamera));
    return () => controller.abort();
  }, []);
  return html`<video class="scanner" ref=${video} autoplay muted playsinline aria-label=${
    t("Scan a QR code")
  }></video>`;
}
