// How long the text in a field may be. No field cuts its text: the page's `Field` and the console's `limitedField` say how
// much is too much, and keep their form from being sent.

/** The server counts code points or bytes of UTF-8. @typedef {{ characters: number } | { bytes: number }} Limit */

export const NAME_LIMIT = { characters: 64 };
export const USERNAME_LIMIT = { characters: 64 };
export const CAPTION_LIMIT = { characters: 2_000 };
/** Of a report or a suspension. */
export const REASON_LIMIT = { bytes: 1_000 };

/** @param {Readonly<Record<string, number>>} [limits] The server's. */
export const groupNameLimit = (limits) => ({ bytes: limits?.group_name_bytes_max ?? 256 });

/** The number of characters at the end of a text that do not fit. @param {string} text @param {Limit} limit */
export function excess(text, limit) {
  const fitting = "bytes" in limit ? new TextEncoder().encodeInto(text, new Uint8Array(limit.bytes)).read : 0;
  return Math.max(0, [...text.slice(fitting)].length - ("characters" in limit ? limit.characters : 0));
}
