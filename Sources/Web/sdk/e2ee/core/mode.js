// T10: whether what a user writes leaves the device encrypted. Nothing else in the client decides that.

/**
 * @typedef {object} Facts
 * @property {boolean} needsConsent The application has asked for `encryption: "required"`.
 * @property {boolean} isEncrypted This device or its account knows that, or the server says so.
 * @property {boolean} isAllowed This account has chosen plaintext for the conversation.
 * @property {boolean} startsNew The application wants a new conversation of this kind encrypted.
 * @property {"open" | "missing" | "failing"} engine A `missing` one will not come: it is turned off, not installed or not
 *   supported. A `failing` one should be there.
 * @property {boolean} canStart The server says that the conversation is new, and that its members can use encryption.
 */

/** @typedef {"encrypt" | "plain" | "ask" | "wait"} Mode */

/** @param {Facts} facts @returns {Mode} */
export function modeOf({ needsConsent, isEncrypted, isAllowed, startsNew, engine, canStart }) {
  if (isEncrypted) return "encrypt";
  if (isAllowed) return "plain";
  if (startsNew && engine === "failing") return "wait";
  if (startsNew && engine === "open" && canStart) return "encrypt";
  return needsConsent ? "ask" : "plain";
}
