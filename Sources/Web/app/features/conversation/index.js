// The open conversation.

export { OpenConversation } from "./conversation.js";
