/** Assembles what a guest needs in order to start child processes and threads: bindings, globals and library modules. */
import { asyncIds, current, guestProcesses } from "../../guards/kit.ts";
import { refusedCall, refusing } from "../errors.ts";
import { defineLazily } from "../globals.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import { makePorts, type Ports, type Threads } from "./ports.ts";
import { makeProcesses } from "./processes.ts";
import { makeAtomics, SharedMemory } from "./shared-memory.ts";
import { makeWorkers } from "./threads.ts";
import type { Realm } from "./types.ts";

/**
 * The bindings, modules and built-ins that a guest's copy of Node's library needs to start child processes and threads.
 * Each binding and module is created when it is first read.
 */
export type Family = { readonly bindings: Internal; readonly modules: Internal; readonly primordials: Internal };

const UNDICI = "internal/deps/undici/undici";

const threadsOf = new WeakMap<MachineProcess, Threads>();

/**
 * Returns the bindings and modules with which a guest starts child processes and threads. It also gives the guest its
 * own `Atomics` and async IDs, so it must be called in the first event of the guest's boot.
 */
export function makeFamily(realm: Realm): Family {
  const { boot, self, globals, load } = realm;
  const threads = threadsOf.get(self.main) ?? { memory: new SharedMemory(), broadcasts: new Map() };
  threadsOf.set(self.main, threads);
  const atomics = makeAtomics(realm, threads.memory);
  Object.defineProperty(globals, "Atomics", { value: atomics, writable: true, configurable: true });
  // Message ports create their events with the guest's own copy of MessageEvent, so the global must be that class. A
  // simulated browser keeps the real class, because its WebSocket uses that one.
  if (boot.options.isBrowser !== true)
    defineLazily(
      globals,
      "MessageEvent",
      () => load("internal/worker/io")["MessageEvent"] ?? load(UNDICI)["MessageEvent"],
    );
  const ids = new WeakMap<object, number>();
  let lastId = 1;
  asyncIds.set(current()!, (resource) => ids.get(resource) ?? ids.set(resource, ++lastId).get(resource)!);
  guestProcesses.set(current()!, realm.process);
  let ports: Ports | undefined;
  const portsOf = (): Ports => (ports ??= makePorts(realm, threads));
  const bindings = lazily({
    process_wrap: () => makeProcesses(realm),
    spawn_sync: () => ({ spawn: refusing("node:child_process spawnSync", "use spawn, and await its end.") }),
    messaging: () => portsOf().binding,
    worker: () => makeWorkers(realm, portsOf, boot.options.child?.thread),
  });
  const modules = lazily({
    // Without round-robin scheduling, the kernel picks the worker that accepts a connection. Taking turns is one of its
    // possible choices.
    "internal/cluster/shared_handle": () =>
      function SharedHandle(key: string, address: string, message: Internal): object {
        if (!String(message["addressType"]).startsWith("udp"))
          return new (load("internal/cluster/round_robin_handle") as new (...args: unknown[]) => object)(
            key,
            address,
            message,
          );
        throw refusedCall("A UDP port that cluster workers share", "bind it with `exclusive: true` in one worker.");
      },
    "internal/locks": () => ({ locks: { request: refusing("locks.request", "use messages between the threads.") } }),
  });
  const { notify: AtomicsNotify, waitAsync: AtomicsWaitAsync } = atomics;
  return { bindings, modules, primordials: { AtomicsNotify, AtomicsWaitAsync, globalThis: globals } };
}

function lazily(makers: { readonly [name: string]: () => unknown }): Internal {
  const made: Internal = {};
  for (const [name, make] of Object.entries(makers)) defineLazily(made, name, () => (made[name] = make()));
  return made;
}
