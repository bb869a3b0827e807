/**
 * Lets a workload offer functions to the child processes and threads of a participant. The participant receives these
 * functions as arguments, but a function cannot be sent to a child. So children find them in `globalThis.seedbed`.
 */
import type { HostGlobals } from "../../sim/engine.ts";
import type { Host } from "../../sim/host.ts";

/** Returns the functions that a child process or thread on `host` finds in `globalThis.seedbed`. */
export type ChildFunctions = (host: Host) => { readonly [name: string]: unknown };

/** Maps a boot, identified by its globals, to the functions that its child processes and threads get. */
export const childFunctions: WeakMap<HostGlobals, ChildFunctions> = new WeakMap();
