// The conversations of a run, and who may read them. The users decide that, never the server.

export class DirectChat {
  #sdk;
  #pair;

  /** `pair` returns one device of each user. */
  constructor(sdk, pair) {
    this.#sdk = sdk;
    this.#pair = pair;
  }

  get id() {
    return this.#sdk.directConversation(...this.readers());
  }

  place(device) {
    return { user_id: this.readers().find((user_id) => user_id !== device.user_id) };
  }

  readers() {
    return this.#pair().map(({ user_id }) => user_id);
  }
}

export class Group {
  /** The real ID. */
  id;
  /** Whether every device must know of the removals by now. */
  areRemovalsKnown = false;
  /** The writings that are still in an outbox. A retry encrypts them for the members of that time. */
  unsent = new Set();
  #creator;
  /** The ID that the creator was told. */
  #told;
  #admitted = new Set();
  /** The device on which each user was removed. */
  #removers = new Map();

  async create(creator, members, options = { encrypted: true }) {
    const ids = members.map(({ user_id }) => user_id);
    this.#creator = creator;
    creator.createdGroup = undefined;
    this.#admitted = new Set([creator.user_id, ...ids]);
    try {
      this.#told = (await creator.chat.groups.create("Group", ids, options)).group_id;
    } finally {
      this.id = creator.createdGroup;
    }
  }

  /** The creator now opens the group from the list, like everybody else. */
  useRealID() {
    this.#told = undefined;
  }

  place(device) {
    if (!this.id) throw new Error("the group does not exist");
    return device === this.#creator && this.#told || this.id;
  }

  /** Records a user's decision to let somebody in. */
  allow({ user_id }) {
    this.#admitted.add(user_id);
    for (const { readers } of this.unsent) readers.push(user_id);
    this.#removers.delete(user_id);
  }

  add(admin, member) {
    this.allow(member);
    return admin.chat.groups.add(this.place(admin), [member.user_id]);
  }

  async remove(admin, member) {
    await admin.chat.groups.remove(this.place(admin), member.user_id);
    this.noteRemoval(admin, member);
  }

  noteRemoval(admin, { user_id }) {
    this.#removers.set(user_id, admin);
  }

  wasRemoved({ user_id }) {
    return this.#removers.has(user_id);
  }

  /** Puts a user on the server's member list, without telling the admin's SDK. */
  listOnServer(admin, { user_id }) {
    return admin.line.call("POST", `/v1/groups/${this.id}/members`, { user_ids: [user_id] });
  }

  /** The server can withhold a removal, so it binds the remover and the devices that were told of it. */
  readers(device) {
    const wasTold = (user_id) =>
      device.events.group.some(({ conversation_id, event, user_ids }) =>
        conversation_id === this.id && event === "removed" && Array.isArray(user_ids) && user_ids.includes(user_id)
      );
    return [...this.#admitted].filter((user_id) => {
      const remover = this.#removers.get(user_id);
      return !remover || remover !== device && !this.areRemovalsKnown && !wasTold(user_id);
    });
  }
}
