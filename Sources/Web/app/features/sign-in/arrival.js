// What the page was opened with: an operator's reset link, or the identity provider's response. Both are secrets in the
// URL's fragment, so importing this module removes them from the address.

const DEPARTURE_KEY = "martlet departure";

/** @typedef {{ reset?: string, oidc?: Record<string, string>, isLinking?: boolean }} Arrival */

const fragment = () => new URLSearchParams(location.hash.slice(1));
const isArrival = () => fragment().has("reset") || fragment().has("oidc");

/** @returns {Arrival | undefined} */
function read() {
  if (!isArrival()) return undefined;
  const { reset, oidc: _, ...response } = Object.fromEntries(fragment());
  const departure = reset === undefined ? JSON.parse(sessionStorage.getItem(DEPARTURE_KEY) ?? "{}") : {};
  sessionStorage.removeItem(DEPARTURE_KEY);
  history.replaceState(null, "", location.pathname + (departure.search ?? location.search));
  return reset === undefined ? { oidc: response, isLinking: departure.isLinking } : { reset };
}

let pending = read();

// Pasting a reset link into a tab that shows the page changes only the fragment.
addEventListener("hashchange", ({ newURL }) => {
  if (!newURL.includes("#reset=")) return;
  history.replaceState(null, "", newURL);
  location.reload();
});

export const peekArrival = () => pending;

/** Returns it only once. */
export function takeArrival() {
  const taken = pending;
  pending = undefined;
  return taken;
}

/**
 * Leaves for the identity provider. The query, which may hold an invite, is restored afterwards.
 * @param {string} url
 * @param {boolean} isLinking Whether the identity is for the account that is signed in.
 */
export function departTo(url, isLinking) {
  sessionStorage.setItem(DEPARTURE_KEY, JSON.stringify({ search: location.search, isLinking }));
  location.assign(url);
}
