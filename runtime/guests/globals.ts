/**
 * What a guest finds as its globals. Each boot has an object of its own, with the language's below it: what the program
 * assigns to `globalThis` is gone after a restart and unseen by others.
 */
import { Console } from "node:console";
import { behavioursOn } from "../../sim/behaviours.ts";
import { stampMs } from "../guards/clocks.ts";
import { current, simulate } from "../guards/kit.ts";
import { CHANNEL_NAMES } from "./browser/channels.ts";
import { GuestError } from "./errors.ts";
import type { Internal } from "./internals.ts";
import { COMPRESSION, type Library } from "./library/library.ts";
import type { MachineOptions } from "./machine.ts";
import type { GuestProcess } from "./process.ts";
import { makeWebAssembly } from "./wasm.ts";

/** When memory is collected must not change a run: what is referred to weakly stays. */
class StrongRef<T extends object> {
  readonly #target: T;
  constructor(target: T) {
    this.#target = target;
  }
  deref(): T {
    return this.#target;
  }
}

class SilentRegistry {
  register(): void {}
  unregister(): boolean {
    return false;
  }
}

const TIMERS = ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "setImmediate", "clearImmediate"];
/** Classes that come with fetch, and are made when one is used first. */
const OF_FETCH = ["Response", "Request", "Headers", "FormData"];
/** Only with a flag. */
const ABSENT = ["EventSource"];
/** Node 20 does not have it. */
const HAS_WEB_SOCKET = "WebSocket" in globalThis;

const DISPATCHERS = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));

/** As the guards have it, but that measuring requests does nothing: fetch does it for each. */
function makePerformance(): object {
  const own: Internal = Object.create(performance);
  for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(performance))) {
    if (name === "constructor") continue;
    defineLazily(own, name, () => {
      const found = performance[name as "now"];
      return typeof found === "function" ? found.bind(performance) : found;
    });
  }
  for (const name of ["markResourceTiming", "clearResourceTimings"]) defineValue(own, name, () => {});
  return own;
}

function makeNavigator(real: Internal, cpus: number): object {
  const own = Object.create(Object.getPrototypeOf(real));
  // Its getters refuse any receiver but the real one.
  for (const name in real)
    Object.defineProperty(own, name, {
      configurable: true,
      enumerable: true,
      get: () => (name === "hardwareConcurrency" ? cpus : name === "platform" ? "Linux x86_64" : real[name]),
    });
  return own;
}

/** What Node's library needs before it can be loaded; `completeGlobals` adds what is made of it. */
export function makeGlobals(process: GuestProcess, { cpus = 1 }: MachineOptions, webCrypto: Internal): Internal {
  const globals: Internal = Object.create(globalThis);
  const define = (name: PropertyKey, value: unknown): void => defineValue(globals, name, value);
  // An inherited setter would change the global of the process.
  for (const name of Object.getOwnPropertyNames(globalThis))
    if (Object.getOwnPropertyDescriptor(globalThis, name)!.set !== undefined)
      defineLazily(globals, name, () => Reflect.get(globalThis, name));
  define("process", process);
  define("globalThis", globals);
  define("global", globals);
  // reflect-metadata adds a registry that cannot be removed again.
  define("Reflect", Object.defineProperties({}, Object.getOwnPropertyDescriptors(Reflect)));
  // Dexie saves and restores its descriptor, so it must be an own property.
  define("Promise", Promise);
  define("WeakRef", StrongRef);
  define("FinalizationRegistry", SilentRegistry);
  define("performance", makePerformance());
  define("AbortSignal", AbortSignal);
  define("WebAssembly", makeWebAssembly());
  define("crypto", webCrypto);
  define("structuredClone", (value: unknown, options?: { transfer?: ArrayBuffer[] }) => {
    const transfer = [...(options?.transfer ?? [])];
    if (!transfer.every((each) => each instanceof ArrayBuffer))
      throw new GuestError(
        "A transfer of a stream or a signal",
        "it goes through a real port: pass the object itself.",
      );
    // A proxy cannot be cloned.
    return structuredClone(value === process.env ? { ...process.env } : value, { transfer });
  });
  if ("navigator" in globalThis) define("navigator", makeNavigator(globals["navigator"], cpus));
  define("self", undefined);
  for (const name of HAS_WEB_SOCKET ? ABSENT : [...ABSENT, "WebSocket"]) define(name, undefined);
  // The connections of fetch: the process may have some of its own.
  for (const key of DISPATCHERS) define(key, undefined);
  define(
    "console",
    Object.assign(
      new Console({ stdout: process.stdout, stderr: process.stderr, ignoreErrors: true, colorMode: false }),
      { Console },
    ),
  );
  return globals;
}

/** fetch times each step of a request, which must not move the program's clock. */
export function libraryGlobals(globals: Internal): Internal {
  const now = simulate(stampMs)(() => performance.now());
  return Object.create(globals, {
    performance: { value: Object.create(globals["performance"], { now: { value: now } }) },
  });
}

export function completeGlobals(globals: Internal, library: Library, channels: () => Internal): void {
  const timers = library.load("timers");
  for (const name of TIMERS) defineValue(globals, name, timers[name]);
  const undici = (): Internal => library.load("internal/deps/undici/undici");
  const fetch = (...args: unknown[]): unknown => undici()["fetch"](...args);
  defineValue(globals, "fetch", fetch);
  for (const name of HAS_WEB_SOCKET ? [...OF_FETCH, "WebSocket"] : OF_FETCH)
    defineLazily(globals, name, () => undici()[name]);
  for (const name of CHANNEL_NAMES) defineLazily(globals, name, () => channels()[name]);
  for (const name of behavioursOn(current()!).servesBackEnds ? COMPRESSION.names : [])
    defineLazily(globals, name, () => library.load(COMPRESSION.id)[name]);
  const webCrypto = globals["crypto"];
  defineLazily(globals, "SubtleCrypto", () => webCrypto.subtle.constructor);
}

/** A member that is computed when it is read, and that the program may assign. */
export function defineLazily(owner: Internal, name: string, get: () => unknown): void {
  const set = (value: unknown): void => defineValue(owner, name, value);
  Object.defineProperty(owner, name, { configurable: true, enumerable: isListed(owner, name), get, set });
}

function defineValue(owner: Internal, name: PropertyKey, value: unknown): void {
  Object.defineProperty(owner, name, { value, configurable: true, enumerable: isListed(owner, name), writable: true });
}

/** Whether the member of this name, which is usually Node's and inherited, is enumerable. */
function isListed(owner: object | null, name: PropertyKey): boolean {
  if (owner === null) return false;
  return Object.getOwnPropertyDescriptor(owner, name)?.enumerable ?? isListed(Object.getPrototypeOf(owner), name);
}
