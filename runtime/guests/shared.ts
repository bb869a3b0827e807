/**
 * What all guests of a process share: the built-in objects, and the modules that only compute. What a run has changed
 * in them is put back at its end, so that a run does not depend on those before it.
 */
import { EventEmitter } from "node:events";
import { getDefaultHighWaterMark, Readable, setDefaultHighWaterMark, Writable } from "node:stream";
import { inspect } from "node:util";
import { eventHooks } from "../event-hooks.ts";
import { separateOwnValues } from "../guards/own-values.ts";
import { runAs } from "../guards.ts";

type Properties = Map<PropertyKey, PropertyDescriptor>;
type Snapshot = { readonly name: string; readonly first: Properties; last: Properties };

/** Of all guests of the present run, so that a change is charged to the one whose event made it. */
const snapshots = new Map<object, Snapshot>();

/** Rarely changed, so they are put back but not compared after each event. */
const OTHER_GLOBALS =
  `Date RegExp Boolean WeakMap WeakSet ArrayBuffer DataView Uint8Array TypeError RangeError SyntaxError
  Atomics Intl URL URLSearchParams TextEncoder TextDecoder AbortController AbortSignal Event EventTarget Blob File
  PerformanceMark PerformanceObserver`.split(/\s+/);
const unwatched = new Map<object, Properties>();

/** Settings that modules keep in variables of their own. */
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

/** Called at each boot, before anything else is shared. */
export function shareBuiltIns(): void {
  if (snapshots.size > 0) return;
  eventHooks().afterRun.push(separateOwnValues(), restore);
  for (const setting of SETTINGS) setting.first = setting.last = setting.get();
  const classes = {
    Object,
    Function,
    Array,
    String,
    Number,
    BigInt,
    Symbol,
    Promise,
    Error,
    Map,
    Set,
    Buffer,
    EventEmitter,
    Readable,
    Writable,
  };
  for (const [name, type] of Object.entries(classes)) {
    share(name, type);
    share(`${name}.prototype`, type.prototype);
  }
  for (const [name, object] of Object.entries({
    globalThis,
    JSON,
    Math,
    Reflect,
    "RegExp.prototype": RegExp.prototype,
    "Date.prototype": Date.prototype,
    "util.inspect.defaultOptions": inspect.defaultOptions,
  }))
    share(name, object);
  runAs(null, () => {
    const others = [
      ...OTHER_GLOBALS.map((name) => Reflect.get(globalThis, name)),
      ...Object.getOwnPropertyNames(Intl).map((name) => Reflect.get(Intl, name)),
      Object.getPrototypeOf(Uint8Array),
    ];
    for (const object of others.flatMap((each) => [each, each.prototype]))
      if (object !== undefined && !snapshots.has(object)) unwatched.set(object, propertiesOf(object));
  });
}

/** Called before a guest gets the object. */
export function share(name: string, object: object): void {
  if (snapshots.has(object)) return;
  const first = runAs(null, () => propertiesOf(object));
  snapshots.set(object, { name, first, last: first });
}

/** The names of what has changed since the last call. */
export function* changes(): Generator<string> {
  for (const [object, snapshot] of snapshots) {
    const before = snapshot.last;
    snapshot.last = propertiesOf(object);
    for (const key of changedKeys(before, snapshot.last)) yield `${snapshot.name}.${String(key)}`;
  }
  for (const setting of SETTINGS) {
    if (setting.get() !== setting.last) yield setting.name;
    setting.last = setting.get();
  }
}

function restore(): void {
  // Guests have global objects of their own. What is new on the real one may belong to a module of the tool.
  snapshots.delete(globalThis);
  for (const [object, { first }] of snapshots) unwatched.set(object, first);
  for (const [object, first] of unwatched)
    for (const key of changedKeys(first, propertiesOf(object))) {
      const original = first.get(key);
      if (original === undefined) Reflect.deleteProperty(object, key);
      else Reflect.defineProperty(object, key, original);
    }
  snapshots.clear();
  unwatched.clear();
  for (const { set, first } of SETTINGS) set(first);
}

function propertiesOf(object: object): Properties {
  return new Map(Reflect.ownKeys(object).map((key) => [key, Object.getOwnPropertyDescriptor(object, key)!]));
}

/**
 * Accessors are not called. Node replaces many of them with their value when they are first read: that is no change.
 */
function* changedKeys(before: Properties, now: Properties): Generator<PropertyKey> {
  for (const [key, { get, value }] of now) {
    const old = before.get(key);
    if (old?.get === undefined && !Object.is(old?.value, get ?? value)) yield key;
  }
  for (const [key, { get, value }] of before) if ((get ?? value) !== undefined && !now.has(key)) yield key;
}
