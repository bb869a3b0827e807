/** Decides which rotating files a push runs. tests/README.md describes the rule. */
import { execFileSync } from "node:child_process";
import { type Entry, isLong, secondsOnPush, TURN_COUNT } from "./schedule.ts";

/**
 * The most recorded seconds that the fixed files, including those of `npm test`, the files of one turn, and the files
 * with changed inputs may cost. Three files run at a time on two cores, so a push takes about a third of the sum for
 * its tests. Its other steps take about 11 minutes.
 */
export const BUDGET = { fixedSeconds: 2_000, turnSeconds: 1_150, changedSeconds: 750 } as const;

/** The number of this build: SEEDBED_TEST_TURN if a CI server counts its builds, and otherwise the number of commits. */
export function buildNumber(): number {
  const text =
    process.env["SEEDBED_TEST_TURN"] ||
    execFileSync("git", ["rev-list", "--count", "HEAD"], { cwd: import.meta.dirname, encoding: "utf8" }).trim();
  if (!/^\d{1,9}$/.test(text)) throw new Error(`SEEDBED_TEST_TURN: expected a whole number, found "${text}".`);
  return Number(text);
}

/** The rotating files that the build with this number runs. A file that has no turn yet runs in every build. */
export function filesInTurn(entries: readonly Entry[], build: number): Entry[] {
  return entries.filter(({ when, turn }) => when === "turn" && (turn === null || turn === build % TURN_COUNT));
}

export function secondsOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + secondsOnPush(entry), 0);
}

/** The row of a test file that the schedule does not list yet, before its cost is measured. */
export function newEntry(file: string): Entry {
  const when = isLong(file) ? "turn" : "push";
  return { file, when, turn: null, seconds: 0, needs: [], inputs: [], partSeconds: 0, names: [] };
}

/**
 * Gives each rotating file without a turn the turn that costs least so far, the most costly file first. Every other
 * file keeps its turn, because a file that moves can miss a round.
 */
export function assignTurns(entries: readonly Entry[]): Entry[] {
  const loads = Array.from({ length: TURN_COUNT }, (_, turn) => secondsOf(entries.filter((e) => e.turn === turn)));
  const costliestFirst = entries.toSorted((a, b) => secondsOnPush(b) - secondsOnPush(a));
  return costliestFirst.map((entry) => {
    if (entry.when !== "turn" || entry.turn !== null) return entry;
    const turn = loads.indexOf(Math.min(...loads));
    loads[turn]! += secondsOnPush(entry);
    return { ...entry, turn };
  });
}
