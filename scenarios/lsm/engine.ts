/** The LSM tree as an engine under test. */
import type { Host, Timer } from "../../sim/host.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import type { Lsm } from "../../systems/lsm/types.ts";
import { StorageError } from "../../systems/storage/store.ts";
import type { Driver, EngineUnderTest } from "../storage/engine.ts";
import { checkCheckpoint, drawAction, type LsmAction, readSnapshot } from "./actions.ts";
import { FAMILIES, readerOf, withModelledCommits, writeOf } from "./families.ts";
import { type LsmSettings, type LsmSpec, optionsOf, SETTINGS } from "./settings.ts";

/** After this long without a write, the application compacts the store. */
const IDLE_US = 600_000;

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
  open,
  drawAction,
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
};

async function open(host: Host, directory: string, settings: LsmSettings): Promise<Driver> {
  const lsm = await openLsm(withModelledCommits(host), directory, optionsOf(settings));
  const compactLater = (): Timer => host.timers.after(IDLE_US, () => compactOrExit(host, lsm));
  let idle = compactLater();
  const reader = readerOf(lsm);
  return {
    ...reader,
    write(changes, isSynced) {
      idle.cancel();
      idle = compactLater();
      const writes = changes.map(writeOf);
      const written = lsm.write(writes, { sync: isSynced });
      for (const write of writes)
        for (const field of Object.values(write)) if (field instanceof Uint8Array) field.fill(0x3f);
      return written;
    },
    flush: () => lsm.flush(),
    close() {
      idle.cancel();
      return lsm.close();
    },
    perform(given, calls) {
      const action = given as LsmAction;
      if (action.do === "snapshot") return readSnapshot(lsm, action, calls);
      return action.do === "compact" ? lsm.compact() : checkCheckpoint(lsm, action.name, calls);
    },
  };
}

/** The next boot meets a lasting error again, and reports it. */
async function compactOrExit(host: Host, lsm: Lsm): Promise<void> {
  try {
    await lsm.compact();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (error.code !== "CLOSED") host.exit(error.message);
  }
}
