// Lets conformance.py drive martlet.js. support/driver_process.py describes the lines.
// Usage: conformance.mjs MODULE
import { readFile, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import process from "node:process";
import readline from "node:readline";

const { connect, directConversation } = await import(process.argv[2]);
const print = (line) => void process.stdout.write(JSON.stringify(line) + "\n");
const emit = (update) => print({ update });
const tokenRequests = [];
let chat;

const fields = (m) => ({
  id: m.message_id,
  seq: m.seq,
  sender: m.sender_id,
  type: m.message_type,
  text: m.text,
  files: m.media ?? [],
  deleted: !!m.deleted,
  forwarded: !!m.forwarded,
  encrypted: !!m.encrypted,
  unreadable: !!m.unreadable,
  reactions: (m.reactions ?? []).map(({ emoji }) => emoji),
});

const outgoing = (m) => ({
  id: m.client_message_id,
  text: m.text,
  status: m.status,
  code: m.error?.code,
  unsaved: m.unsaved,
});

async function all(fetchPage) {
  const items = [];
  let cursor;
  do {
    const page = await fetchPage(cursor);
    items.push(...page);
    cursor = page.next_cursor;
  } while (cursor);
  return items;
}

async function getToken() {
  const token = await new Promise((resolve) => {
    tokenRequests.push(resolve);
    emit({ type: "token" });
  });
  if (!token) throw new Error("the backend is down");
  return token;
}

function listen() {
  const reportState = (state) =>
    emit({ event: "state", state, code: chat.error?.code, port: Number(chat.node.split(":").at(-1).match(/\d*/)) });
  chat.on("message", (m) => emit({ event: "message", ...fields(m) }));
  chat.on("update", (u) => emit({ event: u.change, id: u.message_id, text: u.content, emoji: u.emoji }));
  chat.on("receipt", (r) => emit({ event: r.status, user: r.user_id, seq: r.seq }));
  chat.on("typing", (t) => emit({ event: "typing", user: t.user_id }));
  chat.on("presence", (p) => emit({ event: "presence", user: p.user_id, online: p.status === "online" }));
  chat.on("group", (g) => emit({ event: "group", change: g.event }));
  chat.on("outgoing", (m) => emit({ event: "outgoing", ...outgoing(m) }));
  const reportReason = () => chat.error?.reason === "other_cluster" && emit({ event: "other_cluster" });
  chat.on("state", reportReason);
  reportReason();
  chat.on("state", reportState);
  reportState(chat.state);
}

const file = async (path) => new File([await readFile(path)], basename(path));

const commands = {
  async connect({ link, provider, recoveryCode, patient, silent, ...options }) {
    chat = await connect({
      ...options,
      encryption: options.encryption ?? undefined,
      recovery_code: recoveryCode,
      link: link && (({ code }) => emit({ event: "link", code })),
      getToken: provider && getToken,
      patience: patient ? 60_000 : undefined,
    });
    if (!silent) listen();
    return chat.user_id;
  },
  listen,
  state: () => chat.state,
  shutdown: () => chat.close(),
  wasRestored: () => chat.was_restored,
  status: () => chat.encryption.status(),
  recoveryCode: () => chat.encryption.recoveryCode(),
  unlock: ({ code }) => chat.encryption.restore(code),
  safetyNumber: async ({ user }) => (await chat.encryption.safetyNumber(user)).number.replaceAll(" ", ""),
  notices: async ({ to }) => (await chat.encryption.conversation(to)).notices.map(({ kind }) => kind),
  outgoing: () => chat.outgoing().map(outgoing),
  retry: ({ message }) => void chat.retry(message).catch(() => {}),
  discard: ({ message }) => chat.discard(message),
  token: ({ token }) => tokenRequests.shift()?.(token),
  send: async ({ to, text }) => (await chat.send(to, text)).message_id,
  queue: ({ to, text, code }) => void chat.send(to, text, { client_message_id: code }).catch(() => {}),
  async sendDraft({ to, draft: { content, ...options }, name }) {
    return (await chat.send(to, content, { ...options, files: name && [new File(["x"], name)] })).message_id;
  },
  poll: async ({ to, text, options }) => (await chat.poll(to, { question: text, options })).message_id,
  vote: ({ message, choices }) => chat.vote(message, choices),
  editCaption: ({ message, text }) => chat.editCaption(message, text),
  annotate: ({ message, kind, text }) => chat.annotate(message, kind, text),
  damagedOutgoing: () => chat.damagedOutgoing().map(({ message }) => message),
  outbox: () => chat.outgoing().filter(({ status }) => status === "waiting").map(({ text }) => text),
  async sendFile({ to, path, text }) {
    const upload = await file(path);
    const content = { name: upload.name, size: upload.size, text };
    return (await chat.send(to, content, { message_type: "file", files: [upload] })).message_id;
  },
  async upload({ path }) {
    const parts = [];
    await chat.upload(await file(path), { progress: (part) => parts.push(part) });
    return parts;
  },
  download: async ({ message, path }) => writeFile(path, (await fetch((await chat.link(message)).url)).body),
  async forward({ group, message, user }) {
    const history = await all((cursor) => chat.history(group, { cursor }));
    return (await chat.forward(history.find((m) => m.message_id === message), user)).message_id;
  },
  createGroup: async ({ name, members }) => (await chat.groups.create(name, members)).group_id,
  invite: async ({ group }) => (await chat.groups.invite(group)).code,
  join: async ({ code }) => (await chat.groups.join(code)).group_id,
  members: async ({ group }) => (await chat.groups.members(group)).members.map(({ user_id }) => user_id),
  conversations: async () =>
    (await all((cursor) => chat.conversations({ cursor, limit: 1 }))).map(({ title }) => title),
  history: async ({ to }) => (await all((cursor) => chat.history(to, { cursor, limit: 7 }))).map(fields),
  search: async ({ text }) => (await all((cursor) => chat.search(text, { cursor, limit: 7 }))).map((m) => m.message_id),
  edit: ({ message, text, members }) => chat.edit(message, text, { mentions: members }),
  react: ({ message, text }) => chat.react(message, text),
  delete: ({ message }) => chat.remove(message),
  read: ({ group, user, seq }) => chat.read({ conversation_id: group ?? directConversation(chat.user_id, user), seq }),
  typing: ({ to }) => chat.typing(to),
  watch: ({ user }) => void chat.watch(user),
  setUsername: async ({ username }) => (await chat.account.profile({ username })).username,
  findPeople: async ({ text }) => (await chat.people(text)).map(({ name }) => name),
  hideLastSeen: async () => (await chat.account.settings({ last_seen: "nobody" })).last_seen,
  approve: ({ code }) => chat.account.approve(code),
  devices: async () => (await chat.account.devices()).devices.length,
  signOut: () => chat.signOut(),
};

for await (const line of readline.createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  // Not awaited: a later command may be what lets this one finish.
  (async () => await commands[command.op]({ to: command.group ?? command.user, ...command }))().then(
    (value) => print({ id: command.id, value }),
    (error) => print({ id: command.id, error: { code: error.code ?? "unexpected", message: error.message ?? null } }),
  );
}
process.exit(0);
