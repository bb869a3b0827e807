/** For a run that is explained: the stack of each goroutine that sends or changes a file, and of all that wait at the end. */
import { eventHooks } from "../../engine/event-hooks.ts";
import { type LibraryCall, OWN, type Waiting, waitingGoroutines } from "../../guest-bridge/library-calls.ts";
import { GOROUTINE, userFrames } from "./crash.ts";

const CALLS_MAX = 3;
const DUMPED = new Error("The Go program has shown its goroutines.");

export class Stacks {
  /** Null unless this run follows libraries. */
  readonly #waiting = waitingGoroutines();
  #latest = "";
  #isDumping = false;

  /** Create it in the first event of a boot. `dump` makes Go call `hear` with the stacks of all goroutines. */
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
        // A program that has exited cannot be resumed.
        if (error === DUMPED) waiting.set(host, waitingIn(this.#latest));
      }
    };
  }

  /** The system call. Returns whether the host wants stacks. */
  hear(text: string): number {
    this.#latest = text;
    if (this.#isDumping) throw DUMPED;
    return Number(this.#waiting !== null);
  }

  /** After any other system call. */
  forget(): void {
    if (!this.#isDumping) this.#latest = "";
  }
}

function callsIn(stack: string): LibraryCall[] {
  return userFrames(stack).map(({ name, place }) => {
    // The path of a dependency has its version.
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
    // The main goroutine of a participant only waits for calls.
    if (calls.length === 0 || stack.includes("workload.(*server).serve(")) continue;
    const key = `${states[i]} ${calls}`;
    const state = states[i]!;
    groups.set(key, { count: (groups.get(key)?.count ?? 0) + 1, state, calls: calls.slice(0, CALLS_MAX) });
  }
  return [...groups.values()];
}
