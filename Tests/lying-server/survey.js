// Learns from an honest run where each field can be altered, and turns seeds into lies.

import { createHash } from "node:crypto";
import { walk } from "./fields.js";
import { FITTING, FRAME_ACTIONS, LIST_ACTIONS, MISFITTING } from "./liar.js";

/**
 * Takes the choice with the highest hash. A new field or step then changes only the few seeds that pick it, and not all
 * of them, as an index into the list would.
 */
export function pick(seed, choices) {
  const score = (choice) => createHash("sha256").update(`${seed} ${choice}`).digest().readUIntBE(0, 6);
  return choices.map((choice) => ({ choice, score: score(choice) })).reduce((a, b) => b.score > a.score ? b : a).choice;
}

const isOneIn = (count, seed) => pick(seed, [...Array(count).keys()]) === 0;

export class Survey {
  #api;
  /** The "DEVICE STEP" pairs at which each object, and each field, occurred. */
  #objects = new Map();
  #fields = new Map();
  #met = new Set();

  constructor(api) {
    this.#api = api;
  }

  note(device, step, site, statement) {
    const add = (map, name) => map.set(name, (map.get(name) ?? new Set()).add(`${device.name} ${step}`));
    this.#met.add(site);
    // Eve has no conversation to protect.
    if (device.name === "eve") return;
    walk(statement, (object, path) => {
      this.#api.learn(site, path, object);
      add(this.#objects, `${site} ${path}`);
      for (const name of Object.keys(object)) add(this.#fields, `${site} ${path ? path + "." : ""}${name}`);
    });
  }

  /** The documented sites that the script never meets. */
  get unmetSites() {
    return [...this.#api.sites.keys()].filter((site) => !this.#met.has(site));
  }

  /** The objects that never occur at a site that the script meets. Their fields cannot be altered. */
  get unmetObjects() {
    const all = [...this.#met].flatMap((site) =>
      [...this.#api.sites.get(site)?.values() ?? []].map(({ parent }) => `${site} ${parent}`)
    );
    return [...new Set(all)].filter((name) => !this.#objects.has(name));
  }

  /** Every "SITE PATH" that can be altered, and every frame as a whole. */
  get targets() {
    return [...this.#met].sort().flatMap((site) => [
      ...site.startsWith("frame ") && this.#objects.has(site + " ") ? [site] : [],
      ...[...this.#api.sites.get(site) ?? []].filter(([, { parent }]) => this.#objects.has(`${site} ${parent}`))
        .map(([path]) => `${site} ${path}`),
    ]);
  }

  /** The lie of a seed about a target. */
  lie(seed, target) {
    const [kind, place, path] = target.split(" "), site = `${kind} ${place}`, salt = `${seed} ${target}`;
    const field = path && this.#api.sites.get(site).get(path), occurrences = this.#fields.get(target);
    const action = pick(salt, field ? actionsOn(field, !!occurrences, salt) : FRAME_ACTIONS);
    const chances = occurrences ?? this.#objects.get(`${site} ${field?.parent ?? ""}`);
    const [victim, step] = pick(salt, [...chances]).split(" ");
    return `${victim} ${isOneIn(3, salt + " when") ? step : "always"} ${action} ${target}`;
  }
}

/** Most lies have the right type, because those get past a schema check. */
function actionsOn({ kind, items, choices }, isPresent, salt) {
  const set = (value) => "set=" + value;
  if (isOneIn(6, salt + " type")) return MISFITTING.map(set);
  const actions = choices?.map((choice) => "say=" + choice) ?? (FITTING[kind] ?? FITTING.string).map(set);
  if (kind === "array") actions.push(...(FITTING[items] ?? FITTING.object).map((value) => "append=" + value));
  if (!isPresent) return actions;
  return [...actions, "drop", ...kind === "boolean" ? [] : ["swap"], ...kind === "array" ? LIST_ACTIONS : []];
}
