/** The globals that the option `isBrowser` adds. See docs/services/guests-browser.md. */
import { watchIsolation } from "../../../sim/net/isolation.ts";
import type { Boot } from "../boot.ts";
import { defineLazily } from "../globals.ts";
import type { Internal } from "../internals.ts";
import { INDEXED_DB_NAMES, makeIndexedDb } from "./indexed-db.ts";
import { makeDocument, makeFrames, makeLocation } from "./page.ts";
import { StoredMap } from "./stored-map.ts";
import { makeWebSocket } from "./web-socket.ts";
import { makeStorageClass, makeWebStorage } from "./web-storage.ts";

export function addBrowserGlobals(boot: Boot, globals: Internal, builtin: (id: string) => Internal): void {
  const define = (name: string, make: () => unknown): void => {
    let value: unknown;
    defineLazily(globals, name, () => (value ??= make()));
  };
  for (const name of ["window", "self"]) define(name, () => globals);
  const { location = "http://localhost/" } = boot.options;
  const undici = (): Internal => builtin("internal/deps/undici/undici");
  define("WebSocket", () => makeWebSocket(boot, undici(), builtin("diagnostics_channel"), location));
  for (const name of ["CloseEvent", "MessageEvent"]) define(name, () => undici()[name]);
  define("location", () => makeLocation(location));
  // Node's fetch resolves relative URLs against this global origin.
  if (boot.options.location !== undefined)
    Object.defineProperty(globals, Symbol.for("undici.globalOrigin.1"), { value: new URL(location), writable: true });
  define("document", () => makeDocument(globals));
  Object.assign(globals, makeFrames(builtin("timers")));
  const Storage = makeStorageClass();
  define("Storage", () => Storage);
  define("localStorage", () => makeWebStorage(new StoredMap(builtin("fs"), "local-storage"), Storage));
  define("sessionStorage", () => makeWebStorage(new StoredMap(builtin("fs"), null), Storage));
  let indexedDb: Internal | undefined;
  for (const name of INDEXED_DB_NAMES)
    define(name, () => (indexedDb ??= makeIndexedDb(boot, new StoredMap(builtin("fs"), "indexed-db")))[name]);

  const events: Internal = new EventTarget();
  for (const name of ["addEventListener", "removeEventListener"]) define(name, () => events[name].bind(events));
  const atWindow = { configurable: true, value: globals };
  const dispatch = (event: Event): boolean =>
    events["dispatchEvent"](Object.defineProperties(event, { target: atWindow, currentTarget: atWindow }));
  define("dispatchEvent", () => dispatch);
  for (const type of ["online", "offline"]) {
    globals[`on${type}`] = null;
    events["addEventListener"](type, (event: Event) => globals[`on${type}`]?.(event));
  }
  let isOnline = !watchIsolation(boot.host.net, (isIsolated) => {
    isOnline = !isIsolated;
    dispatch(new Event(isOnline ? "online" : "offline"));
  });
  // Node 20 has no global `navigator`, so supply one.
  const navigator = globals["navigator"] ?? {
    userAgent: "Node.js/20",
    platform: "linux",
    language: "en-US",
    languages: ["en-US"],
    hardwareConcurrency: boot.options.machine?.cpus ?? 1,
  };
  Object.defineProperty(navigator, "onLine", { configurable: true, enumerable: true, get: () => isOnline });
  define("navigator", () => navigator);
}
