/**
 * What every guard is made of: whose event runs now, how a function is replaced and put back, and the error of a
 * forbidden call.
 */
import { createRequire } from "node:module";
import type { HostGlobals } from "../../sim/engine.ts";

export type Owner = Record<PropertyKey, unknown>;
export type AnyFunction = (this: unknown, ...args: unknown[]) => unknown;

/** Replaces one property of an object for as long as the guards are in place; does nothing when it is not there. */
export type Replace = (owner: object, key: PropertyKey, make: (real: AnyFunction) => unknown) => void;

export const nodeRequire: NodeJS.Require = createRequire(import.meta.url);

/** What a guarded call throws: who made it, what it called, what to use instead. */
export class GuardError extends Error {
  constructor(what: string, by: Pick<HostGlobals, "hostName" | "isTestSide">, instead: string) {
    const who = by.isTestSide === true ? by.hostName : `code on host ${by.hostName}`;
    super(`${what} was called by ${who} while the simulation runs. It would break determinism: ${instead}`);
    this.name = "GuardError";
    present?.deny?.("refused", this.message);
  }
}

/** The object behind a guard that is a proxy. Both have the same properties, which a proxy lists far more slowly. */
export const proxied: WeakMap<object, object> = new WeakMap();

/** What to use instead. A guest has no `Host`, so advice that names one has a second form. */
export type Advice = string | { readonly host: string; readonly guest: string };

/** The boots that run a guest, each with the maker of its refusals. */
export const guestRefusals: WeakMap<HostGlobals, (what: string, instead: string) => Error> = new WeakMap();

/** The error of a forbidden call. In a guest, that call is a limit of Seedbed, and no mistake of the program. */
export function refusalOf(what: string, by: HostGlobals, instead: Advice): Error {
  const { host, guest } = typeof instead === "string" ? { host: instead, guest: instead } : instead;
  return guestRefusals.get(by)?.(what, guest) ?? new GuardError(what, by, host);
}

/** For what is neither simulated nor refused. A campaign lists it as untested, and a failing run gets a note. */
export function warn(owner: HostGlobals, untested: string, reason: string): void {
  owner.leaveOut?.(`${untested} (${reason})`);
  owner.deny?.("refused", `${reason}.`);
}

/** For a call that cannot be seeded, and that earlier releases have allowed. */
export function warnOfChance(owner: HostGlobals, what: string): void {
  warn(owner, "exact replay", `${what} draws from a generator without a seed`);
}

export type SwitchListener = (from: HostGlobals | null, to: HostGlobals | null) => void;

/** The boots whose event was abandoned from outside. The ticks that they have queued would continue the loop. */
export const abandoned: WeakSet<HostGlobals> = new WeakSet();

let present: HostGlobals | null = null;
let onSwitch: SwitchListener | null = null;
let onEnter: ((host: HostGlobals) => void) | null = null;

/** Whose event runs now; null between events, where every guard passes through to the real function. */
export function current(): HostGlobals | null {
  return present;
}

export function setCurrent(globals: HostGlobals | null): void {
  if (onSwitch !== null && globals !== present) onSwitch(present, globals);
  if (onEnter !== null && globals !== null) onEnter(globals);
  present = globals;
}

/** Sets the one function that is called before the code of a host runs or goes on. */
export function setEnterListener(listener: typeof onEnter): void {
  onEnter = listener;
}

/** Sets the one function that is called whenever `current()` changes. */
export function setSwitchListener(listener: SwitchListener | null): void {
  onSwitch = listener;
}

/** Runs a function as if it were called by somebody else, or by nobody. For synchronous functions. */
export function runAs<T>(globals: HostGlobals | null, use: () => T): T {
  const before = present;
  setCurrent(globals);
  try {
    return use();
  } finally {
    setCurrent(before);
  }
}

/** Lifts the guards for code that interrupts a host at any point, and must therefore not call the listeners. */
export function unguarded(use: (interrupted: HostGlobals | null) => void): void {
  const before = present;
  present = null;
  try {
    use(before);
  } finally {
    present = before;
  }
}

/** State that belongs to one boot of a host: it goes with the globals of that boot. */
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

/** Gives a replacement what code may read of the real function: name, length, prototype and further properties. */
export function disguise<T extends object>(replacement: T, real: object): T {
  for (const key of Reflect.ownKeys(real)) {
    if (Object.getOwnPropertyDescriptor(replacement, key)?.configurable === false) continue;
    Object.defineProperty(replacement, key, Object.getOwnPropertyDescriptor(real, key)!);
  }
  return replacement;
}

/** Throws in an event, in a call and in a construction; passes through otherwise. */
export function forbid(what: string, instead: Advice): (real: AnyFunction) => unknown {
  return (real) => {
    const guarded = function (this: unknown, ...args: unknown[]): unknown {
      if (present !== null) throw refusalOf(what, present, instead);
      return new.target === undefined
        ? real.apply(this, args)
        : Reflect.construct(real, args, new.target === guarded ? real : new.target);
    };
    guarded.prototype = real.prototype as unknown;
    disguise(guarded, real);
    // As process.memoryUsage.rss: what hangs on a forbidden function is another way to the same.
    for (const [key, value] of Object.entries(real))
      if (typeof value === "function")
        Object.defineProperty(guarded, key, {
          ...Object.getOwnPropertyDescriptor(guarded, key)!, // copied just now
          value: forbid(`${what}.${key}`, instead)(value as AnyFunction),
        });
    return guarded;
  };
}

/** A replacement that is `simulated` in an event and the real function otherwise. */
export function simulate(
  simulated: (owner: HostGlobals, self: unknown, args: unknown[], real: AnyFunction) => unknown,
): (real: AnyFunction) => AnyFunction {
  return (real) =>
    disguise(function (this: unknown, ...args: unknown[]): unknown {
      return present === null ? real.apply(this, args) : simulated(present, this, args, real);
    }, real);
}

/** Makes the `replace` of one installation, and the function that takes all of it back. */
export function makeReplace(): { readonly replace: Replace; readonly undo: () => void } {
  const undo: (() => void)[] = [];
  const replace: Replace = (owner, key, make) => {
    // Node makes many of its global classes when they are read first, and puts the class in the place of the accessor.
    if (owner === globalThis && /^[A-Z]/.test(String(key))) void (owner as Owner)[key];
    const own = Object.getOwnPropertyDescriptor(owner, key);
    if (own === undefined && !(key in owner)) return;
    // What is inherited is covered by a property of the object itself, which is taken away again.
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

/** Of an accessor the getter is guarded; of a value that is not a function, the reading. */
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
