// Messaging Layer Security (RFC 9420) with cipher suite 1, on WebCrypto. This implementation has not been audited.
// The build bundles this module into /martlet-mls.js. types.d.ts describes the options and results.
//
// Operations return a new state and leave the old one unchanged. Used keys are absent from the new state, so forward
// secrecy depends on the caller discarding the old one.

export { createCommit } from "./commit.js";
export { encryptionKeyPair, isSupported, signatureKeyPair } from "./crypto.js";
export { MlsError } from "./errors.js";
export { EXTENSION, findExtension } from "./extensions.js";
export { joinExternally } from "./external-commit.js";
export { createGroupInfo } from "./group-info.js";
export { createGroup, describeGroup, exportSecret, exportTree, roster } from "./group.js";
export { deriveKeyPair } from "./hpke.js";
export { createKeyPackage, inspectKeyPackage } from "./key-package.js";
export { decryptWithLabel, encryptWithLabel, expandWithLabel, signWithLabel, verifyWithLabel } from "./labeled.js";
export { LIMITS } from "./limits.js";
export { describeMessage, encrypt, processMessage, propose } from "./messages.js";
export { loadGroup, saveEpochState, saveMessageState } from "./storage.js";
export { joinGroup } from "./welcome.js";
