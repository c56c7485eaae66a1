// What several scenarios use.

export const DIRECTORY = "POST /v1/encryption/devices", COMMIT = "POST /v1/conversations/{id}/encryption/commits";

export const utf8 = (text) => new TextEncoder().encode(text);
export const isView = (site) => site.endsWith("/encryption");
export const refusal = (code, status) => Response.json({ error: { code, message: "no" } }, { status });
export const stale = () => refusal("stale_epoch", 409);

export const secretOf = (device) => device.vault().get("identity").secret;
export const stateOf = (device, { id }) => device.vault().get("admissions " + id);
export const derive = ({ tools }, secret, purpose, { user_id }) =>
  tools.mls.expandWithLabel(secret, "martlet " + purpose, utf8(user_id));
export const listingOf = async (asker, { user_id }) =>
  (await asker.line.call("POST", "/v1/encryption/devices", { user_ids: [user_id] })).users[0];

/** A further device, which its owner has acknowledged. */
export async function linked(world, owner, name) {
  const device = world.device(name);
  await device.link(owner);
  await world.settle();
  await owner.chat.encryption.acknowledgeDevices();
  return device;
}
