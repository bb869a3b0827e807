/** The default of `reordersFileCalls` for the guests of a ready workload. */
import type { Host } from "../../sim/host.ts";

/** By boot, which wrappers of a Host keep. With false, overlapping file calls are reported as `FILE_ORDER`. */
export const reordersByDefault: WeakMap<Host["boot"], boolean> = new WeakMap();

export const FILE_ORDER = 'overlapping file calls in another order (edition: "0.10")';
