// Keeps the recovery code and the passkeys able to sign in and unlock, also after the account's secret is replaced.
//
// A passkey's PRF output yields an HPKE key pair. A device remembers the public half, its *lock*, only of passkeys that
// were made or used on it, and the server never sees it. So nobody can substitute a lock of their own, the server cannot
// plant a secret, and a stolen device cannot open what is sealed after its revocation.

import { concat, utf8 } from "../../mls/bytes.js";
import { encryptionKeyPair, random } from "../../mls/crypto.js";
import { decryptWithLabel, encryptWithLabel, expandWithLabel } from "../../mls/labeled.js";
import { flag, list, number, object, text } from "../schema.js";
import { decode, encode } from "./encoding.js";
import { failure, invalid } from "./errors.js";
import { expect } from "./responses.js";
import { CHALLENGE, lookupOf } from "./sign-in.js";
import { assertPasskey, createPasskey } from "./webauthn.js";

/** @import { Passkey } from "../martlet-types.d.ts" */
/** @import { Parts } from "./session.js" */
/** @import { Bytes } from "./types.d.ts" */

/** @typedef {{ passkey_id: string, publicKey: Bytes, context: Bytes }} Lock */

const LABEL = "martlet passkey";
const KEY_BYTES = 32;
const PATH = "/v1/users/me/passkeys";
const PASSKEYS = object({
  passkeys: list(object(
    { passkey_id: text, name: text, origin: text, created_at: number, unlocks: flag },
    { used_at: number, sealed_secret: text },
  )),
});

/** @param {string} passkey_id */
const pathOf = (passkey_id) => `${PATH}/${encode(decode(passkey_id))}`;

export class Recovery {
  #parts;
  #restore;
  /** A backend's user signs in through its own application. */
  #hasAccount = true;

  /** @param {Parts} parts @param {(secret: Bytes) => Promise<void>} restore Unlocks this device. */
  constructor(parts, restore) {
    this.#parts = parts;
    this.#restore = restore;
  }

  /** Takes the secret from the recovery code or passkey that has signed this device in. */
  async arrive() {
    const { host, identity } = this.#parts, { secret, passkey_id, output } = host.signedInWith ?? {};
    const found = passkey_id && output ? await this.#learn(passkey_id, output) : secret;
    if (found && !identity.proof) {
      await identity.restore(found).catch((error) => error.code === "wrong_recovery_code" || Promise.reject(error));
    }
    host.signedInWith = undefined;
  }

  /** Registers the present secret's code, and seals the secret for passkeys that lack it. The next connection retries. */
  async refresh() {
    const { host, identity } = this.#parts;
    if (!identity.proof || !this.#hasAccount) return;
    try {
      const { secret, proof: { account_key } } = identity.unlocked();
      await host.request("PUT", "/v1/users/me/recovery-lookup", { lookup: await lookupOf(secret), account_key });
      await this.#seal();
    } catch (error) {
      if (/** @type {{ code?: string }} */ (error).code === "forbidden") this.#hasAccount = false;
    }
  }

  /** @returns {Promise<Passkey[]>} */
  async list() {
    return (await expect(PASSKEYS, this.#parts.host.request("GET", PATH))).passkeys;
  }

  /** @param {{ name?: string, user_name?: string }} options */
  async add({ name, user_name } = {}) {
    const { host } = this.#parts, { user_id } = host;
    const [{ challenge }, known] = await Promise.all([
      expect(CHALLENGE, host.request("POST", "/v1/sessions/challenge")),
      this.list(),
    ]);
    const account = { user_id, user_name: user_name || user_id, excluded: known.map((each) => each.passkey_id) };
    const { passkey_id, body, hasPRF, ...created } = await createPasskey(challenge, account);
    await host.request("POST", PATH, { ...body, name });
    // Some authenticators compute the PRF only in an assertion. If the user cancels that, the passkey still signs in.
    const output = created.output ?? (hasPRF ? (await this.#ask([passkey_id]).catch(() => {}))?.output : undefined);
    if (output) {
      await this.#learn(passkey_id, output);
      await this.#seal();
    }
    const added = (await this.list()).find((each) => each.passkey_id === passkey_id);
    if (!added) throw failure("gone", "another device has just removed this passkey");
    return added;
  }

  /** Forgets the lock first, so that no later secret is sealed for it whatever the server does. @param {string} passkey_id */
  async remove(passkey_id) {
    await this.#changeLocks((locks) => locks.filter((lock) => lock.passkey_id !== passkey_id));
    await this.#parts.host.request("DELETE", pathOf(passkey_id));
  }

  /** Unlocks this device with a passkey. An unlocked device instead gives the passkey its secret. @param {string} [only] */
  async use(only) {
    const ids = only ? [only] : (await this.list()).map((each) => each.passkey_id);
    if (!ids.length) throw failure("not_found", "the account has no passkey");
    const { passkey_id, output } = await this.#ask(ids);
    if (!output) throw failure("passkey_cannot_unlock", "this passkey or browser lacks the PRF extension");
    const secret = await this.#learn(passkey_id, output);
    if (this.#parts.identity.proof) return this.#seal(passkey_id);
    const outdated = failure("passkey_outdated", "this passkey lacks the present secret; unlock another way");
    if (!secret) throw outdated;
    await this.#restore(secret).catch((error) => {
      throw error.code === "wrong_recovery_code" ? outdated : error;
    });
  }

  /** Only the PRF's output is used, so the server need not check the assertion. @param {string[]} ids */
  #ask(ids) {
    return assertPasskey(encode(random(KEY_BYTES)), ids);
  }

  /** Remembers the passkey's lock, and returns the secret that was sealed for it, if any. @param {string} passkey_id @param {Bytes} output */
  async #learn(passkey_id, output) {
    const user = utf8(this.#parts.host.user_id);
    const keys = await encryptionKeyPair(await expandWithLabel(output, LABEL + " key", user));
    const context = await expandWithLabel(output, LABEL + " context", user);
    const lock = { passkey_id, publicKey: keys.publicKey, context };
    await this.#changeLocks((locks) => [...locks.filter((each) => each.passkey_id !== passkey_id), lock]);
    const bytes = decode((await this.list()).find((each) => each.passkey_id === passkey_id)?.sealed_secret ?? "");
    const sealed = { kemOutput: bytes.slice(0, KEY_BYTES), ciphertext: bytes.slice(KEY_BYTES) };
    return await decryptWithLabel(keys, LABEL, context, sealed).catch(invalid);
  }

  /** Also forgets the locks of passkeys that were removed elsewhere. @param {string} [forced] Sealed even if it seems to have the secret. */
  #seal(forced) {
    const { host, identity } = this.#parts;
    return this.#changeLocks(async (locks) => {
      if (!locks.length || !identity.proof) return locks;
      const { secret, proof: { account_key } } = identity.unlocked(), passkeys = await this.list(), kept = [];
      for (const lock of locks) {
        const passkey = passkeys.find((each) => each.passkey_id === lock.passkey_id);
        if (passkey) kept.push(lock);
        if (!passkey || passkey.unlocks && lock.passkey_id !== forced) continue;
        const { kemOutput, ciphertext } = await encryptWithLabel(lock.publicKey, LABEL, lock.context, secret);
        const sealed_secret = encode(concat(kemOutput, ciphertext));
        await host.request("PUT", pathOf(lock.passkey_id) + "/secret", { account_key, sealed_secret });
      }
      return kept.length < locks.length ? kept : locks;
    });
  }

  /** @param {(locks: Lock[]) => Lock[] | Promise<Lock[]>} change */
  #changeLocks(change) {
    const { vault } = this.#parts;
    return vault.lock("passkeys", async () => {
      const before = (await vault.get(["passkeys"]))[0] ?? [], after = await change(before);
      if (after !== before) await vault.write([["passkeys", after]], true);
    });
  }
}
