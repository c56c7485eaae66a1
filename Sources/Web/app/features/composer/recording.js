// Records voice messages. Pausing ends a part and frees the microphone; the parts are joined when the message is sent.

import { startAudio } from "../../lib/audio.js";
import { BARS } from "../../lib/content.js";
import { Problem } from "../../lib/errors.js";
import { t } from "../../lib/i18n.js";

/** Every browser plays AAC, but not every one records it. The encoder of Windows accepts no rate below 96 kbit/s. */
const AAC = { mimeType: "audio/mp4;codecs=mp4a.40.2", audioBitsPerSecond: 96_000 };
/** Other recordings are sent as WAV, which every browser plays too. */
const WAV_HERTZ = 16_000, WAV_HEADER_BYTES = 44;
export const LEVELS_PER_SECOND = 10;

/** `levels` say how loud it is. @typedef {{ parts: Blob[], levels: number[] }} Recording */

const failure = () => new Problem(t("The recording failed. Please try again."));

/**
 * Records one part. Resolves to a function that ends it, and resolves to the part.
 * @param {(level: number) => void} onLevel
 * @param {(error?: Problem) => void} onEnd The browser has ended it, as when another app takes the microphone.
 * @returns {Promise<() => Promise<Blob>>}
 */
export async function recordPart(onLevel, onEnd) {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true }).catch(() =>
    Promise.reject(new Problem(t("Can't use the microphone. Allow it in your browser's settings for this site.")))
  );
  /** @type {MediaRecorder} */
  let recorder;
  try {
    recorder = new MediaRecorder(stream, MediaRecorder.isTypeSupported(AAC.mimeType) ? AAC : {});
    recorder.start();
  } catch {
    for (const track of stream.getTracks()) track.stop();
    throw failure();
  }
  const [context, release] = startAudio(), analyser = context.createAnalyser();
  const source = context.createMediaStreamSource(stream), wave = new Uint8Array(analyser.fftSize);
  source.connect(analyser);
  const began = performance.now();
  let count = 0;
  const timer = setInterval(() => {
    analyser.getByteTimeDomainData(wave);
    const level = wave.reduce((most, value) => Math.max(most, Math.abs(value - 128)), 0);
    // A busy or hidden page misses some ticks.
    for (; count < Math.round((performance.now() - began) / 1_000 * LEVELS_PER_SECOND); count++) onLevel(level);
  }, 1_000 / LEVELS_PER_SECOND);
  /** @type {Blob[]} */
  const chunks = [];
  recorder.ondataavailable = ({ data }) => chunks.push(data);
  const stopped = new Promise((resolve) => recorder.onstop = resolve);
  stopped.then(() => onEnd());
  recorder.onerror = () => onEnd(failure());
  return async () => {
    clearInterval(timer);
    if (recorder.state !== "inactive") recorder.stop();
    for (const track of stream.getTracks()) track.stop();
    source.disconnect();
    release();
    await stopped;
    // Firefox clears the recorder's type when it stops.
    return new Blob(chunks, { type: chunks[0]?.type || recorder.mimeType });
  };
}

/** The recording as one file. @param {Recording} recording */
export async function fileOf({ parts }) {
  if (parts.length === 1 && parts[0].type.includes("mp4a")) return new File(parts, "voice.m4a", { type: "audio/mp4" });
  const decoder = new OfflineAudioContext(1, 1, WAV_HERTZ), samples = [];
  for (const part of parts) {
    const sound = await decoder.decodeAudioData(await part.arrayBuffer()).catch(() => undefined);
    if (sound) {
      samples.push(Int16Array.from(sound.getChannelData(0), (value) => 32_767 * Math.max(-1, Math.min(1, value))));
    }
  }
  if (!samples.length) throw failure();
  const size = samples.reduce((sum, { byteLength }) => sum + byteLength, 0);
  return new File([wavHeader(size), ...samples], "voice.wav", { type: "audio/wav" });
}

/** For 16-bit samples of one channel. @param {number} size In bytes. */
function wavHeader(size) {
  const word = (/** @type {string} */ text) => new DataView(new TextEncoder().encode(text).buffer).getUint32(0, true);
  const format = [16, 1 | 1 << 16, WAV_HERTZ, 2 * WAV_HERTZ, 2 | 16 << 16];
  return Uint32Array.of(
    word("RIFF"),
    WAV_HEADER_BYTES - 8 + size,
    word("WAVE"),
    word("fmt "),
    ...format,
    word("data"),
    size,
  );
}

/** What a message says about a recording. The waveform is some numbers from 0 to 31. @param {Recording} recording */
export function contentFor({ levels }) {
  // A quiet room is not drawn as loud.
  const most = levels.reduce((sum, level) => Math.max(sum, level), 12);
  const count = Math.min(BARS, levels.length), step = levels.length / count;
  const waveform = Array.from({ length: count }, (_, at) => {
    const part = levels.slice(Math.floor(at * step), Math.ceil((at + 1) * step));
    return Math.round(31 * Math.max(...part) / most);
  });
  return { duration_ms: Math.round(1_000 * levels.length / LEVELS_PER_SECOND), waveform };
}
