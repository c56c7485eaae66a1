// Writing messages.

export { followDrafts } from "./actions.js";
export { Composer } from "./composer.js";
