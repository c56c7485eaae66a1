// The emoji picker.

export { EmojiPicker, loadEmoji } from "./emoji.js";
