// The parts of this feature that load on demand.

export { Outbox } from "./attach.js";
export { Speaking } from "./speaking.js";
