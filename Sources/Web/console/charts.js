/** @import { Json } from "./api.js" */

import { el, note, svg } from "./dom.js";
import { duration, rate, size } from "./format.js";

const MINUTE_MS = 60_000;
const WIDTH = 360, HEIGHT = 80;

/** The field of a sample, its title and its format. @type {[string, string, (value: number) => string][]} */
const CHARTS = [
  ["sent", "Messages per second", rate],
  ["connections", "Connections", String],
  ["delivery_p99_us", "Delivery latency, p99", duration],
  ["disk_bytes", "Size on disk", size],
];

/** Draws `GET /node/history`, with the latest sample at the right edge. @param {Json[]} samples */
export function charts(samples) {
  const end = samples.at(-1)?.time ?? 0;
  // A node that has just started has less than an hour to show.
  const minutes = Math.max(1, Math.ceil((end - (samples[0]?.time ?? 0)) / MINUTE_MS));
  return CHARTS.map(([field, title, format]) => {
    const peak = Math.max(0, ...samples.map((sample) => sample[field] ?? 0));
    // A sample without a value leaves a gap. `h0` makes a lone sample visible as a dot.
    const line = samples.map((sample, index) => {
      if (sample[field] === undefined) return "";
      const x = WIDTH * (1 - (end - sample.time) / (minutes * MINUTE_MS)),
        y = HEIGHT * (1 - sample[field] / (peak || 1));
      return `${samples[index - 1]?.[field] === undefined ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}h0`;
    });
    const summary = "peak " + format(peak);
    const frame = { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img" };
    return el(
      "figure",
      {},
      el("figcaption", {}, title, note(summary)),
      svg("svg", { ...frame, "aria-label": `${title}, ${summary}` }, svg("path", { d: line.join("") })),
      el("div", { className: "axis" }, note(minutes + " min ago"), note("now")),
    );
  });
}
