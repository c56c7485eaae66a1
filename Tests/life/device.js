// One installation of the SDK, and what its user can do to it.

import fs from "node:fs";
import { lastReadable } from "../../Sources/Web/app/state/timeline.js";
import { checkArrival } from "./checks.js";
import { Disk, Run } from "./surroundings.js";

/** Errors that tell the user to try again. */
const TEMPORARY = ["storage_failed", "removal_pending", "change_pending"];
const ATTEMPTS_MAX = 8;

export class Device {
  disk = new Disk();
  /** How far its date is ahead, and the status with which a proxy answers its requests. */
  accidents = { dateError: 0, proxyStatus: 0, isHistoryStalled: false };
  /** The server's name for it. */
  device_id;
  /** The `message_id`s that have had a `message` event. */
  announced = new Set();
  /** The conversations in which the person has something to look at, by the kind of `encryption` event. */
  alerts = { keys_changed: new Set(), share_requests: new Set() };
  /** The chats that the person has opened since the app was started. `connect` can raise events that nobody hears. */
  opened = new Set();
  #life;
  #store;
  #run;
  #client;
  /** A backup of its files, by path. */
  #copy;

  constructor(life, id, owner) {
    Object.assign(this, { id, owner });
    this.#life = life;
    this.#store = `${life.folder}/${id}`;
  }

  /** Starts the app. Without `options`, it resumes the stored session. */
  async start(options) {
    await this.#launch(options);
    await this.online();
    await this.use((client) => client.encryption.status());
    if (!options) return;
    // A session that could not be stored ends with the app, so the person signs in again.
    if (!this.storedSession() && this.disk.hasFailed) return this.start(options);
    this.device_id = this.storedSession().device_id;
  }

  #launch(options) {
    const life = this.#life;
    return this.#repeating(async () => {
      this.stop();
      this.opened.clear();
      const run = this.#run = new Run({
        address: life.addressOf(this.owner),
        disk: this.disk,
        accidents: this.accidents,
        authenticator: () => life.authenticators[this.owner],
        onCrash: (error) => life.fail("crash", `${this.id} has an uncaught error: ${error?.stack ?? error}`),
        onRequest: (...request) => life.trace?.request(this.id, ...request),
      });
      const all = { url: life.urls, store: this.#store, encryption: "required", ...options };
      // Nothing can arrive between `connect` and the first listener.
      this.#client = await run.enter(() => this.connect(all, run).then((client) => this.#listen(client)));
    });
  }

  connect(options) {
    return this.#life.sdk.connect(options);
  }

  #listen(client) {
    const seqs = {};
    client.on("restored", ({ conversation_id: id, up_to_seq }) => {
      seqs[id] = seqs[id]?.filter((seq) => seq <= up_to_seq);
    });
    client.on("message", (message) => {
      checkArrival(this.#life, this, message, seqs[message.conversation_id]?.at(-1));
      (seqs[message.conversation_id] ??= []).push(message.seq);
      this.announced.add(message.message_id);
    });
    client.on("encryption", ({ kind, conversation_id }) => void this.alerts[kind]?.add(conversation_id));
    this.#life.trace?.listen(this.id, client);
    return client;
  }

  /** The app may first have to find out that its stored session has ended, unless a restore has brought that back. */
  async signInAgain(mayResume = false) {
    while (this.storedSession()) {
      await this.#launch().catch((error) =>
        ["unauthenticated", "signed_out"].includes(error.code) || Promise.reject(error)
      );
      await this.#reach(mayResume ? ["signed_out", "online"] : ["signed_out"]);
      if (mayResume && this.#client?.state === "online") return this.start();
    }
    await this.start(this.#life.password(this.owner));
  }

  /** Starts as a new device of the approver's user. */
  async link(approver, attempts = 1) {
    const { promise: shown, resolve: link } = Promise.withResolvers();
    const approval = shown.then(({ qr_code }) => approver.use((client) => client.account.approve(qr_code)));
    await Promise.all([this.start({ link }), approval]).catch((error) => {
      // A link does not outlast a change of its partition's leader. The user starts again.
      if (!["gone", "not_found"].includes(error.code) || attempts === ATTEMPTS_MAX) throw error;
      return this.link(approver, attempts + 1);
    });
  }

  /** Calls `work` with the client. */
  use(work) {
    return this.#repeating(() => this.#run.enter(() => work(this.#client)));
  }

  async #repeating(work) {
    for (let attempts = 1;; attempts++) {
      try {
        return await work();
      } catch (error) {
        const isExpected = this.disk.hasFailed && [...TEMPORARY, "ENOSPC"].includes(error.code);
        if (!isExpected || attempts === ATTEMPTS_MAX) throw error;
      }
    }
  }

  /** Marks a chat as read, as far as the page would. `history` is oldest first. */
  markRead(history) {
    const { conversation_id, seq: last_seq } = history.at(-1);
    const seq = lastReadable({ messages: history, isFresh: true }, { last_seq, encrypted: true });
    this.#run.enter(() => this.#client.read({ conversation_id, seq }));
  }

  get isSendingSound() {
    return this.#run.peerConnections.some(({ connectionState, transceivers }) =>
      connectionState === "connected" &&
      transceivers.some(({ sender: { track } }) => track?.kind === "audio" && track.enabled)
    );
  }

  disconnect() {
    this.#run.disconnect();
  }

  async reconnect() {
    this.#run.reconnect();
    await this.online();
  }

  /** Ends the app without warning. */
  stop() {
    this.#run?.end();
    this.#run?.enter(() => this.#client?.close());
    this.#client = undefined;
  }

  /** Waits for a state, unless the app is not running or has no network. */
  async #reach(states) {
    if (!this.#client || !this.#run.isConnected || this.accidents.proxyStatus) return;
    await this.#life.until("state", () => {
      const { state, error } = this.#client;
      return !states.includes(state) && `${this.id} is ${state} instead of ${states}. ${error?.message ?? ""}`;
    });
  }

  online() {
    return this.#reach(["online"]);
  }

  /** Waits until the directory lists this device with the account's keys. */
  published() {
    return this.#life.until("keys", async () => {
      const devices = await this.use((client) => client.encryption.devices());
      return !devices.some(({ current, has_keys }) => current && has_keys) && `${this.id} has not published its keys`;
    });
  }

  /** Waits until the app has noticed that its session has ended, if it can, and closes it. */
  async signedOut() {
    await this.#reach(["signed_out"]);
    this.stop();
  }

  #files(isKeysOnly) {
    return fs.readdirSync(this.#life.folder)
      .filter((file) => file.startsWith(this.id + ".keys") || !isKeysOnly && file === this.id)
      .map((file) => `${this.#life.folder}/${file}`);
  }

  wipe(isKeysOnly) {
    this.stop();
    for (const file of this.#files(isKeysOnly)) fs.rmSync(file);
  }

  copyStore() {
    this.#copy = this.#files().filter((file) => !file.endsWith(".lock")).map((file) => [file, fs.readFileSync(file)]);
  }

  revertStore() {
    this.stop();
    for (const [file, content] of this.#copy) fs.writeFileSync(file, content);
  }

  /** Whether the last record whose key begins so has a value. */
  hasStored(prefix) {
    const line = fs.readFileSync(this.#store, "utf8").split("\n").findLast((line) => line.startsWith('["' + prefix));
    return !!JSON.parse(line ?? "[]")[1];
  }

  storedSession() {
    const lines = fs.readFileSync(this.#store, "utf8").split("\n").filter((line) => line.startsWith('["session"'));
    return JSON.parse(lines.at(-1) ?? "[]")[1];
  }

  /** The server ends a session whose old refresh token is used again, as it ends one that has expired. */
  async expire() {
    const refresh = (refresh_token) =>
      this.#life.request(this.owner, "POST", "/v1/sessions/refresh", { refresh_token });
    const first = this.storedSession().refresh_token;
    let token = first;
    for (let count = 0; count < 3; count++) token = (await refresh(token)).refresh_token;
    await refresh(first).catch((error) => error.status === 401 || Promise.reject(error));
    await this.signedOut();
  }
}
