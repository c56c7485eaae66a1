// Reads whatever its keys open, among all ciphertext that any client sent, even if the node refused it. It follows groups,
// takes welcomes and shared keys, opens the archive and inherits secrets. It uses MLS directly, so none of the SDK's checks
// hold it back.

import { parseObject } from "./wire.js";

const ACCEPT_ALL = { accept: () => true };
const utf8 = (text) => new TextEncoder().encode(text), ignore = () => {};

export class Eavesdropper {
  /** The MLS states that it has reached. */
  groups = [];
  /** The accounts' secrets that it has: `{ user_id, secret }`, by their text. */
  secrets = new Map();
  #tools;
  #wire;
  /** `{ user_id, device, packages }`, by signature key. `packages` are by their reference. */
  #devices = new Map();
  #vaults = [];
  /** By the body's hash. */
  #bodyKeys = new Map();
  /** The ciphertext that each key has been tried on. */
  #tried = new Map();

  constructor({ tools, wire }) {
    this.#tools = tools;
    this.#wire = wire;
  }

  /** Copies a device's keys before the SDK erases them. */
  copyKeys(device) {
    const vault = device.vault();
    this.#vaults.push({ user_id: device.user_id, vault });
    for (const [id, key] of device.bodyKeys(vault)) this.#bodyKeys.set(id, key);
  }

  addDevice(user_id, device, packages) {
    const { encode } = this.#tools, key = encode(device.identity);
    if (!this.#devices.has(key)) this.#devices.set(key, { user_id, device, packages: new Map() });
    for (const each of packages) this.#devices.get(key).packages.set(encode(each.reference), each);
  }

  addSecret(user_id, secret) {
    const name = this.#tools.encode(secret);
    if (!this.secrets.has(name)) this.secrets.set(name, { user_id, secret });
  }

  /** The items that this key has not been tried on. */
  #untried(key, items) {
    const tried = this.#tried.get(key) ?? new Set(), fresh = items.filter((item) => !tried.has(item));
    this.#tried.set(key, new Set([...tried, ...fresh]));
    return fresh;
  }

  /** Uses every key on everything that was sent so far. */
  async catchUp() {
    for (const each of this.#vaults.splice(0)) await this.#takeVault(each);
    // A map's iterator also visits the secrets that are inherited meanwhile.
    for (const account of this.secrets.values()) await this.#useSecret(account);
    for (const holder of this.#devices.values()) await this.#usePackages(holder);
    await this.#follow();
  }

  async #takeVault({ user_id, vault }) {
    const { mls, deviceOf } = this.#tools, { seed, secret, nextSecret } = vault.get("identity") ?? {};
    const records = (prefix) => [...vault].filter(([name]) => name.startsWith(prefix));
    for (const [name, { epochState, pending }] of records("epoch ")) {
      const { messageState } = vault.get(name.replace("epoch", "conversation"));
      if (epochState) this.groups.push(mls.loadGroup(epochState, messageState));
      if (pending) this.groups.push(mls.loadGroup(pending.epochState, pending.messageState));
    }
    for (const each of [secret, nextSecret]) if (each) this.addSecret(user_id, each);
    if (seed) {
      this.addDevice(
        user_id,
        deviceOf(await mls.signatureKeyPair(seed)),
        records("package ").map(([, p]) => p),
      );
    }
  }

  async #useSecret(account) {
    const { mls, decode, inherit, openBlock, openRecord, standbyDevice } = this.#tools, { user_id, secret } = account;
    const key = await mls.expandWithLabel(secret, "martlet archive", utf8(user_id));
    const records = this.#wire.records.filter((record) => record.user_id === user_id);
    for (const { id, data } of this.#untried(account, records)) {
      const value = await openRecord([key], id, data),
        standby = !value && await openRecord([key], "standby " + id, data);
      if (value?.sender) this.#bodyKeys.set(id, value.key);
      for (const each of Array.isArray(value) ? await openBlock(key, { id, data }, 0) : []) {
        this.#bodyKeys.set(each.id, each.key);
      }
      if (!standby) continue;
      const [message, initPrivateKey, leafPrivateKey] = standby.map(decode);
      const own = { message, reference: decode(id), lastResort: true, initPrivateKey, leafPrivateKey };
      this.addDevice(user_id, await standbyDevice(key), [own]);
    }
    const host = { request: () => Promise.resolve({ records }) };
    for (const [signatureKey, { packages }] of this.#devices) {
      const vault = { get: ([name]) => [packages.get(name.replace("package ", ""))] };
      const next = await inherit({ host, vault }, secret, signatureKey);
      if (next) this.addSecret(user_id, next.secret);
    }
  }

  async #usePackages({ user_id, device, packages }) {
    const { mls, decode, decodeKeyPackage, jsonBytes, parse } = this.#tools, { commits, notes } = this.#wire;
    for (const [reference, own] of packages) {
      for (const { welcome } of this.#untried(own, commits).filter(({ welcome }) => welcome)) {
        const isNamed = mls.describeMessage(decode(welcome)).references.some((each) =>
          String(each) === String(own.reference)
        );
        const joined = isNamed && await mls.joinGroup(device, decode(welcome), [own], ACCEPT_ALL).catch(ignore);
        if (joined) this.groups.push(joined.group);
      }
      for (const { conversation_id, data } of this.#untried(own, notes)) {
        const { signer, kem, ciphertext, ...note } = parse(decode(data));
        if (note.reference !== reference) continue;
        const keys = { publicKey: decodeKeyPackage(own.message).initKey, privateKey: own.initPrivateKey };
        const context = jsonBytes([conversation_id, signer.user_id, signer.signature_key, user_id]);
        const sealed = { kemOutput: decode(kem), ciphertext: decode(ciphertext) };
        const share = await mls.decryptWithLabel(keys, "martlet share", context, sealed).then(parse, ignore);
        for (const { id, key } of share?.keys ?? []) this.#bodyKeys.set(id, key);
      }
    }
  }

  async #follow() {
    const { mls, decode, encode } = this.#tools, { envelopes, commits } = this.#wire;
    const epochOf = ({ groupId, epoch }) => `${encode(groupId)} ${epoch}`;
    const texts = new Set([...envelopes.map(({ message }) => message), ...commits.map(({ commit }) => commit)]);
    const byEpoch = Map.groupBy(texts, (text) => attempt(() => epochOf(mls.describeMessage(decode(text)))));
    const opened = this.#tried.get(this) ?? new Set();
    this.#tried.set(this, opened);
    for (const group of this.groups) {
      for (const text of this.#untried(group, byEpoch.get(epochOf(mls.describeGroup(group))) ?? [])) {
        const result = !opened.has(text) && await mls.processMessage(group, decode(text), ACCEPT_ALL).catch(ignore);
        if (result?.type === "commit") this.groups.push(result.group);
        if (result?.type === "commit" || result?.type === "application") opened.add(text);
        if (result?.type !== "application") continue;
        const { hash, key } = parseObject(new TextDecoder().decode(result.data)) ?? {};
        this.#bodyKeys.set(hash, key);
      }
    }
  }

  /** Those of these writings that its keys open, with the envelope that gave each away: `{ writing, envelope }`. */
  async read(writings) {
    const { bodyID, decode, openBody } = this.#tools, found = [];
    await this.catchUp();
    const contexts = new Map(writings.map(({ conversation, author: { user_id } }) => [
      conversation + user_id,
      [conversation, user_id],
    ]));
    for (const envelope of this.#wire.envelopes) {
      const body = decode(envelope.body), key = this.#bodyKeys.get(await bodyID(body));
      for (const context of key ? contexts.values() : []) {
        const { content, emoji } = await openBody(body, key, context);
        const writing = writings.find((each) => each.content === (content ?? emoji));
        if (writing) found.push({ writing, envelope });
      }
    }
    return found;
  }
}

function attempt(work) {
  try {
    return work();
  } catch {
    return undefined;
  }
}
