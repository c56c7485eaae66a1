/** @import { Session } from "../../ui/session.js" */

import { html, useEffect, useState } from "preact";
import { formatDate, t } from "../../lib/i18n.js";

const TOLERANCE_MS = 300_000, RECHECK_MS = 5_000;

/** Above the list of chats, while this device's clock is wrong. @param {{ session: Session }} props */
export function ClockBanner({ session: { chat } }) {
  /** The server's time, while it differs. */
  const [time, setTime] = useState(0);
  const check = () => setTime(Math.abs(chat.clock_offset_ms) > TOLERANCE_MS ? Date.now() - chat.clock_offset_ms : 0);
  useEffect(() => {
    if (chat.state === "online") check();
    return chat.on("state", (state) => state === "online" && check());
  }, [chat]);
  useEffect(() => {
    const timer = time ? setInterval(check, RECHECK_MS) : undefined;
    return () => clearInterval(timer);
  }, [!time]);
  const text = () =>
    t("This device's date or time seems to be wrong. The server's clock shows {time}.", {
      time: formatDate(time, { dateStyle: "medium", timeStyle: "short" }),
    });
  return time
    ? html`
      <div class="account-banner warns" role="alert">
        <p>${text()}</p>
      </div>
    `
    : null;
}
