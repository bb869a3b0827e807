/** Describes the LSM tree to the generic storage engine scenario. */
import { DurableMonitor } from "../../checkers/lsm/durable-monitor.ts";
import { FilesMonitor } from "../../checkers/lsm/files-monitor.ts";
import { MANIFEST } from "../../systems/lsm/files.ts";
import { directoryOf } from "../storage/application.ts";
import type { EngineUnderTest } from "../storage/engine.ts";
import { drawAction } from "./actions.ts";
import { openDriver } from "./driver.ts";
import { FAMILIES } from "./families.ts";
import { type LsmSpec, SETTINGS } from "./settings.ts";
import { LSM_SPECIFICATION } from "./specification.ts";

export const LSM_ENGINE: EngineUnderTest<LsmSpec> = {
  settings: SETTINGS,
  spaces: Object.keys(FAMILIES),
  changeTypes: [
    ...Array<"put">(16).fill("put"),
    ...Array<"merge">(7).fill("merge"),
    "delete",
    "delete",
    "delete",
    "delete-range",
  ],
  hasSnapshots: true,
  open: openDriver,
  drawAction,
  rootFile: MANIFEST,
  isLog: (path) => /\.(log|new)$/.test(path),
  // Small entries have up to 10 bytes of overhead, and small tables and blocks repeat their keys.
  bytesMax: (liveBytes) => 500 + 8 * liveBytes,
  marks: [
    "lsm.memtable-frozen",
    "lsm.table-written",
    "lsm.manifest-written",
    "lsm.compaction-started",
    "lsm.logs-replayed",
  ],
  monitors: monitorsOf(false),
  sentences: async () => (await import("./sentences.ts")).lsmSentences(),
  specification: LSM_SPECIFICATION,
};

/**
 * Returns the factory of the LSM tree's monitors. `canLie` is true if the scenario injects syncs that report success
 * without persisting anything.
 */
export function monitorsOf(canLie: boolean): NonNullable<EngineUnderTest<LsmSpec>["monitors"]> {
  return (control, { nodes, settings }) => {
    const { disk } = control.host(nodes[0]!);
    return [new FilesMonitor(disk, settings) as never, new DurableMonitor(disk, directoryOf(1), canLie) as never];
  };
}
