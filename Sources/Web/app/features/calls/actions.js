// The calls that a page knows, and the one that it is in. The SDK's `Call` objects change in place and hold streams, so
// they stay outside the page's immutable state, and views follow them with `useCalls`.

/** @import { Call, CallOptions } from "../../../sdk/martlet-types.d.ts" */
/** @import { Talk } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { directConversation } from "martlet";
import { useLayoutEffect, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { SUFFIX } from "../../lib/site.js";
import { placeOf } from "../../state/conversations.js";
import { changeAccount } from "../../state/state.js";
import { confirm, toast, toastError } from "../../ui/overlays.js";
import { confirmPlaintext, loadSecurity } from "../encryption/index.js";
import { addChat, chatWith, meet } from "../sync/index.js";
import { incomingOf, isJoined } from "./decisions.js";
import { preferencesOf } from "./preferences.js";
import { endText, problemText } from "./texts.js";

/**
 * The call that this page is in, from the click on. `call` is set once the SDK has one.
 * @typedef {{ id: string, call?: Call, hasSeat?: boolean, left: AbortController }} Own
 */

/** These errors describe a moment and leave the user nothing to fix, so their toasts go away. */
const PASSING = ["call_answered", "call_ended", "call_full"];

export class Calls {
  /** By conversation, in the order of their arrival. @type {Map<string, Call>} */
  known = new Map();
  /** @type {Own | undefined} */
  own;
  isMinimised = false;
  /** The last action that failed in a call whose screen is open. @type {{ call?: Call, error: unknown } | undefined} */
  problem;
  /** A call that could not start, because a verified contact has new keys. @type {{ talk: Talk, options: CallOptions, user_id: string } | undefined} */
  review;
  /** The user has closed their incoming-call screens without answering or declining. @type {WeakSet<Call>} */
  #ignored = new WeakSet();
  /** @type {WeakSet<Call>} */
  #tracked = new WeakSet();
  /** @type {Set<() => void>} */
  #subscribers = new Set();
  #session;
  /** Closes the toast about the previous call or attempt. @type {(() => unknown) | undefined} */
  #closeToast;

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
    session.signal.addEventListener("abort", this.hangUp);
    session.signal.addEventListener("abort", () => this.#closeToast?.());
  }

  get incoming() {
    return incomingOf(this.known.values(), this.#ignored);
  }

  /** @param {() => void} subscriber @returns {() => void} Unsubscribes. */
  subscribe(subscriber) {
    this.#subscribers.add(subscriber);
    return () => void this.#subscribers.delete(subscriber);
  }

  changed() {
    this.#session.dispatch(changeAccount, { hasCalled: true, isInCall: !!this.own });
    for (const subscriber of [...this.#subscribers]) subscriber();
  }

  /** @param {Call} call */
  track(call) {
    if (call.state === "ended" || this.#tracked.has(call)) return;
    const session = this.#session, id = call.conversation_id;
    this.#tracked.add(call);
    this.known.set(id, call);
    if (call.ringing) this.#closeToast?.();
    // A call can be the first thing in a chat.
    if (directConversation(session.me, call.started_by) === id) addChat(session, chatWith(session, call.started_by));
    else meet(session, id).catch(() => {});
    call.on("change", () => {
      if (call.state === "ended" && this.known.get(id) === call) this.known.delete(id);
      if (this.own?.call === call && this.own.hasSeat && !isJoined(call)) this.#ended(call);
      this.changed();
    });
    this.changed();
  }

  /** Finds a call of which this page got no event. @param {Talk} talk */
  async find(talk) {
    const call = await this.#session.chat.currentCall(placeOf(talk)).catch(() => {});
    if (call) this.track(call);
  }

  /** Starts a chat's call, or answers or joins the one that it has. @param {Talk} talk @param {CallOptions} options */
  async join(talk, options) {
    const session = this.#session, id = talk.conversation_id;
    if (this.own?.id === id) return this.minimise(false);
    const running = this.known.get(id);
    // The incoming-call screen has said so already.
    if (this.own && (!running || running !== this.incoming) && !await confirmSwitch()) return;
    this.hangUp();
    this.#closeToast?.();
    const own = this.own = /** @type {Own} */ ({ id, call: running, left: new AbortController() });
    this.minimise(false);
    const { speaker_id: _, ...preferred } = preferencesOf(session), { signal } = own.left;
    const all = { ...preferred, require_encryption: talk.encrypted || talk.isPromised, signal, ...options };
    try {
      const call = running
        ? await running.accept(all).then(() => running)
        : await session.chat.call(placeOf(talk), all);
      this.track(call);
      if (signal.aborted) return call.hangUp();
      Object.assign(own, { call, hasSeat: true });
      if (isJoined(call)) this.#endInOtherTabs(own);
      else this.#ended(call);
      this.changed();
    } catch (error) {
      if (!signal.aborted) await this.#refused(talk, options, running, error);
    }
  }

  /** @param {Talk} talk @param {CallOptions} options @param {Call | undefined} call @param {any} error */
  async #refused(talk, options, call, error) {
    this.#forget();
    const session = this.#session, text = problemText(session, error), code = error?.code;
    const mayBePlain = (code === "not_encrypted" || code === "plaintext_not_allowed") && !talk.encrypted;
    const changed = code === "keys_changed" ? error.user_ids?.[0] : undefined;
    // A toast would be hidden behind the incoming-call screen.
    if (call && call === this.incoming) this.problem = { call, error };
    else if (changed) this.review = { talk, options, user_id: changed };
    else if (!mayBePlain && code !== "cancelled") this.#tell(text, !PASSING.includes(code));
    this.changed();
    if (changed) loadSecurity(session, talk);
    if (!mayBePlain) return;
    const isAgreed = await confirmPlaintext(session, talk, { title: text, action: t("Continue without encryption") })
      .catch((error) => void toastError(error));
    if (isAgreed) await this.join(talk, { ...options, require_encryption: false });
  }

  /** The user has closed the safety number that held their call up. The call starts if they have accepted it. */
  reviewed = async () => {
    const { review } = this;
    this.review = undefined;
    this.changed();
    const security = review && await loadSecurity(this.#session, review.talk);
    if (security && !security.changed.includes(review.user_id) && !this.own) {
      await this.join(review.talk, review.options);
    }
  };

  /** A user talks in one tab at a time. The tab that loses the lock hangs up. @param {Own} own */
  #endInOtherTabs(own) {
    const held = () => new Promise((release) => own.left.signal.addEventListener("abort", release));
    navigator.locks?.request(`martlet call ${this.#session.me}${SUFFIX}`, { steal: true }, () => {
      return own.left.signal.aborted ? undefined : held();
    }).catch(({ name }) => name === "AbortError" && this.own === own && this.hangUp());
  }

  /** @param {Call} call */
  #ended(call) {
    const text = endText(this.#session, call);
    this.#forget();
    if (text) this.#tell(text, call.reason === "lost" && !PASSING.includes(call.error?.code ?? ""));
  }

  /** @param {string} text @param {boolean} isError */
  #tell(text, isError) {
    this.#closeToast?.();
    this.#closeToast = toast(text, { isError, stays: isError });
  }

  #forget() {
    const { own } = this;
    this.own = this.problem = undefined;
    own?.left.abort();
  }

  hangUp = () => {
    const call = this.own?.call;
    this.#forget();
    if (call) {
      // It may still be ringing, if the user hung up while answering.
      this.#ignored.add(call);
      call.hangUp();
    }
    this.changed();
  };

  /** @param {boolean} isMinimised */
  minimise(isMinimised) {
    this.isMinimised = isMinimised;
    this.changed();
  }

  /** Silences a call in this tab only. Its chat still offers to join. @param {Call} call */
  ignore(call) {
    this.#ignored.add(call);
    this.changed();
  }

  /** The user has clicked a call's notification. @param {string} conversation_id */
  reveal(conversation_id) {
    const call = this.known.get(conversation_id);
    if (call) this.#ignored.delete(call);
    this.minimise(this.isMinimised && this.own?.id !== conversation_id);
  }

  /** Changes something in the running call. Its screen says why if that fails. @param {(call: Call) => unknown} action */
  async attempt(action) {
    const call = this.own?.call;
    this.problem = undefined;
    try {
      if (call) await action(call);
    } catch (error) {
      if (this.own?.call === call) this.problem = { call, error };
    }
    this.changed();
  }
}

const confirmSwitch = () => confirm({ title: t("End your current call?"), action: t("Hang up") });

/** @type {WeakMap<Session, Calls>} */
const bySession = new WeakMap();

/** @param {Session} session */
export function callsOf(session) {
  const calls = bySession.get(session) ?? new Calls(session);
  bySession.set(session, calls);
  return calls;
}

/** Renders the calling component again whenever a call changes. @param {Session} session */
export function useCalls(session) {
  const calls = callsOf(session), [, redraw] = useState({});
  useLayoutEffect(() => calls.subscribe(() => redraw({})), [calls]);
  return calls;
}
