// Assertions and small groups for the tests. Nothing here depends on a particular JavaScript runtime.

import { hex, utf8 } from "../../Sources/Web/mls/bytes.js";
import * as mls from "../../Sources/Web/mls/mls.js";

export const ANYONE = { accept: () => true };

export const unhex = (text) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));
export const text = (bytes) => new TextDecoder().decode(bytes);
export const flipped = (bytes, at = bytes.length - 1) => bytes.map((byte, index) => index === at ? byte ^ 1 : byte);
export const range = (count) => Array.from({ length: count }, (_, index) => index);
export const names = (members) => members.map(({ identity }) => text(identity));

/** Byte strings print as hexadecimal, as in the test vectors. */
export const show = (value) =>
  JSON.stringify(value, (_, item) => {
    if (item instanceof Uint8Array) return hex(item);
    if (item instanceof Map) return [...item];
    return typeof item === "bigint" ? String(item) : item;
  });

export function assert(condition, message = "assertion failed") {
  if (!condition) throw new Error(message);
}

export function same(actual, expected) {
  const [got, wanted] = [show(actual), show(expected)];
  assert(got === wanted, `expected ${wanted?.slice(0, 300)}, got ${got?.slice(0, 300)}`);
}

export async function rejects(rule, operation) {
  try {
    await operation();
  } catch (error) {
    if (error instanceof mls.MlsError && error.rule === rule) return;
    throw new Error(`expected rule ${rule}, got ${error.rule}: ${error.message}\n${error.stack}`);
  }
  throw new Error(`expected rule ${rule}, but the operation succeeded`);
}

/** A seeded linear congruential generator. It makes the tests' choices repeatable; keys stay random. */
export function generator(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  const below = (limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor(state / 2 ** 32 * limit);
  };
  return {
    below,
    pick: (items) => items[below(items.length)],
    bytes: (count) => Uint8Array.from(range(count), () => below(256)),
  };
}

export const createDevice = async (name, fields = {}) => ({
  identity: utf8(name),
  signatureKeys: await mls.signatureKeyPair(),
  ...fields,
});

export async function createCandidate(name, fields, options) {
  const device = await createDevice(name, fields);
  return { device, own: await mls.createKeyPackage(device, options) };
}

export const join = async ({ device, own }, welcome, options) =>
  (await mls.joinGroup(device, welcome, [own], { ...ANYONE, ...options })).group;

export const receive = (group, message, options) => mls.processMessage(group, message, { ...ANYONE, ...options });

/** A group at epoch 1 whose members are m0, m1 and so on, in the order of their leaves. */
export async function createMembers(count, { fields, ...options } = {}) {
  const [creator, ...others] = await Promise.all(range(count).map((index) => createCandidate(`m${index}`, fields)));
  const add = others.map(({ own }) => own.message);
  const { next, welcome } = await mls.createCommit(await mls.createGroup(creator.device, options), { ...ANYONE, add });
  const groups = [next, ...await Promise.all(others.map((candidate) => join(candidate, welcome)))];
  return { groups, devices: [creator, ...others].map(({ device }) => device) };
}

/** Lets one member commit, and returns everyone's next state. Removed members become null. */
export async function commitAll(groups, index, options) {
  const result = await mls.createCommit(groups[index], { ...ANYONE, ...options });
  const next = groups.map(async (group, other) =>
    other === index ? result.next : group && (await receive(group, result.message, options)).group
  );
  return { ...result, groups: await Promise.all(next) };
}

export function agree(groups) {
  const views = groups.filter(Boolean).map((group) => [mls.describeGroup(group).epochAuthenticator, mls.roster(group)]);
  for (const view of views) same(view, views[0]);
}

export function once(create) {
  let value;
  return () => value ??= create();
}
