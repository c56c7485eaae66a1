// The public client. It wires the other modules together; martlet-types.d.ts documents its members.

/** @import * as T from "./martlet-types.d.ts" */
/** @import { StoredSession } from "./credentials.js" */
/** @import { MartletError } from "./errors.js" */
/** @import { Json, Request, Store } from "./types.d.ts" */

import { accountAPI } from "./account.js";
import { Acknowledgements } from "./acknowledgements.js";
import { checkFrame, checkPage, checkRow } from "./claims.js";
import { sleep } from "./clock.js";
import { canResume, Credentials, signIn } from "./credentials.js";
import { Emitter } from "./emitter.js";
import { query, segment } from "./encoding.js";
import { EncryptedConversations } from "./encrypted-conversations.js";
import { encryptingAccount, encryptingGroups, encryptionAPI } from "./encryption-api.js";
import { canRetry, Encryption } from "./encryption.js";
import { failure, isTransient } from "./errors.js";
import { groupsAPI } from "./groups.js";
import { looksLikeUUID, messageID } from "./ids.js";
import { Inbox } from "./inbox.js";
import { Incoming } from "./incoming.js";
import { Nodes, resolveAddress } from "./nodes.js";
import { Outbox } from "./outbox.js";
import { People } from "./people.js";
import { Places } from "./places.js";
import { Presence, Typing } from "./presence.js";
import { Receipts } from "./receipts.js";
import { Restores } from "./restores.js";
import { findMessages } from "./search.js";
import { openStore } from "./store.js";
import { Transport } from "./transport.js";
import { Uploader } from "./upload.js";

const CONNECT_TIMEOUT_MS = 20_000;
/** How long signing in and out waits for the encryption keys to be published and archived. */
const KEYS_TIMEOUT_MS = 5_000;

/** @param {T.MessageRef} message */
const messagePath = (message) => "/v1/messages/" + segment(messageID(message));

/** Waits for `work` up to a time limit, and ignores its failure. @param {Promise<unknown> | undefined} work */
const briefly = (work) =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, KEYS_TIMEOUT_MS);
    Promise.allSettled([work]).then(() => resolve(clearTimeout(timer)));
  });

/** @implements {T.Chat} */
export class Chat {
  user_id = "";
  node = "";
  /** @type {T.State} */
  state = "connecting";
  /** @type {MartletError | undefined} */
  error;

  #deviceID = "";
  /** Whether `user_id` is more than a prediction. */
  #isIdentified = false;
  #nodes;
  #store;
  #emitter = new Emitter();
  #credentials;
  #transport;
  #people;
  #places;
  #presence;
  #typing;
  #receipts;
  #acknowledgements;
  #inbox;
  #uploader;
  #outbox;
  #restores;
  #encrypted;
  #encryption;
  #incoming;
  /** Resolves when this device's keys are published. @type {Promise<void> | undefined} */
  #keysPublished;

  /** @param {T.ConnectOptions} options @param {Nodes} nodes @param {Store} store @param {StoredSession | undefined} session @param {Json} host For the encryption engine. */
  constructor(options, nodes, store, session, host) {
    /** @type {Request} */
    const request = (method, path, body) => this.request(method, path, body);
    const onRevoked = (/** @type {MartletError} */ error) => this.#signedOut(error);
    const emitter = this.#emitter;
    this.#nodes = nodes;
    this.#store = store;
    this.#credentials = new Credentials({ options, nodes, store, session, onRevoked });
    const restores = this.#restores = new Restores(store);
    const encrypted = this.#encrypted = new EncryptedConversations(store);
    const transport = this.#transport = this.#makeTransport();
    const people = this.#people = new People(this, request, emitter);
    const places = this.#places = new Places(this, request, encrypted);
    const receipts = this.#receipts = new Receipts(this, emitter, (id) => this.info(id));
    const mayAcknowledge = () => this.state === "online" && !restores.isCatchingUp;
    const acknowledgements = this.#acknowledgements = new Acknowledgements(transport, mayAcknowledge);
    const uploader = this.#uploader = new Uploader(nodes, this.#credentials, store);
    this.#presence = new Presence(transport);
    this.#typing = new Typing(transport);
    this.#inbox = new Inbox({ self: this, emitter, people, places, receipts, acknowledgements });
    host.upload = uploader.upload.bind(uploader);
    host.download = (/** @type {string} */ id) => this.#download(id);
    host.emit = (/** @type {Json} */ event) => emitter.emit("encryption", event);
    const encryption = this.#encryption = new Encryption({ self: this, options, request, encrypted, places, host });
    const incoming = this.#incoming = new Incoming(this, encrypted, encryption);
    this.encryption = encryptionAPI(encryption, places);
    this.groups = encryptingGroups(groupsAPI(request), { self: this, encryption, places });
    this.account = encryptingAccount(accountAPI(request, () => this.#deviceID), { encryption, incoming });
    const upload = this.upload.bind(this);
    this.#outbox = new Outbox({ self: this, request, store, emitter, transport, people, places, encryption, upload });
  }

  /** @param {T.ConnectOptions} options @returns {Promise<Chat>} */
  static async connect(options) {
    if (!globalThis.WebSocket) throw failure("unsupported", "WebSocket is not available: use Node 22 or later");
    const nodes = new Nodes(await resolveAddress(options.url));
    const { store, scope, ...host } = await openStore(options, nodes.configured);
    const knownNodes = await store.get("nodes");
    nodes.learn(knownNodes);
    const hasToken = options.token || options.getToken;
    const stored = hasToken ? undefined : await store.get("session");
    const isResumed = stored && canResume(options, stored);
    const session = hasToken || isResumed ? stored : await signIn(options, nodes, store, host);
    const chat = new Chat(options, nodes, store, session, host);
    try {
      const patience = isResumed || knownNodes ? options.patience ?? 1_000 : undefined;
      await chat.#start(options.store === null ? undefined : scope, patience);
      // Others can encrypt for a new device as soon as it has connected.
      if (patience === undefined) await briefly(chat.#keysPublished);
      return chat;
    } catch (error) {
      // The stored user no longer exists, for example because the cluster was wiped. Sign up again.
      if (isResumed && options.name && chat.state === "signed_out") return Chat.connect(options);
      throw error;
    }
  }

  // Lifecycle

  /** @returns {Transport} */
  #makeTransport() {
    return new Transport(this.#nodes, this.#credentials, this.#restores, {
      state: () => this.state,
      isWaiting: () => this.#outbox.sender.isWaiting,
      onState: (state, error) => this.#setState(state, error),
      onSignedOut: (error) => this.#signedOut(error),
      onOpen: (node) => this.node = node,
      onLost: (wasTooLarge) => this.#outbox.sender.connectionLost(wasTooLarge),
      onTick: () => this.#outbox.sender.checkResponses(),
      check: (raw) => this.#check(raw),
      onFrame: (frame) => this.#receive(frame),
      onOutgoing: (item, key) => this.#outbox.apply(item, key),
      onUnwatched: (ids) => this.#presence.resubscribe(ids),
    });
  }

  /**
   * Resolves when the client is online.
   * @param {string | undefined} scope Tabs of the same scope and user share a connection.
   * @param {number | undefined} patience If set, resolves after this many milliseconds even without a connection.
   */
  async #start(scope, patience) {
    const { subject, user_id, isReliable } = await this.#credentials.identify();
    this.user_id = user_id;
    this.#isIdentified = isReliable && !!user_id;
    if (!isReliable) patience = undefined;
    await Promise.all([this.#outbox.restore(), this.#encrypted.load(), this.#restores.load()]);
    await new Promise((resolve, reject) => {
      const stop = this.on("state", (state) => {
        if (state === "connecting") return;
        stop();
        clearTimeout(timer);
        if (state === "online") resolve(0);
        else reject(this.error);
      });
      const timer = setTimeout(() => {
        if (patience !== undefined) resolve(0);
        else this.#setState("closed", failure("unavailable", "no node responds at " + this.#nodes.configured));
      }, patience ?? CONNECT_TIMEOUT_MS);
      this.#transport.start(scope === undefined ? undefined : `martlet ${scope} ${subject}`);
    });
  }

  /** @param {T.State} state @param {MartletError} [error] */
  #setState(state, error) {
    if (this.state === state) return;
    this.state = state;
    this.error = error;
    this.#emitter.emit("state", state);
    if (state === "connecting" || state === "online") return;
    this.#transport.stop(state);
    this.#outbox.close(state);
    this.#encryption.close(!!error?.removed);
  }

  /** @param {MartletError} error */
  async #signedOut(error) {
    // A suspension can end, and the session may be the only way into the account.
    if (error.code !== "suspended") await this.#credentials.forgetSession();
    this.#setState("signed_out", error);
  }

  /** The IDs of direct conversations follow from the user's own, so the server must not be able to change it. @param {Json} raw */
  #check(raw) {
    const frame = checkFrame(raw, this.user_id), { pinned } = this.#credentials;
    if (frame?.type !== "welcome") return frame;
    const isOwn = pinned
      ? frame.user_id === pinned.user_id && frame.device_id === pinned.device_id
      : frame.user_id === this.user_id || !this.#isIdentified || this.#encrypted.isEmpty;
    return isOwn ? frame : undefined;
  }

  /** @param {Json} frame */
  #receive(frame) {
    const { isCatchingUp } = this.#restores;
    this.#restores.observe(frame);
    switch (frame.type) {
      case "welcome":
        return this.#welcome(frame);
      case "cursor":
      case "sync_done":
        return isCatchingUp && this.#acknowledgements.resend();
      case "devices_changed":
        return this.#encryption.devicesChanged();
      case "sent":
      case "error":
        this.#outbox.sender.receive(frame);
        return isTransient(frame.code) && this.#acknowledgements.retry(frame.ref);
      case "restored":
        this.#acknowledgements.forget(frame.conversation_id);
    }
    this.#incoming.frame(frame, this.#inbox.receiver());
  }

  /** @param {Json} frame */
  #welcome({ user_id, device_id, nodes }) {
    const wasUnknown = user_id !== this.user_id;
    this.user_id = user_id;
    this.#deviceID = device_id;
    this.#isIdentified = true;
    if (this.#restores.isNew) this.#inbox.restored();
    if (wasUnknown) this.#outbox.restore().then(() => this.#outbox.flush(), console.error);
    this.#credentials.rememberUser(user_id);
    this.#nodes.learn(nodes);
    this.#store.set("nodes", this.#nodes.list);
    this.#keysPublished = this.#encryption.connected(device_id);
    this.#setState("online");
    this.#presence.resubscribe();
    this.#people.loadMissing();
    this.#acknowledgements.resend();
    this.#outbox.flush();
  }

  /** @type {T.Chat["on"]} */
  on(event, listener) {
    const stop = this.#emitter.on(event, listener);
    if (event === "message" && this.#inbox.hasSkipped) {
      this.#inbox.hasSkipped = false;
      this.#incoming.rewind();
      this.#transport.connection.resync();
    }
    return stop;
  }

  /** @type {T.Chat["request"]} */
  request(method, path, body) {
    return this.#nodes.call(method, path, { body, token: this.#credentials.token });
  }

  async signOut() {
    if (this.state === "online") await briefly(this.#encryption.engineIfUsed().then((engine) => engine?.leave()));
    await this.request("DELETE", "/v1/sessions/current").catch(() => {});
    await this.#encryption.close(true);
    await this.#store.clear();
    await this.#signedOut(Object.assign(failure("signed_out", "this device was signed out"), { removed: true }));
  }

  close() {
    this.#setState("closed", failure("closed", "the client was closed"));
  }

  // Sending

  /** @type {T.Chat["send"]} */
  async send(to, content, options = {}) {
    this.#typing.reset();
    return await this.#outbox.send(to, content, options);
  }

  /** @type {T.Chat["forward"]} */
  async forward({ content, message_type, media = [] }, to, { require_encryption } = {}) {
    if (!content) throw failure("gone", "a deleted message cannot be forwarded");
    const options = { message_type, forwarded: true, require_encryption };
    const engine = media.length ? await this.#encryption.engineIfUsed() : undefined;
    const opened = engine ? await Promise.all(media.map((id) => engine.files.read(id))) : [];
    if (opened[0]) return this.send(to, content, { ...options, files: opened.filter((file) => !!file) });
    // A file belongs to one message, so the new message gets copies.
    const copies = await Promise.all(media.map((id) => this.request("POST", `/v1/media/${segment(id)}/copy`)));
    const files = copies.length ? { media: copies.map(({ media_id }) => media_id) } : {};
    return this.send(to, content, { ...options, ...files });
  }

  outgoing() {
    return this.#outbox.items();
  }

  /** @type {T.Chat["retry"]} */
  async retry(client_message_id) {
    return await this.#outbox.retry(client_message_id);
  }

  /** @type {T.Chat["discard"]} */
  discard(client_message_id) {
    return this.#outbox.discard(client_message_id);
  }

  // Conversations

  /** @type {T.Chat["conversations"]} */
  async conversations(options = {}) {
    const page = await this.request("GET", "/v1/conversations" + query(options));
    const checked = [page.conversations].flat().map((raw) => checkRow(raw, this.user_id)).filter(Boolean);
    const rows = await Promise.all(checked.map((row) => this.#incoming.row(this.#places.remember(row))));
    return Object.assign(rows, checkPage(page));
  }

  /** @type {T.Chat["conversation"]} */
  async conversation(place) {
    return this.#row(place, await this.request("GET", this.#places.path(place)));
  }

  /** @param {T.Place} place @param {Json} raw */
  #row(place, raw) {
    return this.#incoming.row(this.#places.row(this.#places.conversationID(place), raw));
  }

  /** @type {T.Chat["encrypt"]} */
  async encrypt(place) {
    const engine = await this.#encryption.engine(true);
    await engine.activation.encrypt(await this.#places.resolve(place));
  }

  /** @type {T.Chat["history"]} */
  async history(place, options = {}) {
    const id = this.#places.conversationID(place);
    const path = `${this.#places.path(place)}/messages${query(options)}`;
    const page = await this.request("GET", path).catch((error) => {
      // A direct conversation does not exist until its first message.
      if (error.code !== "not_found" || looksLikeUUID(place)) throw error;
      return { messages: [], next_cursor: null, has_more: false };
    });
    const messages = await this.#incoming.history(id, page.messages);
    for (const message of messages) this.#people.annotate(message);
    // Receipts and profiles that take longer arrive as events.
    const senders = messages.map((/** @type {T.Message} */ message) => message.sender_id);
    await Promise.race([sleep(500), this.#receipts.discover(id, messages).then(() => this.#people.ready(senders))]);
    for (const message of messages) if (message.mine) message.status = this.#receipts.status(id, message.seq);
    return Object.assign(messages, checkPage(page));
  }

  /** @type {T.Chat["search"]} */
  search(text, { conversation, ...options } = {}) {
    const conversation_id = conversation && this.#places.conversationID(conversation);
    const fields = { query: text, conversation_id, ...options };
    return this.#find("/v1/search", fields, { conversation_id: fields.conversation_id });
  }

  /** @type {T.Chat["attachments"]} */
  attachments(place, options = {}) {
    return this.#find(this.#places.path(place) + "/attachments", options, {
      conversation_id: this.#places.conversationID(place),
      has: "attachment",
    });
  }

  /** @param {string} path @param {object} fields @param {object} scope */
  #find(path, fields, scope) {
    const parts = {
      request: this.request.bind(this),
      people: this.#people,
      places: this.#places,
      encryption: this.#encryption,
      incoming: this.#incoming,
    };
    return findMessages(parts, path, fields, scope);
  }

  /** @type {T.Chat["read"]} */
  read({ conversation_id, seq, last_seq }) {
    this.#acknowledgements.advance("read", conversation_id, seq ?? last_seq ?? 0);
  }

  /** @type {T.Chat["typing"]} */
  typing(place, isTyping = true) {
    this.#typing.report(this.#places.conversationID(place), isTyping);
  }

  /** @type {T.Chat["set"]} */
  async set(place, settings) {
    const request = () => this.request("PATCH", this.#places.path(place) + "/settings", settings);
    const { disappearing_ms } = settings, target = this.#places.target(this.#places.recipient(place));
    // A client without MLS can only ask the server.
    const engine = disappearing_ms !== undefined &&
      await this.#encryption.engineFor(target).catch((error) => canRetry(error) && Promise.reject(error));
    return this.#row(place, await (engine ? engine.timers.set(target, disappearing_ms ?? 0, request) : request()));
  }

  /** @type {T.Chat["clear"]} */
  clear(place) {
    return this.request("DELETE", this.#places.path(place));
  }

  // Messages

  /** @type {T.Chat["react"]} */
  react(message, emoji) {
    const path = messagePath(message) + "/reaction";
    if (!emoji) return this.request("DELETE", path);
    const plain = () => this.request("PUT", path, { emoji });
    return this.#encryption.change(message, (engine, target, id) => engine.sending.react(target, id, emoji), plain);
  }

  /** @type {T.Chat["report"]} */
  async report(message, reason, text) {
    // The operator cannot read an encrypted message, so the report discloses it. No key leaves the device.
    const disclosed = text ??
      await this.#encryption.change(
        message,
        (engine, target, id) => engine.reading.disclose(target, id),
        () => Promise.resolve(),
      )
        .catch(() => {});
    return this.request("POST", messagePath(message) + "/report", { reason, text: disclosed });
  }

  /** @type {T.Chat["edit"]} */
  edit(message, content) {
    return this.#edit(message, { content });
  }

  /** @type {T.Chat["editCaption"]} */
  editCaption(message, caption) {
    return this.#edit(message, { caption });
  }

  /** @param {T.MessageRef} message @param {{ content?: string, caption?: string }} change */
  #edit(message, change) {
    const plain = () => this.request("PATCH", messagePath(message), change);
    return this.#encryption.change(message, (engine, target, id) => engine.sending.edit(target, id, change), plain);
  }

  /** @type {T.Chat["remove"]} */
  remove(message, who = "everyone") {
    return this.request("DELETE", messagePath(message) + query({ for: who }));
  }

  /** @type {T.Chat["pin"]} */
  pin(message) {
    return this.#setPin("PUT", message);
  }

  /** @type {T.Chat["unpin"]} */
  unpin(message) {
    return this.#setPin("DELETE", message);
  }

  /** @param {string} method @param {Pick<T.Message, "conversation_id" | "message_id">} message */
  async #setPin(method, message) {
    await this.request(method, `${this.#places.path(message)}/pins/${segment(messageID(message))}`);
  }

  /** @type {T.Chat["info"]} */
  info(message) {
    return this.request("GET", messagePath(message) + "/info");
  }

  // People

  get me() {
    return this.person(this.user_id);
  }

  /** @type {T.Chat["person"]} */
  person(user_id) {
    return this.#people.get(user_id);
  }

  /** @type {T.Chat["profile"]} */
  profile(user_id) {
    return this.#people.lookUp(user_id);
  }

  /** @type {T.Chat["people"]} */
  async people(wanted, options = {}) {
    if (typeof wanted === "string") return this.#people.search(wanted, options);
    await this.#people.ready(wanted);
    return wanted.map((id) => this.person(id));
  }

  /** @type {T.Chat["watch"]} */
  watch(user_ids) {
    return this.#presence.watch([user_ids].flat());
  }

  // Files

  /** @type {T.Chat["upload"]} */
  async upload(file, { to, require_encryption, ...options } = {}) {
    if (require_encryption && !to) throw failure("invalid_request", "require_encryption needs `to`");
    const engine = to && await this.#encryption.engineForSend(await this.#places.resolve(to), require_encryption);
    return (engine ? engine.files : this.#uploader).upload(file, options);
  }

  /** @type {T.Chat["link"]} */
  async link(media_id) {
    return await (await this.#encryption.engineIfUsed())?.files.link(media_id) ?? this.#storedLink(media_id);
  }

  /** The file as the server has it. @param {string} media_id */
  async #download(media_id) {
    const { url } = await this.#storedLink(media_id);
    try {
      const response = await fetch(url);
      if (response.ok) return await response.blob();
    } catch { /* The node has failed. */ }
    throw failure("unavailable", "the file could not be downloaded");
  }

  /** @param {string} media_id */
  async #storedLink(media_id) {
    const { url, expires_at } = await this.request("GET", `/v1/media/${segment(media_id)}/link`);
    // Behind a proxy, the server may not know its public address or path prefix.
    return { url: this.#nodes.current + url.slice(url.lastIndexOf("/v1/media/")), expires_at };
  }
}
