// Runs lives side by side on one cluster, and does to the cluster what they ask for.

/** The operations that lives share, with their methods in life.py. The earlier one goes first. */
const SHARED = { backUp: "back_up", restore: "restore", fallBehind: "fall_behind", loseMajority: "lose_majority" };

export class Operator {
  #call;
  #urls;
  /** The node that was killed last. It may still be starting. */
  #victim = 0;
  /** The kill and restart in progress. */
  #outage;
  /** Holds back further steps while a kill waits for those in `#undisturbed`. */
  #killing;
  #undisturbed = new Set();
  #livesRunning = 0;
  /** The lives that wait for an operation that all of them share. */
  #meeting = [];

  /** `call(name, ...values)` runs a method of `Operations` in life.py. */
  constructor(call, urls) {
    this.#call = call;
    this.#urls = urls;
  }

  get #livingNode() {
    return this.#victim % this.#urls.length + 1;
  }

  get livingURL() {
    return this.#urls[this.#livingNode - 1];
  }

  /** A request to the admin port. */
  request(method, path, body = {}) {
    return this.#call("request", this.#livingNode, method, path, body);
  }

  /** For requests whose repetition the server would refuse, although the first attempt has succeeded. */
  async withoutKills(work) {
    while (this.#killing) await this.#killing;
    const done = work();
    this.#undisturbed.add(done);
    return done.finally(() => this.#undisturbed.delete(done));
  }

  /** Resolves when the node is dead; it starts again meanwhile. Lives share an outage, so that a majority remains. */
  async kill(node) {
    if (this.#outage) return;
    const killing = this.#killing = Promise.allSettled(this.#undisturbed).then(async () => {
      await this.#call("kill", this.#victim = node);
      this.#killing = undefined;
    });
    this.#outage = killing.then(() => this.#call("start", node)).then(() => this.#outage = undefined);
    await killing;
  }

  /** Waits until each life has come to a backup or a restore or has ended, and then does it once. */
  meet(operation) {
    return new Promise((resolve) => {
      this.#meeting.push({ operation, resolve });
      this.#holdMeeting();
    });
  }

  async #holdMeeting() {
    if (!this.#meeting.length || this.#meeting.length < this.#livesRunning) return;
    const operation = Object.keys(SHARED).find((name) => this.#meeting.some((each) => each.operation === name));
    const present = this.#meeting.filter((each) => each.operation === operation);
    this.#meeting = this.#meeting.filter((each) => !present.includes(each));
    await this.#outage;
    await this.#call(SHARED[operation]);
    for (const { resolve } of present) resolve();
  }

  /** Calls `play` for each story, `count` at a time. Those with a backup go in batches, which begin together. */
  async playAll(stories, count, play) {
    const { backUp = [], fallBehind = [], none: others = [] } = Object.groupBy(
      stories,
      (story) => story.find(({ event }) => event in SHARED)?.event ?? "none",
    );
    while (backUp.length || fallBehind.length) {
      const batch = (backUp.length ? backUp : fallBehind).splice(0, count);
      this.#livesRunning = batch.length;
      await Promise.all(batch.map(async (story) => {
        await play(story);
        this.#livesRunning--;
        this.#holdMeeting();
      }));
    }
    await Promise.all(Array.from({ length: count }, async () => {
      while (others.length) await play(others.shift());
    }));
    await this.#outage;
  }
}
