// The parts of this feature that load on demand.

export { UnlockRequest } from "./asking-screens.js";
export { CopyDiagnostics } from "./diagnostics.js";
export { ChatEncryption, MissingMessages, SafetyNumber, WaitingMembers } from "./encryption-screens.js";
export {
  devicesWithKeys,
  EncryptionSettings,
  hasOnlyKeys,
  KeepRecoveryCode,
  ReplacedCode,
  Unlock,
} from "./recovery-screens.js";
