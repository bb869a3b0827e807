/**
 * Collects Go stacks for `explain`: of each goroutine that sends data or changes a file, and of all that are blocked at
 * the end.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import { type LibraryCall, OWN, type Waiting, waitingGoroutines } from "../../guest-bridge/library-calls.ts";
import { GOROUTINE, userFrames } from "./crash.ts";

const CALLS_MAX = 3;
const DUMPED = new Error("The Go program has shown its goroutines.");

export class Stacks {
  /** Receives each host's blocked goroutines at the end of the run. Null unless this run records library calls. */
  readonly #waiting = waitingGoroutines();
  #latest = "";
  #isDumping = false;

  /** Must be called in the first event of a boot. `dump` makes Go pass the stacks of all goroutines to `receive`. */
  constructor(host: string, dump: () => void) {
    const waiting = this.#waiting;
    if (waiting === null) return;
    const hooks = eventHooks();
    hooks.libraryCalls = () => callsIn(this.#latest);
    hooks.atEnd = () => {
      this.#isDumping = true;
      try {
        dump();
      } catch (error) {
        // Any other error means that the program has already exited, so there are no stacks to record.
        if (error === DUMPED) waiting.set(host, waitingIn(this.#latest));
      }
    };
  }

  /**
   * Handles the system call with which Go passes a stack trace. Returns 1 if this run wants stack traces, and 0
   * otherwise.
   */
  receive(text: string): number {
    this.#latest = text;
    if (this.#isDumping) throw DUMPED;
    return Number(this.#waiting !== null);
  }

  /**
   * Discards the last stack trace. Called after every other system call, since a trace describes only the call that
   * follows it.
   */
  forget(): void {
    if (!this.#isDumping) this.#latest = "";
  }
}

function callsIn(stack: string): LibraryCall[] {
  return userFrames(stack).map(({ name, place }) => {
    // A dependency's file path contains "@v" and its version. Paths without that belong to the program's own code.
    const [, library = OWN, file = place] = /^(.*)@v[^/]*(\/.*)$/.exec(place) ?? [];
    const short = library === OWN ? place : `${/[^/]+(?=(?:\/v\d+)?$)/.exec(library)![0]}${file}`;
    return { library, name, key: place, text: () => `${name.replace(/^[^(]*\/(?:v\d+\.)?/, "")} (${short})` };
  });
}

function waitingIn(dump: string): Waiting[] {
  const states = [...dump.matchAll(/^goroutine \d+ .*?\[([^\],]*)/gm)].map(([, state]) => state!);
  const groups = new Map<string, Waiting>();
  for (const [i, stack] of dump.split(GOROUTINE).slice(1).entries()) {
    const calls = callsIn(stack).map((call) => call.text());
    // Skip goroutines without user code, and a participant's main goroutine, which only waits for the workload's calls.
    if (calls.length === 0 || stack.includes("workload.(*server).serve(")) continue;
    const key = `${states[i]} ${calls}`;
    const state = states[i]!;
    groups.set(key, { count: (groups.get(key)?.count ?? 0) + 1, state, calls: calls.slice(0, CALLS_MAX) });
  }
  return [...groups.values()];
}
