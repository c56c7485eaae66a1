// The operators' console. The address's fragment selects the page, as in `#/people/ann`.

import { chatURL, isAdministrator, isRehearsal } from "./administrator.js";
import { get, RequestError, signIn } from "./api.js";
import { auditPage } from "./audit.js";
import { clusterView, health } from "./cluster.js";
import { actions, button, el, nodes, problem, section } from "./dom.js";
import { groupPage, groupsPage } from "./groups.js";
import { importPage } from "./import.js";
import { invitesPage } from "./invites.js";
import { peoplePage, personPage } from "./people.js";
import { reportsPage } from "./reports.js";

const POLL_INTERVAL_MS = 1_000;

/** @param {string} id */
const byID = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

const cluster = clusterView();

/** @type {Map<string, (id: string) => Promise<HTMLElement[]>>} */
const PAGES = new Map(Object.entries({
  async cluster() {
    await cluster.update(await get("/cluster"));
    return cluster.elements;
  },
  people: (/** @type {string} */ id) => id ? personPage(id) : peoplePage(),
  groups: (/** @type {string} */ id) => id ? groupPage(id) : groupsPage(),
  import: importPage,
  reports: reportsPage,
  invites: invitesPage,
  audit: auditPage,
}));

/** Only the operator has these pages. */
const OPERATOR_PAGES = ["cluster"];
const HOME = isAdministrator ? "people" : "cluster";

const chatLink = () => el("a", { href: chatURL, className: "button quiet" }, "Open the chat");

/** @param {unknown} error @param {boolean} isSigningIn */
function failurePage(error, isSigningIn) {
  const again = button("Try again", () => render());
  const needsToken = error instanceof RequestError && error.status === 401;
  if (!isAdministrator) return needsToken ? signInForm(isSigningIn) : section("", problem(error), actions(again));
  const reason = needsToken ? el("p", {}, "Sign in to the chat in this browser, then come back.") : problem(error);
  return section(needsToken ? "Sign in" : "", reason, actions(chatLink(), again));
}

/** @param {boolean} wasRejected */
function signInForm(wasRejected) {
  const token = el("input", { type: "password", className: "field", required: true, autocomplete: "off" });
  const form = el(
    "form",
    { className: "sign-in" },
    el(
      "p",
      {},
      "Run ",
      el("code", {}, "martlet console --admin " + location.origin),
      " on this node’s host and open the address that it prints. Or enter the admin token; without one, use the " +
        "secret in admin.cookie in the data directory, which changes at every start.",
    ),
    el("label", {}, "Token", token),
    wasRejected && problem("This node does not accept that token."),
    actions(el("button", { className: "button" }, "Sign in")),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    signIn(token.value);
    render(true);
  };
  return section("Sign in", form);
}

let latest = 0;

async function render(isSigningIn = false) {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token && !isAdministrator) {
    signIn(token);
    history.replaceState(null, "", "#/cluster");
  }
  const [, wanted, id = ""] = location.hash.split("/");
  const name = PAGES.has(wanted) ? wanted : HOME;
  for (const link of document.querySelectorAll("nav a")) {
    link.ariaCurrent = link.getAttribute("href") === "#/" + (name === "import" ? "people" : name) ? "page" : null;
  }
  const number = ++latest;
  const page = byID("page");
  page.inert = true;
  let elements;
  try {
    elements = await PAGES.get(name)?.(decodeURIComponent(id));
  } catch (error) {
    elements = [failurePage(error, isSigningIn)];
  }
  if (number !== latest) return;
  page.replaceChildren(...nodes(elements ?? []));
  page.inert = false;
  // On a phone, the keyboard would cover the list.
  if (matchMedia("(pointer: fine)").matches && !document.querySelector("dialog")) page.querySelector("input")?.focus();
}

async function poll() {
  let tone, text;
  try {
    const state = await get("/cluster");
    byID("title").textContent = state.name === "local" ? "Martlet" : state.name;
    document.title = "Martlet: " + state.name;
    byID("rehearsal").hidden = !state.rehearsal;
    [tone, text] = health(state);
    if (cluster.elements[0].isConnected) await cluster.update(state);
  } catch (error) {
    const needsToken = error instanceof RequestError && error.status === 401;
    [tone, text] = needsToken ? ["wait", "Not signed in"] : ["bad", /** @type {Error} */ (error).message];
  }
  const status = byID("health");
  status.className = tone;
  if (status.textContent !== text) status.textContent = text;
  setTimeout(poll, POLL_INTERVAL_MS);
}

addEventListener("hashchange", () => render());
addEventListener("reload", () => render());
if (isAdministrator) {
  for (const name of OPERATOR_PAGES) {
    PAGES.delete(name);
    document.querySelector(`nav a[href="#/${name}"]`)?.remove();
  }
  byID("title").textContent = document.title;
  byID("health").replaceWith(chatLink());
  isRehearsal().then((isCopy) => byID("rehearsal").hidden = !isCopy, () => {});
} else {
  poll();
}
render();
