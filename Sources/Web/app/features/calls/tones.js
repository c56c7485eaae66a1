// The ringtone, and the tones for a second call and for waiting for an answer. They are computed, not downloaded.

import { startAudio } from "../../lib/audio.js";

/** @typedef {[start: number, length: number, hertz: number]} Note In seconds. */

/** @type {Record<string, { seconds: number, volume: number, notes: Note[] }>} */
const TONES = {
  ring: {
    seconds: 3,
    volume: 0.3,
    notes: [0, 0.8].flatMap((bar) =>
      [659, 831, 988, 831].map((hertz, at) => /** @type {Note} */ ([bar + at * 0.16, 0.15, hertz]))
    ),
  },
  waiting: { seconds: 5, volume: 0.08, notes: [[0, 0.2, 425], [0.4, 0.2, 425]] },
  ringback: { seconds: 4, volume: 0.08, notes: [[0, 1, 425]] },
};
/** A note that starts or stops at once clicks. */
const FADE_SECONDS = 0.02;

/** The sound loops by itself, because a hidden tab's timers are slow. @param {AudioContext} context @param {string} name */
function loop(context, name) {
  const { seconds, volume, notes } = TONES[name], rate = context.sampleRate;
  const buffer = context.createBuffer(1, seconds * rate, rate), samples = buffer.getChannelData(0);
  for (const [start, length, hertz] of notes) {
    for (let at = 0; at < length * rate; at++) {
      const time = at / rate, level = Math.min(1, time / FADE_SECONDS, (length - time) / FADE_SECONDS);
      samples[Math.round(start * rate) + at] = volume * level * Math.sin(2 * Math.PI * hertz * time);
    }
  }
  const source = new AudioBufferSourceNode(context, { buffer, loop: true });
  source.connect(context.destination);
  source.start();
  return source;
}

/**
 * Plays a tone until the result is called. Browsers keep a tab silent until it was clicked, so only a tab that can be
 * heard asks for the lock.
 * @param {string} name
 * @param {string} [lock] Of the tabs that pass the same name, one plays.
 */
export function playTone(name, lock) {
  const stopped = new AbortController(), { signal } = stopped;
  if (!globalThis.AudioContext) return () => {};
  const [context, rest] = startAudio();
  const play = () => {
    if (signal.aborted) return;
    const source = loop(context, name);
    signal.addEventListener("abort", () => source.stop());
    if (name === "ring" && navigator.userActivation?.hasBeenActive) navigator.vibrate?.([600, 400, 600, 400, 600]);
    return new Promise((release) => signal.addEventListener("abort", release));
  };
  for (const event of ["click", "keydown"]) addEventListener(event, () => context.resume().catch(() => {}), { signal });
  context.resume().then(() => lock && navigator.locks ? navigator.locks.request(lock, { signal }, play) : play())
    .catch(() => {});
  return () => {
    stopped.abort();
    rest();
    if (name === "ring" && navigator.userActivation?.hasBeenActive) navigator.vibrate?.(0);
  };
}
