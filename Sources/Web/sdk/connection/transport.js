// Carries frames to and from the server, over this client's own connection or through the leader tab.

/** @import { Action, Outgoing, State } from "../martlet-types.d.ts" */
/** @import { Credentials } from "./credentials.js" */
/** @import { MartletError } from "../basics/errors.js" */
/** @import { Nodes } from "./nodes.js" */
/** @import { Restores } from "./restores.js" */
/** @import { TabMessage } from "./tabs.js" */
/** @import { Json, OutboxRecords } from "../types.d.ts" */

import { isBrowser, runningFrom } from "../basics/clock.js";
import { Connection } from "./connection.js";
import { toJSON } from "../basics/encoding.js";
import { failure } from "../basics/errors.js";
import { Tabs } from "./tabs.js";
import { startTicker } from "./ticker.js";

const FIRST_ELECTION_MS = 80;

/**
 * @typedef {object} TransportEvents
 * @property {() => State} state
 * @property {() => boolean} isWaiting Whether a sent message still has no response.
 * @property {(state: State, error?: MartletError) => void} onState
 * @property {(error: MartletError) => void} onSignedOut
 * @property {(node: string) => void} onOpen
 * @property {(wasTooLarge: boolean) => void} onLost The argument tells whether a frame exceeded the server's limit.
 * @property {() => void} onTick Called every second.
 * @property {() => void} onLeaving The page goes away, and frames can still be sent.
 * @property {(raw: Json) => Json} check Returns the frame to act on; undefined for an invalid one.
 * @property {(frame: Json) => void} onFrame
 * @property {(item: Outgoing, key: string) => void} onOutgoing Another tab changed a message in the outbox.
 * @property {(action: Action) => void} onAction The same for an action.
 * @property {() => void} onJoined This tab has started, and another is the leader.
 * @property {(unsent: OutboxRecords) => void} onUnsent Another tab has found these in the store. Only the leader is told.
 * @property {(finished: OutboxRecords) => void} onFinished The leader's response to that.
 * @property {(user_ids: string[]) => void} onUnwatched Another tab ended a presence subscription.
 */

export class Transport {
  /** Runs when the page goes away, while frames can still be sent. @type {(() => void) | undefined} */
  onHide;
  /** It may stop while the device sleeps, but that also ends the connection, and the next one sets it. */
  serverTime = () => Date.now();

  #events;
  /** @type {Tabs | undefined} */
  #tabs;
  /** @type {Json} */
  #welcome;
  #stopTicker = () => {};
  #pageListeners = new AbortController();

  /** @param {Nodes} nodes @param {Credentials} credentials @param {Restores} restores @param {TransportEvents} events */
  constructor(nodes, credentials, restores, events) {
    this.#events = events;
    /** Runs only in the leader. */
    this.connection = new Connection(nodes, credentials, restores, {
      onStart: () => {
        events.onState("connecting");
        this.#tabs?.announce();
      },
      onOpen: events.onOpen,
      check: events.check,
      onFrame: (frame) => {
        // Another tab may get the frame much later.
        if (frame.type === "welcome") frame.clock_offset_ms = frame.server_time ? Date.now() - frame.server_time : 0;
        // Followers learn of a sent message from `shareOutgoing`.
        if (frame.type !== "sent") this.#tabs?.post({ frame });
        this.#receive(frame);
      },
      onLost: (wasTooLarge) => {
        events.onLost(wasTooLarge);
        events.onState("connecting");
      },
      onReplaced: () => {
        if (this.#tabs) this.#tabs.elect(1_000);
        else events.onState("replaced", failure("replaced", "another program connected as this device"));
      },
      onSignedOut: events.onSignedOut,
      onOtherCluster: (error) => events.onState("connecting", error),
    });
  }

  /** @param {string | undefined} channel Browser tabs with the same channel name share a connection. */
  start(channel) {
    this.#stopTicker = startTicker(() => this.#tick());
    if (isBrowser) this.#observePage();
    if (!isBrowser || !channel || !globalThis.BroadcastChannel) return this.connection.start();
    this.#tabs = new Tabs(channel, this.connection, {
      status: () => ({
        state: this.#events.state(),
        welcome: this.#welcome && { ...this.#welcome, clock_offset_ms: Date.now() - this.serverTime() },
      }),
      onState: this.#events.onState,
      onFrame: (raw) => {
        // The leader may be of another release, with other checks.
        const frame = this.#events.check(raw);
        if (frame) this.#receive(frame);
      },
      onWrite: (frame) => this.#relay(frame),
      onOutgoing: this.#events.onOutgoing,
      onAction: this.#events.onAction,
      onJoined: this.#events.onJoined,
      onUnsent: this.#events.onUnsent,
      onFinished: this.#events.onFinished,
    });
    this.#tabs.elect(FIRST_ELECTION_MS);
  }

  /** @param {State} state The client's final state. */
  stop(state) {
    this.#tabs?.post(state === "signed_out" ? { here: { state } } : { bye: this.connection.isRunning });
    this.connection.stop();
    this.#stopTicker();
    this.#pageListeners.abort();
    this.#tabs?.close();
    this.#tabs = undefined;
  }

  /** Sends a frame from any tab. It is lost if there is no connection. @param {Json} frame */
  write(frame) {
    this.#tabs?.post({ write: frame });
    this.writeIfLeader(frame);
  }

  /** Sends a frame that every tab would send. @param {Json} frame */
  writeIfLeader(frame) {
    if (this.connection.isOpen) this.connection.send(toJSON(frame));
  }

  /** @param {Pick<TabMessage, "key" | "action" | "unsent" | "finished"> & { item?: Json }} record */
  shareOutgoing(record) {
    this.#tabs?.post(record);
  }

  /** @param {Json} frame */
  #receive(frame) {
    if (frame.type === "welcome") {
      this.#welcome = frame;
      this.serverTime = runningFrom(Date.now() - (frame.clock_offset_ms ?? 0));
    }
    if (frame.type === "cursor" || frame.type === "sync_done") this.connection.cursor = frame.cursor;
    this.#events.onFrame(frame);
    if (frame.type !== "welcome" || !this.connection.isRunning) return;
    this.#tabs?.announce();
    if (isBrowser && document.hidden) this.write({ type: "away" });
  }

  /** Handles another tab's frame, and undoes its effect if this tab still needs the opposite. @param {Json} frame */
  #relay(frame) {
    this.writeIfLeader(frame);
    if (frame.type === "away" && !document.hidden) this.write({ type: "active" });
    if (frame.type === "presence_unsubscribe") this.#events.onUnwatched(frame.user_ids);
  }

  #tick() {
    if (this.connection.isRunning) this.connection.checkHealth(this.#events.isWaiting());
    else this.#tabs?.checkLeader();
    this.#events.onTick();
  }

  #observePage() {
    const options = { signal: this.#pageListeners.signal };
    const wake = () => {
      this.connection.wake();
      this.#tick();
    };
    addEventListener("online", wake, options);
    document.addEventListener("visibilitychange", () => {
      this.write({ type: document.hidden ? "away" : "active" });
      if (!document.hidden) wake();
    }, options);
    addEventListener("pagehide", () => {
      this.onHide?.();
      this.#events.onLeaving();
      if (this.connection.isRunning) this.#tabs?.post({ bye: true });
      this.connection.stop();
    }, options);
    addEventListener("pageshow", ({ persisted }) => {
      if (!persisted) return;
      if (this.#tabs) this.#tabs.elect(FIRST_ELECTION_MS);
      else this.connection.start();
    }, options);
  }
}
