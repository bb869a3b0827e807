/**
 * Building blocks of the guards: tracking the host whose event is running, replacing and restoring functions, and the
 * error for a forbidden call.
 */
import { createRequire } from "node:module";
import type { HostGlobals } from "../../sim/engine.ts";

export type Owner = Record<PropertyKey, unknown>;
export type AnyFunction = (this: unknown, ...args: unknown[]) => unknown;

/**
 * Replaces a property of an object with `make(original)` while the guards are installed. Ignores a missing property.
 */
export type Replace = (owner: object, key: PropertyKey, make: (real: AnyFunction) => unknown) => void;

export const nodeRequire: NodeJS.Require = createRequire(import.meta.url);

/**
 * Thrown when simulated code calls a forbidden function. The message names the caller, the function and an alternative.
 */
export class GuardError extends Error {
  constructor(what: string, by: Pick<HostGlobals, "hostName" | "isTestSide">, instead: string) {
    const who = by.isTestSide === true ? by.hostName : `code on host ${by.hostName}`;
    super(`${what} was called by ${who} while the simulation runs. It would break determinism: ${instead}`);
    this.name = "GuardError";
    present?.deny?.("refused", this.message);
  }
}

/**
 * Maps a guard that is a proxy to its target. Both have the same properties, but listing them on the proxy is far
 * slower.
 */
export const proxied: WeakMap<object, object> = new WeakMap();

/**
 * Advice on what to use instead of a forbidden function. A guest has no `Host`, so advice that mentions `host` needs a
 * separate text for guests.
 */
export type Advice = string | { readonly host: string; readonly guest: string };

/** For each boot that runs a guest, the function that creates the error for a forbidden call. */
export const guestRefusals: WeakMap<HostGlobals, (what: string, instead: string) => Error> = new WeakMap();

/**
 * For each boot of a guest that may start threads, the IDs that its async resources have been given. Pools read these
 * IDs, and the real ones would depend on earlier runs.
 */
export const asyncIds: WeakMap<HostGlobals, (resource: object) => number> = new WeakMap();

/**
 * For each boot of a guest that may start children, its own `process`. Pools evaluate tasks with `new Function`, whose
 * code sees the real `process`.
 */
export const guestProcesses: WeakMap<HostGlobals, Owner> = new WeakMap();

/**
 * Creates the error for a forbidden call. For a guest, the error reports a limit of Seedbed, not a bug in the program.
 */
export function refusalOf(what: string, by: HostGlobals, instead: Advice): Error {
  const { host, guest } = typeof instead === "string" ? { host: instead, guest: instead } : instead;
  return guestRefusals.get(by)?.(what, guest) ?? new GuardError(what, by, host);
}

/**
 * Reports a call that is allowed although it is not simulated. A campaign lists `untested` as left untested, and a
 * failing run gets a note.
 */
export function warn(owner: HostGlobals, untested: string, reason: string): void {
  owner.leaveOut?.(`${untested} (${reason})`);
  owner.deny?.("refused", `${reason}.`);
}

/** Warns that a call uses unseeded randomness. Such a call is allowed, because its result may not affect the run. */
export function warnOfUnseeded(owner: HostGlobals, what: string): void {
  warn(owner, "exact replay", `${what} draws from a generator without a seed`);
}

export type SwitchListener = (from: HostGlobals | null, to: HostGlobals | null) => void;

/**
 * The boots in which the watchdog aborted an endless event. Their queued ticks are skipped, because they would continue
 * the endless loop.
 */
export const abandoned: WeakSet<HostGlobals> = new WeakSet();

let present: HostGlobals | null = null;
let onSwitch: SwitchListener | null = null;
let onEnter: ((host: HostGlobals) => void) | null = null;

/** Returns the host whose event is running. Null between events, when every guard calls the real function. */
export function current(): HostGlobals | null {
  return present;
}

export function setCurrent(globals: HostGlobals | null): void {
  if (onSwitch !== null && globals !== present) onSwitch(present, globals);
  if (onEnter !== null && globals !== null) onEnter(globals);
  present = globals;
}

/** Sets the single listener that is called before the code of a host starts or resumes. Null removes it. */
export function setEnterListener(listener: typeof onEnter): void {
  onEnter = listener;
}

/** Sets the single listener that is called whenever the current host changes. Null removes it. */
export function setSwitchListener(listener: SwitchListener | null): void {
  onSwitch = listener;
}

/**
 * Runs the synchronous function `use` with the given host as the current host. With null, it runs outside of any host.
 */
export function runAs<T>(globals: HostGlobals | null, use: () => T): T {
  const before = present;
  setCurrent(globals);
  try {
    return use();
  } finally {
    setCurrent(before);
  }
}

/**
 * Runs `use` with no current host, and without notifying the listeners for host changes. This is for code that may
 * interrupt a host at any point.
 */
export function unguarded(use: (interrupted: HostGlobals | null) => void): void {
  const before = present;
  present = null;
  try {
    use(before);
  } finally {
    present = before;
  }
}

/** Returns a getter for state that `make` creates on first use, separately for each boot of each host. */
export function perHost<T>(make: (owner: HostGlobals) => T): (owner: HostGlobals) => T {
  const states = new WeakMap<HostGlobals, T>();
  return (owner) => {
    let state = states.get(owner);
    if (state === undefined) {
      state = make(owner);
      states.set(owner, state);
    }
    return state;
  };
}

/** Copies the properties of the real function, such as name, length and prototype, onto its replacement. */
export function copyProperties<T extends object>(replacement: T, real: object): T {
  for (const key of Reflect.ownKeys(real)) {
    if (Object.getOwnPropertyDescriptor(replacement, key)?.configurable === false) continue;
    Object.defineProperty(replacement, key, Object.getOwnPropertyDescriptor(real, key)!);
  }
  return replacement;
}

/**
 * Makes a guard that throws if a simulated host calls or constructs the function. Outside of events it calls the
 * original.
 */
export function forbid(what: string, instead: Advice): (real: AnyFunction) => unknown {
  return (real) => {
    const guarded = function (this: unknown, ...args: unknown[]): unknown {
      if (present !== null) throw refusalOf(what, present, instead);
      return new.target === undefined
        ? real.apply(this, args)
        : Reflect.construct(real, args, new.target === guarded ? real : new.target);
    };
    guarded.prototype = real.prototype as unknown;
    copyProperties(guarded, real);
    // Also forbid the methods of a forbidden function, such as process.memoryUsage.rss.
    for (const [key, value] of Object.entries(real))
      if (typeof value === "function")
        Object.defineProperty(guarded, key, {
          ...Object.getOwnPropertyDescriptor(guarded, key)!, // `copyProperties` has copied this property
          value: forbid(`${what}.${key}`, instead)(value as AnyFunction),
        });
    return guarded;
  };
}

/** Makes a guard that calls `simulated` during an event of a host, and the real function otherwise. */
export function simulate(
  simulated: (owner: HostGlobals, self: unknown, args: unknown[], real: AnyFunction) => unknown,
): (real: AnyFunction) => AnyFunction {
  return (real) =>
    copyProperties(function (this: unknown, ...args: unknown[]): unknown {
      return present === null ? real.apply(this, args) : simulated(present, this, args, real);
    }, real);
}

/** Returns a `replace` function for installing guards, and an `undo` function that reverts all of its replacements. */
export function makeReplace(): { readonly replace: Replace; readonly undo: () => void } {
  const undo: (() => void)[] = [];
  const replace: Replace = (owner, key, make) => {
    // Many of Node's global classes are lazy getters. Read the property, so that Node replaces the getter with the
    // class.
    if (owner === globalThis && /^[A-Z]/.test(String(key))) void (owner as Owner)[key];
    const own = Object.getOwnPropertyDescriptor(owner, key);
    if (own === undefined && !(key in owner)) return;
    // An inherited property is shadowed by an own property, which `undo` deletes.
    const descriptor = own ?? { configurable: true, writable: true, value: (owner as Owner)[key] };
    if (descriptor.configurable !== true) {
      if (descriptor.writable !== true) return;
      const real = descriptor.value as AnyFunction;
      (owner as Owner)[key] = make(real);
      undo.push(() => {
        (owner as Owner)[key] = real;
      });
      return;
    }
    Object.defineProperty(owner, key, replaced(key, descriptor, make));
    undo.push(() => {
      if (own === undefined) delete (owner as Owner)[key];
      else Object.defineProperty(owner, key, own);
    });
  };
  return {
    replace,
    undo: () => {
      for (const step of undo.reverse()) step();
    },
  };
}

/**
 * Returns the guarded version of a property descriptor. A function or a getter is wrapped. Any other value gets a
 * guarded getter.
 */
function replaced(
  key: PropertyKey,
  descriptor: PropertyDescriptor,
  make: (real: AnyFunction) => unknown,
): PropertyDescriptor {
  const { enumerable = false, get, set, value } = descriptor;
  if (get !== undefined) {
    const guarded = { configurable: true, enumerable, get: make(get as AnyFunction) as () => unknown };
    return set === undefined ? guarded : { ...guarded, set };
  }
  const plain = { configurable: true, enumerable, writable: true };
  if (typeof value === "function") return { ...plain, value: make(value as AnyFunction) };
  function assign(this: object, given: unknown): void {
    Object.defineProperty(this, key, { ...plain, value: given });
  }
  const read = make(() => value) as () => unknown;
  return { configurable: true, enumerable, get: read, ...(descriptor.writable === true && { set: assign }) };
}
