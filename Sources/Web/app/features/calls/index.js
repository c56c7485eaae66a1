// Voice and video calls. Everything else in this folder loads with the first call.

export { CallButtons, followCalls, loadCalls, startCall } from "./entry.js";
