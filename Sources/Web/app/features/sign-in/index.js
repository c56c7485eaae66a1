// Signing up, in and out.

export { AccountNotices } from "./account.js";
export { deviceName } from "./device-name.js";
export { HomeScreenOffer, HomeScreenSteps, isIOSBrowser } from "./home-screen.js";
export { LostPhoneOffer } from "./lost-phone.js";
export { afterSignIn } from "./recovery.js";
export { Suspended } from "./suspended.js";
export { Welcome } from "./welcome.js";
