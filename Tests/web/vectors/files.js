// Reads the encryption protocol's test vectors. docs/encryption-protocol/test-vectors.md describes their format.

/** Expands the abbreviations of a file. */
export function vectors(name) {
  const file = JSON.parse(Deno.readTextFileSync(`docs/encryption-protocol/vectors/${name}.json`));
  const copies = ({ repeat, from = 0, item }) =>
    Array.from({ length: repeat }, (_, at) => {
      return JSON.parse(JSON.stringify(item).replaceAll("#", String(from + at).padStart(4, "0")));
    });
  function expanded(value) {
    if (Array.isArray(value)) return value.flatMap((each) => each?.repeat > 0 ? copies(each) : [each]).map(expanded);
    if (typeof value === "string" && value.startsWith("$")) {
      return expanded(file.values?.[value.slice(1)] ?? value.slice(1).padEnd(42, "_") + "A");
    }
    return value && typeof value === "object" ? mapFields(value, (name, each) => [name, expanded(each)]) : value;
  }
  return expanded(file);
}

const mapFields = (object, change) => Object.fromEntries(Object.entries(object).map((entry) => change(...entry)));

const NAMES = {
  accepted: "isAccepted",
  back: "isBack",
  epoch_claimed: "isEpochClaimed",
  evicted: "isEvicted",
  held: "isHeld",
  joining: "isJoining",
  missed: "isMissed",
  new_keys: "hasNewKeys",
  opened: "isOpened",
  own: "isOwn",
  removed: "wasRemoved",
  user_ids: "user_ids",
};
const MAPS = ["members", "admitted_in", "former", "accounts"];

/** A state, an event or intents, as the client names them. Decisions keep their names. */
export function inClientForm(value) {
  if (Array.isArray(value)) return value.map(inClientForm);
  if (!value || typeof value !== "object") return value ?? undefined;
  return mapFields(value, (name, each) => {
    if (name === "decisions") return [name, each];
    if (name === "invited" && each === true) return ["isInvited", true];
    const renamed = NAMES[name] ?? name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    return [renamed, MAPS.includes(name) ? new Map(inClientForm(each)) : inClientForm(each)];
  });
}

const SPECIFIED_NAMES = { ...mapFields(NAMES, (name, renamed) => [renamed, name]), isInvited: "invited" };

/** The reverse of `inClientForm`. */
export function inSpecifiedForm(value) {
  if (!value || typeof value !== "object") return value;
  if (Symbol.iterator in value) return Array.from(value, inSpecifiedForm);
  return mapFields(value, (name, each) => [
    SPECIFIED_NAMES[name] ??= name.replace(/[A-Z]/g, (letter) => "_" + letter.toLowerCase()),
    name === "decisions" ? each : inSpecifiedForm(each),
  ]);
}

/** The client leaves these out, where the specification has 0. */
export const clientState = (state) => ({
  ...inClientForm(state),
  timerAt: state.timer_at || undefined,
  historyAt: state.history_at || undefined,
  removedAt: state.removed_at || undefined,
});

/** Makes the order of maps count, and drops the fields that are missing or 0. */
export const comparable = (value) =>
  JSON.parse(JSON.stringify(value, (name, each) => {
    const isUnset = ["timerAt", "historyAt", "removedAt"].includes(name) && !each;
    return each instanceof Map ? [...each] : isUnset ? undefined : each;
  }));

/** Makes a test for each case. An empty list would check nothing. */
export function cases(subject, list, check) {
  if (!list.length) throw new Error(`there are no vectors for ${subject}`);
  for (const [at, each] of list.entries()) Deno.test(`${subject}: ${each.name ?? at}`, () => check(each));
}
