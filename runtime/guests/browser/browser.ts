/** The globals that the option `isBrowser` adds. See docs/services/guests-browser.md. */
import { watchIsolation } from "../../../sim/net/isolation.ts";
import type { Boot } from "../boot.ts";
import { defineLazily } from "../globals.ts";
import type { Internal } from "../internals.ts";
import { INDEXED_DB_NAMES, makeIndexedDb } from "./indexed-db.ts";
import { StoredMap } from "./stored-map.ts";
import { makeWebStorage } from "./web-storage.ts";

export function addBrowserGlobals(boot: Boot, globals: Internal, builtin: (id: string) => Internal): void {
  const define = (name: string, make: () => unknown): void => {
    let value: unknown;
    defineLazily(globals, name, () => (value ??= make()));
  };
  for (const name of ["window", "self"]) define(name, () => globals);
  define("WebSocket", () => builtin("internal/deps/undici/undici")["WebSocket"]);
  define("localStorage", () => makeWebStorage(new StoredMap(builtin("fs"), "local-storage")));
  define("sessionStorage", () => makeWebStorage(new StoredMap(builtin("fs"), null)));
  let indexedDb: Internal | undefined;
  for (const name of INDEXED_DB_NAMES)
    define(name, () => (indexedDb ??= makeIndexedDb(boot, new StoredMap(builtin("fs"), "indexed-db")))[name]);

  const events: Internal = new EventTarget();
  for (const name of ["addEventListener", "removeEventListener", "dispatchEvent"])
    define(name, () => events[name].bind(events));
  for (const type of ["online", "offline"]) {
    globals[`on${type}`] = null;
    events["addEventListener"](type, (event: Event) => globals[`on${type}`]?.(event));
  }
  let isOnline = !watchIsolation(boot.host.net, (isIsolated) => {
    isOnline = !isIsolated;
    events["dispatchEvent"](new Event(isOnline ? "online" : "offline"));
  });
  // Node 20 has none.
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
