/**
 * Gives each boot its own values for a few properties of built-in objects. Programs replace these properties (for
 * example in fake timers and source-map libraries), and Seedbed uses them too. The values are swapped when the running
 * host changes, because V8 ignores an accessor for `Error.stackTraceLimit`.
 */
import type { HostGlobals } from "../../sim/engine.ts";
import { setSwitchListener } from "./kit.ts";

type Values = readonly unknown[];

const PROPERTIES = [
  [Date, "now"],
  [Math, "random"],
  [Error, "prepareStackTrace"],
  [Error, "stackTraceLimit"],
] as const;

export function isOwnValue(object: object, key: PropertyKey): boolean {
  // The guards may have replaced the global `Date` with a proxy, so compare with the current `Date` too.
  return PROPERTIES.some(([owner, name]) => name === key && (owner === object || object === Date));
}

/**
 * Starts keeping separate values of `PROPERTIES` for each boot. Call it before a guest's code runs. The returned
 * function stops that, and must be called outside of any event.
 */
export function separateOwnValues(onEnter: (host: HostGlobals) => void): () => void {
  const replaced = new WeakMap<HostGlobals, Values>();
  let common = read();
  setSwitchListener((from, to) => {
    const isCommon = areCurrent(common);
    if (from === null) common = isCommon ? common : read();
    else if (isCommon) replaced.delete(from);
    else replaced.set(from, read());
    const own = to === null ? undefined : replaced.get(to);
    if (own !== undefined || !isCommon) write(own ?? common);
    if (to !== null) onEnter(to);
  });
  return () => setSwitchListener(null);
}

function read(): Values {
  return PROPERTIES.map(([owner, key]) => Reflect.get(owner, key));
}

/** True if the built-in properties currently have these values. This runs twice per event, so the loop is unrolled. */
function areCurrent(values: Values): boolean {
  return (
    Date.now === values[0] &&
    Math.random === values[1] &&
    Error.prepareStackTrace === values[2] &&
    Error.stackTraceLimit === values[3]
  );
}

function write(values: Values): void {
  PROPERTIES.forEach(([owner, key], i) => {
    Reflect.defineProperty(owner, key, { value: values[i], writable: true, configurable: true });
  });
}
