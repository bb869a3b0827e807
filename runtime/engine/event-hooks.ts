/**
 * Hooks that a simulated host can register for the end of its events, its boot or the run. Only guests use them. In a
 * run without guests, they cost one comparison per event.
 *
 * This file also makes HTTP/2 deterministic. Node's HTTP/2 sends data from native callbacks that run only when Node's
 * real event loop iterates, but each send must belong to the simulated event that caused it. So a host that uses HTTP/2
 * sets `needsTurn`, and `finishEvent` lets the loop iterate until an iteration runs no callback of that host. Unrelated
 * work in those iterations must see the real globals, so the host's simulated globals are installed only when its first
 * callback runs (`resumeEvent`).
 */
import type { HostGlobals } from "../../sim/engine.ts";
import type { Properties } from "../../sim/properties.ts";
import { type LibraryCall, stopFollowingLibraries } from "../guest-bridge/library-calls.ts";
import type { Undecided } from "./undecided.ts";
import { current, runAs, setCurrent } from "../guards/kit.ts";

export type EventHooks = {
  /** Called after each event of the host, once Node's queues are empty. The hooks see Node's real globals. */
  readonly afterEvent: (() => void)[];
  /** Called when this boot has ended: when the host boots again, or the run ends. The hooks see Node's real globals. */
  readonly afterBoot: (() => void)[];
  readonly afterRun: (() => void)[];
  needsTurn: boolean;
  /** True once a child process or thread has ended. Its host never boots again. */
  isOver?: boolean;
  /** Called when the run ends, for the last boot of each host, before the `afterBoot` and `afterRun` hooks. */
  atEnd?: () => void;
  /** Returns the source location in the guest's own code that is executing now. */
  callSite?: () => string | undefined;
  /**
   * Returns the guest's library calls that are in progress, innermost first. With `isDeep`, it includes the calls that
   * are waiting for them.
   */
  libraryCalls?: (isDeep: boolean) => readonly LibraryCall[];
  /** Returns the stack at which a promise was created. Set together with `callSite`. */
  stackOf?: (promise: object) => string | undefined;
  /** Captures the current stack, so that deferred work can be attributed to it. Set together with `callSite`. */
  holdStack?: () => HeldStack;
  /**
   * Set this before a guest boots to make `callSite` available without tracing. Call sites are tracked while this
   * function returns true.
   */
  followsCallSites?: () => boolean;
  /**
   * Returns a label for the work that the current event starts, such as a request. `tag` returns that label in all the
   * asynchronous work that follows from the event.
   */
  tagOfEvent?: () => string | undefined;
  tag?: () => string | undefined;
  /**
   * Set these before a guest boots. `onTimers` receives node:timers and node:timers/promises, and `onModule` receives
   * each loaded module, before the program can use them.
   */
  onTimers?: (timers: object, promises: object) => void;
  onModule?: (file: string, exports: unknown) => void;
  sharedFunctions?: () => readonly SharedFunction[];
  /** With deep checks, returns a mark for each change to shared state since the last comparison. */
  lastChanges?: () => readonly string[];
};

/**
 * A captured stack. While `resume` runs a task, `callSite` and `libraryCalls` treat this stack as the task's caller.
 * Stacks with the same calls have the same `key`.
 */
export type HeldStack = { readonly key: string; resume<T>(task: () => T): T };

/** A function that a guest's module put on a built-in object, and that other guests saw there too. */
export type SharedFunction = { readonly name: string; readonly module: string };

/** Options for extra checks and diagnostics in a run (runtime/guests/scrutiny.ts). None of them changes a digest. */
export type Scrutiny = {
  readonly isDisturbed: boolean;
  readonly isDeepChecking: boolean;
  /** True if deep checks compare shared state only at intervals. A mark about a change may then name the wrong host. */
  readonly isSampling: boolean;
  readonly isTracingContents: boolean;
};

/** Prefix of the marks that report a guest's change to state that all hosts share. */
export const SHARED_STATE_MARK = "shared state changed: ";

let present: Scrutiny = { isDisturbed: false, isDeepChecking: false, isSampling: false, isTracingContents: false };
const realSetImmediate = setImmediate;
const hooks = new Map<HostGlobals | null, EventHooks>();
/** The host whose event is waiting for an iteration of Node's event loop, or null. */
let turning: HostGlobals | null = null;

/** Headings for the part of an uncaught error's report that says where the error came from. A stack follows each. */
export const ORIGINS = {
  rejection: "No handler took the rejection of a promise that these calls created:",
  event: "No listener took this 'error' event of",
} as const;

/**
 * Returns the lines of an uncaught error's report from its `ORIGINS` heading to the end. Empty if there is no heading.
 */
export function originIn(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => line === ORIGINS.rejection || line.startsWith(ORIGINS.event));
  return at < 0 ? [] : lines.slice(at);
}

/**
 * For each guest boot that ended with an uncaught error, the lines that say where the error came from. Keyed by
 * `bootKey`, and used only for display.
 */
export const uncaughtOrigins: Map<string, readonly string[]> = new Map();

export const bootKey = (host: string, incarnation: number): string => `${host} ${incarnation}`;

export const scrutiny = (): Scrutiny => present;

export function startRun(wanted: Scrutiny): void {
  present = wanted;
  uncaughtOrigins.clear();
  stopFollowingLibraries();
}

/** Returns the hooks of the boot whose event is running, and creates them if necessary. */
export function eventHooks(): EventHooks {
  const found = hooks.get(current()) ?? { afterEvent: [], afterBoot: [], afterRun: [], needsTurn: false };
  hooks.set(current(), found);
  return found;
}

/**
 * Returns the function that locates the running line of guest code. Undefined unless the running event belongs to a
 * guest whose call sites are tracked.
 */
export function guestCallSite(): EventHooks["callSite"] {
  return hooks.get(current())?.callSite;
}

/** Returns the running guest's library calls in progress, innermost first. Empty if no guest is running. */
export function libraryCalls(isDeep = false): readonly LibraryCall[] {
  return hooks.get(current())?.libraryCalls?.(isDeep) ?? [];
}

/**
 * Records a mark for each function that a guest put on a built-in object, where other guests saw it too. If there is
 * such a function and the run has failed, returns the reason why its verdict is unknown instead.
 */
export function reportSharedFunctions(properties: Properties, hasFailed: boolean): Undecided | undefined {
  if (present.isSampling)
    for (const mark of [...hooks.values()].find((each) => each.lastChanges)?.lastChanges?.() ?? [])
      properties.mark(mark);
  const all = [...hooks.values()].find((each) => each.sharedFunctions)?.sharedFunctions?.() ?? [];
  const names = [...new Set(all.map(({ name, module }) => `${name}, by ${module}`))];
  for (const name of names) properties.mark(SHARED_STATE_MARK + name);
  if (!hasFailed || names.length === 0) return undefined;
  return {
    property: "shared-built-in",
    cause: `the run failed after a change that reached all guests: ${names.join("; ")}`,
    remedy: "Make that change while the module loads, or in a module of the guest's option preload.",
  };
}

/**
 * Runs the `afterBoot` hooks of the current host's earlier boots and of ended children, and forgets those boots. Their
 * `afterRun` hooks move to the current boot.
 */
export function finishEarlierBoots(): void {
  const { hostName, incarnation } = current()!;
  for (const [owner, { afterBoot, afterRun, isOver }] of hooks) {
    if (!isOver && (owner?.hostName !== hostName || owner.incarnation >= incarnation)) continue;
    hooks.delete(owner);
    for (const hook of afterRun) eventHooks().afterRun.push(hook);
    for (const hook of afterBoot) runAs(null, hook);
  }
}

/**
 * Makes the host current again if its event is waiting for an iteration of the event loop. Every callback that a native
 * immediate may invoke calls this first.
 */
export function resumeEvent(): void {
  if (turning !== null) setCurrent(turning);
}

/**
 * Runs the `afterEvent` hooks of the last event. Returns false if the event first needs an iteration of Node's event
 * loop; `goOn` is then called once the event has finished.
 */
export function finishEvent(goOn: () => void): boolean {
  const found = hooks.size === 0 ? undefined : hooks.get(current());
  if (found === undefined) return true;
  const owner = current();
  setCurrent(null);
  for (const hook of found.afterEvent) hook();
  if (!found.needsTurn) return true;
  turning = owner;
  realSetImmediate(() => {
    turning = null;
    // If a callback ran, it made the host current again, and the host gets another iteration of the loop.
    if (finishEvent(goOn)) goOn();
  });
  return false;
}

/** Runs all hooks that wait for the end of the run, and discards the hooks of all hosts. */
export function finishRun(): void {
  const all = [...hooks.values()];
  hooks.clear();
  for (const { atEnd } of all) if (atEnd !== undefined) runAs(null, atEnd);
  for (const { afterBoot, afterRun } of all) for (const hook of [...afterBoot, ...afterRun]) runAs(null, hook);
}
