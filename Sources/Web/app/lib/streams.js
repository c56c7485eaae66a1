// Gives a player the URL of an encrypted file. The service worker answers its requests with bytes that it asks this
// page for, so the worker holds no keys and may be stopped at any time.

/** @import { FileStream } from "../../sdk/martlet-types.d.ts" */

/** Below the page's URL. */
export const STREAM_PATH = "stream/";
const ANSWER_MS = 240_000;

/** @param {FileStream} stream @param {URL} base @param {AbortSignal} signal Ends the URL. */
export function offerStream({ size, type, read }, base, signal) {
  const name = crypto.randomUUID();
  navigator.serviceWorker.addEventListener("message", async ({ data, ports: [port] }) => {
    if (data.type !== "read" || data.name !== name) return;
    port.postMessage(await read(data.offset).then((bytes) => ({ size, type, bytes }), () => undefined));
  }, { signal });
  return String(new URL(STREAM_PATH + name, base));
}

/**
 * For the service worker. A response has at most one chunk; the player then asks for the next.
 * @param {Request} request
 * @param {{ postMessage(message: unknown, transfer: Transferable[]): void } | undefined} page The one that has made it.
 */
export async function answerStream(request, page) {
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.get("range") ?? "") ?? [];
  if (!page || !first || request.destination !== "video") return new Response(null, { status: 404 });
  const { port1, port2 } = new MessageChannel(), offset = Number(first);
  page.postMessage({ type: "read", name: request.url.split("/").at(-1), offset }, [port2]);
  const answer = await new Promise((resolve) => {
    const timer = setTimeout(resolve, ANSWER_MS);
    port1.onmessage = ({ data }) => {
      clearTimeout(timer);
      resolve(data);
    };
  });
  port1.close();
  const bytes = answer?.bytes.subarray(0, last ? Math.max(0, Number(last) + 1 - offset) : undefined);
  if (!bytes?.length) return new Response(null, { status: answer ? 416 : 502 });
  const headers = {
    "accept-ranges": "bytes",
    "cache-control": "no-store",
    "content-length": String(bytes.length),
    "content-range": `bytes ${offset}-${offset + bytes.length - 1}/${answer.size}`,
    "content-type": answer.type,
  };
  return new Response(bytes, { status: 206, headers });
}
