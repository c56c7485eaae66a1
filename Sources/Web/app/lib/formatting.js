// Parses a message's text into links, mentions, code and emphasis. The result is data, never markup, and the time is
// linear in the length of the text.

/**
 * @typedef {object} Span
 * @property {"strong" | "em" | "s" | "code" | "pre" | "link" | "mention"} kind
 * @property {Part[]} parts
 * @property {string} [target] The URL of a link, or the user ID of a mention.
 */
/** @typedef {string | Span} Part */

/** @type {Record<string, Span["kind"]>} */
const EMPHASIS = { "*": "strong", "_": "em", "~": "s" };
const TOKEN = /```(?!`)([^]+?)```|`([^`\n]+)`|(https?:\/\/|www\.)|\*+|_+|~+|[@\n]/gi;

/** Ends at white space, direction controls, emoji, and the punctuation of Chinese, Japanese, Korean, Arabic and Hindi. */
const ADDRESS =
  /[^\s<>"'`\p{Bidi_Control}\p{Emoji_Presentation}“”„«»…،؛؟۔।\u3001-\u3003\u3008-\u301f\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff65]+/uy;
/** Text without spaces runs on after an address: any such script after the host, and a Japanese particle anywhere. */
const RUN_ON =
  /^(?:https?:\/\/|www\.)[^/?#]*?\.[a-z\d:]+(?=[\p{sc=Han}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}])|^.*?[a-z\d](?=\p{sc=Hiragana})/iu;
/** @type {Record<string, string>} */
const BRACKETS = { ")": "(", "]": "[", "}": "{" };

/** Whether a character belongs to a word in a script that separates its words. */
const isInWord = (character = "") =>
  /[\p{L}\p{N}]/u.test(character) &&
  !/[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Hangul}\p{sc=Thai}]/u.test(character);

/**
 * The address that starts at an index, without the punctuation of the sentence around it.
 * @param {string} text
 * @param {number} index
 * @param {string} markers The emphasis markers that are open.
 */
function addressAt(text, index, markers) {
  ADDRESS.lastIndex = index;
  const whole = ADDRESS.exec(text)?.[0] ?? "", address = RUN_ON.exec(whole)?.[0] ?? whole;
  /** @type {Record<string, number>} */
  const counts = {};
  for (const character of address) counts[character] = (counts[character] ?? 0) + 1;
  let end = address.length;
  for (; end > 0; end--) {
    const last = address[end - 1];
    const isUnopened = last in BRACKETS && counts[last]-- > (counts[BRACKETS[last]] ?? 0);
    if (!isUnopened && !(".,;:!?*" + markers).includes(last)) break;
  }
  return address.slice(0, end);
}

/** @param {string} address @returns {Part} */
function link(address) {
  try {
    const { href } = new URL(/^www\./i.test(address) ? `https://${address}` : address);
    return /^www\.?$/i.test(address) ? address : { kind: "link", parts: [address], target: href };
  } catch {
    return address;
  }
}

/**
 * @param {string} text
 * @param {[label: string, user_id: string][]} [mentions] What can follow an "@", and who is meant by it.
 * @returns {Part[]}
 */
export function parse(text, mentions = []) {
  const labels = [...mentions].sort(([a], [b]) => b.length - a.length);
  /** @type {Part[]} */
  const parts = [];
  /** The markers on this line that wait for their partner, with their indexes in `parts`. @type {[string, number][]} */
  let open = [];
  let end = 0;
  TOKEN.lastIndex = 0;
  for (let found; (found = TOKEN.exec(text));) {
    const [token, block, code, scheme] = found, { index } = found;
    const before = text[index - 1], after = text[index + token.length];
    /** Adds the text before the token, and skips `length` characters. @param {number} length */
    const take = (length) => {
      if (index > end) parts.push(text.slice(end, index));
      end = TOKEN.lastIndex = index + length;
    };
    if (block || code) {
      take(token.length);
      parts.push(block ? { kind: "pre", parts: [block.replace(/^\n|\n$/g, "")] } : { kind: "code", parts: [code] });
      if (block) open = [];
      if (block && after === "\n") end += 1;
    } else if (scheme && !/[a-z\d]/i.test(before ?? "")) {
      const address = addressAt(text, index, open.map(([marker]) => marker).join(""));
      take(address.length);
      parts.push(link(address));
    } else if (token === "@" && !isInWord(before)) {
      const [label, target] = labels.find(([each]) =>
        text.startsWith(each, index + 1) && !isInWord(text[index + 1 + each.length])
      ) ?? [];
      if (!label) continue;
      take(1 + label.length);
      parts.push({ kind: "mention", parts: ["@" + label], target });
    } else if (token === "\n") {
      open = [];
    } else if (Object.hasOwn(EMPHASIS, token) && before !== "\\") {
      const at = open.findIndex(([marker]) => marker === token);
      if (at >= 0 && /\S/.test(before) && !isInWord(after)) {
        take(1);
        parts.push({ kind: EMPHASIS[token], parts: parts.splice(open[at][1]).slice(1) });
        open.length = at;
      } else if (!isInWord(before) && /\S/.test(after ?? "")) {
        take(1);
        if (at >= 0) open.splice(at, 1);
        open.push([token, parts.push(token) - 1]);
      }
    }
  }
  return end < text.length ? [...parts, text.slice(end)] : parts;
}

/** @param {Part[]} parts @returns {string} */
const joined = (parts) =>
  parts.map((part) => typeof part === "string" ? part : joined(part.parts) + (part.kind === "pre" ? "\n" : "")).join(
    "",
  );

/** A text without its markers, for previews. @param {string} text */
export const unformatted = (text) => joined(parse(text)).trimEnd();

/** @param {Part[]} parts @param {Span["kind"]} kind @returns {string[]} The targets of all links or all mentions. */
export const targets = (parts, kind) =>
  parts.flatMap((part) =>
    typeof part === "string" ? [] : part.kind === kind ? part.target ?? [] : targets(part.parts, kind)
  );
