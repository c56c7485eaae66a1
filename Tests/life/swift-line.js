// The network of a client in another process: a proxy in front of one node, with the accidents of the client's `Run`.

import { once } from "node:events";
import http from "node:http";
import net from "node:net";

const ignore = () => {};

async function forward(run, url, request, response) {
  await run.network;
  if (request.socket.destroyed) return;
  const { method, headers } = request, { proxyStatus } = run.accidents;
  if (proxyStatus) {
    response.writeHead(proxyStatus, { "content-type": "text/html" }).end("<h1>Sign in to this network</h1>");
    return;
  }
  const abort = () => response.destroy();
  const onward = http.request(url + request.url, { method, headers: { ...headers, "x-forwarded-for": run.address } });
  request.pipe(onward).on("error", abort).on("response", async (answer) => {
    answer.on("error", abort);
    run.onRequest?.(method, request.url, "", { status: answer.statusCode });
    await run.network;
    answer.pipe(response.writeHead(answer.statusCode, answer.headers));
  });
}

async function tunnel(run, url, request, socket) {
  socket.on("error", ignore);
  await run.network;
  if (!socket.readable) return;
  const { hostname, port } = new URL(url), node = net.connect({ host: hostname, port, noDelay: true });
  const close = () => [socket, node].forEach((each) => each.destroy());
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
  node.on("error", close).write(`GET ${request.url} HTTP/1.1\r\n${headers.join("")}\r\n`);
  socket.on("close", close).pipe(node).pipe(socket);
  run.sockets.add({ close });
}

/** Resolves to `{ url, close }`. */
export async function openLine(run, url) {
  const server = http.createServer({ keepAliveTimeout: 0 })
    .on("request", (request, response) => forward(run, url, request, response))
    .on("upgrade", (request, socket) => tunnel(run, url, request, socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: "http://127.0.0.1:" + server.address().port, close: () => server.close().closeAllConnections() };
}
