// The parts of this feature that load on demand.

export { Settings } from "./settings.js";
