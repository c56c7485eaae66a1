// The parts of this feature that load on demand.

export { ChatInfo } from "./chat-info.js";
