/** The result of a control run, which repeats a failure under milder conditions (controls.ts), as data and as text. */
import { WITHOUT_PROXY } from "../../nemesis/kinds/connections.ts";
import type { HostDiskOptions } from "../../sim/disk/host-disk.ts";
import { type Origin, runLabel } from "../runs/run-name.ts";
import type { FaultWindow, RunOutcome } from "../../run/result.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import { provenAtUs } from "../../run/verdict/violation-time.ts";

/**
 * The result of repeating a failed run under milder conditions. If `disk` is set, the run passes on a disk with those
 * options. If `needsCleanClose` is set, it passes once each "clean-close" fault is replaced by a reset. If neither is
 * set, it violates `properties` even without any fault.
 */
export type ControlFinding = {
  readonly scenario: string;
  readonly seed: string;
  readonly origin?: Origin;
  readonly properties: readonly string[];
  /**
   * The first lines of the violation in the run without faults. Absent if they resemble those of the original failure.
   */
  readonly reason?: readonly string[];
  /**
   * True if the run without faults passes when calls are made one at a time, false if it still fails, absent if
   * unknown.
   */
  readonly needsOverlap?: boolean;
  readonly disk?: Pick<HostDiskOptions, "tearPerMillion" | "syncCommitsNames">;
  readonly needsCleanClose?: true;
};

/** Returns true if a finding says that the scenario fails without any fault. */
export function isFaultFree({ disk, needsCleanClose }: ControlFinding): boolean {
  return disk === undefined && needsCleanClose === undefined;
}

const REASON_LENGTH_MAX = 300;

export function controlText({ scenario, properties, disk, needsOverlap, reason = [], ...run }: ControlFinding): string {
  const what = `(${runLabel(run)}): ${properties.join(", ")}.`;
  if (run.needsCleanClose)
    return [
      `a failure of ${scenario} needs a connection that closes without an error, as behind a proxy ${what}`,
      `  The same run holds if those connections are reset instead. ${WITHOUT_PROXY}`,
    ].join("\n");
  if (disk === undefined)
    return [
      `${scenario} fails without any fault (${runLabel(run)} with its faults removed): ${properties.join(", ")}.`,
      ...reason.map((line) => `    ${escapeControls(line.trim().slice(0, REASON_LENGTH_MAX))}`),
      `  ${adviceOn(needsOverlap)}`,
      "  --set hasFaults=false runs the campaign without faults.",
    ].join("\n");
  const assumptions = [
    ...(disk.tearPerMillion === undefined ? [] : ["sectors are written whole"]),
    ...(disk.syncCommitsNames === undefined ? [] : ["a sync also commits earlier changes of names, as on ext4"]),
  ];
  const options = Object.entries(disk).map(([name, value]) => `${name}: ${value}`);
  return [
    `a failure of ${scenario} needs the strict disk model ${what}`,
    `  The same run holds if ${assumptions.join(", and if ")}.`,
    `  Other failures may not. Only if your disks guarantee that, give the scenario disk: () => ({ ${options.join(", ")} }).`,
  ].join("\n");
}

function adviceOn(needsOverlap: boolean | undefined): string {
  if (needsOverlap)
    return [
      "It holds with one call at a time, so it needs overlapping or closely following calls: look for a race.",
      "If the client is meant to allow only one call at a time, give the workload stress: false.",
    ].join("\n  ");
  return needsOverlap === false
    ? "It also fails with one call at a time. If the set-up and the stated guarantee are right, this is a bug."
    : "Check the set-up and the stated guarantee first. Otherwise this is a bug that needs no fault.";
}

type FailedRun = Pick<RunOutcome, "verdicts"> & {
  readonly faultWindows: readonly FaultWindow[] | null;
  readonly result: { readonly input?: { readonly choices: readonly unknown[] } };
};

/**
 * Returns true if no fault was injected in a failed run. A node that healing kept down counts as a fault, unless every
 * violation happened before that.
 */
export function hasNoFault({ faultWindows, result, verdicts }: FailedRun): boolean {
  const invalid = verdicts.filter(({ verdict }) => verdict.kind === "invalid");
  const isHarmless = ({ isKeptDown, startUs }: FaultWindow): boolean =>
    isKeptDown === true && invalid.every((each) => provenAtUs({ verdicts: [each] }) < startUs);
  return faultWindows?.every(isHarmless) === true && result.input?.choices.length === 0;
}
