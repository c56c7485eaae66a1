// Table tests of pure functions.

import assert from "node:assert/strict";

/** Makes a test for each row of `{ name: [...arguments of check] }`. */
export function table(subject, rows, check) {
  for (const [name, row] of Object.entries(rows)) Deno.test(`${subject}: ${name}`, () => check(...row));
}

/** Wraps a function so that it fails if it modifies an argument. */
export const pure = (work) => (...values) => {
  const before = structuredClone(values), result = work(...values);
  assert.deepEqual(values, before, `${work.name} has modified an argument`);
  return result;
};

/** Compares only the fields that `expected` has. */
export function assertFields(actual, expected) {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, actual[name]])), expected);
}

/** Every object that takes one of the given values for each field. */
export const combinations = (choices) =>
  Object.entries(choices).reduce(
    (all, [name, values]) => all.flatMap((each) => values.map((value) => ({ ...each, [name]: value }))),
    [{}],
  );

export const numbered = (prefix, count) => Array.from({ length: count }, (_, at) => prefix + at);
