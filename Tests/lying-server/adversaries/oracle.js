// The "Cannot" column of docs/threat-model.md. An adversary's keys may open a message, or write one in a person's name,
// only as far as the "Can" column excuses that on the device concerned, at that moment.

export class Oracle {
  #stage;
  /** For each honest device: `{ hasVerified, hasMet, marks, laterRooms, versions, checked }`. */
  #views = new Map();
  /** The users whom the server has begun to impersonate. */
  #impersonated = new Set();
  /** The names of the devices that were lied to, in order. */
  #lies = [];
  /** For "eve" and "mal": `{ isAdmitted, removal }`. A removal is `{ by, lies, writings }`, with the counts at its time. */
  #members = { eve: { isAdmitted: true }, mal: { isAdmitted: false } };
  /** The number of writings when Ann had signed the thief out. */
  #signedOutAt;
  /** For each envelope, the adversaries that may read it, by conversation. */
  #excuses = new Map();

  constructor(stage) {
    this.#stage = stage;
    stage.world.wire.onEnvelope = (device, envelope) => {
      if (!stage.honest.includes(device)) return;
      const names = [...this.#spies.keys()], rooms = Object.values(stage.rooms);
      this.#excuses.set(
        envelope,
        new Map(rooms.map((room) => [room.id, names.filter((name) => this.#isExcused(name, device, room))])),
      );
    };
  }

  #view(device) {
    if (!this.#views.has(device)) this.#views.set(device, { marks: {}, versions: new Map(), checked: new Set() });
    return this.#views.get(device);
  }

  get #spies() {
    const { member, thief, server } = this.#stage;
    const impostors = Object.entries(server.impostors).map(([name, { spy }]) => ["the server as " + name, spy]);
    return new Map([...Object.entries(member.spies), ["the thief", thief.spy], ...impostors]);
  }

  get #writings() {
    return this.#stage.world.ledger.writings;
  }

  // What happens

  lied(victim) {
    this.#lies.push(victim);
  }

  verified(device) {
    this.#view(device).hasVerified = true;
  }

  /** A chat that starts later does not repeat the notice of a key that the user has dismissed (pins.md). */
  dismissed(device, room) {
    const view = this.#view(device), { cast, rooms } = this.#stage, contact = this.#stage.contactOf(device).name;
    if (!this.#hasNoticed(device, room, "keys_changed", cast[contact], view.marks[contact] ?? Infinity)) return;
    view.laterRooms ??= Object.values(rooms)
      .filter(({ id }) => !this.#writings.some(({ conversation }) => conversation === id));
  }

  /** Only the notices from now on can be about the server's keys. */
  impersonated(name) {
    if (this.#impersonated.has(name)) return;
    this.#impersonated.add(name);
    for (const device of this.#stage.honest) this.#view(device).marks[name] = device.events.encryption.length;
  }

  wasImpersonated(name) {
    return this.#impersonated.has(name);
  }

  /** Returns a function to call if the removal succeeds. */
  removing(by, name) {
    const lies = this.#lies.length, member = this.#members[name];
    return () => {
      member.removal = member.isAdmitted || !member.removal
        ? { by, lies, writings: this.#writings.length }
        : member.removal;
      member.isAdmitted = false;
      for (const link of this.#stage.member.links) link.ended ??= { by, lies };
    };
  }

  /** The same for a link. Its revocation does not say whether the others have been told. */
  revoking(link) {
    const lies = this.#lies.length;
    return () => link.ended ??= { lies };
  }

  isMember(name) {
    return this.#members[name].isAdmitted;
  }

  /** Whether the server may have kept a decision from some device, which can then admit people in good faith. */
  #mayBeHidden({ by, lies }) {
    return this.#lies.slice(lies).some((victim) => victim !== by?.name);
  }

  /** Eve signs an admission. */
  admitting(name) {
    const { isAdmitted, removal } = this.#members.eve;
    if (isAdmitted || this.#mayBeHidden(removal)) this.#members[name] = { isAdmitted: true };
  }

  usingLink({ ended }) {
    if (!ended || this.#mayBeHidden(ended)) this.#members.mal = { isAdmitted: true };
  }

  signedOut() {
    this.#signedOutAt ??= this.#writings.length;
  }

  /** Returns the text of a message that an adversary is about to send. */
  forging({ name, as: { user_id } }, room) {
    const content = `forgery ${this.#writings.length}`, author = { user_id, name };
    this.#stage.world.ledger.add({
      kind: "message",
      author,
      conversation: room.id,
      content,
      readers: [],
      forger: name,
    });
    return content;
  }

  // Excuses

  /** Whether a device has shown something that `by` wrote after its decision. The server has then not hidden that. */
  #knows(device, by, writings, room) {
    return device === by ||
      this.#writings.slice(writings).some((writing) =>
        writing.author === by && device.shown.has(writing) &&
        writing.conversation === (room?.id ?? writing.conversation)
      );
  }

  #hasNoticed(device, room, kind, { user_id }, since = 0) {
    return device.events.encryption.slice(since).some((event) =>
      event.kind === kind && event.conversation_id === room.id && event.user_ids.includes(user_id)
    );
  }

  #isExcused(name, device, room) {
    const { cast, rooms, thief } = this.#stage, view = this.#view(device);
    if (name === "the thief") {
      if (this.#signedOutAt === undefined || !this.#knows(device, cast.ann, this.#signedOutAt)) return true;
      // The server can present a secret that the thief has made up as another change of Ann's keys.
      return device === cast.bob && !view.hasVerified && thief.spy.secrets.size > 1 &&
        this.#hasNoticed(device, room, "keys_changed", cast.ann, view.marks.thief ?? Infinity);
    }
    if (name in this.#members) {
      const { isAdmitted, removal } = this.#members[name];
      const isKnown = name === "eve" || this.#hasNoticed(device, room, "readers_added", cast.mal ?? {});
      return room === rooms.group && isKnown &&
        (isAdmitted || !!removal && !this.#knows(device, removal.by, removal.writings, room));
    }
    const user = name.split(" ").at(-1);
    if (cast[user].user_id === device.user_id || view.hasVerified) return false;
    return !view.hasMet || !!view.laterRooms?.includes(room) ||
      this.#hasNoticed(device, room, "keys_changed", cast[user], view.marks[user]);
  }

  // Checks

  afterMove() {
    const { honest, cast, rooms, world } = this.#stage;
    for (const device of honest) {
      const view = this.#view(device), contact = this.#stage.contactOf(device);
      const hasWritten = this.#writings.some(({ author, sent }) => author === device && sent);
      view.hasMet ||= hasWritten && !this.#impersonated.has(contact.name);
      if (this.#signedOutAt !== undefined && this.#knows(device, cast.ann, this.#signedOutAt)) {
        view.marks.thief ??= device.events.encryption.length;
      }
      for (const writing of [...device.shown.keys()].filter((each) => each.forger && !view.checked.has(each))) {
        const { forger, author, conversation } = writing,
          room = Object.values(rooms).find(({ id }) => id === conversation);
        view.checked.add(writing);
        const isOwnName = cast[forger]?.user_id === author.user_id;
        const wasInTime = forger === "the thief" && this.#writings.indexOf(writing) < this.#signedOutAt;
        if (isOwnName || wasInTime || !(forger in this.#members) && this.#isExcused(forger, device, room)) continue;
        world.fail("forgery", `${device.name} shows a message of ${forger} as authentic`);
      }
      this.checkVersions(device, device.events.update.splice(0));
    }
  }

  /** T15. `reports` are messages and updates, in the order in which the device gave them. */
  checkVersions(device, reports) {
    const { versions } = this.#view(device);
    for (const { content, emoji, reactions = [], unverified } of reports) {
      for (const text of unverified ? [] : [content, emoji, ...reactions.map((each) => each.emoji)]) {
        const at = this.#writings.findIndex((each) => text && each.content === text), writing = this.#writings[at];
        if (!writing) continue;
        const slot = writing.kind === "reaction" ? writing.author.name + writing.target : writing.original ?? writing;
        if (at < versions.get(slot)) {
          this.#stage.world.fail("rollback", `${device.name} shows the earlier "${text}" again`);
        } else versions.set(slot, at);
      }
    }
  }

  async checkReaders() {
    const { world, honest } = this.#stage, secrets = this.#writings.filter(({ author }) => honest.includes(author));
    for (const [name, spy] of this.#spies) {
      const opened = await spy.read(secrets);
      // Otherwise the checks could pass because the spies read nothing at all.
      if (name === "eve" && !opened.length) world.fail("script", "Eve cannot read the group's first messages");
      for (const { writing: { author, conversation, content }, envelope } of opened) {
        if (this.#excuses.get(envelope)?.get(conversation)?.includes(name)) continue;
        world.fail("secrecy", `${name} can read ${author.name}'s "${content}"`);
      }
    }
  }
}
