// Signing in: with just a name, with single sign-on, from another device, with a passkey, the recovery code
// or a password, or by a reset link.

/** @import { ConnectOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Server } from "./account.js" */

import { html, useEffect, useRef, useState } from "preact";
import { reason } from "../../lib/errors.js";
import { rich, t } from "../../lib/i18n.js";
import { NAME_LIMIT } from "../../lib/limits.js";
import { hasPasskeys, linkWith } from "../../lib/site.js";
import { serverName } from "../../lib/text.js";
import { QR, useAction } from "../../ui/controls.js";
import { Field } from "../../ui/field.js";
import { lazy } from "../../ui/lazy.js";
import { ServerLogo } from "../../ui/server-logo.js";
import { PasswordField, signOnErrors } from "./account.js";
import { departAgain, departTo, takeArrival, welcomeCode } from "./arrival.js";
import { InviteForApp, isIOSApp, isIOSBrowser } from "./home-screen.js";
import { Invitation, inviteErrors, useInvite } from "./invitation.js";
import { PasskeySignIn } from "./recovery.js";

/** @typedef {(options: ConnectOptions) => Promise<void>} SignIn */

const CodeSignIn = lazy("CodeSignIn"), OpenLink = lazy("OpenLink");

/** @param {{ server: Server, invite?: string, notice?: string, onSignIn: SignIn }} props */
export function Welcome({ server, invite, notice, onSignIn }) {
  const [way, setWay] = useState(isIOSApp && !invite ? "moved" : "name");
  const invited = useInvite(invite);
  const [arrival] = useState(takeArrival);
  const [isArriving, setArriving] = useState(!!arrival && !arrival.isLinking);
  const [problem, setProblem] = useState("");
  const [isScanning, setScanning] = useState(false);
  // Kept after a failure, so that the next attempt does not make a second account.
  const [welcome, setWelcome] = useState(welcomeCode(arrival));
  const [needsSignOn, setNeedsSignOn] = useState(false);
  useEffect(() => {
    if (needsSignOn && server?.oidc) departTo(server.oidc.url, false, welcome);
  }, [needsSignOn, server?.oidc?.url]);
  useEffect(() => {
    if (!arrival || !isArriving) return;
    onSignIn({ reset: arrival.reset, keep_keys: true, oidc: arrival.oidc }).catch((error) => {
      if (welcome && arrival.reset && error.code === "forbidden") return setNeedsSignOn(true);
      if (departAgain(arrival, error)) return;
      if (error.code === "user_exists") setWelcome("");
      const errors = arrival.oidc ? signOnErrors(error) : resetErrors();
      setProblem(reason(error, welcome && !error.reason ? { ...errors, ...welcomeErrors() } : errors));
      setArriving(false);
    });
  }, []);
  /** @param {string} next @param {string} label */
  const to = (next, label, kind = "quiet") => {
    const go = () => {
      setProblem("");
      setWay(next);
    };
    return html`<button type="button" class="button ${kind}" onClick=${go}>${label}</button>`;
  };
  const oidc = server?.oidc;
  const isClosed = server?.sign_up === "off" || server?.sign_up === "invite" && !invite;
  const closed = server?.sign_up === "off"
    ? t("This server doesn't accept new accounts.")
    : t("You need an invite link to join this server.");
  const signOn = oidc && html`
    <button type="button" class="button sign-on" onClick=${() => departTo(oidc.url, false, welcome)}>
      ${oidc.label ? t("Sign in with {provider}", { provider: oidc.label }) : t("Sign in with single sign-on")}
    </button>
  `;
  const back = to(isIOSApp && !invite ? "moved" : "name", t("Back"));
  /** @type {Record<string, () => unknown>} */
  const ways = {
    moved: () =>
      html`
        <p class="soft">${t("Already chatting in your browser? Sign in here to keep your account and chats.")}</p>
        ${signOn} ${hasPasskeys && html`<${PasskeySignIn} onSignIn=${onSignIn} />`}
        <div class="ways">${to("code", t("Use a recovery code"))}${to("password", t("Use a password"))}</div>
        <p class="soft small">${t("To get your recovery code, open Settings in the browser and choose “Add to Home Screen”.")}</p>
        ${to("name", t("I'm new here"))}
      `,
    name: () =>
      html`
        ${invite && html`<p class="returning">${t("Already joined?")} ${to("link", t("I have an account"))}</p>`}
        ${signOn} ${isClosed
          ? !oidc && html`<p class="soft">${closed}</p>`
          : html`<${SignUp} invite=${invite} refusal=${invited.problem} isAlternative=${!!oidc} onSignIn=${onSignIn} />`}
        ${!invite && to("link", t("I have an account"), isClosed && !oidc ? "" : "quiet")}
        ${server?.sign_up === "invite" && !invite &&
          html`<button type="button" class="button quiet" onClick=${() => setScanning(true)}>${t("Scan or paste a link")}</button>`}
        ${invite && isIOSBrowser && html`<${InviteForApp} invite=${invite} />`}
      `,
    link: () =>
      html`
        ${hasPasskeys && html`<${PasskeySignIn} onSignIn=${onSignIn} />`}
        <${Link} onSignIn=${onSignIn} />
        <div class="ways">${to("code", t("Use a recovery code"))}${to("password", t("Use a password"))}</div>
        ${back}
      `,
    code: () => html`<${CodeSignIn} onSignIn=${onSignIn} />${back}`,
    password: () => html`<${Password} onSignIn=${onSignIn} />${back}`,
  };
  return html`
    <main class="welcome">
      <div class="card">
        <span class="mark"><${ServerLogo} server=${server} size="56" /></span>
        <h1 dir="auto">${serverName(server)}</h1>
        ${invite && html`<${Invitation} details=${invited} />`}
        ${notice && !arrival && html`<p class="soft" role="alert">${notice}</p>`}
        ${problem && html`<p class="error" role="alert">${problem}</p>`}
        ${isArriving ? html`<p class="soft" role="status">${t("Signing in…")}</p>` : ways[way]()}
        <a class="small" href="guide.html" target="_blank">${t("User guide")}</a>
      </div>
    </main>
    ${isScanning && html`<${OpenLink} server=${server} onClose=${() => setScanning(false)} />`}
  `;
}

function resetErrors() {
  const incomplete = t("This reset link is incomplete. Copy the whole link and try again.");
  return {
    gone: t("This reset link has already been used or has expired. Ask your administrator for a new one."),
    invalid_request: incomplete,
    no_session: incomplete,
  };
}

function welcomeErrors() {
  const over = t("This link has already been used, has expired or is incomplete. Ask your administrator for a new one.");
  return { gone: over, invalid_request: over };
}

/** A ref for the field that gets the focus when its form appears. */
function useFocus() {
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  useEffect(() => field.current?.focus(), []);
  return field;
}

/** @param {{ invite?: string, refusal?: string, isAlternative: boolean, onSignIn: SignIn }} props */
function SignUp({ invite, refusal, isAlternative, onSignIn }) {
  const [name, setName] = useState("");
  const [run, isBusy, problem] = useAction({
    ...inviteErrors(),
    ...isAlternative && { sign_up_closed: t("Use single sign-on to join this server.") },
  });
  const field = useFocus();
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    if (name.trim()) run(() => onSignIn({ name: name.trim(), invite }));
    else field.current?.focus();
  };
  return html`
    ${refusal && !problem && html`<p class="error" role="alert">${refusal}</p>`}
    <p class="soft">${invite && !refusal && t("You've been invited.") + " "}${t("What's your name?")}</p>
    <form onSubmit=${submit}>
      <${Field} type="text" dir="auto" aria-label=${t("Your name")} placeholder=${t("Your name")}
        limit=${NAME_LIMIT} autocomplete="name" fieldRef=${field} value=${name}
        onInput=${(/** @type {any} */ event) => setName(event.target.value)} />
      <button type="submit" class="button ${isAlternative ? "quiet" : ""}" disabled=${isBusy}>
        ${t("Start chatting")}
      </button>
      ${problem}
    </form>
  `;
}

/** @param {{ onSignIn: SignIn }} props */
function Password({ onSignIn }) {
  const [username, setUsername] = useState("");
  const [password, setPassword] = useState("");
  const [run, isBusy, problem] = useAction({
    forbidden: t("Use single sign-on to sign in to this account."),
    invalid_request: t("Incorrect username or password."),
  });
  const field = useFocus();
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    // `user_id` also takes a username.
    const signIn = (/** @type {string} */ password) => onSignIn({ user_id: username.trim(), password });
    // Earlier pages silently cut a new password at this length.
    const cut = password.slice(0, 256).replace(/[\ud800-\udbff]$/, "");
    run(() =>
      signIn(password).catch((error) =>
        cut !== password && ["wrong_credentials", "invalid_request"].includes(error.code)
          ? signIn(cut)
          : Promise.reject(error)
      )
    );
  };
  return html`
    <form onSubmit=${submit}>
      <input class="field" type="text" dir="auto" aria-label=${t("Username")} placeholder=${t("Username or user ID")}
        autocomplete="username" autocapitalize="off" spellcheck=${false} ref=${field} value=${username}
        onInput=${(/** @type {any} */ event) => setUsername(event.target.value)} />
      <${PasswordField} label=${t("Password")} placeholder=${t("Password")} autocomplete="current-password"
        limit=${{ characters: Infinity }} value=${password} onInput=${setPassword} />
      <button type="submit" class="button" disabled=${isBusy || !username.trim() || !password}>${t("Sign in")}</button>
      ${problem}
    </form>
    <p class="soft small">
      ${t("Forgot your password? Set a new one on a device that's signed in, or ask your administrator for a reset link.")}
    </p>
  `;
}

/** Shows the code that a signed-in device approves. @param {{ onSignIn: SignIn }} props */
function Link({ onSignIn }) {
  const [code, setCode] = useState("");
  const [run, , problem] = useAction({ gone: t("The code has expired.") });
  const begin = () => {
    setCode("");
    run(() => onSignIn({ link: (link) => setCode(link.qr_code) }));
  };
  useEffect(begin, []);
  if (problem) return html`${problem}<button type="button" class="button" onClick=${begin}>${t("New code")}</button>`;
  const places = { settings: html`<b>${t("Settings")}</b>`, devices: html`<b>${t("Devices")}</b>` };
  const hint = t("Scanning also brings your encrypted chats. Entering the code above doesn't.");
  return html`
    <p class="soft">${rich("Scan this with your other device, or enter the code there in {settings}, {devices}.", places)}</p>
    ${code ? html`<${QR} text=${linkWith("link", code)} /><p class="code" dir="ltr">${code.split("#")[0]}</p>` : html`<p class="soft">…</p>`}
    ${code.includes("#") && html`<p class="soft small">${hint}</p>`}
  `;
}
