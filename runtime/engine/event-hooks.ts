/**
 * What a host may ask of the barrier at the end of its events. Guests do; a run without them pays one comparison.
 *
 * Node's HTTP/2 sends from native immediates, which run only when the event loop turns. For a host that uses it the
 * loop turns before the event counts as over, until a turn brings no callback. Whatever else the process does in such a
 * turn must find the real globals, so the host has them only from its first callback on (`resumeEvent`).
 */
import type { HostGlobals } from "../../sim/engine.ts";
import type { Properties } from "../../sim/properties.ts";
import { type LibraryCall, stopFollowingLibraries } from "../guest-bridge/library-calls.ts";
import type { Undecided } from "./undecided.ts";
import { current, runAs, setCurrent } from "../guards/kit.ts";

export type EventHooks = {
  /** Called when the queues are empty after an event of the host, with the real globals. */
  readonly afterEvent: (() => void)[];
  /** Called once the boot is over, with the real globals: when its host boots again, or the run ends. */
  readonly afterBoot: (() => void)[];
  readonly afterRun: (() => void)[];
  needsTurn: boolean;
  /** Called for the last boot of a host when the run is over, before its other hooks. */
  atEnd?: () => void;
  /** The line of the guest's own code that is running. */
  callSite?: () => string | undefined;
  /** The calls of its libraries that are running, the innermost first. `isDeep`: also of those that wait for them. */
  libraryCalls?: (isDeep: boolean) => readonly LibraryCall[];
  /** Where a promise was created. Set together with `callSite`. */
  stackOf?: (promise: object) => string | undefined;
  /** Keeps the present stack for work that goes on without it. Set together with `callSite`. */
  holdStack?: () => HeldStack;
  /** Set before a guest boots, to have `callSite` without a trace. It works while this returns true. */
  followsCallSites?: () => boolean;
  /** Names the work that the present event begins, such as a request. `tag` returns that name in all that follows from it. */
  tagOfEvent?: () => string | undefined;
  tag?: () => string | undefined;
  /** Set before a guest boots. They get node:timers, node:timers/promises and each module before the program can use it. */
  onTimers?: (timers: object, promises: object) => void;
  onModule?: (file: string, exports: unknown) => void;
  sharedFunctions?: () => readonly SharedFunction[];
  /** With deep checks, the marks for what has changed since the last comparison. */
  lastChanges?: () => readonly string[];
};

/** Within `resume`, `callSite` and `libraryCalls` go on into this stack. `key` is equal for the same calls. */
export type HeldStack = { readonly key: string; resume<T>(task: () => T): T };

/** A function that a guest's module put on a built-in object, and that other guests saw there too. */
export type SharedFunction = { readonly name: string; readonly module: string };

/** How a run is examined beyond its verdict (runtime/guests/scrutiny.ts). None of it changes a digest. */
export type Scrutiny = {
  readonly isDisturbed: boolean;
  readonly isDeepChecking: boolean;
  /** Deep checks compare shared state only now and then, so a mark may name the wrong host. */
  readonly isSampling: boolean;
  readonly isTracingContents: boolean;
};

/** Begins the marks that name what a guest has changed of the state that all hosts share. */
export const SHARED_STATE_MARK = "shared state changed: ";

let present: Scrutiny = { isDisturbed: false, isDeepChecking: false, isSampling: false, isTracingContents: false };
const realSetImmediate = setImmediate;
const hooks = new Map<HostGlobals | null, EventHooks>();
/** The host whose event the loop turns in. */
let turning: HostGlobals | null = null;

/** The first line of an origin. The calls follow it. */
export const ORIGINS = {
  rejection: "No handler took the rejection of a promise that these calls created:",
  event: "No listener took this 'error' event of",
} as const;

/** The origin among the lines of an uncaught error, whose end it is. */
export function originIn(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => line === ORIGINS.rejection || line.startsWith(ORIGINS.event));
  return at < 0 ? [] : lines.slice(at);
}

/** By `bootKey`, the lines that say where the error came from that ended a guest's boot. For display only. */
export const uncaughtOrigins: Map<string, readonly string[]> = new Map();

export const bootKey = (host: string, incarnation: number): string => `${host} ${incarnation}`;

export const scrutiny = (): Scrutiny => present;

export function startRun(wanted: Scrutiny): void {
  present = wanted;
  uncaughtOrigins.clear();
  stopFollowingLibraries();
}

/** The hooks of the boot whose event runs now. */
export function eventHooks(): EventHooks {
  const found = hooks.get(current()) ?? { afterEvent: [], afterBoot: [], afterRun: [], needsTurn: false };
  hooks.set(current(), found);
  return found;
}

/** Undefined unless the event that runs now is a guest's, in a run that traces contents. */
export function guestCallSite(): EventHooks["callSite"] {
  return hooks.get(current())?.callSite;
}

/** Empty unless the event that runs now is a guest's. */
export function libraryCalls(isDeep = false): readonly LibraryCall[] {
  return hooks.get(current())?.libraryCalls?.(isDeep) ?? [];
}

/** Marks the functions that guests have shared by accident, and returns why they make a failure unknown. */
export function doubtOfSharing(properties: Properties, hasFailed: boolean): Undecided | undefined {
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

/** Forgets the earlier boots of the host whose event runs now. What they left for the end of the run still waits. */
export function finishEarlierBoots(): void {
  const { hostName, incarnation } = current()!;
  for (const [owner, { afterBoot, afterRun }] of hooks) {
    if (owner?.hostName !== hostName || owner.incarnation >= incarnation) continue;
    hooks.delete(owner);
    for (const hook of afterRun) eventHooks().afterRun.push(hook);
    for (const hook of afterBoot) runAs(null, hook);
  }
}

/** Called first by every callback that a native immediate may make. */
export function resumeEvent(): void {
  if (turning !== null) setCurrent(turning);
}

/** Runs the hooks of the last event. False when the loop must turn first: `goOn` is called after that. */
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
    // After a callback the host is current again, and gets another turn.
    if (finishEvent(goOn)) goOn();
  });
  return false;
}

/** Runs what waits for the end of the run, and forgets its hosts. */
export function finishRun(): void {
  const all = [...hooks.values()];
  hooks.clear();
  for (const { atEnd } of all) if (atEnd !== undefined) runAs(null, atEnd);
  for (const { afterBoot, afterRun } of all) for (const hook of [...afterBoot, ...afterRun]) runAs(null, hook);
}
