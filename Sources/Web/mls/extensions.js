// Lists of extensions, and the extensions that the protocol itself reads (RFC 9420, sections 11.1 and 13.4).

import { areDistinct } from "./bytes.js";
import { decode } from "./codec.js";
import { check } from "./errors.js";
import { ExternalSenders, RequiredCapabilities } from "./wire.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { Extension, LeafNode } from "./wire.js" */

/** Applications take their own types from the private range, 0xf000 to 0xffff. */
export const EXTENSION = Object.freeze({
  applicationId: 1,
  ratchetTree: 2,
  requiredCapabilities: 3,
  externalPub: 4,
  externalSenders: 5,
  /** From draft-ietf-mls-extensions. */
  lastResort: 10,
});

/**
 * Every client supports the default types, and does not list them in its capabilities.
 * @type {(type: number) => boolean}
 */
export const isDefaultExtension = (type) => type >= EXTENSION.applicationId && type <= EXTENSION.externalSenders;

/** @type {(leaf: LeafNode, type: number) => boolean} */
export const supportsExtension = (leaf, type) =>
  isDefaultExtension(type) || leaf.capabilities.extensions.includes(type);

/** @type {(extensions: Extension[], type: number) => Bytes | undefined} */
export const findExtension = (extensions, type) => extensions.find((extension) => extension.type === type)?.data;

/** @type {(extensions: Extension[]) => void} */
export function checkExtensions(extensions) {
  check(areDistinct(extensions.map(({ type }) => type)), "duplicate_extension");
}

/** @param {Extension[]} extensions */
export function requiredCapabilitiesOf(extensions) {
  const data = findExtension(extensions, EXTENSION.requiredCapabilities);
  return data ? decode(RequiredCapabilities, data) : { extensions: [], proposals: [], credentials: [] };
}

/** @param {Extension[]} extensions */
export function externalSendersOf(extensions) {
  const data = findExtension(extensions, EXTENSION.externalSenders);
  return data ? decode(ExternalSenders, data) : [];
}

/**
 * Also parses the extensions that later operations depend on.
 * @type {(extensions: Extension[]) => void}
 */
export function checkContextExtensions(extensions) {
  checkExtensions(extensions);
  requiredCapabilitiesOf(extensions);
  externalSendersOf(extensions);
}
