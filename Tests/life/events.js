// Everything that can happen in a life. To add an event, give it an entry in one of the files in events/:
//
//   weight                       how often it is chosen
//   choices(model)               the lists of words with which it can happen now; repeat one to make it likelier
//   perform(life, ...words)      does it through the SDK; `life.model` is still as before. It may resolve to `REFUSED`
//   apply(model, ...words)       does it in the model
//   mayMeetKill                  optional: a node may be killed while it is in progress
//   isOperation                  optional: it waits for the cluster or for other lives
//   isFixedOnly                  optional: only fixed stories have it
//   isSwift                      optional: only the seeds for Swift have it

import * as accidents from "./events/accidents.js";
import * as accounts from "./events/accounts.js";
import * as annotations from "./events/annotations.js";
import * as calls from "./events/calls.js";
import * as cluster from "./events/cluster.js";
import * as contacts from "./events/contacts.js";
import * as devices from "./events/devices.js";
import * as groups from "./events/groups.js";
import * as imports from "./events/imports.js";
import * as messages from "./events/messages.js";
import * as outbox from "./events/outbox.js";
import * as phones from "./events/phones.js";
import * as removals from "./events/removals.js";
import * as swift from "./events/swift.js";

export const EVENTS = {
  ...messages,
  ...annotations,
  ...calls,
  ...imports,
  ...groups,
  ...devices,
  ...accounts,
  ...phones,
  ...contacts,
  ...cluster,
  ...outbox,
  ...accidents,
  ...removals,
  ...swift,
};

/** What the Swift SDK leaves to other clients. */
const NOT_IN_SWIFT = [
  ...["importChat", "sendPlaintext"],
  ...["addPasskey", "renewPasskey", "passkeyUnlock"],
  ...Object.keys({ ...contacts, ...calls, ...outbox }),
];

/** An event's choices, without those that a Swift device cannot take. The first word names the device that acts. */
export const choicesOf = (event, model) =>
  EVENTS[event].choices(model).filter(([id]) => !(model.devices[id]?.isSwift && NOT_IN_SWIFT.includes(event)));
