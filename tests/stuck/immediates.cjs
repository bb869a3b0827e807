// Chains of immediates. With MODE=leaks, the fifth call keeps a lock for which the others poll.
const { setImmediate: turn, setTimeout: sleep } = require("node:timers/promises");
let isTaken = false;
let count = 0;

async function until(isTrue) {
  while (!isTrue()) await turn();
}

const MODES = {
  async leaks() {
    await until(() => !isTaken);
    isTaken = ++count === 5;
  },
  // It must notice a timer at once, however long it has polled.
  async waits() {
    if (++count !== 5) return;
    let firedMs = null;
    void sleep(100_000).then(() => (firedMs = performance.now()));
    await Promise.all(Array.from({ length: 20 }, () => until(() => firedMs !== null)));
    if (performance.now() - firedMs > 5) throw new Error("late");
  },
  async chunks() {
    if (++count !== 5) return;
    const startMs = performance.now();
    for (let left = 100_000; left > 0; left--) await turn();
    if (performance.now() - startMs > 11_000) throw new Error("slow");
  },
  computes() {
    for (;;);
  },
};
exports.use = MODES[process.env.MODE];
