/** The result of a crash check, and its formatting as text. */

export type CrashCoverage = {
  readonly crashPoints: number;
  readonly crashPointsVisited: number;
  /** The number of recoveries that were run: one for each distinct combination of a disk state and progress notes. */
  readonly checks: number;
  /** True if every state at every crash point was checked. */
  readonly isExhaustive: boolean;
};

export type CrashOperation = {
  /** The boot that performed the operation: 1 for the workload, 2 for the recovery. */
  readonly boot: number;
  readonly text: string;
  /**
   * The effect of the crash on the operation. "kept": it survived without a sync. "partial": only some of its sectors
   * survived. "note": it is a progress note, not a disk operation.
   */
  readonly fate: "synced" | "kept" | "lost" | "partial" | "torn" | "note";
  /** The source location that requested the operation, if known. */
  readonly site?: string;
};

export type Crash = {
  readonly kind: "kill" | "power-loss";
  /** The disk operations and progress notes that preceded the crash, in order. */
  readonly operations: readonly CrashOperation[];
  /** The files on the disk after the crash, with their sizes in bytes. */
  readonly files: readonly { readonly path: string; readonly size: number }[];
};

export type CrashFailure = {
  /** How the last recovery failed. */
  readonly reason: string;
  /**
   * One crash, or two if the failure needs a second crash during recovery. Empty if recovery reads nothing that the
   * workload wrote.
   */
  readonly crashes: readonly Crash[];
};

export type CrashReport = {
  /**
   * The result of the check. "unknown" means that a recovery exceeded a limit of the checker, or that no recovery read
   * what the workload wrote. `failure` has the reason.
   */
  readonly verdict: "held" | "failed" | "unknown";
  /** False if only kills were checked. */
  readonly hasPowerLoss: boolean;
  /** The number of distinct disk states that were checked. Two states are distinct if any file name or byte differs. */
  readonly states: number;
  /** True if both `workload` and `recovery` are exhaustive. A failure ends the search, so it makes all three false. */
  readonly isExhaustive: boolean;
  readonly workload: CrashCoverage;
  /** The coverage of second crashes, which happen during recovery. */
  readonly recovery: CrashCoverage;
  readonly failure: CrashFailure | null;
  /** The whole report as text, for printing. */
  readonly text: string;
};

/**
 * The report shows this many of the last operations before a crash. Of the earlier operations, it shows the first
 * `DAMAGED_SHOWN` that did not fully reach the disk.
 */
const LAST_SHOWN = 16;
const DAMAGED_SHOWN = 12;
const FILES_SHOWN = 8;
const TEXT_LENGTH_MAX = 120;

export function reportText(report: Omit<CrashReport, "text">): string {
  const { verdict, states, failure } = report;
  const counted = count(states, "distinct disk state");
  if (failure === null)
    return [
      `held: ${counted}, ${report.isExhaustive ? "exhaustive" : "not exhaustive"}${report.hasPowerLoss ? "" : ", kills only"}`,
      `  workload: ${coverageText(report.workload)}`,
      `  recovery: ${report.recovery.crashPoints === 0 ? "changes nothing" : coverageText(report.recovery)}`,
    ].join("\n");
  const lines = [`${verdict} after ${counted}: ${failure.reason.replaceAll("\n", "\n  ")}`];
  for (const [i, crash] of failure.crashes.entries()) {
    const kind = crash.kind === "kill" ? "kill" : "power loss";
    const hasOperations = crash.operations.length > 0;
    const heading = i === 0 ? `A ${kind}` : `Then a ${kind} during recovery,`;
    lines.push("", `${heading} ${hasOperations ? "after these operations:" : "before the first operation."}`);
    lines.push(...operationLines(crash.operations), `Files after it: ${filesText(crash)}`);
  }
  return lines.join("\n");
}

function coverageText({ crashPoints, crashPointsVisited, checks, isExhaustive }: CrashCoverage): string {
  const visited = crashPointsVisited === crashPoints ? "" : `${crashPointsVisited} of `;
  const extent = isExhaustive ? "all states" : "a selection of states";
  return `${count(checks, "check")} at ${visited}${count(crashPoints, "crash point")}, ${extent}`;
}

function operationLines(operations: readonly CrashOperation[]): string[] {
  const lines: string[] = [];
  let omitted = 0;
  let damaged = 0;
  for (const [i, { boot, text, fate, site }] of operations.entries()) {
    const isDamaged = fate === "lost" || fate === "partial" || fate === "torn";
    const isRestart = i > 0 && boot !== operations[i - 1]!.boot;
    if (i < operations.length - LAST_SHOWN && !isRestart && !(isDamaged && damaged++ < DAMAGED_SHOWN)) {
      omitted++;
      continue;
    }
    if (omitted > 0) lines.push(`  (${omitted} more)`);
    omitted = 0;
    if (isRestart) lines.push("  (killed and restarted)");
    const label = fate === "note" ? ">" : isDamaged ? fate.toUpperCase() : fate;
    const shown = text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX - 1)}…` : text;
    lines.push(`  ${label.padEnd(8)}${shown}${site === undefined || fate === "synced" ? "" : `  (${site})`}`);
  }
  return lines;
}

function filesText({ files }: Crash): string {
  const shown = files.slice(0, FILES_SHOWN).map(({ path, size }) => `${path} (${count(size, "byte")})`);
  if (files.length > FILES_SHOWN) shown.push(`and ${files.length - FILES_SHOWN} more`);
  return shown.join(", ") || "none";
}

function count(amount: number, noun: string): string {
  return `${amount} ${noun}${amount === 1 ? "" : "s"}`;
}
