// A server that accepts one device's commits on a branch, which it shows to nobody else.

import { Forger } from "./forgery.js";
import { COMMIT, isView } from "./shortcuts.js";

/** From now on, the device sees only its own commits. `request` answers first. */
export async function isolate(world, device, room, request = () => {}) {
  await device.chat.encryption.conversation(room.id);
  let { generation, epoch, position, last_seq: after_seq } = await new Forger(world, room, device).view();
  const start = position, own = [];
  device.line.liar = {
    route: (frame, deliver) => frame.conversation_id === room.id || deliver(frame),
    request(asked) {
      if (asked.site !== COMMIT) return request(asked);
      const { commit: message, proofs, ...body } = JSON.parse(asked.body), timestamp = Date.now();
      own.push({
        position: ++position,
        kind: "commit",
        generation,
        epoch: body.epoch,
        after_seq,
        timestamp,
        message,
        proofs,
      });
      epoch = body.epoch + 1;
      return Response.json({ position });
    },
    alter(site, view, asked) {
      if (site.endsWith("/proofs")) view.entries = view.entries.filter((entry) => entry.position <= start);
      if (!isView(site)) return;
      const after = Number(/after=(\d+)/.exec(asked)?.[1] ?? position);
      Object.assign(view, { generation, epoch, position, entries: own.filter((entry) => entry.position > after) });
    },
  };
}

export const pretend = (group) => ({ method }) =>
  method === "DELETE" && Response.json({ group_id: group.id, conversation_id: group.id, name: "Group", seq: 9 });
