// The browser's passkey dialogs. A passkey with the PRF extension also yields 32 bytes that only it can compute.

import { concat, utf8 } from "../../../mls/bytes.js";
import { random } from "../../../mls/crypto.js";
import { decode, encode } from "../base/encoding.js";
import { failure } from "../base/errors.js";

/** @import { Bytes, Json } from "../types.d.ts" */

/** ES256, EdDSA and RS256. */
const ALGORITHMS = [-7, -8, -257];
/** Less than a challenge's lifetime. */
const TIMEOUT_MS = 240_000;
const HANDLE_BYTES_MAX = 64, SUFFIX_BYTES = 8, PRF_BYTES = 32;

/** Installations on one host share a relying party ID, and an equal handle would overwrite a passkey. @param {string} user_id */
const handleOf = (user_id) => concat(utf8(user_id + "\0"), random(SUFFIX_BYTES)).slice(0, HANDLE_BYTES_MAX);

const extensions = () => ({ prf: { eval: { first: utf8("martlet passkey") } } });

/** @param {string[]} ids */
const descriptors = (ids) => ids.map((id) => ({ type: "public-key", id: decode(id) }));

/** @param {ArrayBuffer} buffer */
const textOf = (buffer) => encode(new Uint8Array(buffer));

/**
 * Undefined unless the result is exactly 32 bytes, and not all zero. Password managers return buffers, arrays and strings.
 * @param {unknown} result
 * @returns {Bytes | undefined}
 */
export function prfOutputOf(result) {
  const isByte = (/** @type {unknown} */ each) => Number.isInteger(each) && Number(each) >= 0 && Number(each) < 256;
  const bytes = ArrayBuffer.isView(result)
    ? [...new Uint8Array(result.buffer, result.byteOffset, result.byteLength)]
    // A browser extension's buffer can be from another realm.
    : Object.prototype.toString.call(result) === "[object ArrayBuffer]"
    ? [...new Uint8Array(/** @type {ArrayBuffer} */ (result))]
    : result;
  const isValid = Array.isArray(bytes) && bytes.length === PRF_BYTES && [...bytes].every(isByte) && bytes.some(Boolean);
  return isValid ? Uint8Array.from(bytes) : undefined;
}

/** @param {"create" | "get"} kind @param {Json} options */
async function ask(kind, options) {
  const unsupported = "passkeys need a browser, and a page with HTTPS and a host name, or at localhost";
  if (!globalThis.PublicKeyCredential) throw failure("passkey_unsupported", unsupported);
  const publicKey = { ...options, timeout: TIMEOUT_MS, extensions: extensions() };
  /** @type {Json} */
  const credential = await navigator.credentials[kind]({ publicKey }).catch(({ name, message }) => {
    if (name === "InvalidStateError") throw failure("passkey_exists", "this authenticator has a passkey already");
    if (name === "NotAllowedError" || name === "AbortError") return null;
    throw failure("passkey_unsupported", `${unsupported} (${message})`);
  });
  if (!credential) throw failure("passkey_cancelled", "the dialog was cancelled, or found no passkey");
  const { enabled, results } = credential.getClientExtensionResults().prf ?? {};
  const output = prfOutputOf(results?.first);
  return { passkey_id: textOf(credential.rawId), response: credential.response, output, hasPRF: !!enabled };
}

/** @param {string} challenge @param {{ user_id: string, user_name: string, excluded: string[] }} account */
export async function createPasskey(challenge, { user_id, user_name, excluded }) {
  const { response, ...passkey } = await ask("create", {
    challenge: decode(challenge),
    rp: { name: globalThis.location?.hostname },
    user: { id: handleOf(user_id), name: user_name, displayName: user_name },
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: "public-key", alg })),
    excludeCredentials: descriptors(excluded),
    authenticatorSelection: { residentKey: "required", requireResidentKey: true, userVerification: "required" },
    attestation: "none",
  });
  const body = { client_data: textOf(response.clientDataJSON), attestation_object: textOf(response.attestationObject) };
  return { ...passkey, body };
}

/** `body` is for the server, and lacks the PRF's output. @param {string} challenge @param {string[]} ids If empty, any passkey of this site. */
export async function assertPasskey(challenge, ids = []) {
  const options = { challenge: decode(challenge), allowCredentials: descriptors(ids), userVerification: "required" };
  const { passkey_id, response, output } = await ask("get", options);
  const body = {
    user_id: new TextDecoder().decode(response.userHandle ?? undefined).split("\0")[0],
    passkey_id,
    client_data: textOf(response.clientDataJSON),
    authenticator_data: textOf(response.authenticatorData),
    signature: textOf(response.signature),
  };
  return { passkey_id, output, body };
}
