// The imported histories of a life, which are stored and found by the page's own code.

import { isDeepStrictEqual } from "node:util";
import { importIn } from "../../Sources/Web/app/features/import/carriers.js";
import { carriersOf, decodeHistory, encodeHistory, historyID } from "../../Sources/Web/app/features/import/stored.js";

/** The one message that carries the import with this name in the model. */
export const carrierOf = (id, media = ["text", "history"]) =>
  carriersOf({ id, count: 1, caption: id, textSize: 1 }, media)[0];

/** Uploads an import's files before there is a group, as the page does. */
export async function uploadImport(client, id) {
  const files = [new Blob([id]), await encodeHistory([{ time: 1, name: "Grandma", text: "before " + id }])];
  const uploads = await Promise.all(files.map((file) => client.upload(file, { require_encryption: true })));
  return uploads.map(({ media_id }) => media_id);
}

/** Whoever can read the carrier must be able to read the history. */
export async function importProblem(life, device, history) {
  const { model } = life,
    isShown = (id) =>
      history.some(({ message_id, unreadable }) => message_id === life.sent[id]?.message_id && !unreadable);
  const expected = Object.values(model.messages).find(({ id, isImport }) => isImport && isShown(id));
  if (!expected) return undefined;
  const carriers = importIn(history);
  if (!carriers.length) return `does not find the import ${expected.id}`;
  let texts;
  // The file's node may have been killed.
  await life.until("import", async () => {
    const link = await life.devices[device].use((client) => client.link(historyID(carriers))).catch((error) => error);
    texts = link.file && (await decodeHistory(link.file)).map(({ text }) => text);
    return !texts && `${device} cannot open the import ${expected.id}: ${link.message ?? "it is not encrypted"}`;
  });
  return !isDeepStrictEqual(texts, ["before " + expected.id]) && `reads [${texts}] as the import ${expected.id}`;
}
