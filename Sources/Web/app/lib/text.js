// Cleaning and classifying the text that users write.

/** Characters that turn the direction of text around: they have no place in a name. */
const TURNS = /[\u202a-\u202e\u2066-\u2069\u200e\u200f\u061c]/g;
/** @param {unknown} text */
export const plain = (text) => String(text ?? "").replace(TURNS, "").replace(/\s+/g, " ").trim();

/**
 * A text as it is sent: without blank lines and stray spaces around it. The indentation of its first line stays, and so do
 * the tabs that stand for a table's empty cells.
 * @param {string} text
 */
export function tidy(text) {
  const core = text.trim();
  if (!core) return "";
  const start = text.length - text.trimStart().length;
  const indent = text.slice(text.lastIndexOf("\n", start) + 1, start),
    [tabs] = /^\t*/.exec(text.slice(start + core.length)) ?? [""];
  const isIndented = core.includes("\n") || indent.includes("\t") || indent.length >= 4;
  return (isIndented ? indent : "") + core + (/[\t\n]/.test(indent + core) ? tabs : "");
}

/** The first characters of a text, counted in code points as limits are. @param {string} text @param {number} count */
export const firstCharacters = (text, count) => [...text.slice(0, 2 * count)].slice(0, count).join("");

/** What the server is called; `local` is only the name of a cluster that nobody has named. @param {{ name?: string, title?: string } | null} [server] */
export const serverName = (server) =>
  plain(server?.title) || (server?.name !== "local" && plain(server?.name)) || "Martlet";

const EMOJI =
  /^(?:(?:\p{Regional_Indicator}{2}|\p{Emoji}(?:\p{Emoji_Modifier}|\ufe0f\u20e3?)?(?:\u200d\p{Emoji}(?:\p{Emoji_Modifier}|\ufe0f)?)*)\s*){1,3}$/u;
/** Up to three emoji and nothing else: shown large. @param {string} text */
export const isOnlyEmoji = (text) => text.length < 60 && !/[\d#*]/.test(text) && EMOJI.test(text);
