/** Runs a test in virtual time. @param {string} name @param {(pass: (ms: number) => Promise<void>) => Promise<void>} body */
export function test(name, body) {
  Deno.test(name, async () => {
    const real = { setTimeout, fetch };
    /** @type {{ at: number, fire: () => void }[]} */
    const timers = [];
    let time = 0;
    performance.now = () => time;
    globalThis.setTimeout = (fire, ms) => timers.push({ at: time + ms, fire });
    try {
      await body(async (ms) => {
        for (const end = time + ms;;) {
          await new Promise((resolve) => real.setTimeout.call(globalThis, resolve));
          timers.sort((a, b) => a.at - b.at);
          time = Math.min(timers[0]?.at ?? end, end);
          if (!(timers[0]?.at <= end)) return;
          timers.shift().fire();
        }
      });
    } finally {
      Object.assign(globalThis, real);
      delete performance.now;
    }
  });
}
