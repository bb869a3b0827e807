/** JSON for values that must come back as they were. `JSON.stringify` silently turns a Map into {} and NaN into null. */
import { libraryBehavioursOn } from "../../sim/library-behaviours.ts";
import type { Host } from "../../sim/host.ts";

/** Returns what to write for a value. `converted` has been through `toJSON`. */
export type Replacer = (given: unknown, converted: unknown, refuse: (found: string) => never) => unknown;

/** For new values of `rpc` and journals. Far deeper ones overflow the stack, at a depth that varies between calls. */
export function depthMaxOn(host: Host): number {
  return libraryBehavioursOn(host).limitsJsonDepth ? 1_000 : Infinity;
}

/**
 * Throws TypeError, which begins with the plural `what`, if JSON would change a value, and RangeError for more than
 * `depthMax` levels of arrays and objects. It omits undefined fields.
 */
export function strictJson(
  value: unknown,
  what: string,
  replace: Replacer = (given) => given,
  depthMax: number = Infinity,
): string {
  /** The objects from the root to the present value, and the key that is being written in each. */
  const [holders, keys]: [object[], string[]] = [[], []];
  const refuse = (found: string): never => {
    const place = holders.length > 1 ? ` at ${JSON.stringify(keys.slice(1, holders.length).join("."))}` : "";
    throw new TypeError(`${what} must be JSON data, but one holds ${found}${place}.`);
  };
  const text = JSON.stringify(value, function (this: { readonly [key: string]: unknown }, key, converted: unknown) {
    const known = holders.lastIndexOf(this);
    if (known < 0) holders.push(this);
    else holders.length = known + 1;
    keys[holders.length - 1] = key;
    const given = this[key];
    if (holders.length > depthMax && Object(given) === given)
      throw new RangeError(`${what}: more than ${depthMax} levels of arrays and objects.`);
    const found = given === undefined && !Array.isArray(this) ? null : nonJsonName(given);
    return found === null ? replace(given, converted, refuse) : refuse(found);
  });
  return text ?? refuse("undefined");
}

/** Names a value that JSON cannot hold, such as "NaN" or "a Map". Null for any other, whatever its members are. */
export function nonJsonName(value: unknown): string | null {
  if (value === null || typeof value === "string" || typeof value === "boolean" || Array.isArray(value)) return null;
  if (typeof value === "number" || value === undefined) return Number.isFinite(value) ? null : `${value}`;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (typeof value === "object" && (prototype === null || Object.getPrototypeOf(prototype) === null)) return null;
  const name = value.constructor?.name ?? "Object";
  if (name === "Object") return "an Object with a changed __proto__";
  return `${/^[AEIO]/.test(name) ? "an" : "a"} ${name || "class instance"}`;
}
