/**
 * Detects an event that never ends, in a `Host` program or in a guest that only computes. Such code has no steps to
 * count, so limits on processor time and memory apply. The event is abandoned at an arbitrary point, so the run has no
 * digest, and no check runs. An event includes its promise reactions, but not a slow call of a monitor.
 */
import { getHeapStatistics, promiseHooks } from "node:v8";
import { collectGarbage } from "../../runtime/processes/garbage.ts";
import { type LongStepHandler, onLongStep } from "../../runtime/engine/long-events.ts";
import { longEvents, progress } from "../../runtime/processes/progress.ts";
import { MIB } from "../../runtime/files/text-file.ts";
import { machinesOf } from "../../runtime/guests/machines/machines.ts";
import { callsOf } from "../place.ts";
import type { RunResult } from "../result.ts";
import type { Run } from "../run.ts";
import { ENDLESS_LOOP_PROPERTY } from "./endless-loops.ts";
import { faultBefore, milliseconds } from "./stuck.ts";

/** The processor time after which an event counts as hung. Only Seedbed's own tests set the environment variable. */
const HANG_MS = Number(process.env["SEEDBED_TEST_HANG_MS"]) || 60_000;
/**
 * The growth in memory after which an event counts as hung. It is more than a worker's heap has free, and less than the
 * longest array that V8 allows.
 */
const HANG_BYTES = 700 * MIB;
const HEAP_SHARE_MAX = 0.55;
/**
 * Lower limits of time and memory for an event inside the function `RunOptions.knownLoop`, where an earlier run hung.
 */
const KNOWN = { ms: 500, bytes: 100 * MIB };
const STACKS_MAX = 20;
const FRAMES = { taken: 100, shown: 5 };
/** Maximum number of trace records that are kept from a hung event. */
const RECORDS_MAX = 20;
const CALLS_SHOWN = 3;

/**
 * Returns the run option `knownLoop` for a run that hung, so that its reruns and variants do not each take a minute to
 * detect the hang.
 */
export function knownLoopOf({ properties }: Pick<RunResult, "properties">): { readonly knownLoop?: string } {
  const hang = properties.find(({ name }) => name === ENDLESS_LOOP_PROPERTY);
  return hang?.place === undefined ? {} : { knownLoop: hang.place };
}

export function hasHung(result: Pick<RunResult, "properties">): boolean {
  return knownLoopOf(result).knownLoop !== undefined;
}

/** Starts to watch a run for events that never end. Call it with null to stop watching. */
export function watchForHangs(run: Run | null): void {
  onLongStep(run && lookForHangs(run));
  progress.openCalls = () => (run === null ? "" : describeOpenCalls(run));
  longEvents.areWatched = () => run !== null && isWatched(run);
}

/** Describes the clients' open calls in one line, which is empty if there are none. */
function describeOpenCalls({ extensions, workload }: Run): string {
  const [described] = extensions.flatMap((extension) => extension.describeOpenCalls?.() ?? []);
  return (described ?? workload.waiting(true).slice(0, CALLS_SHOWN).join(", ")).replace(/\s+/g, " ");
}

/**
 * True if hang detection applies to the running host. Seedbed's own servers are exempt, because they are not under
 * test.
 */
function isWatched({ control, context, testedNodes }: Run): boolean {
  const { runningHost: host, config } = control.world;
  if (config.loopStepsMax === null) return false;
  return host === null || testedNodes.includes(host) || !context.nodes.includes(host);
}

function lookForHangs(run: Run): LongStepHandler {
  const { control, options } = run;
  const { world } = control;
  const { prepareStackTrace, stackTraceLimit } = Error;
  let last = { event: -1, observerCall: 0, cpuMs: 0, wallMs: 0 };
  let spentMs = 0;
  let baseBytes = 0;
  let stacks = [] as Error[];
  let hasAskedPromise = false;
  // Take a stack when the next promise is created, because a chain of promise reactions may be interrupted only between
  // reactions, where there is no stack.
  const sampleNextPromise = (): "wait" => {
    hasAskedPromise = true;
    const stop = promiseHooks.onInit(() => {
      stop();
      stacks.unshift(takeStack());
    });
    return "wait";
  };
  return () => {
    const host = world.runningHost;
    if (host === null) return "wait";
    if (!isWatched(run)) return "ignore";

    const { user, system } = process.cpuUsage();
    const before = last;
    const { eventCount: event, observerCall } = world;
    last = { event, observerCall, cpuMs: (user + system) / 1000, wallMs: process.uptime() * 1000 };
    // A monitor runs inside the event that it observes, so exclude the time that a single slow monitor call takes.
    const isMonitor = observerCall !== 0 && observerCall === before.observerCall;
    if (event !== before.event) [spentMs, stacks] = [0, []];
    baseBytes = event !== before.event || isMonitor ? usedBytes() : Math.min(baseBytes, usedBytes());
    if (event !== before.event || isMonitor) return "wait";
    // Cap the processor time at the elapsed time, because it includes that of other threads.
    spentMs += Math.min(last.cpuMs - before.cpuMs, last.wallMs - before.wallMs);
    longEvents.longestMs = Math.max(longEvents.longestMs, spentMs);
    stacks = [takeStack(), ...stacks.slice(0, STACKS_MAX - 1)];

    const sampled = options.knownLoop === undefined ? null : stacks.flatMap(callsOf).map(functionOf);
    if (sampled?.length === 0) sampleNextPromise();
    const isKnown = sampled?.includes(options.knownLoop!) === true;
    const msMax = isKnown ? KNOWN.ms : HANG_MS;
    const bytesMax = isKnown ? KNOWN.bytes : Math.min(HANG_BYTES, HEAP_SHARE_MAX * getHeapStatistics().heap_size_limit);
    const isFull = (): boolean => Math.min(usedBytes() - baseBytes, process.memoryUsage.rss()) > bytesMax;
    // If an event was already abandoned, abandon this one too: Node's queues may still hold another loop.
    if (run.error !== null) return "abandon";
    if (spentMs < msMax && isFull()) collectGarbage();
    if (spentMs < msMax && !isFull()) return "wait";
    if (!hasAskedPromise && stacks.flatMap(callsOf).length === 0) return sampleNextPromise();

    // Restore Error's stack settings, because the event may have been interrupted while the tracer had changed them.
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
    longEvents.abandonedMs += longEvents.longestMs;
    longEvents.longestMs = 0;
    const limit = spentMs < msMax ? "filled the heap" : `used ${msMax / 1000} s of processor time`;
    fail(run, host, isKnown ? "reached the loop of the original failure" : limit, stacks);
    return "abandon";
  };
}

function fail(run: Run, host: string, why: string, stacks: readonly Error[]): void {
  const { nowUs, eventCount, traceRecords } = run.control.world;
  const fault = faultBefore(run.control, host, nowUs);
  const calls = loopIn(stacks.map(callsOf));
  const lines = [
    "an event never ends",
    `${host} began it at ${milliseconds(nowUs)} (event ${eventCount})${fault === null ? "" : `, after ${fault}`}. It was stopped when it had ${why}.`,
    ...calls.slice(0, FRAMES.shown).map((call) => `    in ${call}`),
  ];
  traceRecords.splice(traceRecords.findLastIndex(({ event }) => event < eventCount) + 1 + RECORDS_MAX);
  run.control.world.trace("host.log", host, { message: `a loop never waits, in ${calls[0] ?? "a callback"}` });
  const self = machinesOf(run.control)?.processOf(host);
  self?.machine.waits.explainsLoop(self, calls[0] ?? "a callback");
  run.error = { property: ENDLESS_LOOP_PROPERTY, lines, place: functionOf(calls[0] ?? ""), isOfSeed: false };
  run.stopEarly();
}

/**
 * Locates a loop from stack samples. Returns a stack that starts at the innermost function found in the most samples,
 * which omits whatever the loop happened to call.
 */
function loopIn(stacks: readonly string[][]): string[] {
  const functions = stacks.map((calls) => new Set(calls.map(functionOf)));
  const countOf = ([call]: string[]): number => functions.filter((each) => each.has(functionOf(call!))).length;
  const tails = stacks.flatMap((calls) => calls.map((_, i) => calls.slice(i)));
  return tails.sort((x, y) => countOf(y) - countOf(x))[0] ?? [];
}

function functionOf(call: string): string {
  return call.replace(/:\d+\)$/, ")");
}

function takeStack(): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = FRAMES.taken;
  const stack = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return stack;
}

function usedBytes(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}
