// The ways back in that also unlock encrypted chats: a passkey and the recovery code.

/** @import { ConnectOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */
/** @import { SignIn } from "./welcome.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { bind, submitting, useAction } from "../../ui/controls.js";
import { toast } from "../../ui/overlays.js";
import { RecoveryCodeField } from "../../ui/recovery-code-field.js";
import { noteRecovery } from "../encryption/index.js";

const signOnOnly = () => t("Use single sign-on to sign in to this account.");

/** @param {{ onSignIn: SignIn }} props */
export function PasskeySignIn({ onSignIn }) {
  const unknown = t("This passkey doesn't work here. It may have been removed.");
  const [run, isBusy, problem] = useAction({
    forbidden: signOnOnly(),
    gone: t("That took too long. Please try again."),
    invalid_request: unknown,
    wrong_credentials: unknown,
  });
  return html`
    <button type="button" class="button sign-on" disabled=${isBusy}
      onClick=${() => run(() => onSignIn({ passkey: true }))}>${t("Sign in with a passkey")}</button>
    ${problem}
  `;
}

/** @param {{ onSignIn: SignIn }} props */
export function CodeSignIn({ onSignIn }) {
  const [code, setCode] = useState("");
  const [username, setUsername] = useState("");
  // The server cannot find an account by a code that no device has registered.
  const [asksName, setAsksName] = useState(false);
  const wrong = t("This recovery code is incorrect.");
  const unknown = t(
    "No account has this recovery code. It may have been replaced. If you saved it long ago, also enter your username.",
  );
  const [run, isBusy, problem] = useAction({
    forbidden: signOnOnly(),
    invalid_recovery_code: wrong,
    invalid_request: unknown,
    wrong_credentials: unknown,
  });
  const signIn = () =>
    onSignIn({ recovery_code: code, username: username.trim() }).catch((error) => {
      if (error.code === "wrong_credentials") setAsksName(true);
      throw error;
    });
  return html`
    <p class="soft">${t("Your recovery code signs you in and unlocks your encrypted chats.")}</p>
    <form onSubmit=${submitting(() => run(signIn))}>
      <${RecoveryCodeField} value=${code} onInput=${setCode} />
      ${asksName && html`
        <input class="field" type="text" dir="auto" autocomplete="username" autocapitalize="off" spellcheck=${false}
          aria-label=${t("Username")} placeholder=${t("Username or user ID")} ...${bind(username, setUsername)} />
      `}
      <button type="submit" class="button" disabled=${isBusy || !code.trim()}>${t("Sign in")}</button>
      ${problem}
    </form>
  `;
}

/** Call this when a session has started. @param {Session} session @param {ConnectOptions} options */
export async function afterSignIn(session, { recovery_code, passkey }) {
  if (recovery_code || passkey) noteRecovery(session, recovery_code ? "code" : "passkey");
  if (passkey && await session.chat.encryption.status().catch(() => {}) === "locked") {
    const text = t(
      "You're signed in, but this passkey can't unlock your encrypted chats. Use your recovery code or another device.",
    );
    const close = toast(text, { stays: true });
    session.chat.on("encryption", ({ kind }) => kind === "status" && close());
  }
}
