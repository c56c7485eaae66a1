// Records voice messages.

import { BARS } from "../../lib/content.js";
import { Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";

export const canRecord = !!(navigator.mediaDevices && globalThis.MediaRecorder);

/** In order of preference. The AAC encoder of Windows accepts no rate below 96 kbit/s. */
const VOICE_FORMATS = [
  { mimeType: "audio/webm;codecs=opus", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/ogg;codecs=opus", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/mp4", audioBitsPerSecond: 96_000 },
];

/** Records until `finish`, which gives what to send, or `cancel`. Tells how loud it is, ten times a second. @param {(levels: number[]) => void} onLevels @param {(error: Error) => void} onError */
export async function record(onLevels, onError) {
  const failure = new Problem(t("The recording failed. Please try again."));
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true }).catch(() =>
    Promise.reject(new Problem(t("Can't use the microphone. Allow it in your browser's settings for this site.")))
  );
  /** @type {MediaRecorder} */
  let recorder;
  try {
    recorder = new MediaRecorder(stream, VOICE_FORMATS.find(({ mimeType }) => MediaRecorder.isTypeSupported(mimeType)));
    recorder.start();
  } catch {
    for (const track of stream.getTracks()) track.stop();
    throw failure;
  }
  recorder.onerror = () => onError(failure);
  const context = new AudioContext(), analyser = context.createAnalyser();
  context.createMediaStreamSource(stream).connect(analyser);
  const wave = new Uint8Array(analyser.fftSize);
  /** @type {Blob[]} */
  const parts = [];
  /** @type {number[]} */
  const levels = [];
  const timer = setInterval(() => {
    analyser.getByteTimeDomainData(wave);
    levels.push(wave.reduce((most, value) => Math.max(most, Math.abs(value - 128)), 0));
    onLevels(levels);
  }, 100);
  recorder.ondataavailable = ({ data }) => parts.push(data);
  const began = performance.now();
  const stop = () =>
    new Promise((resolve) => {
      clearInterval(timer);
      recorder.onstop = resolve;
      if (recorder.state === "inactive") resolve(0);
      else recorder.stop();
      for (const track of stream.getTracks()) track.stop();
      context.close().catch(() => {});
    });
  return {
    cancel: stop,
    finish: async () => {
      const duration_ms = Math.round(performance.now() - began);
      await stop();
      if (!parts.some(({ size }) => size)) throw failure;
      // Firefox clears the recorder's type when it stops.
      const type = (parts[0].type || recorder.mimeType).split(";")[0];
      const file = new File(parts, "voice." + type.slice(6), { type });
      return { message_type: "audio", content: { duration_ms, waveform: bars(levels) }, files: [file] };
    },
  };
}

/** The loudness over time, as some numbers from 0 to 31. @param {number[]} levels */
function bars(levels) {
  // A quiet room is not drawn as loud.
  const most = levels.reduce((sum, level) => Math.max(sum, level), 12);
  const count = Math.min(BARS, levels.length), step = levels.length / count;
  return Array.from({ length: count }, (_, at) => {
    const part = levels.slice(Math.floor(at * step), Math.ceil((at + 1) * step));
    return Math.round(31 * Math.max(...part) / most);
  });
}
