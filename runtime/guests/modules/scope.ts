/**
 * Wraps a guest's code so that its free variables resolve on the boot's own global object: after `global.db = x`, `db`
 * is x.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Internal } from "../internals.ts";
import { PROTOTYPE_NAME, prototypeToFill } from "./quick-prototypes.ts";

/**
 * Globals that are read once per boot and bound as parameters. Lookups through `with` are slow, and these names are
 * used in inner loops and almost never reassigned.
 */
const BOUND =
  `undefined NaN Infinity globalThis global process Object Function Array String Number Boolean Symbol BigInt
  Math JSON Reflect RegExp Map Set WeakMap WeakSet Buffer ArrayBuffer DataView Uint8Array parseInt isNaN`.split(/\s+/);

type Code = (this: unknown, ...values: unknown[]) => unknown;
type Scopes = { readonly globals: object; readonly undeclared: object };

/**
 * A module's code, wrapped by `inScope` and compiled. Calling it with a boot's scopes and bound globals gives the
 * module function.
 */
export type ScopedCode = (this: Scopes) => (...bound: unknown[]) => Code;

/**
 * Returns the source text to put before and after a module's code, so that it runs in a boot's global scope. V8 compiles
 * a function in parentheses at once, and would otherwise parse the module again at its first call.
 */
export function inScope(parameters: readonly string[]): readonly [head: string, tail: string] {
  return [
    `(function () { with (this.undeclared) with (this.globals) return (function (${BOUND},${PROTOTYPE_NAME}) { return (function (${parameters}) {`,
    "}) }) })",
  ];
}

/**
 * Returns a function that binds compiled code to one boot's globals. Names in `hidden` are invisible to that code,
 * unless the program has assigned them. Must be called in the boot's first event.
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
 * Returns a scope that records the undeclared names that code uses. Assigning to such a name sets it on the real global
 * object, and no scope can intercept that while reads still throw. So after each event, those properties are moved to
 * the guest's global object.
 */
function watchUndeclared(globals: Internal): object {
  const names = new Set<string | symbol>();
  // Run before the other hooks, so that deep checks do not mistake these globals for changes to shared state.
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
