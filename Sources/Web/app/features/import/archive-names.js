// The name of a file in a ZIP archive. Phones write UTF-8, whether or not they say so. Other programs may use the code page
// of their system, which the archive does not name.

/**
 * @typedef {object} Naming
 * @property {string} name Without its folder.
 * @property {string} [folder]
 * @property {string[]} [readings] What the name is in other encodings, if its own is not certain.
 * @property {boolean} [isGarbled] Only the name's ASCII characters are certain.
 */

/** The upper half of code page 437, which is the format's default. Browsers have no decoder for it. */
const DEFAULT_PAGE = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐" +
  "└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\xa0";
const CODE_PAGES = ["ibm866", "shift_jis", "gbk", "big5", "euc-kr", "windows-874"]
  .concat(Array.from({ length: 9 }, (_, at) => "windows-125" + at));

/** @type {Map<string, TextDecoder>} */
const decoders = new Map();

/** Undefined if the bytes are not in that encoding. @param {Uint8Array} bytes @param {string} encoding */
function decoded(bytes, encoding) {
  if (!decoders.has(encoding)) decoders.set(encoding, new TextDecoder(encoding));
  const text = decoders.get(encoding)?.decode(bytes);
  return text?.includes("\ufffd") ? undefined : text;
}

/** Apple's systems decompose accents, and some of Windows' programs write backslashes. @param {string} path */
function divided(path) {
  const parts = path.normalize().split(/[/\\]/);
  return { name: parts.pop() ?? "", folder: parts.join("/") };
}

/** @param {Uint8Array} bytes @param {boolean} isUTF8 The archive says so. @returns {Naming} */
export function namingOf(bytes, isUTF8) {
  const path = decoded(bytes, "utf-8");
  // A program writes "?" for a character that its code page lacks.
  if (path !== undefined && (isUTF8 || path.length === bytes.length)) {
    return { ...divided(path), isGarbled: !isUTF8 && path.includes("?") };
  }
  const byDefault = Array.from(bytes, (byte) => DEFAULT_PAGE[byte - 0x80] ?? String.fromCharCode(byte)).join("");
  const readings = CODE_PAGES.flatMap((page) => decoded(bytes, page) ?? []).map((each) => divided(each).name);
  return { ...divided(path ?? byDefault), readings, isGarbled: path === undefined };
}
