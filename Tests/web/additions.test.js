import assert from "node:assert/strict";
import { createKeyPackage, signatureKeyPair } from "../../Sources/Web/mls/mls.js";
import { claimBatch, PACKAGE_BYTES_MAX, PROOF_BYTES_MAX } from "../../Sources/Web/sdk/e2ee/groups/additions.js";
import { encode } from "../../Sources/Web/sdk/e2ee/base/encoding.js";

/** Devices whose proofs and key packages have about these sizes, and a server that has the packages. */
async function directory(count, proofBytes, packageBytes) {
  const packages = new Map(), proofs = [];
  for (let number = 0; number < count; number++) {
    const signatureKeys = await signatureKeyPair(), identity = signatureKeys.publicKey, device_id = String(number);
    const leafExtensions = [{ type: 0xf001, data: new Uint8Array(packageBytes - 300) }];
    packages.set(device_id, encode((await createKeyPackage({ identity, signatureKeys, leafExtensions })).message));
    proofs.push({
      user_id: "ann",
      device_id,
      signature_key: encode(identity),
      certificate: "c".repeat(proofBytes - 100),
    });
  }
  const request = (_method, _path, { devices }) => {
    assert.ok(devices.length <= 200);
    return { key_packages: devices.map((each) => ({ ...each, key_package: packages.get(each.device_id) })) };
  };
  return { host: { request }, proofs, packages };
}

Deno.test("a commit adds as many devices as its proofs have room for", async () => {
  const { host, proofs } = await directory(260, 500, 300);
  const { add, later } = await claimBatch(host, proofs, [], new Set()), added = add.map(({ proof }) => proof);
  assert.ok(add.length > 200 && JSON.stringify(added).length <= PROOF_BYTES_MAX + add.length);
  assert.deepEqual([...added, ...later], proofs);
});

Deno.test("large key packages are left for a later commit, and a bad one is left out", async () => {
  const { host, proofs, packages } = await directory(100, 300, 4_000), unusable = new Set();
  packages.set("0", packages.get("1"));
  const { add, later } = await claimBatch(host, proofs, [], unusable);
  assert.ok(add.reduce((sum, { message }) => sum + message.length, 0) <= PACKAGE_BYTES_MAX);
  assert.deepEqual([...unusable], [proofs[0].signature_key]);
  assert.deepEqual([...add.map(({ proof }) => proof), ...later], proofs.slice(1));
});
