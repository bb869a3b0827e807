/**
 * Compares the LSM tree's files on disk with the statistics that it reports. Checks that no file is leaked, that the
 * levels are within their limits, and that a finished checkpoint is durable.
 */
import { MANIFEST } from "../../systems/lsm/files.ts";
import { decodeManifest, type Manifest } from "../../systems/lsm/manifest.ts";
import type { Tuning } from "../../systems/lsm/options.ts";
import type { LsmStatistics } from "../../systems/lsm/types.ts";
import { StorageError } from "../../systems/storage/store.ts";
import type { DiskView, FileSize } from "../disk-view.ts";
import type { Listeners, Moment, Monitor, Violation } from "../monitor.ts";

/** The state of a database in which no call and no background work is in progress. */
export type QuietRecord = {
  readonly directory: string;
  readonly statistics: LsmStatistics;
  readonly sizeOnDisk: number;
  readonly openFiles: number;
};

type Rule = [what: string, actual: number, min: number, max: number];

type Records = { readonly "lsm-quiet": QuietRecord; readonly "lsm-checkpoint": string };

export class FilesMonitor implements Monitor<Records> {
  readonly name = "lsm-files";
  readonly violations: Violation[] = [];
  readonly #disk: DiskView;
  readonly #tuning: Tuning;
  #judged = 0;

  readonly listens: Listeners<Records> = {
    "lsm-quiet": (record, moment) =>
      this.#check(record.directory, moment, (files) => this.#quietProblem(record, files)),
    "lsm-checkpoint": (directory, moment) =>
      this.#check(directory, moment, (files) => {
        const unsynced = files.find(({ bytes, durableBytes }) => durableBytes < bytes);
        return unsynced === undefined ? null : `${unsynced.path} of a finished checkpoint is not durable.`;
      }),
  };

  constructor(disk: DiskView, tuning: Tuning) {
    this.#disk = disk;
    this.#tuning = tuning;
  }

  judged(): number {
    return this.#judged;
  }

  #check(directory: string, { host, timeUs }: Moment, problemOf: (files: FileSize[]) => string | null): void {
    if (this.#disk.lastingHarm.some(({ kind }) => !["disk-failed-sync", "disk-rot", "disk-latent"].includes(kind)))
      return;
    this.#judged += 1;
    let message: string | null;
    try {
      message = problemOf(this.#disk.fileSizes().filter(({ path }) => path.startsWith(`${directory}/`)));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      message = `after a power loss, ${error.message}`;
    }
    if (message !== null && !this.#disk.hasFalseClaims) this.violations.push({ message, host, timeUs });
  }

  #quietProblem(
    { directory, statistics, sizeOnDisk, openFiles }: QuietRecord,
    files: readonly FileSize[],
  ): string | null {
    const { levels, openTables, indexBytes, memtables, rangeDeletes } = statistics;
    const tuning = this.#tuning;
    const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
    const tables = files.filter(({ path }) => path.endsWith(".table"));
    const logs = files.filter(({ path }) => /\.(log|new)$/.test(path));
    const receipts = files.filter(({ path }) => path.endsWith(".receipt")).length;
    const tableBytes = sum(tables.map(({ bytes }) => bytes));
    const rules: Rule[] = [
      ["tables in use", sum(levels.map((level) => level.tables)), tables.length, tables.length],
      ["bytes of tables in use", sum(levels.map((level) => level.bytes)), tableBytes, tableBytes],
      ["bytes on the disk besides its logs", sizeOnDisk - sum(logs.map(({ bytes }) => bytes)), tableBytes, tableBytes],
      ["logs", logs.length, 0, 1],
      ["files besides tables and logs", files.length - tables.length - logs.length - receipts, 1, 1],
      ["receipts", receipts, logs.length + Math.min(1, tables.length), logs.length + 1],
      ["open files", openFiles, openTables + logs.length, openTables + logs.length],
      ["open tables", openTables, 0, Math.min(tables.length, tuning.openTables)],
      ["bytes of indexes", indexBytes, openTables, openTables === 0 ? 0 : tuning.indexBytes],
      ["memtables", memtables, 1, 1],
      // The memtable is below the limit before its last group of batches, which may take it over the limit.
      ["range deletes", rangeDeletes, 0, 2 * tuning.rangeDeletes + 24],
      ["tables in level 0", levels[0]!.tables, 0, tuning.level0Tables - 1],
    ];
    for (let level = 1, target = tuning.level1Bytes; level < levels.length - 1; level++, target *= tuning.levelRatio)
      rules.push([`bytes in level ${level}`, levels[level]!.bytes, 0, target]);
    const manifest = this.#disk.lastingHarm.length === 0 ? this.#disk.durableFile(`${directory}/${MANIFEST}`) : null;
    if (manifest !== null) rules.push(...manifestRules(decodeManifest(MANIFEST, manifest), tuning));
    const broken = rules.find(([, actual, min, max]) => !(actual >= min && actual <= max));
    if (broken === undefined) return null;
    const [what, actual, min, max] = broken;
    return `a quiet database has ${actual} ${what}; expected ${min === max ? min : `${min} to ${max}`}.`;
  }
}

/**
 * Returns the rules for the manifest of an idle database. No snapshot is open, so nothing may prevent range deletes
 * from being applied.
 */
function manifestRules({ levels, rangeDeletes }: Manifest, tuning: Tuning): Rule[] {
  const hidden = levels
    .flat()
    .filter(({ firstKey, lastKey, sequenceMax }) =>
      rangeDeletes.some(
        ({ start, end, sequence }) =>
          sequenceMax < sequence && compareKeys(firstKey, start) >= 0 && compareKeys(lastKey, end) < 0,
      ),
    );
  const overlapping = levels
    .slice(1)
    .flatMap((level) => level.filter(({ firstKey }, i) => i > 0 && compareKeys(level[i - 1]!.lastKey, firstKey) >= 0));
  return [
    ["tables that a range delete hides completely", hidden.length, 0, 0],
    ["overlapping tables below level 0", overlapping.length, 0, 0],
    ["range deletes in its manifest", rangeDeletes.length, 0, tuning.rangeDeletes],
  ];
}

/** Compares keys bytewise. It does not use the engine's comparison, so that the monitor can detect bugs in that. */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return at < 0 ? a.length - b.length : a[at]! - (b[at] ?? -1);
}
