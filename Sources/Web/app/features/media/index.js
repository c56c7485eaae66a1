// Pictures, videos, voice messages and files.

export { asFile, kindOf, prepared } from "./files.js";
export { Attachment, lengthText, sizeText, Thumbnail, Viewer } from "./media.js";
