// Runs the page's own actions and state against a model server. Whatever the order of pages, live messages, edits,
// restores and reloads, the timeline ends as a contiguous part of the log, and scrolling reaches all the rest.

import assert from "node:assert/strict";
import { followEvents } from "../../Sources/Web/app/features/sync/event-actions.js";
import { addChat } from "../../Sources/Web/app/features/sync/list-actions.js";
import * as actions from "../../Sources/Web/app/features/sync/timeline-actions.js";
import { savedView, withSavedView } from "../../Sources/Web/app/state/saved-view.js";
import { timelineOf } from "../../Sources/Web/app/state/state.js";
import { PAGE, WINDOW } from "../../Sources/Web/app/state/timeline.js";
import { Session } from "../../Sources/Web/app/ui/session.js";
import { ModelServer } from "./model-server.js";
import { Random, seeds } from "./random.js";
import { CHAT, ME, range } from "./support.js";

const STEPS = 150;

/** What a reader can tell apart. */
const shown = ({ seq, message_id, text, deleted = false, reactions = [] }) =>
  [seq, message_id, text, deleted, reactions.flatMap((r) => r.user_ids.map((id) => id + r.emoji)).sort()].join(" ");

async function runPromises() {
  for (let turn = 0; turn < 12; turn++) await undefined;
}

class Run {
  constructor(seed) {
    this.random = new Random(seed);
    this.server = new ModelServer(this.random);
    this.server.sideMax = this.random.pick([Infinity, Infinity, Infinity, 8]);
    for (let left = this.random.pick([0, 5, 70, 500]); left > 0; left--) this.server.write("bob");
    this.server.events = [];
    this.server.backUp();
    this.loadPage();
  }

  get timeline() {
    return timelineOf(this.session.state, CHAT);
  }

  loadPage() {
    const saved = this.session && savedView(this.session.state);
    // Another tab may have handled the events meanwhile.
    if (this.random.below(2)) this.server.events = [];
    this.session = new Session(this.server.connect(), undefined, { onNews() {}, onRead() {} });
    this.session.dispatch(withSavedView, saved);
    followEvents(this.session);
    addChat(this.session, { conversation_id: CHAT, kind: "group" });
    actions.openConversation(this.session, CHAT);
  }

  step() {
    const { random, server, session } = this;
    const times = (count, work) => range(1, count).forEach(work);
    const choices = [
      [12, () => server.write(random.pick([ME, "bob"]))],
      [1, () => times(random.below(150), () => server.write("bob"))],
      [14, () => server.change(random.pick(["edit", "react", "remove", "hide"]))],
      [1, () => times(40, () => server.change("hide"))],
      [1, () => server.expire()],
      [1, () => server.backUp()],
      [1, () => server.restore()],
      [15, () => server.deliverEvent()],
      [3, () => times(server.events.length, () => server.deliverEvent())],
      [4, () => server.deliverAcknowledgement()],
      [25, () => server.advanceRequest({ fails: random.below(10) === 0 })],
      [12, () => actions.loadMore(session, CHAT, random.pick(["older", "older", "newer"]))],
      [2, () => actions.reveal(session, CHAT, random.pick(server.log)?.message_id ?? "none").catch(() => {})],
      [1, () => actions.showNewest(session, CHAT)],
      [2, () => actions.setReadingUp(session, CHAT, random.below(2) === 0)],
      [2, () => actions.openConversation(session, session.state.openID ? undefined : CHAT)],
      [1, () => this.loadPage()],
    ];
    random.pick(choices.flatMap(([weight, choice]) => Array(weight).fill(choice)))();
  }

  async deliverAll() {
    const { server, random } = this;
    await runPromises();
    while (server.events.length || server.requests.length) {
      if (server.events.length && random.below(2)) server.deliverEvent();
      else server.advanceRequest();
      await runPromises();
    }
  }

  checkOrder() {
    const seqs = this.timeline.messages.map(({ seq }) => seq);
    assert.ok(seqs.every((seq, at) => at === 0 || seqs[at - 1] < seq), "the seqs ascend");
    assert.ok(seqs.length <= WINDOW + PAGE, "the window is bounded");
  }

  checkAgainstLog() {
    const { messages, hasOlder, hasNewer } = this.timeline, { log } = this.server;
    const start = hasOlder ? log.findIndex(({ seq }) => seq >= messages[0]?.seq) : 0;
    const end = hasNewer ? log.findLastIndex(({ seq }) => seq <= messages.at(-1)?.seq) + 1 : log.length;
    if (messages.length || !hasOlder && !hasNewer) {
      assert.deepEqual(messages.map(shown), log.slice(start, end).map(shown));
    }
  }

  /** Returns the seqs that were on the screen on the way. */
  async scroll(side) {
    const seen = new Set();
    for (let pages = 0;; pages++) {
      this.checkAgainstLog();
      for (const { seq } of this.timeline.messages) seen.add(seq);
      if (!(side === "older" ? this.timeline.hasOlder : this.timeline.hasNewer)) return seen;
      assert.ok(pages <= this.server.log.length, "scrolling ends");
      actions.loadMore(this.session, CHAT, side);
      await this.deliverAll();
    }
  }

  async play() {
    for (let left = 1 + this.random.below(STEPS); left > 0; left--) {
      this.step();
      await runPromises();
      this.checkOrder();
    }
    await this.deliverAll();
    // The last request may have failed, or the chat may be closed.
    if (!this.timeline.isFresh) {
      actions.openConversation(this.session, undefined);
      actions.openConversation(this.session, CHAT);
      await this.deliverAll();
    }
    assert.equal(this.timeline.opening, undefined);
    await this.scroll("older");
    await this.scroll("newer");
    assert.equal((await this.scroll("older")).size, this.server.log.length, "scrolling shows every message");
  }
}

// A session's timer for rendering outlasts the test.
Deno.test("the timeline ends as the log", { sanitizeOps: false, sanitizeResources: false }, async () => {
  for (const seed of seeds(500)) {
    await new Run(seed).play().catch((cause) => {
      throw new Error(`Repeat with: MARTLET_TEST_SEEDS=${seed} Tests/web/run timeline-properties`, { cause });
    });
  }
});
