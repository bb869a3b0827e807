/** Crash checks of the storage engines, on the sources or with a catalogued bug. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { type Importers, overlay, readImporters } from "../../campaign/bugs/overlay.fixture.ts";
import { type CrashCheckOptions, checkEveryCrash } from "../../run/crash/check-every-crash.ts";
import type { CrashReport } from "../../run/crash/report.ts";
import { resolveSettings } from "../../run/settings.ts";
import { BLINK } from "../../scenarios/blink/engine.ts";
import type { Bug } from "../../scenarios/bug.ts";
import { LSM_ENGINE } from "../../scenarios/lsm/engine.ts";
import { engineCrashCheck } from "../../scenarios/storage/crashes.fixture.ts";
import { load } from "../../scenarios/witness.fixture.ts";

/** `tiny` fixes the limits that make a few kilobytes reach every mark in `marks`. The seed draws the other settings. */
export const ENGINES = {
  lsm: {
    exported: "LSM_ENGINE",
    tiny: { memtableBytes: 800, tableBytes: 500, level1Bytes: 600 },
    marks: ["lsm.table-written", "lsm.manifest-written", "lsm.compaction-started"],
  },
  blink: {
    exported: "BLINK",
    tiny: { pageBytes: 96, segmentBytes: 512, bufferBytes: 256, spacePercent: 130 },
    marks: ["blink.split", "blink.merge", "blink.checkpoint", "blink.clean", "blink.segment-deleted"],
  },
} as const;

export type EngineName = keyof typeof ENGINES;

export type EngineCheck = CrashCheckOptions & { readonly seed: string; readonly rounds: number };

/** Returns the exports of a file, named from the root of the repository. */
type Import = (file: string) => Promise<typeof SOURCES>;

const SOURCES = { checkEveryCrash, engineCrashCheck, LSM_ENGINE, BLINK };

export async function checkEngine(
  name: EngineName,
  { rounds, ...options }: EngineCheck,
  from: Import = async () => SOURCES,
): Promise<CrashReport & { readonly marks: ReadonlySet<string> }> {
  const { checkEveryCrash } = await from("run/crash/check-every-crash.ts");
  const { engineCrashCheck } = await from("scenarios/storage/crashes.fixture.ts");
  const engine = (await from(`scenarios/${name}/engine.ts`))[ENGINES[name].exported];
  const { seed } = options;
  const settings = resolveSettings({ name, settings: engine.settings }, seed, ENGINES[name].tiny);
  const marks = new Set<string>();
  const onMark = (mark: string) => marks.add(mark);
  const check = engineCrashCheck({ engine, settings, seed, rounds, keys: 24, valueBytesMax: 40, onMark });
  return { ...(await checkEveryCrash(check, { sectorBytes: 32, ...options })), marks };
}

let importers: Importers | undefined;

/** Checks one workload after another until one fails. Rejects with UsageError if the bug shows without a crash. */
export async function findBug(name: EngineName, bug: Bug, seeds: readonly string[]) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-crashes-"));
  try {
    importers ??= readImporters();
    overlay(bug, folder, importers);
    let states = 0;
    for (const seed of seeds) {
      const options = { seed, rounds: 16, checksMax: 500, recoveryChecksMax: 300 };
      const report = await checkEngine(name, options, (file) => load(folder, file));
      states += report.states;
      if (report.verdict === "failed") return { seed, states, report };
    }
    return null;
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
