// Checks property 2. The eavesdropper has every key that a device ever stored, and all ciphertext that any client sent,
// even if the node refused it. It uses MLS directly, so none of the SDK's checks hold it back.

const ACCEPT_ALL = { accept: () => true };

export class Eavesdropper {
  #tools;
  #device;
  #vaults = [];

  constructor(tools, device) {
    this.#tools = tools;
    this.#device = device;
  }

  /** Copies the device's keys before the SDK erases them. */
  copyKeys() {
    this.#vaults.push(this.#device.vault());
  }

  #records(prefix) {
    return this.#vaults.flatMap((vault) =>
      [...vault].filter(([name]) => name.startsWith(prefix))
        .map(([name, value]) => ({ id: name.slice(prefix.length), value, vault }))
    );
  }

  /** The group states that the device stored, and those that any welcome gives it. */
  async #groups({ commits }) {
    const { mls, decode, INVITES_EXTENSION } = this.#tools, groups = [];
    for (const { id, value: { epochState }, vault } of this.#records("epoch ")) {
      if (epochState) groups.push(mls.loadGroup(epochState, vault.get("conversation " + id).messageState));
    }
    const [identity] = this.#records("identity"), packages = this.#records("package ").map(({ value }) => value);
    if (!identity) return groups;
    const signatureKeys = await mls.signatureKeyPair(identity.value.seed);
    const device = { identity: signatureKeys.publicKey, signatureKeys, supportedExtensions: [INVITES_EXTENSION] };
    for (const { welcome } of commits.filter(({ welcome }) => welcome)) {
      const joined = await mls.joinGroup(device, decode(welcome), packages, ACCEPT_ALL).catch(() => {});
      if (joined) groups.push(joined.group);
    }
    return groups;
  }

  /** The body keys that the device stored or can derive, by the body's hash. */
  async #bodyKeys(wire) {
    const { mls, decode, encode } = this.#tools;
    const keys = new Map(this.#vaults.flatMap((vault) => [...this.#device.bodyKeys(vault)]));
    const epochOf = ({ groupId, epoch }) => `${encode(groupId)} ${epoch}`;
    const messages = [...wire.envelopes.map(({ message }) => message), ...wire.commits.map(({ commit }) => commit)];
    const byEpoch = Map.groupBy([...new Set(messages)].map(decode), (bytes) => epochOf(mls.describeMessage(bytes)));
    const groups = await this.#groups(wire), followed = new Set();
    for (const group of groups) {
      for (const message of byEpoch.get(epochOf(mls.describeGroup(group))) ?? []) {
        if (followed.has(message)) continue;
        const result = await mls.processMessage(group, message, ACCEPT_ALL).catch(() => {});
        if (result) followed.add(message);
        if (result?.type === "commit") groups.push(result.group);
        if (result?.type !== "application") continue;
        const { hash, key } = JSON.parse(new TextDecoder().decode(result.data));
        keys.set(hash, key);
      }
    }
    return keys;
  }

  /** The writings that the copied keys open. */
  async read(wire, writings) {
    const { bodyID, decode, openBody } = this.#tools;
    const keys = await this.#bodyKeys(wire), texts = new Set();
    const contexts = new Map(writings.map(({ conversation, author: { user_id } }) => [
      conversation + user_id,
      [conversation, user_id],
    ]));
    for (const body of wire.envelopes.map(({ body }) => decode(body))) {
      const key = keys.get(await bodyID(body));
      for (const context of key ? contexts.values() : []) {
        const { content, emoji } = await openBody(body, key, context) ?? {};
        texts.add(content ?? emoji);
      }
    }
    return writings.filter(({ content }) => texts.has(content));
  }
}
