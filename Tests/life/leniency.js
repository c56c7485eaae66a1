// How much the model excuses at the end of a life, whatever the clients show. Nothing here does I/O, so the result
// depends only on the story, and on whether an edit in it is refused.

import { workingDevices } from "./model.js";
import { expectedView, mayHideStar, mayNotCount } from "./promises.js";
import { hasVerified, mayDoubt, mustKnowVerified } from "./trust.js";

const DOUBTS = ["shared", "not_admitted", "retired_key", "keys_changed"];

/** Yields `[kind, exemption]` for each check of a message that a device must read. */
function* checksOfReadable(model, device, message) {
  const { chat, votes = {}, reactions, stars, copies } = message;
  yield ["doubt", DOUBTS.some((doubt) => mayDoubt(model, device, message, doubt))];
  yield ["tick", copies[device.owner].mayBeSkipped];
  if (stars?.[device.owner]) yield ["annotation", mayHideStar(model, message, device)];
  if (!model.chats[chat].members[device.owner]) return;
  for (const [name, given] of [votes, reactions].flatMap(Object.entries)) {
    if (name in model.people) yield ["annotation", mayNotCount(model, message, name, given, device)];
  }
}

function* checksOf(model, device) {
  for (const { id, readable } of Object.keys(model.chats).flatMap((chat) => expectedView(model, device, chat))) {
    yield ["message", readable === "may"];
    if (readable === "must") yield* checksOfReadable(model, device, model.messages[id]);
  }
  for (const contact of Object.keys(model.people).filter((name) => hasVerified(model, device.owner, name))) {
    yield ["verification", !mustKnowVerified(model, device.owner, contact)];
  }
}

/** By kind of check, how many there are on all devices, and how many of them an exemption would excuse. */
export function leniency(model) {
  const kinds = {};
  for (const [kind, isExcused] of workingDevices(model).flatMap((device) => [...checksOf(model, device)])) {
    const counts = kinds[kind] ??= { checks: 0, excused: 0 };
    counts.checks++;
    if (isExcused) counts.excused++;
  }
  return kinds;
}
