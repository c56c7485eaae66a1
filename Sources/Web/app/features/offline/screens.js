// The part of this feature that loads on demand.

export { keepCopies } from "./actions.js";
export { searchOffline } from "./search.js";
