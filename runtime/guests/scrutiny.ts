/**
 * What the second execution of a run does to guests. They share one realm with each other and with later runs, and
 * native code can read the real clock: neither shows while two executions are alike in every other respect.
 */
import { eventHooks, scrutiny, SHARED_STATE_MARK } from "../engine/event-hooks.ts";
import type { Host } from "../../sim/host.ts";
import { changes } from "./shared.ts";

const EVENTS_PER_DISTURBANCE = 100;
/** To compare all shared objects after each event is over half of the cost of a run. */
const EVENTS_PER_COMPARISON = 64;
const DELAY_MS_MAX = 4;
const GARBAGE_ITEMS_MAX = 200_000;

/** Called before the program's code runs. */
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

/** Lets real time pass and moves the next garbage collection, by real chance, from the first event on. */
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
