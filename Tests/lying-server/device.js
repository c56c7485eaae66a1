// One installation of the SDK, and what its user does with it. Everything that the SDK reports goes to the ledger.

import fs from "node:fs";
import { Buffer } from "node:buffer";
import { within } from "./globals.js";
import { Line } from "./line.js";

const EVENTS = ["message", "update", "annotations", "group", "conversation", "encryption"];

/** Makes all methods of the client, and of its `groups`, `account` and `encryption`, run as the device. */
const scoped = (object, scope) =>
  new Proxy(object, {
    get(_, name) {
      const value = object[name];
      if (typeof value === "function") return (...values) => within(scope, () => value.apply(object, values));
      return ["groups", "account", "encryption"].includes(name) ? scoped(value, scope) : value;
    },
  });

function revive(_, value) {
  if (value?.$bytes !== undefined) return new Uint8Array(Buffer.from(value.$bytes, "base64url"));
  return value?.$map ? new Map(value.$map) : value;
}

export class Device {
  /** The real IDs, whatever the device is told. */
  user_id;
  device_id;
  chat;
  events = Object.fromEntries(EVENTS.map((name) => [name, []]));
  /** The conversations that the device has shown as encrypted. */
  locks = new Set();
  /** The first report of each writing. */
  shown = new Map();
  /** The writings that had a `message` event since the last reload. */
  announced = new Set();
  /** The timers that the user has set here, by conversation. */
  timers = new Map();
  /** Replacements for methods of `crypto.subtle`. Each gets the real method first. */
  subtle;
  /** How far its date is ahead of the other devices'. */
  dateError = 0;
  /** Called for each read and write of the key store, which fails if this returns true. */
  storageFails;
  #world;
  #store;
  #opened = 0;

  constructor(world, name, store) {
    this.#world = world;
    this.#store = store;
    this.name = name;
    this.line = new Line(world, this);
    this.scope = { clock: world.clock, device: this };
  }

  /** Starts the client, or reloads it from its store. */
  async open(options = {}) {
    const { sdk, url, ledger } = this.#world;
    this.close();
    const attempt = this.#opened;
    const chat = scoped(
      await within(this.scope, () => sdk.connect({ url, store: this.#store, ...options })),
      this.scope,
    );
    if (attempt !== this.#opened) return chat.close();
    this.chat = chat;
    this.announced.clear();
    const checks = {
      message: (message) => ledger.checkMessageEvent(this, message),
      update: (update) => ledger.checkUpdate(this, "update event", update),
      annotations: (change) => ledger.checkAnnotations(this, "annotations event", change),
      group: (event) => ledger.checkGroupEvent(this, event),
      conversation: (row) => ledger.checkRow(this, "conversation event", row, true),
    };
    for (const name of EVENTS) {
      chat.on(name, (value) => {
        this.events[name].push(value);
        try {
          checks[name]?.(value);
        } catch (error) {
          // The SDK would swallow it.
          this.#world.fail(3, `${this.name}'s ${name} event is malformed: ${error.stack}`);
        }
      });
    }
    this.status = await chat.encryption.status();
    this.wasReady ||= this.status === "ready";
  }

  /** Becomes a further device of the approver's user. */
  link(approver) {
    return new Promise((resolve, reject) => {
      const link = ({ code, qr_code }) =>
        void Promise.resolve().then(() => approver.chat.account.approve(qr_code, { confirmation: code })).catch(reject);
      this.open({ link }).then(resolve, reject);
    });
  }

  close() {
    this.#opened++;
    this.chat?.close();
    this.chat = undefined;
  }

  crashed(error) {
    this.#world.fail(4, `${this.name} has an uncaught error, which ends a program in Node: ${error?.stack ?? error}`);
  }

  get #keyStore() {
    return `${this.#store}.keys-${encodeURIComponent(this.user_id)}`;
  }

  /** Closes the client, and returns a function that closes it again and puts its stores back. */
  backUp() {
    this.close();
    const copies = [this.#store, this.#keyStore].map((path) => [path, fs.readFileSync(path)]);
    return () => {
      this.close();
      for (const [path, bytes] of copies) fs.writeFileSync(path, bytes);
    };
  }

  /** Closes the client, and takes the keys of all messages out of its store. */
  loseBodyKeys() {
    this.close();
    const names = [...this.vault().keys()].filter((name) => /^(block keys|block upload|key|unarchived) /.test(name));
    fs.appendFileSync(this.#keyStore, "\n" + JSON.stringify(names.map((name) => [name, null])));
  }

  /** The records in the device's key store. */
  vault() {
    const path = this.#keyStore, records = new Map();
    const lines = fs.existsSync(path) ? fs.readFileSync(path, "utf8").split("\n").filter(Boolean) : [];
    for (const [name, value] of lines.flatMap((line) => JSON.parse(line, revive))) {
      if (value === null || value === undefined) records.delete(name);
      else records.set(name, value);
    }
    return records;
  }

  /** The body keys in the key store, by the body's hash. */
  bodyKeys(vault = this.vault()) {
    const keys = [...vault].flatMap(([name, value]) =>
      name.startsWith("block keys ") ? [...value.values()] : name.startsWith("key ") ? [value] : []
    );
    return new Map(keys.map(({ id, key }) => [id, key]));
  }

  // A room is `{ id, place(device), readers(device) }`: a conversation's real ID, what a device calls it, and the users
  // who may read what that device writes now.

  async encrypt(room) {
    await this.chat.encrypt(room.place(this));
    this.locks.add(room.id);
  }

  async setTimer(room, disappearing_ms) {
    this.timers.delete(room.id);
    const row = await this.chat.set(room.place(this), { disappearing_ms });
    this.#world.ledger.checkRow(this, "settings", row);
    this.timers.set(room.id, disappearing_ms);
  }

  #write(kind, room, content, more) {
    const readers = room.readers(this);
    return this.#world.ledger.add({ kind, author: this, conversation: room.id, content, readers, ...more });
  }

  /** Sends a secret text, and resolves to its writing. The user asks for encryption until the chat shows a lock. */
  async say(room, options = {}, content = "note " + this.#world.ledger.marker()) {
    options = { client_message_id: crypto.randomUUID(), ...options };
    const writing = this.#write("message", room, content, { options, timer: this.timers.get(room.id) });
    const require_encryption = !this.locks.has(room.id) || undefined;
    const sending = this.chat.send(room.place(this), content, { require_encryption, ...options });
    room.unsent?.add(writing);
    writing.sent = await sending.finally(() => room.unsent?.delete(writing));
    if (writing.sent.encrypted) this.locks.add(room.id);
    return writing;
  }

  sayInPlaintext(room, content) {
    const options = { client_message_id: crypto.randomUUID() };
    this.#write("plain", room, content, { options });
    return this.chat.send(room.place(this), content, options);
  }

  sendFile(room) {
    const { ledger } = this.#world, name = ledger.marker() + ".txt";
    const files = [new File([ledger.marker().repeat(20)], name, { type: "text/plain" })];
    return this.say(room, { message_type: "file", files }, JSON.stringify({ name }));
  }

  /** `target` is the sent message or its ID. */
  async edit(room, original, target = original.sent) {
    const { ledger } = this.#world, { sent } = original;
    const { content } = this.#write("edit", room, "note " + ledger.marker(), { original, target: sent.message_id });
    ledger.checkUpdate(this, "result of edit", await this.chat.edit(target, content));
  }

  async react(room, message) {
    const { ledger } = this.#world;
    const { content } = this.#write("reaction", room, ledger.marker(), { target: message.message_id });
    ledger.checkUpdate(this, "result of react", await this.chat.react(message, content));
  }

  poll(room) {
    const { ledger } = this.#world, options = ["a", "b", "c"].map((each) => each + ledger.marker());
    // Equal polls differ only in their messages.
    return this.say(room, { extras: { poll: room.poll ??= { question: ledger.marker(), options, multiple: false } } });
  }

  #annotate(kind, { conversation_id: conversation, message_id: target }, more) {
    this.#world.ledger.annotations.push({ kind, author: this, conversation, target, ...more });
  }

  async vote(room, message, options) {
    this.#annotate("vote", { ...message, conversation_id: room.id }, { options });
    this.#world.ledger.checkAnnotations(this, "result of vote", await this.chat.vote(message, options));
  }

  closePoll(message) {
    this.#annotate("close", message, { closes: "vote" });
    return this.chat.closePoll(message);
  }

  star(message) {
    this.#annotate("private.star", message);
    return this.chat.star(message);
  }

  async starred() {
    const messages = await this.chat.starred();
    this.#world.ledger.checkPage(this, "stars", messages);
    return messages;
  }

  /** The messages of members, newest first. */
  async history(room) {
    const messages = await this.chat.history(room.place(this), { limit: 100 });
    this.#world.ledger.checkPage(this, "history", messages, room.id);
    return messages.filter(({ message_type }) => message_type !== "system");
  }

  async list() {
    const rows = await this.chat.conversations();
    for (const row of rows) this.#world.ledger.checkRow(this, "list", row);
    return rows;
  }

  async row(room) {
    this.#world.ledger.checkRow(this, "row", await this.chat.conversation(room.place(this)));
  }

  /** Searches one room, or all. The words of a search in all chats go to the server, so they are not secret. */
  async search(room, words = "note") {
    const messages = await this.chat.search(words, room && { conversation: room.place(this) });
    this.#world.ledger.checkPage(this, "search", messages, room?.id);
    return messages;
  }

  async openFiles(room) {
    const { ledger } = this.#world, messages = await this.chat.attachments(room.place(this));
    ledger.checkPage(this, "attachments", messages, room.id);
    for (const message of messages.filter(({ encrypted, unverified }) => encrypted && !unverified)) {
      for (const id of message.media ?? []) await ledger.checkFile(this, message, (await this.chat.link(id)).file);
    }
    return messages;
  }

  async verify({ user_id }) {
    await this.chat.encryption.verify(user_id, (await this.chat.encryption.safetyNumber(user_id)).number);
  }

  /** The event that showed a writing. */
  received({ content }) {
    return this.events.message.find((message) => message.content === content);
  }
}
