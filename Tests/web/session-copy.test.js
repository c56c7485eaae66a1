// A copy of a group's session is read without the lock, while another tab may save.

import assert from "node:assert/strict";
import { Session } from "../../Sources/Web/sdk/e2ee/groups/session.js";

Deno.test("a copy has all parts of one save", async () => {
  let saves = 0;
  const vault = {
    get(names) {
      saves += 1;
      const records = {
        "conversation c": { tag: "tag" + saves, head: { epoch: saves, admitting: [], distrusted: [], invites: [] } },
        "epoch c": { inUse: { saves } },
      };
      return Promise.resolve(names.map((name) => records[name]));
    },
  };
  const session = new Session({ host: { user_id: "ann" }, vault, identity: { adopt() {} } }, "c");
  assert.equal((await session.copy()).head.epoch, 2);
});
