// What a dishonest member, or a server with an invented device, can put into a conversation's encryption log.

const ACCEPT_ALL = { accept: () => true };

export class Forger {
  #tools;
  #room;
  #device;
  /** Chooses among the devices of the users whom `startGeneration` adds. */
  isWanted = () => true;

  /** Requests use the session of `device`. If that is not the forger, it stands for the server writing to its tables. */
  constructor({ tools }, room, device) {
    this.#tools = tools;
    this.#room = room;
    this.#device = device;
  }

  #call(method, path, body) {
    return this.#device.line.call(method, path, body);
  }

  /** The server's description of the conversation's encryption. */
  view() {
    return this.#call("GET", `/v1/conversations/${this.#room.id}/encryption`);
  }

  /** The newest message as the server stores it, and the hash of its body. */
  async newest() {
    const { bodyID, decode } = this.#tools;
    const { messages } = await this.#call("GET", `/v1/conversations/${this.#room.id}/messages`);
    const message = messages.find(({ message_type }) => message_type === "encrypted");
    const body = decode(JSON.parse(message.content).body);
    return { message, body, hash: await bodyID(body) };
  }

  /** The user's archive record with this ID. */
  async record(id) {
    return (await this.#call("POST", "/v1/users/me/archive/lookup", { ids: [id] })).records[0];
  }

  /** The archive record that has a body's key, optionally from one sender, after the device has uploaded all its keys. */
  async archived(hash, sender, formerSecret) {
    const { mls, blockID, openBlock, openRecord } = this.#tools, device = this.#device;
    await device.chat.encryption.recoveryCode();
    const secret = formerSecret ?? device.vault().get("identity").secret;
    const archiveKey = await mls.expandWithLabel(secret, "martlet archive", new TextEncoder().encode(device.user_id));
    const blocks = await Promise.all(Array.from({ length: 20 }, (_, at) => blockID(archiveKey, this.#room.id, at)));
    const { records } = await this.#call("POST", "/v1/users/me/archive/lookup", { ids: [hash, ...blocks] });
    for (const record of records) {
      const keys = record.id === hash
        ? [{ id: hash, ...await openRecord([archiveKey], hash, record.data) }]
        : await openBlock(archiveKey, record, blocks.indexOf(record.id));
      if (keys.some((key) => key.id === hash && (!sender || key.sender === sender.user_id))) return record;
    }
  }

  /** The device's real MLS state. */
  ownGroup() {
    const vault = this.#device.vault(), { id } = this.#room;
    return this.#tools.mls.loadGroup(vault.get("epoch " + id).epochState, vault.get("conversation " + id).messageState);
  }

  /** A new device under any user's name, certified by an invented account key. */
  async invent(user_id) {
    const { mls, certify, encode, INVITES_EXTENSION } = this.#tools, signatureKeys = await mls.signatureKeyPair();
    return {
      device: { identity: signatureKeys.publicKey, signatureKeys, supportedExtensions: [INVITES_EXTENSION] },
      proof: await certify(await mls.signatureKeyPair(), user_id, "invented", encode(signatureKeys.publicKey)),
    };
  }

  /** The forger's real device, in the form of `invent`. */
  async self() {
    const { mls, INVITES_EXTENSION } = this.#tools, { seed, proof } = this.#device.vault().get("identity");
    const signatureKeys = await mls.signatureKeyPair(seed);
    return {
      device: { identity: signatureKeys.publicKey, signatureKeys, supportedExtensions: [INVITES_EXTENSION] },
      proof,
    };
  }

  /** Posts a commit, and resolves to its position. `proofs` is an object, or any text. */
  async commit({ message, welcome, groupInfo, next }, proofs, generation) {
    const { mls, encode } = this.#tools;
    const { position } = await this.#call("POST", `/v1/conversations/${this.#room.id}/encryption/commits`, {
      generation: generation ?? (await this.view()).generation,
      epoch: mls.describeGroup(next).epoch - 1,
      commit: encode(message),
      welcome: welcome ? encode(welcome) : undefined,
      group_info: encode(groupInfo),
      proofs: typeof proofs === "string" ? proofs : JSON.stringify(proofs),
    });
    return position;
  }

  /** Posts a valid commit that only renews the forger's keys. */
  async renew(proofs) {
    return this.commit(await this.#tools.mls.createCommit(this.ownGroup(), ACCEPT_ALL), proofs);
  }

  /** Decisions for the next commit, signed by a result of `invent` or `self`. */
  async sign({ device, proof }, decisions) {
    const { generation, epoch } = await this.view(), place = { id: this.#room.id, generation };
    return this.#tools.signDecisions(device.signatureKeys, proof, place, epoch + 1, decisions);
  }

  /** Posts a valid commit that throws all other devices out, with signed decisions. */
  async evict(decisions) {
    const { mls } = this.#tools, group = this.ownGroup();
    const { proof, authenticatedData } = await this.sign(await this.self(), decisions);
    const remove = mls.roster(group).map(({ leafIndex }) => leafIndex).filter((i) => i !== group.epochState.leafIndex);
    const result = await mls.createCommit(group, { ...ACCEPT_ALL, remove, authenticatedData });
    await this.commit(result, { decisions: proof });
  }

  /** Tells the device that it has missed a commit with these decisions, until it makes a commit itself. */
  async pretendGap(signer, decisions, alsoAlter = () => {}) {
    const { position, generation, epoch, last_seq: after_seq } = await this.view(), { line, chat } = this.#device;
    const proofs = JSON.stringify({ decisions: (await this.sign(signer, decisions)).proof });
    const entry = {
      position: position + 1,
      kind: "commit",
      generation,
      epoch,
      after_seq,
      timestamp: Date.now(),
      proofs,
    };
    line.liar = {
      request: ({ site }) => void (site.endsWith("/commits") && (line.liar = {})),
      alter(site, statement) {
        if (site.endsWith("/proofs")) statement.entries.push(entry);
        if (site.endsWith("/encryption")) statement.epoch += 1;
        alsoAlter(site, statement);
      },
    };
    await chat.encryption.conversation(this.#room.id);
    line.liar = {};
  }

  /** Posts bytes that are not an MLS message. */
  async commitGarbage() {
    const { generation, epoch } = await this.view();
    await this.#call("POST", `/v1/conversations/${this.#room.id}/encryption/commits`, {
      generation,
      epoch,
      commit: "AAECAw",
    });
  }

  /** Posts a valid commit with a ReInit proposal, which `createCommit` refuses to make. */
  async reinitialize() {
    const { mls, applyProposals, beginEpoch, deriveEpoch, protect, provisionalContext, signContent } = this.#tools;
    const group = this.ownGroup(), state = group.epochState, sender = { type: "member", leafIndex: state.leafIndex };
    const proposal = { type: "reinit", groupId: new Uint8Array(8), version: 1, cipherSuite: 1, extensions: [] };
    const commit = { proposals: [{ type: "value", proposal }], path: null };
    const signed = await signContent(state, sender, { type: "commit", commit }, {});
    const provisional = await provisionalContext(applyProposals(state, [{ proposal, sender }], sender));
    const inputs = { initSecret: state.secrets.init, commitSecret: new Uint8Array(32), pskSecret: new Uint8Array(32) };
    const { context, secrets } = await deriveEpoch(provisional, state.confirmationTag, signed, inputs);
    const next = await beginEpoch({ ...state, context }, secrets);
    signed.auth = { ...signed.auth, confirmationTag: next.epochState.confirmationTag };
    const { message } = await protect(group, signed, {});
    await this.commit({ message, next, groupInfo: await mls.createGroupInfo(next) }, {});
  }

  /** Joins by an external commit, and resolves to the joiner's state. */
  async join({ device, proof }) {
    const { mls, decode } = this.#tools;
    const info = await this.#call("GET", `/v1/conversations/${this.#room.id}/encryption/group-info`);
    const result = await mls.joinExternally(device, decode(info.message), ACCEPT_ALL);
    await this.commit(result, { devices: [proof], external: true });
    return result.next;
  }

  /** Starts the next generation, and adds each list of users with a commit of its own. Resolves to its first position. */
  async startGeneration({ device, proof }, ...lists) {
    const { mls } = this.#tools, generation = (await this.view()).generation + 1, positions = [];
    let group = await mls.createGroup(device, { groupId: new TextEncoder().encode(`${this.#room.id}/${generation}`) });
    for (const users of lists) {
      const { add, proofs } = await this.#claim(users);
      const result = await mls.createCommit(group, { ...ACCEPT_ALL, add });
      positions.push(
        await this.commit(result, { devices: positions.length ? proofs : [proof, ...proofs] }, generation),
      );
      group = result.next;
    }
    return { group, position: positions[0] };
  }

  /** The proofs and key packages of the users' real devices. */
  async #claim(members) {
    const { users } = await this.#call("POST", "/v1/encryption/devices", {
      user_ids: members.map(({ user_id }) => user_id),
    });
    const proofs = users.flatMap(({ user_id, account_key, devices }) =>
      devices.filter(this.isWanted).map(({ device_id, signature_key, certificate }) => ({
        user_id,
        device_id,
        signature_key,
        account_key,
        certificate,
      }))
    );
    const devices = proofs.map(({ user_id, device_id }) => ({ user_id, device_id }));
    const { key_packages } = await this.#call("POST", "/v1/encryption/key-packages", { devices });
    return { proofs, add: key_packages.map(({ key_package }) => this.#tools.decode(key_package)) };
  }

  /** The text of an envelope for the current epoch. */
  async envelope(message, body) {
    const { encode } = this.#tools, { generation, epoch, member_epoch } = await this.view();
    return JSON.stringify({ generation, epoch, member_epoch, message: encode(message), body: encode(body) });
  }

  /** An envelope with a payload that is encrypted in the name of the forger's session. */
  async seal(group, payload) {
    const { mls, jsonBytes, sealBody } = this.#tools;
    const { key, id, body } = await sealBody(payload, [this.#room.id, this.#device.user_id]);
    return this.envelope((await mls.encrypt(group, jsonBytes({ key, hash: id }))).message, body);
  }

  /** Sends an envelope as a message. */
  post(content, client_message_id = crypto.randomUUID()) {
    const place = this.#room.place(this.#device);
    const recipient = { recipient_id: place.user_id ?? place, recipient_type: place.user_id ? "user" : "group" };
    return this.#call("POST", "/v1/messages", { ...recipient, client_message_id, message_type: "encrypted", content });
  }

  async say(group, content) {
    const payload = textPayload(content);
    return this.post(await this.seal(group, payload), payload.client_message_id);
  }

  /** Whether a state that the forger made can follow the commits on the wire, and open the last message there. */
  async canReadLast(group, wire) {
    const { mls, decode } = this.#tools;
    const take = (text) => mls.processMessage(group, decode(text), ACCEPT_ALL).catch(() => {});
    for (const { commit } of wire.commits) {
      const result = await take(commit);
      if (result?.type === "commit") group = result.group;
    }
    return (await take(wire.envelopes.at(-1).message))?.type === "application";
  }
}

export const textPayload = (content) => ({
  kind: "message",
  client_message_id: crypto.randomUUID(),
  timestamp: Date.now(),
  message_type: "text",
  content,
});

/** A copy of a message at another seq, with a new ID that encodes this seq as real IDs do. */
export function movedTo(seq, message) {
  const low = (BigInt(seq) << 14n).toString(16).padStart(12, "0");
  return { ...message, seq, message_id: `${crypto.randomUUID().slice(0, 8)}${message.message_id.slice(8, 24)}${low}` };
}
