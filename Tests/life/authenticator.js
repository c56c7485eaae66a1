// A passkey in software, with the PRF extension. Like a password manager's, it is on all devices of its owner.

import { Buffer } from "node:buffer";
import { createHash, createHmac, generateKeyPairSync, randomBytes, sign } from "node:crypto";

const HOST = "chat.example.org";
const PRESENT_AND_VERIFIED = 0x05, HAS_CREDENTIAL = 0x40;

const sha256 = (data) => createHash("sha256").update(data).digest();
const bufferOf = (bytes) => Uint8Array.from(bytes).buffer;

/** For small integers, short strings and bytes, and maps given as lists of pairs. */
function cbor(value) {
  const head = (major, size) => Buffer.from(size < 24 ? [major << 5 | size] : [major << 5 | 24, size]);
  if (typeof value === "number") return value < 0 ? head(1, -1 - value) : head(0, value);
  if (Array.isArray(value)) return Buffer.concat([head(5, value.length), ...value.flat().map(cbor)]);
  return Buffer.concat([head(typeof value === "string" ? 3 : 2, value.length), Buffer.from(value)]);
}

const clientData = (type, challenge) =>
  Buffer.from(
    JSON.stringify({ type, challenge: Buffer.from(challenge).toString("base64url"), origin: "https://" + HOST }),
  );

/** A synchronized passkey has no signature counter. */
const authenticatorData = (flags) => Buffer.concat([sha256(HOST), Buffer.from([flags, 0, 0, 0, 0])]);

export class Authenticator {
  #id = randomBytes(20);
  #keys = generateKeyPairSync("ed25519");
  #prfKey = randomBytes(32);
  #userHandle;

  create({ challenge, user, extensions }) {
    this.#userHandle = bufferOf(user.id);
    const publicKey = Buffer.from(this.#keys.publicKey.export({ format: "jwk" }).x, "base64url");
    const data = Buffer.concat([
      authenticatorData(PRESENT_AND_VERIFIED | HAS_CREDENTIAL),
      Buffer.alloc(16),
      Buffer.from([0, this.#id.length]),
      this.#id,
      cbor([[1, 1], [3, -8], [-1, 6], [-2, publicKey]]),
    ]);
    return this.#credential(extensions, {
      clientDataJSON: bufferOf(clientData("webauthn.create", challenge)),
      attestationObject: bufferOf(cbor([["fmt", "none"], ["attStmt", []], ["authData", data]])),
    });
  }

  get({ challenge, allowCredentials, extensions }) {
    if (allowCredentials.length && !allowCredentials.some(({ id }) => this.#id.equals(id))) {
      throw new DOMException("this authenticator has none of these passkeys", "NotAllowedError");
    }
    const client = clientData("webauthn.get", challenge), data = authenticatorData(PRESENT_AND_VERIFIED);
    return this.#credential(extensions, {
      clientDataJSON: bufferOf(client),
      authenticatorData: bufferOf(data),
      signature: bufferOf(sign(null, Buffer.concat([data, sha256(client)]), this.#keys.privateKey)),
      userHandle: this.#userHandle,
    });
  }

  #credential({ prf }, response) {
    const first = bufferOf(createHmac("sha256", this.#prfKey).update(prf.eval.first).digest());
    const results = { prf: { enabled: true, results: { first } } };
    return { rawId: bufferOf(this.#id), response, getClientExtensionResults: () => results };
  }
}
