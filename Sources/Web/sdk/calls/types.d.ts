// Types that the modules of calls share. The public types are in ../martlet-types.d.ts.

import type { Emitter } from "../basics/emitter.js";
import type { Transport } from "../connection/transport.js";
import type { Json, Parts } from "../types.d.ts";

/** What martlet.js gives to martlet-calls.js. */
export interface Host extends Parts {
  transport: Transport;
  emitter: Emitter;
  /** Set by martlet-calls.js, which then gets every frame. */
  onFrame?: (frame: Json) => void;
}

export type Kind = "microphone" | "camera" | "screen";

/** A device's place in a call, according to the server. */
export interface ListedSeat {
  user_id: string;
  session_id: string;
  hello: string;
}

/** A checked `call` frame. All of it is the server's claim. */
export interface View {
  conversation_id: string;
  call_id: string;
  version: number;
  state: "ringing" | "active" | "ended";
  started_by: string;
  video: boolean;
  started_at: number;
  ring_until?: number;
  ring: boolean;
  seats: ListedSeat[];
  timed_out: ListedSeat[];
  reason?: "ended" | "missed" | "declined";
  ice_servers?: RTCIceServer[];
}

export interface CallName {
  conversation_id: string;
  call_id: string;
}

/** A seat's public key for one call. `signer` and `signature` are set in an encrypted conversation. */
export interface Hello {
  key: string;
  time: number;
  signer?: string;
  signature?: string;
}

/** One end of a pair. */
export interface Party extends Hello {
  user_id: string;
  session_id: string;
}

/** What a device tells a peer about itself. */
export interface Status {
  muted: boolean;
  camera: boolean;
  /** 0 unless it shares its screen. Of two who do, the higher number stays. */
  screen: number;
  wantsCamera: boolean;
  wantsScreen: boolean;
}

/** `link` numbers the peer connections of a pair, and `round` the offers on one of them. Both start at 1. */
export type Signal =
  | { type: "offer" | "answer"; link: number; round: number; sdp: string }
  | { type: "candidate"; link: number; candidate: RTCIceCandidateInit }
  | { type: "restart" | "rebuild"; link: number }
  | { type: "status" } & Status;

/** How one track is sent to one peer. */
export interface Budget {
  maxBitrate: number;
  maxFramerate?: number;
  scaleResolutionDownBy?: number;
}

export type Outgoing = Record<Kind, { track: MediaStreamTrack | null; budget: Budget }>;
