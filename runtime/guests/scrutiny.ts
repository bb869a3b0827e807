/**
 * Extra checks on guests when a run is executed a second time to test determinism. Guests share built-in objects with
 * each other and with later runs, and native code can read the real clock. Two identical executions would reveal
 * neither problem.
 */
import { eventHooks, scrutiny, SHARED_STATE_MARK } from "../engine/event-hooks.ts";
import type { Host } from "../../sim/host.ts";
import { changes } from "./shared.ts";

const EVENTS_PER_DISTURBANCE = 100;
/**
 * Events between comparisons of shared objects when sampling. Comparing after every event takes over half of a run's
 * time.
 */
const EVENTS_PER_COMPARISON = 64;
const DELAY_MS_MAX = 4;
const GARBAGE_ITEMS_MAX = 200_000;

/** Installs the disturbances and shared-state checks that this run requests. Called before the guest's code runs. */
export function scrutinize(host: Host): void {
  if (scrutiny().isDisturbed) eventHooks().afterEvent.push(makeDisturbance());
  if (!scrutiny().isDeepChecking) return;
  const compare = (): string[] => [...changes()].map((name) => `${SHARED_STATE_MARK}${name}, by ${host.name}`);
  const period = scrutiny().isSampling ? EVENTS_PER_COMPARISON : 1;
  let events = 0;
  eventHooks().lastChanges = compare;
  eventHooks().afterEvent.push(() => {
    if (events++ % period === 0) for (const mark of compare()) host.mark(mark);
  });
}

/**
 * Returns a hook that, at the first event and then at truly random ones, sleeps in real time and shifts garbage
 * collection.
 */
function makeDisturbance(): () => void {
  const garbage: unknown[] = [];
  let eventsLeft = 0;
  return () => {
    if (eventsLeft-- > 0) return;
    eventsLeft = Math.random() * 2 * EVENTS_PER_DISTURBANCE;
    garbage[0] = new Array(Math.floor(Math.random() * GARBAGE_ITEMS_MAX)).fill(0);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1 + Math.random() * (DELAY_MS_MAX - 1));
  };
}
