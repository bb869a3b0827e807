/** The free variables of a guest's code are the properties of its own global object: `global.db = …`, then `db`. */
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Internal } from "../internals.ts";
import { PROTOTYPE_NAME, prototypeToFill } from "./quick-prototypes.ts";

/**
 * Read once for a boot: a lookup through `with` is slow, and these are used in inner loops and hardly ever replaced.
 */
const BOUND =
  `undefined NaN Infinity globalThis global process Object Function Array String Number Boolean Symbol BigInt
  Math JSON Reflect RegExp Map Set WeakMap WeakSet Buffer ArrayBuffer DataView Uint8Array parseInt isNaN`.split(/\s+/);

type Code = (this: unknown, ...values: unknown[]) => unknown;
type Scopes = { readonly globals: object; readonly undeclared: object };

/** What a text between the two parts of `inScope` evaluates to. */
export type ScopedCode = (this: Scopes) => (...bound: unknown[]) => Code;

/** The texts before and after a module's code. */
export function inScope(parameters: readonly string[]): readonly [head: string, tail: string] {
  return [
    `(function () { with (this.undeclared) with (this.globals) return (${BOUND},${PROTOTYPE_NAME}) => function (${parameters}) {`,
    "} })",
  ];
}

/**
 * Returns what binds code to the globals of one boot. Called in the boot's first event. The code does not find the
 * `hidden` names, unless the program has assigned them.
 */
export function makeScope(globals: Internal): (code: ScopedCode, hidden: readonly string[]) => Code {
  const undeclared = watchUndeclared(globals);
  const bound = BOUND.map((name) => globals[name]);
  const getterOf = (name: string): unknown => Object.getOwnPropertyDescriptor(globals, name)?.get;
  const lazy = new Set(Object.getOwnPropertyNames(globals).map(getterOf).filter(Boolean));
  const without = (hidden: readonly unknown[]): object =>
    new Proxy(globals, {
      has: (_, name) => name in globals && !(hidden.includes(name) && lazy.has(getterOf(name as string))),
    });
  return (code, hidden) =>
    code.call({ globals: hidden.length === 0 ? globals : without(hidden), undeclared })(...bound, prototypeToFill);
}

/**
 * An assignment to an undeclared name lands on the real global object. No scope can catch it and still let a read of
 * such a name throw. So this one only notes the names, and after the event they move to the guest.
 */
function watchUndeclared(globals: Internal): object {
  const names = new Set<string | symbol>();
  // First, so that the deep checks do not take them for shared state.
  eventHooks().afterEvent.unshift(() => {
    for (const name of names) {
      names.delete(name);
      const assigned = Object.getOwnPropertyDescriptor(globalThis, name);
      if (assigned === undefined) continue;
      Reflect.deleteProperty(globalThis, name);
      if (!Object.hasOwn(globals, name)) Object.defineProperty(globals, name, assigned);
    }
  });
  const has = (_: object, name: string | symbol): boolean => {
    names.add(name);
    return false;
  };
  return new Proxy({}, { has });
}
