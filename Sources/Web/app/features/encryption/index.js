// End-to-end encryption: its notices, banners and actions.

export {
  FullArchiveBanner,
  KeysBanner,
  NewDevicesBanner,
  ReplacedCodePrompt,
  UnlockPrompt,
} from "./account-banners.js";
export {
  allowPlaintext,
  followEncryption,
  loadSecurity,
  noteRecovery,
  setRecovered,
  setRecoveryCodeSeen,
  signOutDevice,
} from "./actions.js";
export { EncryptionBanner, heldText, useSecurity } from "./chat-banners.js";
export {
  actPlain,
  actWithConsent,
  confirmPlaintext,
  mayWrite,
  modeIfOnline,
  PlaintextQuestion,
  sendPlain,
} from "./consent.js";
export { firstLine, keyChangeLine, noticesOf } from "./encryption.js";
export { Unreadable, unreadableText } from "./unreadable.js";
