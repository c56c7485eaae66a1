// Writing messages.

export { followDrafts, saveDraft } from "./actions.js";
export { Composer, FILES_MAX } from "./composer.js";
