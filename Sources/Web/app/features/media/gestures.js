// The viewer's touch gestures: swipe to the next picture, swipe down to close, pinch or tap twice to zoom, and drag.

const SWIPE_PIXELS = 60, CLOSE_PIXELS = 120, TAP_PIXELS = 10, DOUBLE_TAP_MS = 300;
const SCALE_MAX = 6, DOUBLE_TAP_SCALE = 2.5;

/** @typedef {{ x: number, y: number }} Point From the middle of the stage. */
/** @typedef {Point & { scale: number }} View */

const WHOLE = { x: 0, y: 0, scale: 1 };

/** Scales a view so that the part of the picture that was at `from` comes to `to`. @param {View} view @param {number} factor @param {Point} from @param {Point} to @returns {View} */
function zoomed({ x, y, scale }, factor, from, to) {
  const next = Math.min(SCALE_MAX, Math.max(1, scale * factor)), ratio = next / scale;
  return { x: to.x - (from.x - x) * ratio, y: to.y - (from.y - y) * ratio, scale: next };
}

/** @param {Point[]} points */
function grip([a, b = a]) {
  return { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2, spread: Math.hypot(a.x - b.x, a.y - b.y) };
}

/**
 * Returns a function that stops following.
 * @param {HTMLElement} stage
 * @param {{ onSwipe: (direction: number) => void, onClose: () => void }} actions A swipe to the left is 1.
 */
export function followGestures(stage, { onSwipe, onClose }) {
  /** @type {Map<number, Point>} */
  const fingers = new Map();
  const ended = new AbortController(), picture = () => /** @type {HTMLElement} */ (stage.firstElementChild);
  let view = WHOLE, start = { view, ...grip([WHOLE]) }, isPinch = false, tappedAt = -Infinity;
  /** @param {View} next */
  const show = (next) => {
    view = next;
    picture().style.transform = view === WHOLE ? "" : `translate(${view.x}px, ${view.y}px) scale(${view.scale})`;
  };
  /** No edge of a zoomed picture leaves the edge of the stage. @param {View} next */
  const within = ({ x, y, scale }) => {
    const limit = (/** @type {number} */ value, /** @type {number} */ size, /** @type {number} */ room) => {
      const most = Math.max(0, (size * scale - room) / 2);
      return Math.max(-most, Math.min(most, value));
    };
    const { offsetWidth, offsetHeight } = picture();
    const next = { x: limit(x, offsetWidth, stage.clientWidth), y: limit(y, offsetHeight, stage.clientHeight), scale };
    return scale > 1 ? next : WHOLE;
  };
  /** @param {PointerEvent} event */
  const pointOf = ({ clientX, clientY }) => {
    const { left, top, width, height } = stage.getBoundingClientRect();
    return { x: clientX - left - width / 2, y: clientY - top - height / 2 };
  };
  const regrip = () => start = { view, ...grip([...fingers.values()]) };
  /** @param {PointerEvent} event */
  const down = (event) => {
    if (event.pointerType !== "touch") return;
    isPinch = fingers.set(event.pointerId, pointOf(event)).size > 1;
    regrip();
  };
  /** @param {PointerEvent} event */
  const move = (event) => {
    if (!fingers.has(event.pointerId)) return;
    const now = grip([...fingers.set(event.pointerId, pointOf(event)).values()]);
    const canZoom = start.spread > 0 && picture().localName === "img";
    const next = zoomed(start.view, canZoom ? now.spread / start.spread : 1, start, now);
    show(next.scale > 1 || isPinch ? within(next) : next);
  };
  /** @param {PointerEvent} event */
  const up = (event) => {
    const point = fingers.get(event.pointerId);
    if (!point || !fingers.delete(event.pointerId)) return;
    if (fingers.size) return void regrip();
    const [x, y] = [point.x - start.x, point.y - start.y], wasWhole = start.view.scale === 1;
    show(within(view));
    if (isPinch || event.type === "pointercancel") return;
    if (Math.hypot(x, y) < TAP_PIXELS) {
      const isSecond = event.timeStamp - tappedAt < DOUBLE_TAP_MS && picture().localName === "img";
      tappedAt = isSecond ? -Infinity : event.timeStamp;
      if (isSecond) show(wasWhole ? within(zoomed(view, DOUBLE_TAP_SCALE, point, point)) : WHOLE);
    } else if (wasWhole && Math.abs(x) > Math.max(SWIPE_PIXELS, Math.abs(y))) onSwipe(-Math.sign(x));
    else if (wasWhole && y > CLOSE_PIXELS) onClose();
  };
  const listeners = { pointerdown: down, pointermove: move, pointerup: up, pointercancel: up };
  for (const [name, listener] of Object.entries(listeners)) {
    stage.addEventListener(name, /** @type {EventListener} */ (listener), { signal: ended.signal });
  }
  return () => ended.abort();
}
