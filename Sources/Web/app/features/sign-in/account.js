// Keeping an account from being lost: username and password, reminders, and signing out.

/** @import { Chat, LoginState } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { Problem } from "../../lib/errors.js";
import { formatDate, plural, t } from "../../lib/i18n.js";
import { USERNAME_LIMIT } from "../../lib/limits.js";
import { passkeyEvents } from "../../lib/passkey-events.js";
import { hasEncryptedChats } from "../../state/conversations.js";
import { Pending, useAction, useAnswer } from "../../ui/controls.js";
import { Dialog } from "../../ui/dialog.js";
import { Field } from "../../ui/field.js";
import { IconButton } from "../../ui/icons.js";
import { lazy } from "../../ui/lazy.js";
import { confirm, toast, toastError } from "../../ui/overlays.js";
import { setRecoveryCodeSeen } from "../encryption/index.js";
import { departTo, peekArrival, takeArrival, welcomeCode } from "./arrival.js";
import { AddPasskey, canAddPasskey, passkeyHint, PasskeySettings, passkeysOf } from "./passkeys.js";

/** @typedef {{ name?: string, sign_up?: string, self_rename?: boolean, oidc?: { url: string, label?: string } } | null | undefined} Server */

const PASSWORD_LENGTH_MIN = 8;
const REMINDER_PAUSE_MS = 3 * 86_400_000;
const REMINDER_KEY = "martlet secure reminder";
const PASSWORD_SEEN_KEY = "martlet password seen";
/** A backend's user signs in through its own application. */
const NO_ACCOUNT = "no account";
const KeepRecoveryCode = lazy("KeepRecoveryCode"), Unlock = lazy("Unlock");

/** @param {Chat} chat @returns {Promise<LoginState | typeof NO_ACCOUNT>} */
const loginOf = (chat) =>
  chat.account.login().catch((error) => error.code === "forbidden" ? NO_ACCOUNT : Promise.reject(error));

/** Whether the user can sign in again without any device. @param {LoginState} login @param {Server} server */
const isSecured = (login, server) => login.has_password && !!login.username || login.oidc_linked && !!server?.oidc;

/** The texts for a failed single sign-on. */
export function signOnErrors() {
  const failed = t("Single sign-on didn't work. Try again, or ask your administrator.");
  return {
    forbidden: t("Your account doesn't have access to this server. Ask your administrator."),
    gone: t("The sign-in took too long or was started in another browser. Please try again."),
    missing_field: failed,
    unavailable: t("Single sign-on isn't available right now. Try again later."),
    user_exists: t("That sign-in already belongs to another account here."),
    wrong_credentials: failed,
  };
}

/** @param {{ label: string, value: string, onInput: (value: string) => void, [attribute: string]: unknown }} props */
export function PasswordField({ label, onInput, ...attributes }) {
  const [isShown, setShown] = useState(false);
  return html`
    <span class="password-field">
      <${Field} type=${isShown ? "text" : "password"} aria-label=${label} autocapitalize="off"
        spellcheck=${false} limit=${{ bytes: 1_024 }} ...${attributes}
        onInput=${(/** @type {any} */ event) => onInput(event.target.value)} />
      <button type="button" onClick=${() => setShown(!isShown)}>${isShown ? t("Hide") : t("Show")}</button>
    </span>
  `;
}

/** @param {number} count */
const tooShort = (count) =>
  new Problem(
    plural(
      count,
      "Use a password with at least {count} character.",
      "Use a password with at least {count} characters.",
    ),
  );

/** Throws if the password is too easy to guess. @param {string} password @param {string[]} names */
function checkPassword(password, names) {
  if ([...password].length < PASSWORD_LENGTH_MIN) throw tooShort(PASSWORD_LENGTH_MIN);
  const guesses = [...names, "password", "12345678", "123456789", "1234567890"];
  if (new Set(password).size < 3 || guesses.some((guess) => guess.toLowerCase() === password.toLowerCase())) {
    throw new Problem(t("This password is too easy to guess. Choose another one."));
  }
}

/**
 * Sets the username, the password or both.
 * @param {{ chat: Chat, server: Server, login: LoginState, action: string, isRequired?: boolean, isAlternative?: boolean, onSaved: () => unknown }} props
 *   With `isRequired`, the account must end up with both.
 */
function LoginForm({ chat, server, login, action, isRequired = false, isAlternative = false, onSaved }) {
  const [username, setUsername] = useState(login.username ?? "");
  const [password, setPassword] = useState("");
  const [isSaved, setSaved] = useState(false);
  const [run, isBusy, problem] = useAction({
    invalid_request: t("A username has 2 to 64 letters or digits. It can also contain . _ - and @, but no spaces."),
  });
  const needsPassword = !login.has_password || login.needs_password;
  const isFixed = server?.self_rename === false && !!login.username;
  const wanted = username.trim();
  const isRenamed = wanted !== (login.username ?? "");
  const save = async () => {
    if (isRequired && !wanted) throw new Problem(t("Choose a username."));
    if (password || needsPassword && (isRequired || login.needs_password)) {
      checkPassword(password, [wanted, chat.user_id, chat.me.name]);
    }
    if (isRenamed) {
      const profile = await chat.account.profile({ username: wanted || null });
      Object.assign(chat.me, { username: undefined }, profile);
      setUsername(profile.username ?? "");
    }
    if (password) {
      // The operator may ask for more characters than the page does.
      await chat.account.password(password).catch((error) => Promise.reject(error.min ? tooShort(error.min) : error));
    }
    setPassword("");
    await onSaved();
    setSaved(true);
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    setSaved(false);
    run(save);
  };
  /** @param {(value: string) => void} set @returns {(value: string) => void} */
  const edit = (set) => (value) => {
    setSaved(false);
    set(value);
  };
  return html`
    <form class="login-form" onSubmit=${submit}>
      <label>${t("Username")}
        <${Field} type="text" dir="auto" aria-label=${t("Username")} limit=${USERNAME_LIMIT} autocomplete="username"
          autocapitalize="off" spellcheck=${false} data-first=${!login.username || undefined} value=${username}
          readonly=${isFixed} onInput=${(/** @type {any} */ event) => edit(setUsername)(event.target.value)} />
      </label>
      ${isFixed && html`<p class="soft small">${t("Only an administrator can change your username.")}</p>`}
      ${(needsPassword || !isRequired) && html`
        <label>${t("New password")}
          <${PasswordField} label=${t("New password")} autocomplete="new-password" data-first value=${password}
            onInput=${edit(setPassword)} />
        </label>
      `} ${problem || isSaved && html`<p class="good" role="status">${t("Saved.")}</p>`}
      <button type="submit" class="button ${isAlternative ? "quiet" : ""}" disabled=${isBusy ||
        !isRequired && !isRenamed && !password}>${action}</button>
    </form>
  `;
}

/** The section of the settings. @param {{ chat: Chat, server: Server }} props */
export function AccountSettings({ chat, server }) {
  const [login, reload] = useAnswer(() => loginOf(chat));
  if (!login) return html`<${Pending} response=${login} />`;
  if (login === NO_ACCOUNT) return html`<p class="soft">${t("Your sign-in is managed by another application.")}</p>`;
  const oidc = server?.oidc;
  // The response comes back to the provider's registered address, which must be where this device is signed in.
  const canLink = oidc && !login.oidc_linked && new URL(oidc.url).origin === location.origin;
  return html`
    <p class="soft small">
      ${login.has_password
        ? t("Forgot your password? Just enter a new one. Your other devices will be notified.")
        : t("With a username and password, you can sign in on any device.")}
    </p>
    <${LoginForm} chat=${chat} server=${server} login=${login} action=${t("Save")} onSaved=${reload} />
    <p class="soft small">${t("You can also sign in with your user ID: {id}", { id: chat.user_id })}</p>
    ${oidc && login.oidc_linked && html`<p class="soft small">${t("This account is linked to single sign-on.")}</p>`}
    ${canLink && html`
      <button type="button" class="button quiet" onClick=${() => departTo(oidc.url, true)}>
        ${t("Link single sign-on")}
      </button>
    `}
  `;
}

/** Handles a reset link or a provider's response that reached a page which is signed in. @param {Chat} chat */
async function handleArrival(chat) {
  // A reset link stays pending, so that it works after signing out.
  if (peekArrival()?.reset) {
    if (welcomeCode(peekArrival())) return toast(t("You're already signed in."));
    const text = t("You're already signed in. Set a new password in Settings, or sign out to use the reset link.");
    return toast(text, { stays: true });
  }
  const { oidc, isLinking } = takeArrival() ?? {};
  if (!oidc || !isLinking) return;
  try {
    await chat.account.linkOIDC(oidc);
    toast(t("This account is linked to single sign-on."));
  } catch (error) {
    toastError(error, signOnErrors());
  }
}

/** The chats for which the page has started. @type {WeakSet<Chat>} */
const started = new WeakSet();

/** Banners above the chat list. @param {{ session: Session, server: Server }} props */
export function AccountNotices({ session, server }) {
  const { chat, storage, account } = session;
  const [dialog, setDialog] = useState(/** @type {"" | "secure" | "renew" | "code" | "unlock"} */ (""));
  const [, redraw] = useState({});
  const [login, reload] = useAnswer(async () => {
    const state = await loginOf(chat);
    if (state === NO_ACCOUNT) return state;
    // Changes from before this device signed in are no news.
    if (!storage.getItem(PASSWORD_SEEN_KEY)) {
      storage.setItem(PASSWORD_SEEN_KEY, String(state.password_changed?.timestamp ?? 0));
    }
    if (started.has(chat)) return state;
    started.add(chat);
    if (state.needs_password) setDialog("secure");
    return peekArrival() ? handleArrival(chat).then(chat.account.login) : state;
  });
  const [passkeys, reloadPasskeys] = useAnswer(() => passkeysOf(chat), [account.keys, account.connection]);
  useEffect(() => {
    // Otherwise Safari deletes the session after seven days without a visit.
    if (!started.has(chat)) navigator.storage?.persist?.().catch(() => {});
    const stops = [chat.on("password_changed", reload), chat.on("state", (state) => state === "online" && reload())];
    stops.push(chat.on("encryption", ({ kind }) => kind === "status" && reloadPasskeys()));
    const onChange = () => reloadPasskeys();
    passkeyEvents.addEventListener("change", onChange);
    stops.push(() => passkeyEvents.removeEventListener("change", onChange));
    return () => stops.forEach((stop) => stop());
  }, [chat]);
  if (!login) return null;
  const own = login === NO_ACCOUNT ? undefined : login;

  /** @param {string} key @param {number} time */
  const dismiss = (key, time) => () => {
    storage.setItem(key, String(time));
    redraw({});
  };
  const changed = own?.password_changed;
  const isChangeNew = changed && changed.device_id !== own?.device_id &&
    changed.timestamp > Number(storage.getItem(PASSWORD_SEEN_KEY));
  const isReset = !!own?.needs_password;
  const needsSignIn = !!own && !isSecured(own, server) && passkeys?.length === 0;
  const needsCode = hasEncryptedChats(session.state.conversations) && account.keys === "ready" &&
    !account.hasSeenRecoveryCode && passkeys?.every(({ unlocks }) => !unlocks);
  const offersPasskey = !!own && !isReset && canAddPasskey(session) && passkeys?.length === 0;
  const needsRenewal = !isReset && account.keys === "ready" && canAddPasskey(session) &&
    !!passkeys?.some(({ unlocks, sealed_secret }) => sealed_secret && !unlocks);
  const canWait = needsSignIn || needsRenewal;
  const isReminderDue = (canWait || needsCode) && Date.now() > Number(storage.getItem(REMINDER_KEY));
  const isOnlyCode = !isReset && !canWait && !offersPasskey;
  const title = isReset ? t("Choose a new password") : t("Secure your account");
  const passwordHint = t("With a username and password, you can sign in on any device.");
  const codeHint = t("It restores your encrypted chats if you lose this device.");
  const hint = isOnlyCode
    ? codeHint
    : needsRenewal
    ? t("Some of your passkeys no longer unlock your encrypted chats. Renew them under Passkeys in Settings.")
    : offersPasskey
    ? t("Add a passkey, so that you can get back in if you lose this device.")
    : passwordHint;
  // What is still missing follows in the next dialog, and not in a second banner.
  const close = () => setDialog(dialog === "secure" && isReset ? "unlock" : "");
  // This may become known only after the password is saved.
  const isLockedOut = account.keys === "locked" && hasEncryptedChats(session.state.conversations);
  const onSaved = async () => {
    await reload();
    if (needsCode) setDialog("code");
    else close();
    toast(t("Your account is secured."));
  };
  /** @param {{ unlocks: boolean }} passkey */
  const onAdded = async ({ unlocks }) => {
    await reloadPasskeys();
    setDialog(needsCode && !unlocks ? "code" : "");
  };
  const putOff = canWait
    ? dismiss(REMINDER_KEY, Date.now() + REMINDER_PAUSE_MS)
    : () => setRecoveryCodeSeen(session, true);
  return html`
    ${isChangeNew && html`
      <div class="account-banner warns" role="alert">
        <p>
          ${t(
            "Your password was changed on another device ({time}). If that wasn't you, sign that device out in Settings and set a new password.",
            {
              time: formatDate(changed.timestamp, { dateStyle: "medium", timeStyle: "short" }),
            },
          )}
        </p>
        <${IconButton} icon="close" label=${t("Dismiss")} onClick=${dismiss(PASSWORD_SEEN_KEY, changed.timestamp)} />
      </div>
    `} ${(isReset || isReminderDue) && html`
      <div class="account-banner">
        <p>
          <button type="button" onClick=${() => setDialog(isOnlyCode ? "code" : needsRenewal ? "renew" : "secure")}>
            ${isOnlyCode ? t("Save your recovery code") : title}
          </button>
          <small>${hint}</small>
        </p>
        ${!isReset &&
          html`<${IconButton} icon="close" label=${canWait ? t("Not now") : t("Dismiss")} onClick=${putOff} />`}
      </div>
    `} ${dialog === "secure" && html`
      <${Dialog} title=${title} onClose=${close}>
        ${offersPasskey && html`
          <p class="soft">${passkeyHint()}</p>
          <${AddPasskey} chat=${chat} onAdded=${onAdded} />
        `}
        ${(isReset || needsSignIn) && html`
          <p class="soft">${passwordHint}</p>
          <${LoginForm} chat=${chat} server=${server} login=${own} action=${t(
            "Save",
          )} isRequired=${!isReset}
            isAlternative=${offersPasskey}
            onSaved=${onSaved} />
        `}
        ${needsCode && !needsSignIn && html`
          <button type="button" class="button quiet" onClick=${() => setDialog("code")}>${t(
            "Save your recovery code",
          )}</button>
        `}
      <//>
    `} ${dialog === "renew" && html`
      <${Dialog} title=${title} onClose=${close}>
        <${PasskeySettings} session=${session} />
        <//>
    `} ${dialog === "code" && html`<${KeepRecoveryCode} session=${session} onClose=${close} />`}
    ${dialog === "unlock" && isLockedOut && html`<${Unlock} session=${session} onClose=${close} />`}
  `;
}

/**
 * The button that signs out. On the last device of an account that is not secured, it first asks to secure it.
 * @param {{ chat: Chat, server: Server, onSignOut: () => Promise<void> }} props
 */
export function SignOut({ chat, server, onSignOut }) {
  const [unsecured, setUnsecured] = useState(/** @type {LoginState | null} */ (null));
  const [run, isBusy, problem] = useAction();
  /** @param {string} text */
  const signOutAnyway = async (text) => {
    if (await confirm({ title: t("Sign out anyway?"), text, action: t("Sign out") })) await onSignOut();
  };
  const begin = async () => {
    const [login, list] = chat.state === "online"
      ? await Promise.all([loginOf(chat), chat.account.devices()]).catch(() => [])
      : [];
    if (!login) {
      return signOutAnyway(
        t("Can't reach the server. Without a password or another device, you won't be able to sign in again."),
      );
    }
    if (login === NO_ACCOUNT || isSecured(login, server) || list.devices.length > 1) return onSignOut();
    if ((await passkeysOf(chat)).length) return onSignOut();
    setUnsecured(login);
  };
  const loss = unsecured?.has_password
    ? t("To sign in again, you'll need your password and your user ID: {id}", { id: chat.user_id })
    : t("You'll lose access to this account and its chats, unless your administrator sends you a reset link.");
  return html`
    <button type="button" class="button bad wide" disabled=${isBusy} onClick=${() => run(begin)}>${t(
      "Sign out",
    )}</button>
    ${problem} ${unsecured && html`
      <${Dialog} title=${t("Secure your account")} onClose=${() => setUnsecured(null)}>
        <p class="soft">${t("This is your only device. You need a username and password to sign in again.")}</p>
        <${LoginForm} chat=${chat} server=${server} login=${unsecured} action=${t("Save and sign out")} isRequired
          onSaved=${() => onSignOut()} />
        <button type="button" class="button bad" onClick=${() => signOutAnyway(loss)}>${t("Sign out anyway")}</button>
        <//>
    `}
  `;
}
