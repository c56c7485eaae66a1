// The user's other devices, as this device has seen them. Every new one is announced until the user acknowledges it, and
// signing one out replaces the secret if it ever had one (T14).

/** @import { DeviceEvent, OwnDevice, Sighting } from "./types.d.ts" */

/** A device publishes its signature key this soon after it has signed in, unless it has no MLS. */
export const PUBLISHING_MS = 3_000;
const DEVICES_MAX = 100, IDS_MAX = 32;
/** The account key of a device of which only the ID is known. */
const UNKNOWN = "?";

/** @param {OwnDevice} device @param {string} id */
export const hasID = ({ device_id, ids = [] }, id) => device_id === id || ids.includes(id);

/**
 * Nothing says that a device which the server has never listed had no secret. Nor does a missing certificate, while the
 * device to which this one has handed the secret has not shown up.
 * @param {OwnDevice[]} devices
 * @param {string} id
 */
export function mayHaveSecret(devices, id) {
  const entries = devices.filter((each) => hasID(each, id));
  return !entries.length || devices.some(({ isAwaited }) => isAwaited) ||
    entries.some(({ account, isEarlier, isLockedOut }) => (account || isEarlier) && !isLockedOut);
}

/** The devices that get a new secret. The user has seen each. An ID that was never listed could be any device's. @param {OwnDevice[]} devices @param {string} present The account key that it replaces. */
export const heirsAmong = (devices, present) =>
  devices.some(({ account, isRevoked }) => isRevoked && account === UNKNOWN) ? [] : devices.filter((
    { account, state, isRevoked, isLockedOut, isUnlisted },
  ) => account === present && !state && !isRevoked && !isLockedOut && !isUnlisted);

/** One that was there before this device may have been handed the secret, and not have used it yet. @param {Sighting} device @param {number} seenAt */
const firstSeen = (device, seenAt) => ({ ...device, seenAt, ...device.key && !device.account && { isEarlier: true } });

/** `known` is undefined before the first listing. @param {OwnDevice[] | undefined} known @param {DeviceEvent} event @returns {OwnDevice[] | undefined} */
export function nextDevices(known, event) {
  // The devices in the first listing count as known.
  if (!known) return event.type === "listed" ? event.seen.map((each) => firstSeen(each, event.now)) : undefined;
  const next = step(known, event);
  // A flood of invented devices must push out neither a sign-out that is under way, nor a device with the secret.
  const rank = (/** @type {OwnDevice} */ { isRevoked, isAwaited, account }) =>
    isRevoked ? 2 : isAwaited || account ? 1 : 0;
  const dropped = next.toSorted((a, b) => rank(a) - rank(b)).slice(0, -DEVICES_MAX);
  return next.filter((each) => each.isRevoked || !dropped.includes(each));
}

/** @param {OwnDevice[]} known @param {DeviceEvent} event @returns {OwnDevice[]} */
function step(known, event) {
  switch (event.type) {
    case "listed":
      // A device that the server leaves out still has the secret. It is announced again if it comes back.
      return merged(known, event.seen, true, event.now).map((each) =>
        event.seen.some(({ device_id, key }) => device_id === each.device_id && (!key || key === each.key))
          ? { ...each, isUnlisted: undefined, state: each.isUnlisted ? "new" : each.state }
          : { ...each, isUnlisted: true, state: each.state === "new" ? "new" : undefined }
      );
    case "joined": {
      const isKnown = (/** @type {Sighting} */ { device_id, key }) =>
        event.areNew || known.some((each) => each.key === key || hasID(each, device_id));
      const hidden = event.seen.filter((each) => !isKnown(each));
      return [
        ...hidden.map((device) => ({ ...device, seenAt: event.now, isUnlisted: true })),
        ...merged(known, event.seen.filter(isKnown), false, event.now),
      ];
    }
    case "acknowledged":
      return known.map((each) =>
        each.state === "new" && (event.device_ids?.includes(each.device_id) ?? true)
          ? { ...each, state: undefined }
          : each
      );
    case "given":
      return [...known, { device_id: "", seenAt: event.now, isAwaited: true, isUnlisted: true }];
    case "revoked": {
      const { device_id, isRevoked, hasFailed, now: seenAt } = event;
      const all = known.some((each) => hasID(each, device_id))
        ? known
        : [...known, { device_id, account: UNKNOWN, seenAt }];
      return all.map((each) => hasID(each, device_id) ? { ...each, isRevoked, hasFailed } : each);
    }
    case "replaced":
      return known.filter(({ isAwaited }) => !isAwaited || !event.isOwn).map((each) => {
        const isOut = each.key ? event.revoked.includes(each.key) : each.isRevoked && event.isOwn;
        // Another device may be lying, so signing this one out here still replaces the secret.
        if (isOut) return { ...each, state: undefined, isUnlisted: true, isRevoked: false, isLockedOut: event.isOwn };
        return each.account && each.account === event.from ? { ...each, account: event.to } : each;
      });
  }
}

/** @param {OwnDevice[]} before @param {Sighting[]} seen @param {boolean} areIDsCurrent @param {number} now */
function merged(before, seen, areIDsCurrent, now) {
  let known = before.map((each) => ({ ...each }));
  for (const { device_id, key, account } of seen) {
    const same = key ? known.find((each) => each.key === key) : undefined;
    const unidentified = known.find((each) => each.device_id === device_id && (!each.key || !key));
    if (same && unidentified && same !== unidentified) known = known.filter((each) => each !== unidentified);
    let device = same ?? unidentified;
    if (!device) known.push(device = { device_id, seenAt: now, state: "unidentified" });
    if (device.state === "unidentified" && (key || now - device.seenAt >= PUBLISHING_MS)) device.state = "new";
    const awaited = account && account !== device.account && known.find(({ isAwaited }) => isAwaited);
    if (awaited) known = known.filter((each) => each !== awaited);
    if (account && account !== device.account) Object.assign(device, { account, state: "new", isLockedOut: undefined });
    device.key = key ?? device.key;
    if (!areIDsCurrent) continue;
    // A device that signs in again has left its former ID behind. Two at once are a copy of its keys.
    const isCopy = same && !hasID(same, device_id) &&
      seen.some((each) => each.key === key && hasID(same, each.device_id));
    const ids = [...new Set([...device.ids ?? [], device.device_id, device_id])];
    const isListed = (/** @type {string} */ id) => seen.some((each) => each.device_id === id);
    // The user signs out an ID, so none is forgotten unannounced.
    const isFull = ids.filter((id) => !isListed(id)).length > IDS_MAX;
    if (isCopy || isFull) device.state = "new";
    device.ids = isFull ? ids.filter(isListed) : ids;
    device.device_id = device_id;
  }
  return known;
}
