// The log with which a user can report a problem with encryption.

/** @import { Session } from "../../ui/session.js" */

import { html, useState } from "preact";
import { t } from "../../lib/i18n.js";
import { copy } from "../../ui/controls.js";
import { Icon } from "../../ui/icons.js";

/** With `isItem`, it is a row of the settings. @param {{ session: Session, isItem?: boolean }} props */
export function CopyDiagnostics({ session, isItem }) {
  const [isCopied, setCopied] = useState(false);
  const onClick = async () => {
    await copy(await session.chat.encryption.diagnostics());
    setCopied(true);
  };
  return html`
    <button type="button" class=${isItem ? "item" : "button quiet"} onClick=${onClick}>
      ${isItem && html`<${Icon} name="copy" />`}<span>${t("Copy diagnostics")}</span>
    </button>
    ${isCopied && html`
      <p class="soft small diagnostics" role="status">
        ${t("Copied. Paste it into your report. It contains no messages and no secrets.")}
      </p>
    `}
  `;
}
