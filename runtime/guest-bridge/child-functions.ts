/**
 * Lets a workload offer functions to the child processes and threads of its participant. The participant gets such a
 * function as an argument, and cannot send it to a child. The child finds it in `globalThis.seedbed`.
 */
import type { HostGlobals } from "../../sim/engine.ts";
import type { Host } from "../../sim/host.ts";

/** Returns the functions for a child that runs on `host`. */
export type ChildFunctions = (host: Host) => { readonly [name: string]: unknown };

/** Maps a boot, identified by its globals, to the functions that its child processes and threads get. */
export const childFunctions: WeakMap<HostGlobals, ChildFunctions> = new WeakMap();
