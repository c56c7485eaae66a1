// The rules of search boxes and highlights. They load on demand, because the page does not need them to start.

/** @type {typeof import("./names.js") | undefined} */
let rules;

/** Never fails. Until it has succeeded, names are matched as plain text and nothing is highlighted. */
export const loadMatching = async () => void (rules ??= await import("./names.js").catch(() => undefined));

/** @param {string} name @param {string} query */
export const matchesName = (name, query) =>
  rules?.matchesName(name, query) ?? name.toLowerCase().includes(query.trim().toLowerCase());

/** @param {string} text @param {string} query */
export const findWords = (text, query) => rules?.findWords(text, query) ?? [];

/**
 * The server matches a query as a phrase. To also find Anna Lind by "li ann", this searches for the longest word too,
 * and checks the other words here.
 * @param {import("../../sdk/martlet-types.d.ts").Chat} chat
 * @param {string} query
 * @returns {Promise<{ people: import("../../sdk/martlet-types.d.ts").Person[], isPartial: boolean }>} Best matches first.
 */
export async function findPeople(chat, query) {
  const [longest, ...others] = query.split(/\s+/).sort((a, b) => b.length - a.length);
  const [byPhrase, byWord] = await Promise.all([
    chat.people(query, { limit: 30 }),
    others.length ? chat.people(longest, { limit: 100 }) : undefined,
  ]);
  const people = [...new Set([...byPhrase, ...byWord?.filter(({ name }) => matchesName(name, query)) ?? []])];
  return { people, isPartial: !!(byPhrase.partial || byWord?.partial) };
}
