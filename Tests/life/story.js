// A story is a list of steps, each `{ number, event, words }`. As text, it reads "1 send ann0 ann+bob; 2 lose bob0".

import { generator } from "../mls/support.js";
import { choicesOf, EVENTS } from "./events.js";
import { devices, hasKeys, isAtHand, newModel, noteSecrets, people } from "./model.js";
import { passTime } from "./promises.js";
import { noteKeysMet } from "./trust.js";

const STEPS = 50;
/** A restore holds up all lives on the cluster, so only one seed in this many has one. Every other is a recovery. */
const RESTORE_EVERY = 4;

export const format = (story) =>
  story.map(({ number, event, words }) => [number, event, ...words].join(" ")).join("; ");

export const parse = (text) =>
  text.split(";").map((step) => {
    const [number, event, ...words] = step.trim().split(/\s+/);
    if (!EVENTS[event] || !(number > 0)) throw new Error(`"${step}" is not a number followed by an event`);
    return { number: Number(number), event, words };
  });

export const isPossible = (model, { event, words }) =>
  choicesOf(event, model).some((choice) => choice.join(" ") === words.join(" "));

export function apply(model, { number, event, words }, isRefused = false) {
  model.step = number;
  if (!isRefused) EVENTS[event].apply(model, ...words);
  noteSecrets(model);
  noteKeysMet(model);
  passTime(model);
}

/** Leaves out the steps that cannot happen. */
export function possiblePart(story) {
  const model = newModel();
  return story.filter((step) => isPossible(model, step) && (apply(model, step), true));
}

/** The choices that name a Swift device or its owner come several times. */
function favouringSwift(model, choices) {
  const names = devices(model).filter(({ isSwift }) => isSwift).flatMap(({ id, owner }) => [id, owner]);
  const isFavoured = (words) => words.join().split(/[,+]/).some((word) => names.includes(word));
  return choices.flatMap((words) => Array(isFavoured(words) ? 4 : 1).fill(words));
}

export function invent(seed, hasSwift = false) {
  const { below, pick } = generator(seed), model = newModel(), story = [];
  const events = Object.entries(EVENTS).filter(([, { isSwift, isFixedOnly }]) =>
    !isFixedOnly && (hasSwift || !isSwift)
  );
  // Each seed favours other events, so that rare ones meet each other.
  const tickets = events.flatMap(([event, { weight }]) =>
    Array(Math.round(5 * weight * (event === "send" ? 1 : pick([0.4, 1, 1, 2.5])))).fill(event)
  );
  const backUp = seed % RESTORE_EVERY ? Infinity : 10 + below(15);
  const [save, load] = seed % (2 * RESTORE_EVERY) ? ["fallBehind", "loseMajority"] : ["backUp", "restore"];
  const first = hasSwift ? { firstSignInSwift: 1, recoverSwift: 1 } : {};
  const earliest = Object.entries({ ...first, create: 1, [save]: backUp, [load]: backUp + 2 + below(12) });
  while (story.length < STEPS) {
    const number = story.length + 1;
    const isDue = earliest.length > 0 && number >= earliest[0][1] && choicesOf(earliest[0][0], model).length > 0;
    const event = isDue ? earliest.shift()[0] : pick(tickets);
    const words = pick(favouringSwift(model, choicesOf(event, model)));
    if (!words) continue;
    story.push({ number, event, words });
    apply(model, story.at(-1));
  }
  return story;
}

/** The next step towards an end at which everyone is online with keys; undefined once that is so. */
export function closingStep(model) {
  const number = model.step + 1;
  const lacksDevice = ({ name }) => !devices(model).some((device) => device.owner === name && isAtHand(device));
  const steps = [
    ...["unsuspend", "freeDisk", "leaveProxy", "reconnect", "start", "signInAgain", "enterCode"].flatMap((event) =>
      EVENTS[event].choices(model).map((words) => ({ number, event, words }))
    ),
    ...people(model).filter(lacksDevice)
      .map((person) => ({ number, event: hasKeys(person) ? "recover" : "firstSignIn", words: [person.name] })),
  ];
  return steps[0];
}
