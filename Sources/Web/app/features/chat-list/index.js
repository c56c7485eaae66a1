// The list of chats.

export { Chats } from "./chats.js";
export { NewChat } from "./new-chat.js";
