// The sentences of the call screens.

/** @import { Call, CallParticipant } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { reason } from "../../lib/errors.js";
import { formatList, t } from "../../lib/i18n.js";

/** @param {string} [device] */
const deniedText = (device) =>
  device === "camera"
    ? t("Can't use the camera. Allow it in your browser's settings for this site.")
    : device === "screen"
    ? t("Your screen wasn't shared.")
    : t("Can't use the microphone. Allow it in your browser's settings for this site.");

/** @param {Session} session @param {any} error */
export const problemText = (session, error) =>
  reason(error, {
    blocked: t("You can't call this person."),
    call_answered: t("You're in this call on another device."),
    call_ended: t("This call has ended."),
    call_full: t("This call is full. Up to {number} people can take part.", {
      number: session.account.calls?.seats_max ?? 8,
    }),
    calls_unsupported: t("This browser can't make calls."),
    device_busy: error?.device === "camera"
      ? t("Can't start the camera. Another app may be using it.")
      : t("Can't start the microphone. Another app may be using it."),
    forbidden: t("Calls are turned off on this server."),
    group_send_restricted: t("Only admins can start a call."),
    insecure_page: t("Calls need an HTTPS connection."),
    keys_locked: t("Unlock encrypted chats on this device to take part in this call."),
    no_camera: t("No camera was found."),
    no_microphone: t("No microphone was found. Connect one and try again."),
    no_relay: t("This server can't hide your IP address. Turn that off under Privacy in Settings."),
    no_screen: t("This browser can't share its screen."),
    not_encrypted: t("This call can't be end-to-end encrypted."),
    permission_denied: deniedText(error?.device),
    plaintext_not_allowed: t("This call can't be end-to-end encrypted."),
  });

/** Why this device is no longer in a call; empty if the user hung up. @param {Session} session @param {Call} call */
export function endText(session, call) {
  switch (call.reason) {
    case "left":
      return "";
    case "missed":
      return t("No answer");
    case "declined":
      return t("Call declined");
    case "moved":
      return t("You're in this call on another device.");
    case "lost":
      return problemText(session, call.error);
    default:
      return t("This call has ended.");
  }
}

/** @param {string} state A call's phase or a participant's state. @returns {string | undefined} */
export const stateText = (state) =>
  ({
    alone: t("Waiting for others…"),
    calling: t("Calling…"),
    connecting: t("Connecting…"),
    failed: t("Not connected"),
    listed: t("Connecting…"),
    reconnecting: t("Reconnecting…"),
    refused: t("Not connected"),
    unconnected: t("Not connected"),
  })[state];

/** @param {string} name @param {CallParticipant["refusal"]} refusal */
function refusalText(name, refusal) {
  return refusal === "not_admitted"
    ? t("{name} hasn't been let into this group, and can't hear or see you.", { name })
    : t("A device that claims to be {name} failed its security check. It can't hear or see you.", { name });
}

/** Why participants are not connected. One sentence covers all failures, since they often share a cause. holds.js asks about changed keys. @param {Session} session @param {Call} call */
export function obstacleTexts(session, { participants }) {
  const texts = participants.filter(({ state, refusal }) => state === "refused" && refusal !== "keys_changed")
    .map(({ user_id, refusal }) => refusalText(session.name(user_id), refusal));
  const failed = participants.filter(({ state }) => state === "failed");
  if (!failed.length) return texts;
  const name = formatList(failed.map(({ user_id }) => session.name(user_id)));
  const failure = session.account.calls?.relay
    ? t("Can't connect to {name}. A firewall may be blocking calls. Try another network.", { name })
    : t("Can't connect to {name}. Calls between networks need a relay. Ask your administrator for one.", { name });
  return [failure, ...texts];
}
