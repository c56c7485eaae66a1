// An installation of the Swift SDK. Its store stays in this process, where the accidents of its `Disk` happen.

import { Device } from "./device.js";
import { SwiftClient } from "./swift-client.js";

export class SwiftDevice extends Device {
  #program;
  #client;
  #store = new Map();
  #copy;

  constructor(life, id, owner, program) {
    super(life, id, owner);
    this.#program = program;
  }

  connect(options, run) {
    this.#client = new SwiftClient(this.#program, run, this.#store);
    return this.#client.connect(options);
  }

  /** Also ends a process that has not connected. */
  stop() {
    super.stop();
    this.#client?.close();
  }

  wipe(isKeysOnly) {
    this.stop();
    for (const key of this.#store.keys()) if (!isKeysOnly || key.startsWith("encryption-")) this.#store.delete(key);
  }

  copyStore() {
    this.#copy = new Map(this.#store);
  }

  revertStore() {
    this.stop();
    this.#store = new Map(this.#copy);
  }

  storedSession() {
    return this.#store.has("session") ? JSON.parse(atob(this.#store.get("session"))).session : undefined;
  }
}
