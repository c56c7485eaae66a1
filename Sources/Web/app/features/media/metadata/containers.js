// The cleaners for videos, which load on demand.

export { cleanMatroska, isMatroska } from "./matroska.js";
export { cleanMP4, isMP4 } from "./mp4.js";
