// The entry point of /martlet-mls.js: the MLS protocol, and the engine with which martlet.js encrypts conversations.
// docs/encryption-protocol.md describes the design. It has not been audited.

export * from "../../mls/mls.js";
export { Engine as EncryptionEngine } from "./engine.js";
export { createLinkKeys } from "./identity/linking.js";
export { signIn, signInWithStoredSecret } from "./identity/sign-in.js";
export { searchStore } from "./search/stored-search.js";
