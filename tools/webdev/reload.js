// `tools/web dev` adds this script to the page. It reloads the page after a build, and shows bundling errors.

const RECONNECT_MS = 1_000;
const ownVersion = new URL(import.meta.url).search.slice(1);

const banner = document.createElement("pre");
banner.id = "bundling-error";
banner.style.cssText = "position: fixed; inset: 0 0 auto; z-index: 9999; max-height: 60vh; margin: 0; padding: 1em;" +
  "overflow: auto; background: #600; color: #fff; direction: ltr";

/** @param {{ version: string, error: string }} build */
async function show({ version, error }) {
  banner.textContent = error;
  if (error) return document.body.append(banner);
  banner.remove();
  if (version === ownVersion) return;
  // Otherwise the service worker would serve the old files again.
  await caches.delete("martlet");
  location.reload();
}

function listen() {
  const socket = new WebSocket(`ws://${location.host}/_dev/builds`);
  socket.onmessage = ({ data }) => show(JSON.parse(data));
  socket.onclose = () => setTimeout(listen, RECONNECT_MS);
}

listen();
