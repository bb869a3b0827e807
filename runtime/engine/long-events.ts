/**
 * Lets a run look at an event that does not end. A second thread notices that the simulator makes no step, and
 * interrupts the main thread through the inspector. An ordinary step pays for one write to shared memory.
 * In a runner, that thread also answers the parent (watchdog.ts), and ends the process when the parent is gone.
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

/** Runs on top of the event's stack, with the real globals. "ignore" also covers the rest of the step. */
export type Look = () => "wait" | "ignore" | "abandon";

const POLL_MS = 50;
/** A look is repeated after so many polls without a reply, because it may have failed on a full stack. */
const POLLS_MAX = 100;
/** A runner that is not stuck ends by itself in this time, and cleans up. */
const GRACE_MS = 1_000;
const IDLE = 0;
const ASKED = 1;
const ABANDON = 2;

/** A termination that the look itself asked for would end only the look. */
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
let look: Look | null = null;
let isStarted = false;

/** Sets the one function that is called again and again during a long step. */
export function onLongStep(given: Look | null): void {
  look = given;
  startWatchdog();
}

/** Starts the thread, once. The inspector reaches only a main thread. */
export function startWatchdog(): void {
  if (isStarted || !isMainThread) return;
  isStarted = true;
  // A patched copy of the tool may run in the same process.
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
  // Under Node's permission model there may be no threads. Runs then work, unwatched.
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
  // The event must not end by itself before the termination is on its way, which would then hit other code.
  // Not Atomics.wait: the interrupted code may be in one, and a nested wait corrupts the memory of V8.
  while (Atomics.load(state, 0) === ABANDON);
}
