// Describes this browser.

/** What the list of devices calls this one. */
export function deviceName() {
  const has = (/** @type {string} */ word) => navigator.userAgent.includes(word);
  const browser = has("Firefox")
    ? "Firefox"
    : has("Edg/")
    ? "Edge"
    : has("Chrome")
    ? "Chrome"
    : has("Safari")
    ? "Safari"
    : "Browser";
  const system = has("Android")
    ? "Android"
    : has("iPhone")
    ? "iPhone"
    : has("iPad")
    ? "iPad"
    : has("Mac")
    ? "Mac"
    : has("Windows")
    ? "Windows"
    : "Linux";
  return `${browser} on ${system}`;
}
