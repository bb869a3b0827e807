/** Passes a ready workload's default for the option `reordersFileCalls` to its guests. */
import type { Host } from "../../sim/host.ts";

/**
 * The default of `reordersFileCalls`, keyed by `host.boot`, which is the same object in wrappers of a Host. If it is
 * false, overlapping file calls are reported as untested (`FILE_ORDER`).
 */
export const reordersByDefault: WeakMap<Host["boot"], boolean> = new WeakMap();

export const FILE_ORDER = "overlapping file calls in another order (reordersFileCalls: true)";

/** The report's entry for untested behaviour, if a guest watches files in a test where file watchers never fire. */
export const SILENT_WATCH = "file changes, because fs.watch and fs.watchFile never fire (machines: {})";
