/** @import { Json } from "./api.js" */

import { path, request } from "./api.js";
import { confirmButton } from "./dialogs.js";
import { actions, el, groupLink, isolated, note, personLink, section } from "./dom.js";
import { date } from "./format.js";
import { pagedList } from "./list.js";
import { reportedPicture } from "./reported-picture.js";

export async function reportsPage() {
  const body = el("div", {});
  const view = { element: body, body, add: (/** @type {Json} */ report) => body.append(card(report)) };
  return [
    section("Reports", await pagedList({ path: "/reports", field: "reports", ifEmpty: "No open reports.", view })),
  ];
}

/** @param {string} text */
const quote = (text) => el("blockquote", { className: "text", dir: "auto", tabIndex: 0 }, text);

/** @param {string} kind @param {Element} content */
function unverified(kind, content) {
  const warning = `Unverified: the reporter supplied this ${kind}, and the server cannot check it.`;
  return el("div", {}, el("small", { className: "wait" }, warning), content);
}

/** @param {Json} report */
function card(report) {
  /** @param {string} action */
  const resolve = (action) => () => request("POST", path`/reports/${report.report_id}/resolve`, { action });
  const place = report.group_name === null ? "a direct chat" : groupLink(report.conversation_id, report.group_name);
  const sender = report.hook_id
    ? el("b", {}, isolated(report.sender_name), " (webhook)")
    : personLink(report.sender_id, report.sender_name);
  const stop = report.hook_id
    ? {
      label: "Revoke webhook",
      title: `Revoke the webhook ${report.sender_name}?`,
      text: "Its URL stops working for good. The message stays.",
    }
    : {
      label: "Suspend sender",
      title: `Suspend ${report.sender_name}?`,
      text: "Their devices are disconnected, and they cannot sign in. The message stays.",
    };
  return el(
    "article",
    { className: "report" },
    el("p", {}, sender, " in ", place, note(date(report.sent_at))),
    !["text", "encrypted"].includes(report.message_type) && note(`Message of type “${report.message_type}”:`),
    quote(report.content + (report.truncated ? " […]" : "")),
    report.unverified_text !== null && unverified("text", quote(report.unverified_text)),
    report.unverified_picture && unverified("picture", reportedPicture(report.unverified_picture)),
    el(
      "p",
      {},
      "Reported by ",
      personLink(report.reporter_id, report.reporter_name),
      ": ",
      isolated(report.reason),
      note(date(report.reported_at)),
    ),
    actions(
      confirmButton({
        label: "Dismiss",
        title: "Dismiss this report?",
        text: "The message stays, and the report is deleted.",
        run: resolve("dismiss"),
      }),
      confirmButton({
        label: "Delete message",
        title: "Delete this message?",
        text: "It is deleted for everyone, with its files. This resolves all of its reports.",
        isDestructive: true,
        run: resolve("delete"),
      }),
      confirmButton({ ...stop, isDestructive: true, run: resolve("suspend") }),
    ),
  );
}
