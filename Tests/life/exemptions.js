// Where the model accepts less than "every member reads everything, and the ticks are true". Each life counts its uses.

const DESCRIPTIONS = {
  unsure: "unreadable: the manual does not promise the admission",
  noHistory: "unreadable: from before the admission, and nobody has to share it",
  reset: "unreadable: it was received under a secret that is lost",
  left: "unreadable: its reader or its giver has left meanwhile",
  noGiver: "unreadable: no device of its giver can vouch for it",
  deleted: "unreadable: a restore has undone its deletion",
  voteMissedKeys: "vote or reaction: a device has never met its author's key",
  voteReset: "vote or reaction: a secret is lost",
  voteNotReader: "vote or reaction: from before the admission, or changed since the backup",
  voteRolledBack: "vote or reaction: a restore has undone a change of keys",
  starRestored: "star: it or its key has changed since the backup",
  starReset: "star: the secret is lost",
  doubtOwnKeys: "doubt: the reader has lost the secret, or the cluster was restored",
  doubtLine: "doubt: a later Swift device has it only from the archive of a replaced secret",
  doubtReset: "doubt: the author, or whoever admitted the author, has lost the secret",
  doubtAway: "doubt: the author changed keys outside the group",
  doubtMissedKeys: "doubt: a device has never met the author's key",
  doubtHeld: "doubt: the author's new keys are held",
  doubtShared: "doubt: another member has shared it",
  doubtMembership: "doubt: the author or the reader was no member all the time",
  verification: "verification: forgotten with a secret, or by a restore",
  skippedTick: "tick: a receipt has passed a message that was received under a lost secret",
};

/** Reads counts such as "reset 2, doubtShared 0-1" for `differences`. */
export const parseUses = (text) =>
  Object.fromEntries(
    text.split(",").filter((part) => part.trim()).map((part) => {
      const [, name, least, most = least] = /^(\w+) (\d+)(?:-(\d+))?$/.exec(part.trim()) ?? [];
      if (!DESCRIPTIONS[name]) throw new Error(`"${part}" is not an exemption followed by a count`);
      return [name, [Number(least), Number(most)]];
    }),
  );

export class Exemptions {
  #uses = new Map(Object.keys(DESCRIPTIONS).map((name) => [name, new Set()]));

  /** Each `instance` counts once. */
  use(name, ...instance) {
    this.#uses.get(name).add(instance.join(" "));
  }

  clear() {
    for (const instances of this.#uses.values()) instances.clear();
  }

  /** Describes the uses that differ from `expected`, which has the least and the most by name. Others must have none. */
  differences(expected) {
    return [...this.#uses].flatMap(([name, instances]) => {
      const [least, most] = expected[name] ?? [0, 0], { size } = instances;
      if (least <= size && size <= most) return [];
      return `${name} is used ${size} times instead of ${[...new Set([least, most])].join(" to ")}: [${[
        ...instances,
      ]}]`;
    });
  }

  toJSON() {
    const entries = [...this.#uses].map(([name, { size }]) => [name, { uses: size, description: DESCRIPTIONS[name] }]);
    return Object.fromEntries(entries);
  }
}
