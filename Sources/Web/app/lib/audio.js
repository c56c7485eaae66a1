// The page's one audio context. On an iPhone, a context makes sound only if it was first started by a tap, and a call rings
// without one.

/** @type {AudioContext | undefined} */
let context;
let users = 0;

/** Starts the context, and returns it with a function that lets it rest again. @returns {[AudioContext, () => void]} */
export function startAudio() {
  const audio = context ??= new AudioContext();
  let isUsed = true;
  users++;
  audio.resume().catch(() => {});
  return [audio, () => {
    if (isUsed && --users === 0) audio.suspend().catch(() => {});
    isUsed = false;
  }];
}

/** Uses the user's next tap to start the context once. @param {AbortSignal} signal */
export function unlockAudio(signal) {
  if (!globalThis.AudioContext) return;
  const done = new AbortController();
  const unlock = () => {
    const [audio, release] = startAudio();
    audio.resume().then(() => done.abort(), () => {}).finally(release);
  };
  signal.addEventListener("abort", () => done.abort());
  for (const event of ["click", "keydown"]) addEventListener(event, unlock, { signal: done.signal, capture: true });
}
