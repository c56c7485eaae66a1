// Lets a Python test drive martlet.js in Deno or Node: a line of JSON with an expression comes in, its value goes out.
// Usage: javascript.mjs MODULE
import readline from "node:readline";
import process from "node:process";

Object.assign(globalThis, await import(process.argv[2]));
/** Everything that happened, for expressions to look at. */
globalThis.seen = [];
globalThis.listen = (chat) => {
  for (const event of ["message", "outgoing", "receipt", "update", "typing", "presence", "conversation", "group", "profile", "state"]) {
    chat.on(event, (value) => void seen.push({ event, ...(typeof value === "string" ? { value } : value) }));
  }
  return globalThis.chat = chat;
};

const answer = (value) => process.stdout.write(JSON.stringify(value) + "\n");
for await (const line of readline.createInterface({ input: process.stdin })) {
  const { id, code } = JSON.parse(line);
  // Not waited for: the next expression may be what ends this one.
  new Function(`return (async () => (${code}))()`)().then(
    (value) => answer({ id, value }),
    (error) => answer({ id, error: { ...error, message: String(error?.message ?? error) } }),
  );
}
process.exit(0);
