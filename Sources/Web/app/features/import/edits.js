// The mark at the end of an edited message: "<This message was edited>", in the phone's language. People write in angle
// brackets too, so a phrase stays in the text unless something shows that it is the mark.

const ENDING = /<([\p{Lu}\p{Lo}][\p{L}\p{M}\p{Cf} '’-]{3,60}[.。।]?)>$/u;
const ENDING_LENGTH_MAX = 70;
/** "Edited". No locale data has it, and Android's mark has no other sign in a chat with few edits. */
const EDITED = new RegExp(
  String
    .raw` (edited|editó|editad[ao]|editat|diedit|modifié|modificat[oa]?|bearbeitet|bewerkt|rediger(et|t|ats|ades)|` +
    String.raw`muokatt[ua]|upraven[aá]|edytowan[ao]|düzenlendi|изменено|змінено|נערכה)(?!\p{L})|` +
    "تم تعديل|編集され|[编編][辑輯]|[수편][정집](되었|됨)",
  "iu",
);
const TEXTS_MIN = 3, AUTHORS_MIN = 2;

/** @param {string} text @returns {{ phrase: string, before: string } | undefined} */
export function endingOf(text) {
  const found = text.endsWith(">") && ENDING.exec(text.slice(-ENDING_LENGTH_MAX));
  return found ? { phrase: found[1], before: text.slice(0, -found[0].length) } : undefined;
}

/**
 * The phrases that mark an edit. In a language that is not listed, the mark always follows a text. iOS puts a mark of
 * direction between them; on Android it ends the messages of several people.
 * @param {{ name: string, text: string }[]} messages
 */
export function editMarksIn(messages) {
  /** @type {Map<string, { name: string, before: string }[]>} */
  const uses = new Map();
  for (const { name, text } of messages) {
    const ending = endingOf(text), use = ending && { name, before: ending.before };
    if (use && !uses.get(ending.phrase)?.push(use)) uses.set(ending.phrase, [use]);
  }
  const marks = [...uses].filter(([phrase, all]) => {
    const [texts, names] = [all.map(({ before }) => before), all.map(({ name }) => name)].map((each) => new Set(each));
    if (EDITED.test(phrase)) return true;
    // Early versions for iOS wrote "NAME <attached>".
    if ([...texts].every((text) => /\.\w{2,5} .?$/.test(text))) return false;
    return [...texts].every((text) => / [\u200e\u200f]?$/.test(text)) &&
      ([...texts].some((text) => !text.endsWith(" ")) || texts.size >= TEXTS_MIN && names.size >= AUTHORS_MIN);
  });
  return new Set(marks.map(([phrase]) => phrase));
}
