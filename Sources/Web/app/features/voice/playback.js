// Voice messages play on when their bubbles leave the page: the audio element moves out, and back in when they return.

/** @import { Message } from "../../../sdk/martlet-types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { useLayoutEffect, useRef, useState } from "preact";
import { talkOf } from "../../state/state.js";

const POSITIONS_MAX = 100;

/** The one that was started last. `isAway` if it has no bubble. @type {{ audio: HTMLAudioElement, message: Message, isAway?: boolean } | undefined} */
let current;
/** Where the others were paused, by `keyOf`. @type {Map<string, { currentTime: number, playbackRate: number }>} */
const positions = new Map();
let redrawBar = () => {};

/** Empty for a recording that is not sent. @param {Message} message */
const keyOf = ({ message_id, media, encrypted }) => media ? [message_id, media, !encrypted].join() : "";

/** @param {HTMLAudioElement} audio @param {Message} message */
function release(audio, message) {
  const { currentTime, playbackRate, ended } = audio, key = keyOf(message);
  if (key && currentTime && !ended) positions.set(key, { currentTime, playbackRate });
  if (positions.size > POSITIONS_MAX) positions.delete([...positions.keys()][0]);
  audio.pause();
  audio.remove();
}

export const pauseVoice = () => current?.audio.pause();

export function stopVoice() {
  pauseVoice();
  if (current?.isAway) release(current.audio, current.message);
  current = undefined;
  redrawBar();
}

/** @param {HTMLAudioElement} audio */
export const toggle = (audio) => audio.paused ? audio.play().catch(() => {}) : audio.pause();

/** @param {HTMLAudioElement} audio @param {() => void} listener */
const listen = (audio, listener) =>
  audio.onplay =
    audio.onpause =
    audio.ontimeupdate =
    audio.onratechange =
      listener;

/**
 * The audio element of a voice message. The calling view renders again whenever its playback changes.
 * @param {{ current: HTMLElement }} parent
 * @param {Message} message
 * @param {string | undefined} url
 * @param {() => void} onError
 * @returns {HTMLAudioElement}
 */
export function useAudio(parent, message, url, onError) {
  const [, redraw] = useState({}), latest = useRef(), key = keyOf(message);
  const [audio] = useState(() =>
    current?.isAway && keyOf(current.message) === key
      ? current.audio
      : Object.assign(new Audio(), { preload: "metadata" }, positions.get(key))
  );
  latest.current = message;
  if (current && current.audio === audio) current.message = message;
  audio.onerror = onError;
  useLayoutEffect(() => {
    // A new address would interrupt a message that already has a working one.
    if (!url || key && audio.src && !audio.error) return;
    const { currentTime, playbackRate } = audio;
    Object.assign(audio, { src: url, playbackRate }, key && currentTime && { currentTime });
  }, [url]);
  useLayoutEffect(() => {
    positions.delete(key);
    parent.current.append(audio);
    if (current && current.audio === audio) current.isAway = false;
    redrawBar();
    listen(audio, () => {
      if (!audio.paused && current?.audio !== audio) {
        stopVoice();
        current = { audio, message: latest.current };
      }
      redraw({});
    });
    return () => {
      audio.onerror = null;
      listen(audio, () => current?.audio === audio && audio.ended ? stopVoice() : redrawBar());
      if (!current || current.audio !== audio || audio.paused || !latest.current.seq) {
        return release(audio, latest.current);
      }
      current.isAway = true;
      audio.onerror = stopVoice;
      // A browser pauses an element only if it is still outside the document after this task.
      document.body.append(audio);
      redrawBar();
    };
  }, []);
  return audio;
}

/** The voice message that is heard without its bubble. Only one view may use this. */
export function useVoiceAway() {
  const [, redraw] = useState({});
  redrawBar = () => redraw({});
  return current?.isAway ? current : undefined;
}

/** Stops a message that no longer exists, and pauses for a call. @param {Session} session */
export function followVoice(session) {
  const { chat, signal } = session;
  /** @param {string} id @param {number} last */
  const removed = (id, last, first = 0) => {
    const message = current?.message;
    if (message?.conversation_id === id && message.seq >= first && message.seq <= last) stopVoice();
  };
  chat.on(
    "update",
    ({ conversation_id, seq, change }) => void (change === "deleted" && removed(conversation_id, seq, seq)),
  );
  let wasInCall = false;
  session.subscribe(() => {
    const { isInCall = false } = session.account;
    if (isInCall && !wasInCall) pauseVoice();
    wasInCall = isInCall;
    if (!current) return;
    const { conversation_id: id, message_id } = current.message, { actions, goneSeq = 0 } = talkOf(session.state, id);
    removed(id, goneSeq);
    if (
      actions.some((each) => each.method === "remove" && each.status === "waiting" && each.message_id === message_id)
    ) stopVoice();
  });
  signal.addEventListener("abort", stopVoice);
}
