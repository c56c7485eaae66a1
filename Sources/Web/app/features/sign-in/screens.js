// The parts of this feature that load on demand.

export { AccountSettings, RenewPasskeys, SecureAccount, SignOut } from "./account-forms.js";
export { PasskeySettings } from "./passkeys.js";
