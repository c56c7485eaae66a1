// Decodes a video's frames, draws them smaller and upright, and encodes them again.

/** @import { Packet, Pictures, Plan, Track } from "./types.d.ts" */

import { readerOf } from "../metadata/bytes.js";
import { close, firstSupported, microseconds, packetOf, roomIn } from "./codecs.js";
import { videoEntry } from "./write-mp4.js";

/** H.264 plays everywhere. VP9 is for browsers that cannot encode it. */
const CODECS = ["avc1.640028", "avc1.4d0028", "avc1.42e028", "vp09.00.31.08"];
const KEY_FRAME_US = 3_000_000, SCALE = 90_000, READ_BYTES = 2_000_000;
/** The frames that are held back, in case the decoder returns them in decoding order. */
const REORDERED_MAX = 4;
/** A decoder skips the frames that refer to something before the start. More are missing only from a damaged file. */
const DECODED_MIN = 0.95;

/** A canvas also converts HDR and 10-bit frames, which the encoders do not take. @param {Pictures} pictures @param {Plan} plan */
function painter({ matrix: [a, b, c, d] }, { width, height }) {
  const canvas = new OffscreenCanvas(width, height), [wide, high] = a ? [width, height] : [height, width];
  const context = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d", { alpha: false }));
  context.setTransform(a, b, c, d, width / 2, height / 2);
  return (/** @type {VideoFrame} */ frame, /** @type {number} */ duration) => {
    context.imageSmoothingQuality = frame.displayWidth > 2 * wide ? "medium" : "low";
    context.drawImage(frame, -wide / 2, -high / 2, wide, high);
    return new VideoFrame(canvas, { timestamp: frame.timestamp, duration, alpha: "discard" });
  };
}

/**
 * @param {Blob} file
 * @param {Pictures} pictures
 * @param {Plan} plan
 * @param {{ signal: AbortSignal, onProgress: (share: number) => void }} options
 * @returns {Promise<Track>}
 */
export async function encodePictures(file, pictures, plan, { signal, onProgress }) {
  const { times, ...settings } = plan, { samples, config, end } = pictures;
  const input = await firstSupported(VideoDecoder, [config, { ...config, colorSpace: undefined }]);
  const output = await firstSupported(VideoEncoder, CODECS.map((codec) => ({ ...settings, codec })));
  // The codecs get no negative times.
  const origin = samples.reduce((earliest, { time }) => Math.min(earliest, time), 0);
  const wanted = new Map(times.map((time, at) => [microseconds(time - origin), (times[at + 1] ?? end) - time]));
  const paint = painter(pictures, plan), read = readerOf(file, READ_BYTES);
  const packets = /** @type {Packet[]} */ ([]), held = /** @type {VideoFrame[]} */ ([]);
  /** @type {VideoDecoderConfig | undefined} */
  let described;
  /** @type {unknown} */
  let failure;
  let keyAt = -Infinity;

  /** @param {unknown} [error] */
  const stop = (error) => {
    failure ??= error;
    close(decoder, encoder);
  };
  /** @param {number} kept */
  const encodeHeld = (kept) => {
    for (held.sort((a, b) => a.timestamp - b.timestamp); held.length > kept; held.shift()?.close()) {
      const keyFrame = held[0].timestamp - keyAt >= KEY_FRAME_US;
      if (keyFrame) keyAt = held[0].timestamp;
      encoder.encode(held[0], { keyFrame });
    }
  };
  const encoder = new VideoEncoder({
    error: stop,
    output(chunk, metadata) {
      const packet = packetOf(chunk);
      described ??= metadata?.decoderConfig;
      onProgress(packets.push({ ...packet, time: Math.max(0, packet.time + origin) }) / times.length);
    },
  });
  const decoder = new VideoDecoder({
    error: stop,
    output(frame) {
      try {
        const duration = wanted.get(frame.timestamp) ?? 0;
        if (wanted.delete(frame.timestamp)) held.push(paint(frame, microseconds(duration)));
        encodeHeld(REORDERED_MAX);
      } catch (error) {
        stop(error);
      }
      frame.close();
    },
  });

  signal.addEventListener("abort", () => stop(signal.reason));
  try {
    signal.throwIfAborted();
    decoder.configure(input);
    encoder.configure(output);
    const first = samples.findIndex(({ isKey }) => isKey), last = samples.findLastIndex(({ time }) => time < end);
    for (const { start, end, time, isKey } of samples.slice(first, last + 1)) {
      await roomIn(decoder);
      await roomIn(encoder);
      const data = await read(start, end - start), timestamp = microseconds(time - origin);
      decoder.decode(new EncodedVideoChunk({ type: isKey ? "key" : "delta", timestamp, data }));
    }
    await decoder.flush();
    encodeHeld(0);
    await encoder.flush();
  } catch (error) {
    throw failure ?? error;
  } finally {
    stop();
    for (const frame of held) frame.close();
  }
  if (!described || packets.length < DECODED_MIN * times.length) throw new Error("frames are missing");
  const colorSpace = { ...described.colorSpace };
  // Firefox reports BT.709, but converts a canvas with the matrix of BT.601.
  if (navigator.userAgent.includes("Firefox/")) colorSpace.matrix = "smpte170m";
  return { entry: videoEntry({ ...described, colorSpace }, plan), scale: SCALE, size: plan, packets, end };
}
