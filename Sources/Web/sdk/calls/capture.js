// The microphone, the camera and the screen, from the moment that the user joins a call until they leave it.

import { failure } from "../e2ee/base/errors.js";

/** @import { CallError, CallOptions } from "../martlet-types.d.ts" */
/** @import { Json } from "../types.d.ts" */
/** @import { Kind } from "./types.d.ts" */

const CONSTRAINTS = {
  microphone: { echoCancellation: true, noiseSuppression: true, autoGainControl: true },
  camera: { width: { ideal: 1280 }, height: { ideal: 720 }, frameRate: { ideal: 30 } },
};

/** Throws unless this environment can make calls. */
export function requireSupport() {
  if (globalThis.document && !globalThis.isSecureContext) {
    throw failure("insecure_page", "browsers allow calls only on pages with HTTPS; open this one with https://");
  }
  if (!globalThis.RTCPeerConnection || !globalThis.navigator?.mediaDevices?.getUserMedia) {
    throw failure("calls_unsupported", "calls need a browser with WebRTC");
  }
}

/** @param {Json} error From the browser. @param {Kind} device @returns {CallError} */
function explained(error, device) {
  if (["NotAllowedError", "SecurityError"].includes(error?.name)) {
    return failure("permission_denied", `the ${device} was not allowed; allow it in the browser`, { device });
  }
  if (["NotReadableError", "AbortError"].includes(error?.name)) {
    return failure("device_busy", `the ${device} did not start; close other programs that use it`, { device });
  }
  return failure("no_" + device, `the browser found no ${device} that it can use`, { device });
}

export class Capture {
  /** One track each. @type {Partial<Record<Kind, MediaStream>>} */
  streams = {};
  /** @type {Partial<Record<Kind, string>>} */
  deviceIDs;
  isMuted;
  /** @type {CallError | undefined} */
  error;

  #onChange;
  /** The browser's dialogs take time. A result counts only if nothing else was asked of its kind since. */
  #requests = { microphone: 0, camera: 0, screen: 0 };
  #isClosed = false;
  #listeners = new AbortController();
  /** @type {Promise<WakeLockSentinel | void> | undefined} */
  #wakeLock;

  /** @param {CallOptions} options @param {() => void} onChange */
  constructor({ muted, microphone_id, camera_id }, onChange) {
    this.isMuted = !!muted;
    this.deviceIDs = { microphone: microphone_id, camera: camera_id };
    this.#onChange = onChange;
  }

  /** @param {Kind} kind */
  track(kind) {
    return this.streams[kind]?.getTracks()[0] ?? null;
  }

  /** Asks for both devices at once, so that the browser shows one dialog. @param {boolean} withCamera */
  async open(withCamera) {
    const cameraError = withCamera && await this.#request(["microphone", "camera"]).catch((error) => error);
    if (!withCamera || cameraError) await this.#request(["microphone"]);
    if (this.#isClosed) return;
    if (cameraError) this.error = cameraError;
    const options = { signal: this.#listeners.signal };
    navigator.mediaDevices.addEventListener?.("devicechange", () => this.#replaceMicrophone(), options);
    // The browser releases the lock when the page is hidden.
    globalThis.document?.addEventListener("visibilitychange", () => this.#keepAwake(), options);
    this.#keepAwake();
  }

  close() {
    this.#isClosed = true;
    this.#listeners.abort();
    this.#wakeLock?.then((lock) => lock?.release()).catch(() => {});
    for (const stream of Object.values(this.streams)) stream.getTracks()[0].stop();
    this.streams = {};
  }

  /** @param {boolean} isMuted */
  setMuted(isMuted) {
    const track = this.track("microphone");
    this.isMuted = isMuted;
    if (track) track.enabled = !isMuted;
    this.#onChange();
  }

  /** @param {"camera" | "screen"} kind */
  async turnOn(kind) {
    if (!this.streams[kind]) await this.#request([kind]);
  }

  /** Stops the track, so that the device's light goes out. @param {Kind} kind */
  turnOff(kind) {
    this.#requests[kind]++;
    this.track(kind)?.stop();
    delete this.streams[kind];
    this.#onChange();
  }

  /** @param {"microphone" | "camera"} kind @param {string} deviceID */
  async choose(kind, deviceID) {
    const isOn = kind === "microphone" || !!this.streams.camera;
    this.deviceIDs[kind] = deviceID;
    // Phones cannot run two cameras at once.
    if (kind === "camera") this.turnOff(kind);
    if (isOn) await this.#request([kind]);
  }

  /** @param {Kind[]} kinds An error is about the last one. */
  async #request(kinds) {
    if (this.#isClosed) return;
    const numbers = kinds.map((kind) => ++this.#requests[kind]);
    const stream = await this.#ask(kinds).catch((error) => Promise.reject(explained(error, kinds[kinds.length - 1])));
    for (const track of stream.getTracks()) {
      const at = kinds.findIndex((kind) => (kind === "microphone") === (track.kind === "audio"));
      if (this.#isClosed || at < 0 || this.#requests[kinds[at]] !== numbers[at]) track.stop();
      else this.#adopt(kinds[at], track);
    }
    if (!this.#isClosed) this.#onChange();
  }

  /** @param {Kind[]} kinds */
  async #ask(kinds) {
    const { mediaDevices } = navigator;
    if (kinds.includes("screen")) return await mediaDevices.getDisplayMedia({ video: true, audio: false });
    /** @param {Partial<Record<Kind, string>>} ids */
    const get = (ids) => {
      const [audio, video] = /** @type {const} */ (["microphone", "camera"]).map((kind) =>
        kinds.includes(kind) && { ...CONSTRAINTS[kind], ...ids[kind] && { deviceId: { exact: ids[kind] } } }
      );
      return mediaDevices.getUserMedia({ audio, video });
    };
    return await get(this.deviceIDs).catch((error) => {
      const isGone = ["OverconstrainedError", "NotFoundError"].includes(error?.name);
      return isGone && !this.#isClosed && kinds.some((kind) => this.deviceIDs[kind]) ? get({}) : Promise.reject(error);
    });
  }

  /** @param {Kind} kind @param {MediaStreamTrack} track */
  #adopt(kind, track) {
    this.track(kind)?.stop();
    this.streams[kind] = new MediaStream([track]);
    if (this.error?.device === kind) this.error = undefined;
    if (kind === "microphone") track.enabled = !this.isMuted;
    if (kind === "screen") track.contentHint = "detail";
    else this.deviceIDs[kind] = track.getSettings().deviceId ?? this.deviceIDs[kind];
    track.onmute = track.onunmute = this.#onChange;
    track.onended = () => this.track(kind) === track && this.#ended(kind);
  }

  /** A device was unplugged or its permission withdrawn. Another camera could show what the user does not expect. @param {Kind} kind */
  #ended(kind) {
    if (kind === "camera") this.error = explained(undefined, kind);
    this.turnOff(kind);
    if (kind === "microphone") this.#replaceMicrophone();
  }

  #replaceMicrophone() {
    if (this.streams.microphone) return;
    this.#request(["microphone"]).catch((error) => {
      this.error = error;
      this.#onChange();
    });
  }

  #keepAwake() {
    if (!globalThis.document?.hidden) this.#wakeLock = navigator.wakeLock?.request("screen").catch(() => {});
  }
}
