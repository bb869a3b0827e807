/**
 * Records which environment variables a user's own code reads. A repro stores whether each was set, so that a replay can
 * distinguish another environment from nondeterminism. Values are never recorded, because they may be secrets.
 */
import { isCalledByUser } from "../run/place.ts";
import { runAs, UNWATCHED } from "../runtime/guards/guards.ts";
import { guestUse } from "../runtime/guest-bridge/guest-use.ts";
import { cloneProxyAs } from "./cloneable-proxy.ts";

/** For each environment variable that was read, whether it was set. */
export type Variables = { readonly [name: string]: boolean };

/** How many reads of one variable are traced to their caller. A package may read a variable in every call. */
const TRACED_READS_MAX = 100;

/** Adds to `names` each variable that the user's code reads from now on. Returns a function that ends the recording. */
export function recordVariableReads(names: Set<string>): () => void {
  const real = process.env;
  const tracedReads = new Map<string, number>();
  // The variable whose property descriptor was just read. `{ ...process.env }` reads each descriptor before the value,
  // and such copies do not count as uses.
  let described: string | symbol | undefined;
  const note = (name: string | symbol, isOfUser: () => boolean): void => {
    const isCopied = name === described;
    described = undefined;
    if (typeof name !== "string" || isCopied || names.has(name) || name in Object.prototype) return;
    const count = tracedReads.get(name) ?? 0;
    tracedReads.set(name, count + 1);
    if (count < TRACED_READS_MAX && isOfUser()) names.add(name);
  };
  const get = (target: NodeJS.ProcessEnv, name: string | symbol): unknown => {
    note(name, () => runAs(null, () => isCalledByUser(get)));
    return name === UNWATCHED ? real : Reflect.get(target, name);
  };
  const has = (target: NodeJS.ProcessEnv, name: string | symbol): boolean => {
    note(name, () => runAs(null, () => isCalledByUser(has)));
    return Reflect.has(target, name);
  };
  const watched: NodeJS.ProcessEnv = new Proxy(real, {
    get,
    has,
    // An assignment to an object that inherits from `process.env` must change only that object.
    set: (target, name, value, receiver) => Reflect.set(target, name, value, receiver === watched ? target : receiver),
    getOwnPropertyDescriptor: (target, name) => {
      described = name;
      return Reflect.getOwnPropertyDescriptor(target, name);
    },
  });
  const endCloning = cloneProxyAs(watched, real);
  process.env = watched;
  guestUse.onVariable = note;
  return () => {
    endCloning();
    process.env = real;
    guestUse.onVariable = null;
  };
}

/** Returns whether each of the named variables is set in this process. */
export function variablesOf(names: Iterable<string>): Variables {
  return Object.fromEntries([...names].sort().map((name) => [name, process.env[name] !== undefined]));
}
