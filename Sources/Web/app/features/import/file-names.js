// Matches the names in a chat to the files of its archive. Unpacking and packing again can change a name.

/** @import { Member } from "./archive.js" */

import { MARKS } from "./header.js";

/** @param {string} name */
export const tidied = (name) => name.replace(MARKS, "").trim().normalize();

/** Without what file systems change: case, kinds of spaces, reserved characters and a final dot. @param {string} name */
const folded = (name) =>
  tidied(name).toLowerCase().replace(/\s/g, " ").replace(/[\\/:*?"<>|]/g, "_").replace(/\.$/, "");

/** What every single-byte encoding leaves of a name. @param {string} name */
const outline = (name) => folded(name.replace(MARKS, "").normalize().replace(/[^ -~]/gu, "_"));

/**
 * Returns a function from a name to its file. A changed name counts only if it fits a single file.
 * @param {Member[]} members
 * @returns {(name: string) => Member | undefined}
 */
export function finderOf(members) {
  /** @param {(name: string) => string} keyOf @param {(member: Member) => string[]} namesOf */
  const index = (keyOf, namesOf) => {
    /** @type {Map<string, Member | undefined>} */
    const files = new Map();
    for (const member of members) {
      for (const key of new Set(namesOf(member).map(keyOf))) files.set(key, files.has(key) ? undefined : member);
    }
    return (/** @type {string} */ name) => files.size ? files.get(keyOf(name)) : undefined;
  };
  const exact = index(tidied, ({ name }) => [name]),
    similar = index(folded, ({ name, readings = [] }) => [name, ...readings]);
  const outlined = index(outline, ({ name, isGarbled }) => isGarbled ? [name] : []);
  // Android can leave out the extension, but not its dot.
  const cut = index(tidied, ({ name }) => name.match(/^.+\.(?=\w+$)/) ?? []);
  return (name) => exact(name) ?? similar(name) ?? cut(name) ?? outlined(name);
}
