/**
 * Preloaded into a campaign, so that its time limits do not depend on the machine's speed. Its clock advances by a
 * fixed step for each run that a worker completes, and stands still otherwise.
 */
import { ChildProcess } from "node:child_process";

const RUN_MS = 50;

// The workers keep their real clocks.
delete process.env.NODE_OPTIONS;

let nowMs = 0;
const timers = new Set();

performance.now = () => nowMs;
globalThis.setTimeout = (callback, delayMs) => {
  const timer = { callback, dueMs: nowMs + delayMs, unref: () => timer };
  timers.add(timer);
  return timer;
};
globalThis.clearTimeout = (timer) => timers.delete(timer);
AbortSignal.timeout = (delayMs) => {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), delayMs);
  return controller.signal;
};

const { emit } = ChildProcess.prototype;
ChildProcess.prototype.emit = function (event, ...values) {
  if (event === "message" && values[0].type === "done") {
    nowMs += RUN_MS;
    for (const timer of timers) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.callback();
  }
  return emit.call(this, event, ...values);
};
