// The parts of this feature that load on demand.

export { PhotoButtons } from "./photo-buttons.js";
export { Viewer } from "./viewer.js";
