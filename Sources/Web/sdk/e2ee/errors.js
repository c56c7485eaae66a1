/** @import { Host, Json } from "./types.d.ts" */

/** @type {Host["MartletError"]} */
let ErrorClass;

/** This bundle throws the error class of martlet.js, so that `instanceof` works. @param {Host["MartletError"]} type */
export const useErrorClass = (type) => ErrorClass = type;

/** @param {string} code @param {string} message @param {object} [fields] */
export const failure = (code, message, fields) => new ErrorClass({ code, message, ...fields });

/** Whether the server rejected the request itself, so that it had no effect. @param {Json} error */
export const isRejection = (error) => error?.status < 429;

/** For `catch` around checks of others' bytes, which do no I/O: whatever goes wrong there, the input is invalid. */
export const invalid = () => undefined;
