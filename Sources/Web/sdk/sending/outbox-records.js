// The form in which the outbox stores a message and sends it to other tabs.

/** @import { Outgoing } from "../martlet-types.d.ts" */
/** @import { Json, OutboxRecords } from "../types.d.ts" */

import { isBrowser } from "../basics/clock.js";

export const KEY_PREFIX = "out ";

/** @param {Outgoing} item */
export const needsUpload = ({ files, copy_of, preparation, media, status }) =>
  status === "waiting" && !!(files ?? copy_of ?? preparation) && !media;

/** Only IndexedDB can hold files. @param {Outgoing} item */
export const canStore = (item) => isBrowser || !item.preparation && (!item.files || !needsUpload(item));

/** @param {Outgoing} item */
export const isUnsent = ({ status }) => status === "waiting" || status === "failed";

/** @param {Outgoing} item @param {string} key @returns {OutboxRecords["messages"][number]} */
export const record = (item, key) => (
  { key, item: { ...item, sender: undefined, unsaved: undefined, saving: undefined } }
);

/**
 * Records up to 0.6.0 have a placeholder for files that are still to be copied or prepared. They also store a message in
 * preparation as failed, with no error code.
 * @param {Json} item
 * @returns {Outgoing}
 */
export const fromRecord = (item) => ({
  ...item,
  ...(item.copy_of ?? item.preparation) && !item.files?.[0] && { files: undefined },
  ...item.preparation && isUnsent(item) && !item.error?.code && { status: "waiting", error: undefined },
});

/** A message without what the user wrote. @param {Outgoing} item */
export const outcomeOf = ({ content: _content, text: _text, files: _files, extras: _extras, poll: _poll, ...rest }) => (
  { ...rest, preparation: undefined }
);
