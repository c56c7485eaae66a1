// A process of Tests/SwiftDeviceKit, behind those methods of martlet.js that the Swift SDK has too.

import { Buffer } from "node:buffer";
import { spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import readline from "node:readline";
import { openLine } from "./swift-line.js";

const CODES = { storage: "storage_failed", encryption_locked: "keys_locked" };

export class SwiftClient extends EventEmitter {
  state = "connecting";
  #run;
  #store;
  #process;
  #lines = [];
  #calls = [];

  /** `store` is a map from keys to values in base64. */
  constructor(program, run, store) {
    super();
    [this.#run, this.#store] = [run, store];
    this.#process = spawn(program, { stdio: ["pipe", "pipe", "inherit"] })
      .on("exit", (status, signal) => run.hasEnded || run.onCrash(`the process has ended with ${status ?? signal}`));
    this.#process.stdin.on("error", () => {});
    readline.createInterface({ input: this.#process.stdout })
      .on("line", (line) => run.hasEnded || this.#receive(JSON.parse(line)));
  }

  async connect({ url, store: _path, ...options }) {
    this.#lines = await Promise.all(url.map((each) => openLine(this.#run, each)));
    const urls = this.#lines.map(({ url }) => url);
    Object.assign(this, await this.#call("connect", { ...options, urls, remote_store: true }));
    this.#call("listen");
    return this;
  }

  close() {
    this.#process.kill("SIGKILL");
    for (const line of this.#lines.splice(0)) line.close();
  }

  /** Each line also sets the device's date. */
  #write(record) {
    this.#process.stdin.write(JSON.stringify({ ...record, date_error: this.#run.accidents.dateError }) + "\n");
  }

  #call(op, fields) {
    this.#write({ ...fields, op, id: this.#calls.length });
    return new Promise((resolve, reject) => this.#calls.push({ resolve, reject }));
  }

  #receive({ id, value, error, update, ...access }) {
    if (access.store) return this.#access(access);
    if (update?.type === "state") [this.state, this.error] = [update.state, update.error];
    if (update) return this.emit(update.type, update);
    if (!error) return this.#calls[id].resolve(value);
    this.#calls[id].reject(Object.assign(new Error(error.message), { code: CODES[error.code] ?? error.code }));
  }

  #access({ access, store: action, key, data }) {
    try {
      this.#run.disk[action === "write" ? "write" : "read"]();
    } catch ({ message }) {
      this.#run.onRequest?.(action, key ?? "", "", { status: "failed" });
      return this.#write({ access, failure: message });
    }
    if (action === "list") return this.#write({ access, value: [...this.#store.keys()] });
    if (action === "read") return this.#write({ access, value: this.#store.get(key) });
    if (data === null) this.#store.delete(key);
    else this.#store.set(key, data);
    this.#write({ access });
  }

  /** Adds the users whose keys are in the way to the error, and the reason why a change is pending. */
  #writing(op, fields) {
    return this.#call(op, fields).catch(async (error) => {
      if (error.code.endsWith("_pending")) {
        error.reason = /\((keys_changed)/.exec(error.message)?.[1];
      }
      if (error.code === "keys_changed") error.user_ids = await this.#offering();
      throw error;
    });
  }

  /** Like martlet.js, the user goes on if a chat waits for their decision. The secret is replaced then. */
  #replacing(op, fields) {
    return this.#call(op, fields).catch((error) => {
      if (error.code === "rekeying_pending" && /offered keys|server is behind/.test(error.message)) return;
      if (["rekeying_pending", "secret_not_replaced"].includes(error.code)) error.code = "unavailable";
      throw error;
    });
  }

  async #notices(kind) {
    return (await this.#call("notices")).filter((notice) => notice.kind === kind);
  }

  async #offering() {
    return [...new Set((await this.#notices("key_offered")).flatMap(({ user_ids }) => user_ids))];
  }

  async #acknowledge(notices) {
    for (const notice of notices) await this.#call("acknowledge", { notice });
  }

  send = (place, content, options) => this.#writing("send", { ...place, content, ...options });
  edit = (message, content) => this.#writing("edit", { message, content });
  react = (message, emoji) => this.#writing("react", { message, emoji });
  vote = (message, choices) => this.#writing("vote", { message, choices });
  star = (message, starred) => this.#writing("star", { message, starred });
  starred = () => this.#call("starred");
  remove = (message) => this.#call("delete", { message });
  info = (message) => this.#call("info", { message });
  read = (position) => this.#call("mark_read", position);
  clear = (place) => this.#call("clear", place);
  allowPlaintext = (place) => this.#call("allow_plaintext", place);
  request = (method, path) => this.#call(method.toLowerCase(), { path });
  signOut = () => this.#call("sign_out");
  encrypt = (place) => this.#writing("encrypt", place);

  account = {
    approve: (code) => this.#call("approve_link", { code }),
    revoke: (device_id) => this.#replacing("revoke_device", { device_id }),
  };
  groups = {
    create: async (_name, members, options) => ({
      group_id: await this.#writing("create_group", { members, ...options }),
    }),
    role: (place, member, role) => this.#call("set_role", { ...place, member, role }),
    add: (place, members) => this.#writing("add_members", { ...place, members }),
    approve: (place, member) => this.#writing("approve_member", { ...place, member }),
    remove: (place, member) => this.#writing("remove_member", { ...place, member }),
    invite: async (place) => ({ code: await this.#writing("create_invite", place) }),
    join: (code) => this.#call("join_group", { code }),
    leave: (place) => this.#call("leave_group", place),
  };

  /** The Swift SDK keeps no ticks, so only `info` can claim too much. */
  async history(place) {
    return (await this.#call("history", place))
      .map((message) => ({ ...message, mine: message.sender_id === this.user_id, status: "sent" }));
  }

  async link(media_id) {
    return { file: new Blob([Buffer.from(await this.#call("download", { media_id }), "base64")]) };
  }

  encryption = {
    status: () => this.#call("status"),
    admit: (place, members) => this.#writing("admit", { ...place, members }),
    recoveryCode: () => this.#call("recovery_code"),
    restore: (recovery_code) => this.#call("unlock", { recovery_code }),
    replaceKeys: () => this.#replacing("replace_secret"),
    // It gets a new secret only by its recovery code.
    newSecret: () => undefined,
    // Only this device, which checks and publishes its keys when it is asked for its status.
    devices: async () => [{ current: true, has_keys: await this.#call("status") === "ready" }],
    newDevices: async () => (await this.#notices("new_device")).map(({ device_id }) => ({ device_id, has_keys: true })),
    acknowledgeDevices: async () => this.#acknowledge(await this.#notices("new_device")),
    acknowledge: async (place) => this.#acknowledge((await this.#call("conversation", place)).notices),
    conversation: async (place) => ({ ...await this.#call("conversation", place), changed: await this.#offering() }),
    safetyNumber: async (user_id) => ({
      number: await this.#call("safety_number", { user_id }),
      changed: (await this.#offering()).includes(user_id),
    }),
    verify: async (user_id) => {
      const notice = (await this.#notices("key_offered")).findLast(({ user_ids }) => user_ids.includes(user_id));
      if (notice) await this.#call("accept_key", { notice });
    },
  };
}
