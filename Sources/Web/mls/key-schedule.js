// The secrets of an epoch and the transcript that they depend on (RFC 9420, section 8).

import { concat, EMPTY, utf8 } from "./bytes.js";
import { encode, opaque, struct, u16 } from "./codec.js";
import { extract, hash, HASH_BYTES, ZEROS } from "./crypto.js";
import { deriveKeyPair, exportFrom, scheduleFor, setUpRecipient, setUpSender } from "./hpke.js";
import { deriveSecret, expandWithLabel } from "./labeled.js";
import { FramedContent, GroupContext, PreSharedKeyID } from "./wire.js";

/** @import { Bytes } from "./bytes.js" */
/** @import { AuthenticatedContent } from "./wire.js" */
/** @typedef {Record<keyof typeof LABELS, Bytes>} EpochSecrets */

const LABELS = {
  senderData: "sender data",
  encryption: "encryption",
  exporter: "exporter",
  external: "external",
  confirmation: "confirm",
  membership: "membership",
  resumption: "resumption",
  authenticator: "authentication",
  init: "init",
};
const EXTERNAL_INIT_LABEL = utf8("MLS 1.0 external init secret");
const PSKLabel = struct({ id: PreSharedKeyID, index: u16, count: u16 });
const ConfirmedTranscriptHashInput = struct({ wireFormat: u16, content: FramedContent, signature: opaque });

/** @type {(initSecret: Bytes, commitSecret: Bytes, context: GroupContext) => Promise<Bytes>} */
export const joinerSecretOf = async (initSecret, commitSecret, context) =>
  expandWithLabel(await extract(initSecret, commitSecret), "joiner", encode(GroupContext, context));

/** @type {(joinerSecret: Bytes, pskSecret: Bytes) => Promise<Bytes>} */
export const welcomeSecretOf = async (joinerSecret, pskSecret) =>
  deriveSecret(await extract(joinerSecret, pskSecret), "welcome");

/** @type {(epochSecret: Bytes) => Promise<EpochSecrets>} */
export async function expandEpochSecret(epochSecret) {
  const entries = Object.entries(LABELS).map(async ([name, label]) => [name, await deriveSecret(epochSecret, label)]);
  return Object.fromEntries(await Promise.all(entries));
}

/** @type {(joinerSecret: Bytes, pskSecret: Bytes, context: GroupContext) => Promise<EpochSecrets>} */
export async function epochSecretsOf(joinerSecret, pskSecret, context) {
  const extracted = await extract(joinerSecret, pskSecret);
  return expandEpochSecret(await expandWithLabel(extracted, "epoch", encode(GroupContext, context)));
}

/** @type {(psks: {id: PreSharedKeyID, secret: Bytes}[]) => Promise<Bytes>} */
export async function combinePsks(psks) {
  let combined = ZEROS;
  for (const [index, { id, secret }] of psks.entries()) {
    const label = encode(PSKLabel, { id, index, count: psks.length });
    combined = await extract(await expandWithLabel(await extract(ZEROS, secret), "derived psk", label), combined);
  }
  return combined;
}

/** @type {(exporterSecret: Bytes, label: string, context: Bytes, length: number) => Promise<Bytes>} */
export const exportFromEpoch = async (exporterSecret, label, context, length) =>
  expandWithLabel(await deriveSecret(exporterSecret, label), "exported", await hash(context), length);

/** @type {(confirmedHash: Bytes, confirmationTag: Bytes) => Promise<Bytes>} */
export const interimHashOf = (confirmedHash, confirmationTag) =>
  hash(concat(confirmedHash, encode(opaque, confirmationTag)));

/** @type {(interimHash: Bytes, commit: AuthenticatedContent) => Promise<Bytes>} */
export const confirmedHashOf = (interimHash, { wireFormat, content, auth: { signature } }) =>
  hash(concat(interimHash, encode(ConfirmedTranscriptHashInput, { wireFormat, content, signature })));

/** @type {(externalKey: Bytes) => Promise<{kemOutput: Bytes, initSecret: Bytes}>} */
export async function sendExternalInit(externalKey) {
  const { kemOutput, context } = await setUpSender(externalKey, await scheduleFor(EMPTY));
  return { kemOutput, initSecret: await exportFrom(context, EXTERNAL_INIT_LABEL, HASH_BYTES) };
}

/** @type {(externalSecret: Bytes, kemOutput: Bytes) => Promise<Bytes>} */
export async function receiveExternalInit(externalSecret, kemOutput) {
  const context = await setUpRecipient(await deriveKeyPair(externalSecret), kemOutput, await scheduleFor(EMPTY));
  return exportFrom(context, EXTERNAL_INIT_LABEL, HASH_BYTES);
}
