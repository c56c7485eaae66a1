// The parts of this feature that load on demand.

export { ChatEncryption, MissingMessages, SafetyNumber, WaitingMembers } from "./encryption-screens.js";
export {
  devicesWithKeys,
  EncryptionSettings,
  hasOnlyKeys,
  KeepRecoveryCode,
  ReplacedCode,
  Unlock,
} from "./recovery-screens.js";
