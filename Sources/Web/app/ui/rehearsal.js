// The bar above every screen of a cluster that `martlet restore --rehearsal` created.

import { html } from "preact";
import { t } from "../lib/i18n.js";

/** @param {{ server?: { rehearsal?: boolean } | null }} props */
export const RehearsalBar = ({ server }) =>
  server?.rehearsal &&
  html`<p class="rehearsal" role="status">${t("This is a test copy. Nothing you do here reaches the real chat.")}</p>`;
