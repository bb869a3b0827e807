/**
 * Lets a run inspect an event that does not end. A watchdog thread notices that the simulator makes no progress, and
 * interrupts the main thread through the inspector. An ordinary step pays for one write to shared memory. In a runner
 * process, that thread also replies to the parent (processes/watchdog.ts), and kills the process when the parent is
 * gone.
 */
import { url as debuggerUrl } from "node:inspector";
import { isMainThread, Worker } from "node:worker_threads";
import type { HostGlobals } from "../../sim/engine.ts";
import { prepareToAbandon } from "./abandon.ts";
import { drainBeforeNextStep, heartbeat } from "./barrier.ts";
import { abandoned, current, unguarded } from "../guards/kit.ts";
import { processBinding } from "../guards/originals.ts";
import { longEvents, progress } from "../processes/progress.ts";
import { type NodeParts, takeFromScopes } from "./scopes.ts";
import { WATCHDOG_DESCRIPTOR, WATCHDOG_VARIABLE } from "../processes/watchdog.ts";

/**
 * A callback that decides what to do about a long event. It runs on top of the event's stack, with Node's real globals.
 * After "ignore" it is not called again for that event.
 */
export type LongStepHandler = () => "wait" | "ignore" | "abandon";

const POLL_MS = 50;
/**
 * The watchdog repeats its interrupt after this many polls without a reply, because the interrupt may have failed on a
 * full stack.
 */
const POLLS_MAX = 100;
/**
 * Delay before the watchdog kills a runner whose parent is gone. A runner that is not stuck cleans up and exits sooner.
 */
const GRACE_MS = 1_000;
const IDLE = 0;
const ASKED = 1;
const ABANDON = 2;

/**
 * Source of the watchdog thread. This thread requests the termination of an event, because a request from inside the
 * interrupt would terminate only the interrupt.
 */
const WATCHER = `
const { heartbeat, state, door, hasPipe } = process.getBuiltinModule("node:worker_threads").workerData;
function connect() {
  const session = new (process.getBuiltinModule("node:inspector").Session)();
  session.connectToMainThread();
  return session;
}
const pipe = hasPipe ? new (process.getBuiltinModule("node:net").Socket)({ fd: ${WATCHDOG_DESCRIPTOR} }) : null;
pipe?.on("error", () => {});
pipe?.on("close", () => setTimeout(() => process.kill(process.pid, "SIGKILL"), ${GRACE_MS}));
pipe?.on("data", () => {
  const reply = (_, answer) => pipe.write((answer?.result.value ?? "") + "\\n");
  connect().post("Runtime.evaluate", { expression: door + ".describe()" }, reply);
});
let [last, polls] = [0, 0];
setInterval(() => {
  polls = heartbeat[0] === last && last !== 0 ? polls + 1 : 0;
  last = heartbeat[0];
  if (Atomics.load(state, 0) === ${ABANDON}) {
    const session = connect();
    session.post("Runtime.terminateExecution", () => session.disconnect());
    Atomics.store(state, 0, ${IDLE});
    polls = 0;
  } else if (polls > 1 && (Atomics.compareExchange(state, 0, ${IDLE}, ${ASKED}) === ${IDLE} || polls % ${POLLS_MAX} === 0)) {
    const session = connect();
    session.post("Runtime.evaluate", { expression: door + ".look()" });
    session.disconnect();
  }
}, ${POLL_MS});`;

const state = new Int32Array(new SharedArrayBuffer(4));
let look: LongStepHandler | null = null;
let isStarted = false;

/** Sets the single callback that is called repeatedly while a simulation step takes too long. Null removes it. */
export function onLongStep(given: LongStepHandler | null): void {
  look = given;
  startWatchdog();
}

/**
 * Starts the watchdog thread, once. Does nothing in a worker thread, because the inspector reaches only a main thread.
 */
export function startWatchdog(): void {
  if (isStarted || !isMainThread) return;
  isStarted = true;
  // The name must be unique, because a patched copy of Seedbed may run in the same process.
  const door = `seedbed.look.${process.hrtime.bigint()}`;
  const describe = (): string =>
    `${Math.round(longEvents.abandonedMs + longEvents.longestMs)} ${longEvents.areWatched()} ${current()?.hostName ?? ""}\t${progress.openCalls()}`;
  Object.defineProperty(process, Symbol.for(door), { value: { describe, look: () => unguarded(interrupt) } });
  const workerData = {
    heartbeat,
    state,
    door: `process[Symbol.for("${door}")]`,
    hasPipe: WATCHDOG_VARIABLE in process.env,
  };
  delete process.env[WATCHDOG_VARIABLE];
  // Node's permission model may forbid threads. Runs then work without a watchdog.
  try {
    new Worker(WATCHER, { eval: true, execArgv: [], env: {}, workerData }).on("error", () => {}).unref();
  } catch {}
}

function interrupt(host: HostGlobals | null): void {
  if (Atomics.load(state, 0) !== ASKED) return;
  const decision = look === null || debuggerUrl() !== undefined ? "ignore" : look();
  if (decision === "ignore") heartbeat[0] = 0;
  if (decision === "abandon") {
    if (host !== null) abandoned.add(host);
    drainBeforeNextStep();
    prepareToAbandon(takeFromScopes(processBinding, ["internalBinding", "requireBuiltin"]) as NodeParts);
  }
  Atomics.store(state, 0, decision === "abandon" ? ABANDON : IDLE);
  // Spin until the watchdog has requested the termination. If the event ended first, other code would be terminated. Do
  // not use Atomics.wait: the interrupted code may be inside one, and a nested wait corrupts V8's memory.
  while (Atomics.load(state, 0) === ABANDON);
}
