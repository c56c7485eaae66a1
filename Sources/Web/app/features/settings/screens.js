// The parts of this feature that load on demand.

export { LostDevice } from "./devices.js";
export { Settings } from "./settings.js";
