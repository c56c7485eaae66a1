// The screens that the page does not need to start. They are bundled into one file, which lazy.js loads.

export { ChatInfo } from "./chat-info.js";
export { MissingMessages, SafetyNumber, WaitingMembers } from "./encryption-screens.js";
export { Forward } from "./forward.js";
export { MessageInfo, ReactionList, Report } from "./message-dialogs.js";
export { KeepRecoveryCode, Unlock } from "./recovery-screens.js";
export { Settings } from "./settings.js";
