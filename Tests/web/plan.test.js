import assert from "node:assert/strict";
import { DEVICES_MAX, withinLimit } from "../../Sources/Web/sdk/e2ee/groups/plan.js";

const PHONE = { device_id: "phone" }, STANDBY = { device_id: "martlet-standby" };

Deno.test("a group without room for all standbys keeps those of users without a device", () => {
  const users = Array(DEVICES_MAX / 2).fill([PHONE, STANDBY]);
  assert.equal(withinLimit(users).length, DEVICES_MAX);
  assert.deepEqual(withinLimit([...users, [STANDBY]]), [...users.map(() => PHONE), STANDBY]);
});
