// A video's sound for its smaller copy. AAC, which phones record, is copied. Anything else is encoded again.

/** @import { Movie, Packet, Sound, Track } from "./types.d.ts" */

import { readerOf } from "../metadata/bytes.js";
import { close, firstSupported, microseconds, packetOf, roomIn } from "./codecs.js";
import { SOUND_BITRATE } from "./plan.js";
import { aacEntry, bytesIn, mpegSoundEntry, opusEntry } from "./write-mp4.js";

const RATE = 48_000, AAC_PACKET = 1_024, OPUS_PACKET = 960;
/** To decode sound, a browser holds the whole file and all samples in memory. */
const DECODED_BYTES_MAX = 500_000_000, DECODED_SECONDS_MAX = 600;

/** In mono or stereo. @param {Blob} file */
async function decodedSound(file) {
  const buffer = await new OfflineAudioContext(1, 1, RATE).decodeAudioData(await file.arrayBuffer());
  if (buffer.numberOfChannels <= 2) return buffer;
  const mixer = new OfflineAudioContext(2, buffer.length, RATE), source = new AudioBufferSourceNode(mixer, { buffer });
  source.connect(mixer.destination);
  source.start();
  return mixer.startRendering();
}

/** @param {AudioBuffer} buffer @param {Sound} sound @param {AbortSignal} signal @returns {Promise<Track>} */
async function encodeSound(buffer, { start, end }, signal) {
  const { numberOfChannels } = buffer, format = { numberOfChannels, sampleRate: RATE };
  const configs = ["mp4a.40.2", "opus"].map((codec) => ({ ...format, codec, bitrate: SOUND_BITRATE }));
  const config = await firstSupported(AudioEncoder, configs), isOpus = config.codec === "opus";
  const length = Math.min(buffer.length, Math.round((end - start) * RATE)), packets = /** @type {Packet[]} */ ([]);
  let skipped = 0;
  const encoder = new AudioEncoder({
    error: () => close(encoder),
    output(chunk, metadata) {
      const header = metadata?.decoderConfig?.description;
      if (isOpus && header) skipped = bytesIn(header)[10] | bytesIn(header)[11] << 8;
      const time = start + (packets.length * (isOpus ? OPUS_PACKET : AAC_PACKET) - skipped) / RATE;
      packets.push({ ...packetOf(chunk), time });
    },
  });
  try {
    encoder.configure(config);
    for (let at = 0; at < length; at += RATE) {
      await roomIn(encoder);
      signal.throwIfAborted();
      const numberOfFrames = Math.min(RATE, length - at), data = new Float32Array(numberOfFrames * numberOfChannels);
      for (let channel = 0; channel < numberOfChannels; channel++) {
        data.set(buffer.getChannelData(channel).subarray(at, at + numberOfFrames), channel * numberOfFrames);
      }
      const timestamp = microseconds(at / RATE);
      const second = new AudioData({ ...format, format: "f32-planar", numberOfFrames, timestamp, data });
      encoder.encode(second);
      second.close();
    }
    await encoder.flush();
  } finally {
    close(encoder);
  }
  if (!packets.length) throw new Error("the sound is missing");
  const entry = isOpus ? opusEntry(numberOfChannels, skipped) : aacEntry(numberOfChannels);
  return { entry, scale: RATE, packets, end: start + length / RATE };
}

/** Empty for a silent video. Throws if the sound cannot be kept. @param {Blob} file @param {Movie} movie @param {AbortSignal} signal @returns {Promise<Track[]>} */
export async function soundTracks(file, { pictures, sound }, signal) {
  if (!sound) return [];
  if (!sound.copy) {
    if (file.size > DECODED_BYTES_MAX || pictures.end > DECODED_SECONDS_MAX) {
      throw new RangeError("the sound is too long");
    }
    return [await encodeSound(await decodedSound(file), sound, signal)];
  }
  const read = readerOf(file), packets = [];
  for (const { start, end, time } of sound.copy.samples) {
    signal.throwIfAborted();
    packets.push({ data: (await read(start, end - start)).slice(), time, isKey: true });
  }
  return [{ entry: mpegSoundEntry(sound.copy), scale: sound.copy.rate, packets, end: sound.end }];
}
