/** @import { Json } from "./api.js" */

import { isAdministrator } from "./administrator.js";
import { get } from "./api.js";
import { el, filledTable, note, personLink, problem, section, tag } from "./dom.js";
import { date } from "./format.js";

/** @param {number} count @param {string} noun */
const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** One row for each problem of a bot. @param {Json} bot */
function rows(bot) {
  /** @type {[Json | null, HTMLElement][]} */
  const problems = [
    [bot.failure, tag(`Deliveries fail in ${counted(bot.failing_conversations, "chat")}`, "bad")],
    [bot.last_skip, tag(`${counted(bot.skipped_events, "rejected event")} skipped`, "wait")],
    [bot.last_loop, tag("Loop stopped", "wait")],
  ];
  return problems.flatMap(([incident, label]) =>
    incident
      ? [[personLink(bot.user_id, bot.name), el("div", {}, label, note(incident.reason)), date(incident.at)]]
      : []
  );
}

/**
 * The problems of all bots, or of one. It stays hidden if there are none, and loads without delaying its page.
 * @param {string} [id]
 */
export function botProblems(id) {
  const element = section("Bot problems");
  element.hidden = true;
  /** @param {HTMLElement} content */
  function show(content) {
    element.append(content);
    element.hidden = false;
  }
  // Only the operator manages bots.
  if (isAdministrator || id?.endsWith("@bot.martlet") === false) return element;
  get("/bots").then(({ bots }) => {
    const found = /** @type {Json[]} */ (bots).filter((bot) => !id || bot.user_id === id).flatMap(rows);
    if (found.length) show(filledTable(["Bot", "Problem", "Time"], found, ""));
  }, (error) => show(problem(error)));
  return element;
}
