// The user's other devices: which are announced, whose sign-out replaces the secret, and which get the new one.

import assert from "node:assert/strict";
import { heirsAmong, mayHaveSecret, nextDevices, PUBLISHING_MS } from "../../Sources/Web/sdk/e2ee/core/devices.js";
import { numbered, pure, table } from "./table.js";

const device = (device_id, account = "A") => ({ device_id, key: "key of " + device_id, account });
const PHONE = device("phone"), LAPTOP = device("laptop"), TABLET = device("tablet");
const PLAIN = { device_id: "tablet" }, LOCKED = { ...TABLET, account: undefined };

const listed = (...seen) => ({ type: "listed", seen, now: 0 }), later = (event) => ({ ...event, now: PUBLISHING_MS });
const also = (...seen) => listed(PHONE, LAPTOP, ...seen);
const joined = (areNew, ...seen) => ({ type: "joined", seen, areNew, now: 0 });
const acknowledged = (device_ids) => ({ type: "acknowledged", device_ids });
const revoked = (device_id, isRevoked = true) => ({ type: "revoked", device_id, isRevoked, now: 0 });
const replaced = (isOwn, ...out) => ({
  type: "replaced",
  from: "A",
  to: "B",
  revoked: out.map(({ key }) => key),
  isOwn,
});
const GIVEN = { type: "given", now: 0 };
const FLOOD = listed(...numbered("invented", 300).map((id) => device(id)));

/** The first listing has the phone and the laptop. */
const after = (events) => [also(), ...events].reduce((known, event) => pure(nextDevices)(known, event), undefined);
const idsOf = (devices) => devices.map(({ device_id }) => device_id).join(" ");

table("announced devices", {
  "none of the first listing": [[also()], ""],
  "a new one": [[also(TABLET), also(TABLET)], "tablet"],
  "also if the server then hides it": [[also(TABLET), also()], "tablet"],
  "until it is acknowledged": [[also(TABLET), acknowledged(), also(TABLET)], ""],
  "acknowledging covers only those named": [[also(TABLET, device("tv")), acknowledged(["tv"])], "tablet"],
  "one that appears only in a group": [[joined(true, TABLET)], "tablet"],
  "not one that was there before this device": [[joined(false, TABLET)], ""],
  "unless the server lists it later": [[joined(false, TABLET), also(TABLET)], "tablet"],
  "one without a key, after it has had time to publish one": [[also(PLAIN), later(also(PLAIN))], "tablet"],
  "not a known one that signs in again": [[
    also({ device_id: "again" }),
    listed(LAPTOP, { ...PHONE, device_id: "again" }),
  ], ""],
  "a copy of one that is still there": [[also({ ...PHONE, device_id: "copy" })], "copy"],
  "another key under a known ID": [[listed(LAPTOP, { ...PHONE, key: "other" })], "phone"],
  "a known one that gets the secret": [[also(LOCKED), acknowledged(), also(TABLET)], "tablet"],
  "one that the server hid and lists again": [[listed(LAPTOP), also()], "phone"],
  "not one that was handed the new secret": [[replaced(true, PHONE), listed(device("laptop", "B"))], ""],
}, (events, ids) => assert.equal(idsOf(after(events).filter(({ state }) => state === "new")), ids));

table("signing out replaces the secret", {
  "of a device that has it": [[], "phone", true],
  "of a device that was never listed": [[], "tablet", true],
  "if the server hides the device": [[listed(LAPTOP)], "phone", true],
  "if the server hides its certificate": [[listed({ ...PHONE, account: undefined })], "phone", true],
  "if the server hides its key": [[listed({ device_id: "phone" })], "phone", true],
  "if the server shows another key": [[listed({ device_id: "phone", key: "other" })], "phone", true],
  "if it has signed in again": [[listed({ device_id: "again", key: PHONE.key })], "again", true],
  "if only a group shows its certificate": [[also(LOCKED), joined(false, TABLET)], "tablet", true],
  "if a thief has replaced the secret first": [[replaced(false), listed(device("phone", "B"))], "phone", true],
  "if another device claims to have locked it out": [[replaced(false, PHONE)], "phone", true],
  "if it got the secret again": [[replaced(true, PHONE), listed(device("phone", "B"))], "phone", true],
  "after a flood of devices": [[FLOOD], "phone", true],
  "if it is listed without a certificate after that": [
    [listed(...numbered("x", 300).map((id) => device(id, ""))), listed({ device_id: "phone" })],
    "phone",
    true,
  ],
  "if the device that was handed it shows no certificate": [[GIVEN, also(LOCKED)], "tablet", true],
  "not once that has shown one": [[GIVEN, also(LOCKED, device("tv"))], "tablet", false],
  "not twice": [[revoked("phone"), replaced(true, PHONE)], "phone", false],
  "not of a device that was never unlocked": [[also(LOCKED)], "tablet", false],
  "not of a device without encryption": [[also(PLAIN)], "tablet", false],
}, (events, id, expected) => assert.equal(mayHaveSecret(after(events), id), expected));

table("a new secret goes to", {
  "the devices that have the present one": [[also(LOCKED, device("old", "earlier"))], "A", "phone laptop"],
  "none that is still announced": [[also(TABLET)], "A", "phone laptop"],
  "one that the user has acknowledged": [[also(TABLET), acknowledged()], "A", "phone laptop tablet"],
  "none that is being signed out": [[revoked("phone"), also()], "A", "laptop"],
  "nor under a new ID": [[revoked("phone"), listed(LAPTOP, { ...PHONE, device_id: "again" })], "A", "laptop"],
  "nor if it is named by an earlier ID": [
    [listed(LAPTOP, { ...PHONE, device_id: "again" }), revoked("phone")],
    "A",
    "laptop",
  ],
  "nor after many copies of it": [
    [also(...numbered("copy", 20).map((device_id) => ({ ...PHONE, device_id }))), acknowledged(), revoked("phone")],
    "A",
    "laptop",
  ],
  "none if the ID could be any device's": [[revoked("unknown")], "A", ""],
  "one whose sign-out was refused": [[revoked("phone"), revoked("phone", false)], "A", "phone laptop"],
  "none that the user could not see": [[listed(LAPTOP), joined(false, TABLET)], "A", "laptop"],
  "those that got the last one": [
    [revoked("phone"), replaced(true, PHONE), listed(PHONE, device("laptop", "B"))],
    "B",
    "laptop",
  ],
}, (events, present, ids) => assert.equal(idsOf(heirsAmong(after(events), present)), ids));

Deno.test("a flood of devices leaves the list small, and a sign-out in it", () => {
  const devices = after([revoked("phone"), FLOOD]);
  assert.ok(devices.length <= 101);
  assert.equal(idsOf(devices.filter(({ isRevoked }) => isRevoked)), "phone");
});
