/** The steps of a crash check: record the workload, search its crash states, shrink and describe a failure. */
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { DEFAULT_DISK_OPTIONS } from "../../sim/disk/options.ts";
import { boot, type Environment, FIRST_START, type Problem, type Recording, type Task } from "./boot.ts";
import { describeCrash } from "./operations.ts";
import { CrashPoint, isOperation } from "./points.ts";
import { WrittenPaths } from "./reads.ts";
import { type CrashFailure, type CrashReport, reportText } from "./report.ts";
import { type Finding, Search, type SearchOptions } from "./search.ts";
import { shrink } from "./shrink.ts";

export type CrashCheckOptions = {
  /** Determines the timing of the workload, its random numbers and any selection of states. Default: "1". */
  readonly seed?: string | undefined;
  /** Maximum number of crashes of the workload to check. If there are more, a selection is checked. Default: 10,000. */
  readonly checksMax?: number | undefined;
  /** Maximum number of second crashes, during recovery, to check over all recoveries together. Default: `checksMax`. */
  readonly recoveryChecksMax?: number | undefined;
  /** If false, only kills are checked. Default: true. */
  readonly hasPowerLoss?: boolean | undefined;
  /** The disk's sector size: a power of two from 16 to 4,096. Small sectors let small writes tear. Default: 512. */
  readonly sectorBytes?: number | undefined;
};

export type Tasks = {
  readonly workload: Task;
  readonly recovery: Task;
  /** The names that messages use for the two tasks, such as "the workload". */
  readonly names: { readonly workload: string; readonly recovery: string };
};

const CHECKS_DEFAULT = 10_000;
/** Upper bound for `checksMax` and `recoveryChecksMax`. Their sum must stay below the maximum size of a Map. */
export const CHECKS_MAX = 5_000_000;
export const SECTOR_SIZES: readonly number[] = [16, 32, 64, 128, 256, 512, 1024, 2048, 4096];

export async function checkTasks(tasks: Tasks, options: CrashCheckOptions): Promise<CrashReport> {
  const { seed = "1", checksMax = CHECKS_DEFAULT, sectorBytes = DEFAULT_DISK_OPTIONS.sectorBytes, ...rest } = options;
  const { recoveryChecksMax = checksMax, hasPowerLoss = true, ...unknown } = rest;
  for (const name of Object.keys(unknown)) throw new UsageError(`checkEveryCrash has no option ${quoted(name)}.`);
  if (typeof seed !== "string") throw new UsageError(`seed must be a string, found ${quoted(seed)}.`);
  if (!SECTOR_SIZES.includes(sectorBytes))
    throw new UsageError(`sectorBytes must be a power of two from 16 to 4096, found ${quoted(sectorBytes)}.`);
  requireCount("checksMax", checksMax, 1);
  requireCount("recoveryChecksMax", recoveryChecksMax, 0);
  // Enable `isTracingContents`, because guest programs report their source locations only then.
  return withNodeEngine({ isTracingContents: true }, async (engine) => {
    const environment = { engine, seed, sectorBytes };
    const { recording, recovered } = await recordWorkload(environment, tasks);
    const written = new WrittenPaths(recording.entries);
    let isRead = written.isReadBy(recovered);
    const searchOptions: SearchOptions = {
      seed,
      sectorBytes,
      hasPowerLoss,
      recover: async (at) => {
        const recovery = await boot(environment, tasks.recovery, at, isRead ? undefined : "use");
        isRead ||= written.isReadBy(recovery);
        return recovery;
      },
    };
    const search = new Search(searchOptions);
    const found = await search.visitWorkload(recording, checksMax, recoveryChecksMax);
    const finding = found && (await shrink(searchOptions, found));
    const workload = { ...search.workload, isExhaustive: found === null && search.workload.isExhaustive };
    // If some crashes of the workload were skipped, their recoveries never ran, so recovery is not exhaustive either.
    const recovery = { ...search.recovery, isExhaustive: workload.isExhaustive && search.recovery.isExhaustive };
    const { names } = tasks;
    const reason = `${names.recovery} never reads what ${names.workload} wrote (${written.text}), so no crash can make it fail.`;
    const unread = isRead ? null : { reason, crashes: [] };
    const report: Omit<CrashReport, "text"> = {
      verdict:
        finding !== null && finding.problem.kind !== "limit"
          ? "failed"
          : finding === null && isRead
            ? "held"
            : "unknown",
      hasPowerLoss,
      states: search.states.size,
      isExhaustive: recovery.isExhaustive,
      workload,
      recovery,
      failure: finding === null ? unread : await describeFailure(environment, tasks, finding),
    };
    return { ...report, text: reportText(report) };
  });
}

function requireCount(name: string, value: number, min: number): void {
  if (!Number.isInteger(value) || value < min || value > CHECKS_MAX)
    throw new UsageError(`${name} must be an integer from ${min} to ${CHECKS_MAX}, found ${quoted(value)}.`);
}

/**
 * Runs and records the workload, and then one recovery. Throws UsageError if either fails without a crash, or if no
 * crash could make recovery fail.
 */
async function recordWorkload(
  environment: Environment,
  { workload, recovery, names }: Tasks,
): Promise<{ recording: Recording; recovered: Recording }> {
  const recording = await boot(environment, workload, FIRST_START, "sites");
  if (recording.problem !== null)
    throw new UsageError(`Without a crash, ${problemText(names.workload, recording.problem)}`);
  if (recording.entries.every((entry) => !isOperation(entry) || /^(?:note|sync)/.test(entry.verb)))
    throw new UsageError(`There is nothing to check: ${names.workload} writes nothing to the disk.`);
  const end = new CrashPoint(recording, environment.sectorBytes).moveTo(recording.entries.length);
  const recovered = await boot(environment, recovery, end.startAfter(null), "use");
  const { problem, accesses } = recovered;
  if (problem !== null) throw new UsageError(`Without a crash, ${problemText(names.recovery, problem)}`);
  if (accesses.length === 0) throw new UsageError(`There is nothing to check: ${names.recovery} never reads the disk.`);
  return { recording, recovered };
}

function problemText(subject: string, { kind, message }: Problem): string {
  return kind === "error" ? `${subject} fails: ${message}` : `${subject} ${message}.`;
}

async function describeFailure(environment: Environment, tasks: Tasks, finding: Finding): Promise<CrashFailure> {
  const [first, second] = finding.crashes;
  const crashes = [describeCrash(first!, environment.sectorBytes)];
  if (second !== undefined) {
    // Run the recovery again to get source locations. The search omits them, because they are slow to collect.
    const located = await boot(environment, tasks.recovery, second.recording.start, "sites");
    const isSame = located.entries.length === second.recording.entries.length;
    crashes.push(describeCrash(isSame ? { ...second, recording: located } : second, environment.sectorBytes));
  }
  return { reason: problemText(tasks.names.recovery, finding.problem), crashes };
}
