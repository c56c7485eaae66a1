// A video between its container and the codecs. All times are in seconds from the start of playback.

import type { Span } from "../metadata/bytes.js";

export type Sample = Span & { time: number; duration: number; isKey: boolean };

export interface Pictures {
  config: VideoDecoderConfig;
  /** As shown, so after `matrix`. */
  width: number;
  height: number;
  /** Rotates or mirrors a frame: the first four arguments of a canvas's `transform`. */
  matrix: number[];
  /** In decoding order. A trimmed video has some before 0 and after `end`. */
  samples: Sample[];
  end: number;
}

export interface Sound {
  start: number;
  end: number;
  /** Present if the sound can be copied without decoding it. */
  copy?: { esds: Uint8Array; channels: number; rate: number; samples: Sample[] };
}

export interface Movie {
  pictures: Pictures;
  sound?: Sound;
}

export interface Plan {
  width: number;
  height: number;
  bitrate: number;
  framerate: number;
  /** The times of the frames that stay. */
  times: number[];
}

export interface Packet {
  data: Uint8Array<ArrayBuffer>;
  time: number;
  isKey: boolean;
}

export interface Track {
  /** The sample description. */
  entry: number[];
  /** Ticks per second. */
  scale: number;
  /** Missing for sound. */
  size?: { width: number; height: number };
  packets: Packet[];
  end: number;
}
