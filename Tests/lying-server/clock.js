// Virtual time for one run. It stands still while a request or a computation is in progress, and jumps to the next
// timer when there is none. A backoff or a hanging step therefore costs no real time, even on a busy machine.

const TIMER_MAX_MS = 2 ** 31 - 1;

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

export class Timer {
  constructor(clock, fire, delay, repeats) {
    // Real timers treat an invalid or overflowing delay in the same way.
    this.delay = delay >= 1 && delay <= TIMER_MAX_MS ? Number(delay) : 1;
    Object.assign(this, { clock, fire, repeats, due: clock.now + this.delay });
    clock.timers.add(this);
  }

  cancel() {
    this.clock.timers.delete(this);
  }
}

export class Clock {
  now = 0;
  /** How far the devices' dates are ahead of the real one. */
  skipped = 0;
  timers = new Set();
  #work = 0;
  #onIdle = () => {};
  #isStopped = false;

  /** Stops time until the returned function is called. */
  hold() {
    let isHeld = true;
    this.#work++;
    return () => {
      if (isHeld && --this.#work === 0) this.#onIdle();
      isHeld = false;
    };
  }

  /** Stops time until the promise settles. */
  during(promise) {
    const release = this.hold();
    promise.then(release, release);
    return promise;
  }

  /** Resolves after this much virtual time. */
  pass(ms) {
    return new Promise((resolve) => new Timer(this, resolve, ms));
  }

  /** Runs until `stop`. `drain` is called before each jump, and can find more work. */
  async run(drain) {
    while (!this.#isStopped) {
      if (this.#work) await new Promise((resolve) => this.#onIdle = resolve);
      await nextTurn();
      if (!this.#work) drain();
      if (!this.#work) await nextTurn();
      if (!this.#work && !this.#isStopped) this.#jump();
    }
  }

  stop() {
    this.#isStopped = true;
    this.#onIdle();
  }

  #jump() {
    if (!this.timers.size) return;
    this.now = Math.min(...[...this.timers].map(({ due }) => due));
    for (const timer of [...this.timers]) {
      if (timer.due > this.now || !this.timers.has(timer)) continue;
      if (timer.repeats) timer.due += timer.delay;
      else timer.cancel();
      timer.fire();
    }
  }
}
