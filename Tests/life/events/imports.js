import { carrierOf, uploadImport } from "../imported.js";
import { write } from "../promises.js";
import { create } from "./groups.js";

/** A new group that shows its history, and starts with an import. */
export const importChat = {
  weight: 1.5,
  choices: (model) => create.choices(model).filter(([, , history]) => history === "all"),
  async perform(life, device, ...words) {
    const id = "m" + life.model.step, chat = "g" + life.model.step;
    const use = (work) => life.questions.act(device, chat, work);
    const { content, options } = carrierOf(id, await use((client) => uploadImport(client, id)));
    await create.perform(life, device, ...words);
    life.sent[id] = await use((client) => client.send(life.place(device, chat), content, options));
  },
  apply(model, device, ...words) {
    create.apply(model, device, ...words);
    write(model, model.chats["g" + model.step], model.devices[device]);
    const message = model.messages["m" + model.step], text = JSON.stringify(carrierOf(message.id).content);
    for (const each of [message, ...Object.values(message.copies)]) each.text = text;
    message.isImport = true;
  },
};
