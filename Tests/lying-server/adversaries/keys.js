// The keys that an adversary makes from an account's secret, whether that is stolen or invented.

export async function accountKeysOf({ mls }, user_id, secret) {
  return mls.signatureKeyPair(await mls.expandWithLabel(secret, "martlet account", new TextEncoder().encode(user_id)));
}

/** A new device under the secret, with its `proof` and a `keyPackage`. The spy gets its keys. */
export async function deviceUnder(tools, spy, user_id, secret, device_id) {
  const { mls, certify, deviceOf, encode } = tools, device = deviceOf(await mls.signatureKeyPair());
  const proof = await certify(await accountKeysOf(tools, user_id, secret), user_id, device_id, encode(device.identity));
  const own = await mls.createKeyPackage(device, { lastResort: true, lifetimeSeconds: 365 * 86_400 });
  spy.addDevice(user_id, device, [own]);
  return { device, proof, keyPackage: encode(own.message) };
}
