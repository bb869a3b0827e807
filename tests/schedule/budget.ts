/** Chooses the files of one push within a fixed sum of their recorded costs. CONTRIBUTING.md describes the rule. */
import { type Entry, secondsOnPush, shardOf } from "./schedule.ts";
import { concerns } from "./subjects.ts";

export type Budget = {
  /** For all tests of a push, with those of `npm test`. */
  readonly seconds: number;
  /** The share of the files that every push runs. */
  readonly fixedSecondsMax: number;
};

/** Three files run at a time on two cores, so a push takes about a third of these seconds for its tests. */
export const BUDGET: Budget = { seconds: 3_900, fixedSecondsMax: 2_900 };

export type Push = {
  readonly turn: number;
  /** The files that have changed lately, the most recent first. */
  readonly changes: readonly string[];
};

export type Selection = {
  readonly fixed: readonly Entry[];
  readonly changed: readonly Entry[];
  readonly inTurn: readonly Entry[];
  /** These have their turn within the next `turnCount - 1` pushes. */
  readonly waiting: readonly Entry[];
  readonly turnCount: number;
};

export function secondsOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + secondsOnPush(entry), 0);
}

/** Half of what the fixed files leave. The changed files get at most that much, and one turn needs at most that much. */
export function shareOf(entries: readonly Entry[], budget: Budget = BUDGET): number {
  return (budget.seconds - secondsOf(entries.filter(({ when }) => when === "push"))) / 2;
}

export function selectForPush(entries: readonly Entry[], { turn, changes }: Push, budget: Budget = BUDGET): Selection {
  const share = shareOf(entries, budget);
  const rotating = entries.filter(({ when }) => when === "turn");
  const turns = turnsOf(rotating, share);
  const [due = [], ...later] = turns.map((_, i) => turns[(turn + i) % turns.length]!);
  const changed = fitting(byChange(later.flat(), changes), share);
  const others = later.flat().filter((entry) => !changed.includes(entry));
  const early = fitting(others, 2 * share - secondsOf(due) - secondsOf(changed));
  return {
    fixed: entries.filter(({ when }) => when === "push"),
    changed,
    inTurn: [...due, ...early],
    waiting: others.filter((entry) => !early.includes(entry)),
    turnCount: turns.length,
  };
}

/** Deals the files into the fewest turns that fit. With a prime count, pushes of several commits also reach every turn. */
function turnsOf(entries: readonly Entry[], seconds: number): Entry[][] {
  const tooCostly = entries.find((entry) => secondsOnPush(entry) > seconds);
  if (tooCostly !== undefined)
    throw new Error(`${tooCostly.file} costs more than the ${seconds} s of a turn. Split it, or name a part of it.`);
  for (let count = 2; ; count++) {
    if (!isPrime(count)) continue;
    const turns = Array.from({ length: count }, (_, index) => shardOf(entries, secondsOnPush, { index, count }));
    if (turns.every((turn) => secondsOf(turn) <= seconds)) return turns;
  }
}

function isPrime(count: number): boolean {
  for (let divisor = 2; divisor * divisor <= count; divisor++) if (count % divisor === 0) return false;
  return true;
}

/** The files that a change concerns. Edited tests come first, then those of the most recent change, the cheaper first. */
function byChange(entries: readonly Entry[], changes: readonly string[]): Entry[] {
  return entries
    .map((entry) => ({
      entry,
      isEdited: changes.includes(entry.file),
      age: changes.findIndex((changed) => concerns(changed, entry.file)),
    }))
    .filter(({ age }) => age >= 0)
    .sort(
      (x, y) =>
        Number(y.isEdited) - Number(x.isEdited) || x.age - y.age || secondsOnPush(x.entry) - secondsOnPush(y.entry),
    )
    .map(({ entry }) => entry);
}

/** Takes the files in order, and skips each that no longer fits. */
function fitting(entries: readonly Entry[], seconds: number): Entry[] {
  let left = seconds;
  return entries.filter((entry) => {
    if (secondsOnPush(entry) > left) return false;
    left -= secondsOnPush(entry);
    return true;
  });
}
