// What the video and audio codecs of WebCodecs have in common.

/** @import { Packet } from "./types.d.ts" */
/** @typedef {VideoDecoder | VideoEncoder | AudioEncoder} Codec */

const QUEUED_MAX = 4, POLL_MS = 100;

export const microseconds = (/** @type {number} */ seconds) => Math.round(seconds * 1e6);

/** @template Config @param {{ isConfigSupported(config: Config): Promise<{ supported?: boolean }> }} kind @param {Config[]} configs */
export async function firstSupported(kind, configs) {
  for (const config of configs) {
    if (await kind.isConfigSupported(config).then(({ supported }) => supported, () => false)) return config;
  }
  throw new Error("no supported codec found");
}

/** @param {EncodedVideoChunk | EncodedAudioChunk} chunk @returns {Packet} */
export function packetOf(chunk) {
  const data = new Uint8Array(chunk.byteLength);
  chunk.copyTo(data);
  return { data, time: chunk.timestamp / 1e6, isKey: chunk.type === "key" };
}

/** Waits until a codec has caught up, because raw frames fill a phone's memory within seconds. @param {Codec} codec */
export async function roomIn(codec) {
  const queued = () => "decodeQueueSize" in codec ? codec.decodeQueueSize : codec.encodeQueueSize;
  while (codec.state === "configured" && queued() > QUEUED_MAX) {
    await new Promise((resolve) => {
      codec.ondequeue = resolve;
      setTimeout(resolve, POLL_MS);
    });
  }
}

/** Every later use of these codecs throws, which ends the work. @param {...Codec} codecs */
export const close = (...codecs) => codecs.forEach((codec) => codec.state === "closed" || codec.close());
