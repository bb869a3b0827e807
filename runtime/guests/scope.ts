/** The free variables of a guest's code are the properties of its own global object: `global.db = …`, then `db`. */
import { pathToFileURL } from "node:url";
import * as vm from "node:vm";
import { eventHooks } from "../event-hooks.ts";
import type { Bundle } from "./bundle/bundle.ts";
import type { Internal } from "./internals.ts";

/**
 * Read once for a boot: a lookup through `with` is slow, and these are used in inner loops and hardly ever replaced.
 */
const BOUND =
  `undefined NaN Infinity globalThis global process Object Function Array String Number Boolean Symbol BigInt
  Math JSON Reflect RegExp Map Set WeakMap WeakSet Buffer ArrayBuffer DataView Uint8Array parseInt isNaN`.split(/\s+/);

type Code = (this: unknown, ...values: unknown[]) => unknown;
type Scoped = (this: { globals: object; undeclared: object }) => Code;

const compiled = new WeakMap<Bundle, Scoped>();

/** The bundle as a function of exports, require, module, __filename and __dirname. Called in the boot's first event. */
export function codeIn(globals: Internal, bundle: Bundle): Code {
  let scoped = compiled.get(bundle);
  if (scoped === undefined) {
    const code = `function (exports, require, module, __filename, __dirname) {${bundle.code}\n}`;
    const text = `(function () { with (this.undeclared) with (this.globals) return ((${BOUND}) => ${code})(${BOUND}); })`;
    // Only the inspector reads the comment: code coverage finds the sources through it.
    const mapped = `${text}\n//# sourceMappingURL=${pathToFileURL(bundle.mapFile).href}`;
    scoped = new vm.Script(mapped, { filename: bundle.name }).runInThisContext() as Scoped;
    compiled.set(bundle, scoped);
  }
  return scoped.call({ globals, undeclared: watchUndeclared(globals) });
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
