// The content of a location message.

import { firstCharacters, plain } from "../../lib/text.js";

export const NAME_MAX = 100;
const ADDRESS_MAX = 300;
/** Half of the earth's circumference. */
const ACCURACY_MAX = 20_000_000;

/** @typedef {{ latitude: number, longitude: number, accuracy?: number, name: string, address: string }} Position */

/** @param {unknown} value @param {number} max */
const isWithin = (value, max) => typeof value === "number" && Math.abs(value) <= max;

/** @param {unknown} value @param {number} max */
const words = (value, max) => typeof value === "string" ? plain(firstCharacters(value, max)) : "";

/** Undefined unless it is a place on earth. @param {string | undefined} content @returns {Position | undefined} */
export function positionIn(content) {
  try {
    const { latitude, longitude, accuracy, name, title, address } = JSON.parse(content ?? "");
    if (!isWithin(latitude, 90) || !isWithin(longitude, 180)) return undefined;
    return {
      latitude,
      longitude,
      accuracy: isWithin(accuracy, ACCURACY_MAX) && accuracy > 0 ? accuracy : undefined,
      name: words(name, NAME_MAX) || words(title, NAME_MAX),
      address: words(address, ADDRESS_MAX),
    };
  } catch {
    return undefined;
  }
}

/** To about a metre, in the form that maps accept in every language. @param {Pick<Position, "latitude" | "longitude">} position */
export const coordinatesOf = ({ latitude, longitude }) => [latitude.toFixed(5), longitude.toFixed(5)];

/**
 * `text` is for previews, and for clients that have no view of a location.
 * @param {{ latitude: number, longitude: number, accuracy: number }} measured
 * @param {string} label
 */
export function contentFor(measured, label) {
  const coordinates = coordinatesOf(measured), [latitude, longitude] = coordinates.map(Number);
  const accuracy = Math.max(1, Math.ceil(measured.accuracy)), name = plain(label);
  const text = [name, `${coordinates.join(", ")} (±${accuracy} m)`].filter(Boolean).join(": ");
  return { latitude, longitude, accuracy, name: name || undefined, text };
}
