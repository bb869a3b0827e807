/**
 * Manages the objects that all guests of a process share: the language's built-ins, and Node's purely computational
 * modules. A boot's changes to them are kept private to it where possible, and all changes are undone at the end of the
 * run.
 *
 * These changes are hidden from other hosts and from the scenario:
 * - any change in an event in which the guest loads a module, as at its start;
 * - a call of `Object.defineProperty`, `Object.defineProperties` or `Reflect.defineProperty`;
 * - a new property with a string key on JSON or Math, or on Object, Function, Array, String, Number, BigInt, Symbol,
 *   Promise, Error, Map, Set, Date, RegExp or their prototypes;
 * - any later change to one of those properties, or to `Date.now`, `Math.random`, `performance.now`,
 *   `Error.prepareStackTrace` or `Error.stackTraceLimit`.
 */
import { EventEmitter } from "node:events";
import { getDefaultHighWaterMark, Readable, setDefaultHighWaterMark, Writable } from "node:stream";
import { inspect } from "node:util";
import { eventHooks, type SharedFunction } from "../engine/event-hooks.ts";
import { separateOwnValues } from "../guards/own-values.ts";
import { runAs } from "../guards/guards.ts";
import { copyProperties, makeReplace } from "../guards/kit.ts";
import type { Internal } from "./internals.ts";
import { changedKeys, OwnProperties, propertiesOf } from "./own-properties.ts";

type Run = {
  readonly properties: OwnProperties;
  /** The compiled code of the modules that guests have loaded in this run, keyed by guest path. */
  readonly modules: Map<string, object>;
  readonly reported: Set<string>;
  realGlobals: ReturnType<typeof propertiesOf>;
  boots: number;
};

let run: Run | null = null;

/**
 * The globals that libraries extend most often. Additions to them or their prototypes are detected in any event, by
 * counting keys.
 */
const COUNTED = "Object Function Array String Number BigInt Symbol Promise Error Map Set Date RegExp JSON Math".split(
  " ",
);
const OTHER_GLOBALS =
  `Reflect Buffer Boolean WeakMap WeakSet ArrayBuffer DataView Uint8Array TypeError RangeError SyntaxError
  Atomics Intl URL URLSearchParams TextEncoder TextDecoder AbortController AbortSignal Event EventTarget Blob File
  PerformanceMark PerformanceObserver ReadableStream`.split(/\s+/);

/**
 * Process-wide settings that Node's modules keep in private variables, so they must be watched and restored through
 * functions.
 */
const SETTINGS = [
  {
    name: "EventEmitter.defaultMaxListeners",
    get: () => EventEmitter.defaultMaxListeners,
    set: (count: number) => EventEmitter.setMaxListeners(count),
  },
  ...[false, true].map((isObjectMode) => ({
    name: `stream.getDefaultHighWaterMark(${isObjectMode})`,
    get: () => getDefaultHighWaterMark(isObjectMode),
    set: (size: number) => setDefaultHighWaterMark(isObjectMode, size),
  })),
].map((setting) => ({ ...setting, first: 0, last: 0 }));

/** Starts tracking changes to the shared built-in objects. Called at each boot, before any call of `share`. */
export function shareBuiltIns(): void {
  run ??= start();
  run.boots++;
  eventHooks().sharedFunctions = sharedFunctions;
}

function start(): Run {
  const properties = new OwnProperties();
  const unwrap = wrapDefinitions(properties);
  const restore = (): void => {
    properties.restore();
    unwrap();
    for (const { set, first } of SETTINGS) set(first);
    run = null;
  };
  eventHooks().afterRun.push(
    separateOwnValues((boot) => properties.switchTo(boot)),
    restore,
  );
  for (const setting of SETTINGS) setting.first = setting.last = setting.get();
  const named = (names: string[], owner: object) => names.map((name) => [name, Reflect.get(owner, name)] as const);
  const all = runAs(null, () => [
    ...named([...COUNTED, ...OTHER_GLOBALS], globalThis),
    ...named(Object.getOwnPropertyNames(Intl), Intl),
    ...Object.entries({ EventEmitter, Readable, Writable, TypedArray: Object.getPrototypeOf(Uint8Array) }),
    ["util.inspect.defaultOptions", inspect.defaultOptions] as const,
  ]);
  for (const [name, object] of all) {
    properties.add(name, object, COUNTED.includes(name));
    if (object.prototype !== undefined) properties.add(`${name}.prototype`, object.prototype, COUNTED.includes(name));
  }
  return { properties, modules: new Map(), reported: new Set(), realGlobals: propertiesOf(globalThis), boots: 0 };
}

/**
 * Wraps `defineProperty` and `defineProperties` to attribute definitions to the current boot. Returns a function that
 * undoes it.
 */
function wrapDefinitions(properties: OwnProperties): () => void {
  const { replace, undo } = makeReplace();
  for (const owner of [Object, Reflect])
    replace(owner, "defineProperty", (real) =>
      copyProperties((object: object, key: PropertyKey, descriptor: PropertyDescriptor) => {
        return real(object, key, properties.beforeDefinition(object, key, descriptor));
      }, real),
    );
  replace(Object, "defineProperties", (real) =>
    copyProperties((object: object, descriptors: Internal) => {
      if (!properties.has(object)) return real(object, descriptors);
      for (const key of Reflect.ownKeys({ ...descriptors }))
        Object.defineProperty(object, key, descriptors[key as string]);
      return object;
    }, real),
  );
  return undo;
}

/** Starts tracking changes to an object that all guests share. Must be called before a guest gets the object. */
export function share(name: string, object: object): void {
  if (run?.properties.has(object) === false) run.properties.add(name, object);
}

/** Called before a guest runs the code of a module. */
export function beforeModule(path: string, code: object): void {
  run?.modules.set(path, code);
  run?.properties.beforeModule();
}

/** Yields the names of the shared properties and settings that have changed for all hosts since the last call. */
export function* changes(): Generator<string> {
  const { properties, reported, realGlobals } = run!; // `run` is set, because this is called in a guest's event
  for (const key of changedKeys(realGlobals, globalThis)) yield `globalThis.${String(key)}`;
  run!.realGlobals = propertiesOf(globalThis);
  for (const name of properties.pendingUnattributedNames()) if (!reported.has(name) && reported.add(name)) yield name;
  for (const setting of SETTINGS) {
    if (setting.get() !== setting.last) yield setting.name;
    setting.last = setting.get();
  }
}

/**
 * Returns the functions that a guest put on a built-in object for all guests to see. Their modules are found by source
 * text.
 */
function sharedFunctions(): SharedFunction[] {
  if (run === null || run.boots < 2) return [];
  const modules = [...run.modules];
  return run.properties.unattributedChanges().flatMap(({ name, value }) => {
    const text = typeof value === "function" ? Function.prototype.toString.call(value) : null;
    const found = modules.find(([, code]) => text !== null && String(code).includes(text));
    return found === undefined ? [] : [{ name, module: found[0] }];
  });
}
