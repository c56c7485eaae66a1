// Members of a large group who only publish keys: an account key, some devices and a standby.

import { createKeyPackage, decodeKeyPackage, signKeyPackage } from "../../../Sources/Web/mls/key-package.js";
import { NO_POSITION, signLeaf } from "../../../Sources/Web/mls/leaf.js";
import { encryptionKeyPair, signatureKeyPair } from "../../../Sources/Web/mls/mls.js";
import { encodeMessage } from "../../../Sources/Web/mls/wire.js";
import { encode } from "../../../Sources/Web/sdk/e2ee/base/encoding.js";
import { certify, INVITES_EXTENSION } from "../../../Sources/Web/sdk/e2ee/base/signatures.js";

/** The server knows a device once it has connected and caught up. */
const connectOnce = (url, token, device_id) =>
  new Promise((resolve, reject) => {
    const socket = new WebSocket(`${url.replace("http", "ws")}/v1/ws?access_token=${token}&device=${device_id}`);
    socket.onmessage = ({ data }) => JSON.parse(data).type === "sync_done" && resolve(socket.close());
    socket.onclose = ({ code }) => reject(new Error(`the socket of ${device_id} closed with ${code}`));
  });

async function withLeafKey(message, encryptionKey, { privateKey }) {
  const unsigned = decodeKeyPackage(message);
  const leaf = await signLeaf({ ...unsigned.leaf, encryptionKey }, privateKey, NO_POSITION);
  return encodeMessage({ type: "keyPackage", value: await signKeyPackage({ ...unsigned, leaf }, privateKey) });
}

async function keysOf(account, user_id, device_id, leafKey) {
  const signatureKeys = await signatureKeyPair(), identity = signatureKeys.publicKey;
  const device = { identity, signatureKeys, supportedExtensions: [INVITES_EXTENSION] };
  let { message } = await createKeyPackage(device, { lastResort: true });
  if (leafKey) message = await withLeafKey(message, leafKey, signatureKeys);
  const { signature_key, certificate } = await certify(account, user_id, device_id, encode(identity));
  return { signature_key, certificate, last_resort: encode(message), lasting: true };
}

/** With `conflicts`, the devices share a leaf key, so that a group can have only one of them. */
export async function publish(url, user_id, token, devices, conflicts) {
  const put = async (path, body) => {
    const headers = { authorization: "Bearer " + token, "content-type": "application/json" };
    const response = await fetch(`${url}/v1/users/me/${path}`, { method: "PUT", headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
  };
  const account = await signatureKeyPair(), leafKey = conflicts && (await encryptionKeyPair()).publicKey;
  await put("account-key", { account_key: encode(account.publicKey) });
  await put("standby", await keysOf(account, user_id, "martlet-standby"));
  for (let count = 0; count < devices; count++) {
    const device_id = encode(crypto.getRandomValues(new Uint8Array(16)));
    await connectOnce(url, token, device_id);
    await put(`devices/${device_id}/key-packages`, await keysOf(account, user_id, device_id, leafKey));
  }
}
