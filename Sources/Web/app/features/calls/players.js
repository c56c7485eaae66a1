// Elements that play a call's streams.

import { html, useLayoutEffect, useRef } from "preact";

/** Keeps an element playing: a headset's button or another app can pause it, and a browser can wait for a click. @param {MediaStream} stream */
function usePlayer(stream) {
  const element = useRef();
  useLayoutEffect(() => {
    /** @type {HTMLMediaElement} */
    const player = element.current, ended = new AbortController(), { signal } = ended;
    const play = () => void (player.paused && player.play().catch(() => {}));
    player.srcObject = stream;
    player.addEventListener("pause", () => stream.active && play(), { signal });
    for (const event of ["click", "visibilitychange"]) document.addEventListener(event, play, { signal });
    play();
    return () => {
      ended.abort();
      player.srcObject = null;
    };
  }, [stream]);
  return element;
}

/** A speaker that is gone gives way to the default one. @param {HTMLMediaElement} player @param {string} speaker_id */
const route = (player, speaker_id) =>
  player.setSinkId?.(speaker_id).catch(({ name }) => name === "NotFoundError" ? player.setSinkId("") : undefined)
    .catch(() => {});

/** Safari changes the speaker only during a gesture, so call this from its handler. @param {string} speaker_id */
export function routeSound(speaker_id) {
  for (const player of document.querySelectorAll("audio")) if (player.srcObject) route(player, speaker_id);
}

/** The chosen speaker is used as soon as it is there, and the browser allows it. @param {{ stream: MediaStream, speaker_id?: string }} props */
export function Sound({ stream, speaker_id = "" }) {
  const element = usePlayer(stream);
  useLayoutEffect(() => {
    /** @type {HTMLMediaElement} */
    const player = element.current, ended = new AbortController(), { signal } = ended;
    const choose = () => route(player, speaker_id);
    choose();
    navigator.mediaDevices.addEventListener("devicechange", choose, { signal });
    document.addEventListener("click", () => player.sinkId === speaker_id || choose(), { signal });
    return () => ended.abort();
  }, [speaker_id]);
  return html`<audio ref=${element}></audio>`;
}

/** @param {{ stream: MediaStream, kind?: string }} props */
export const Picture = ({ stream, kind }) =>
  html`<video ref=${usePlayer(stream)} class=${kind} muted playsinline aria-hidden="true"></video>`;
