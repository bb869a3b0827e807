/** The numbered runs of one entry of the corpus, and what they have shown. */
import type { RunInput } from "../../run/result.ts";
import { neighbourOf, type Origin } from "./neighbours.ts";
import { brokenOperation } from "./operations.ts";
import type { Task } from "../workers/executor.ts";
import type { PoolResult } from "../workers/pool.ts";
import { type Kinds, namesOf } from "../failures/kinds.ts";
import type { Repro } from "../failures/repro.ts";
import type { PlannedRun } from "../runs/run-plan.ts";

/** `index` is -1 for a known entry whose result this campaign does not record, such as one of another shard. */
export type PlacedEntry = { readonly index: number; readonly run: PlannedRun & { readonly kept: Repro } };

export type Attempt = Kinds & { readonly task: Task; readonly result: PoolResult; readonly kinds: readonly string[] };

export type Search = Pick<PlacedEntry, "run"> & {
  index: number;
  /** The recorded runs: the repro's own, and the other one if it has two. They have the first numbers. */
  readonly recorded: readonly { readonly input: RunInput; readonly isShrunk: boolean }[];
  /** By number: the recorded runs, and the neighbours that did not hold. */
  readonly attempts: Map<number, Attempt>;
  handedOut: number;
  results: number;
  isFinished?: true;
};

export function brokenIn({ run, recorded, attempts }: Search): string | undefined {
  const runs = recorded.flatMap((each, i) => {
    const { result } = attempts.get(i) ?? {};
    return result?.type === "done" ? { ...each, summary: result.summary } : [];
  });
  return brokenOperation(run.entry.scenario, runs);
}

export function runOf({ run, recorded, attempts }: Search, number: number): PlannedRun {
  if (number === 0) return run;
  const { kept, entry } = run;
  // Only the recorded property has to be checked to the end: a shrunk run is too small for the others.
  const named = { name: kept.input.seed, ...run, ...(kept.property === null ? {} : { soleProperty: kept.property }) };
  if (number < recorded.length) return { ...named, input: recorded[number]!.input };
  const origins = recorded.map((each, i): Origin => {
    const { result } = attempts.get(i)!; // the search goes on only after all recorded runs
    return { ...each, events: result.type === "done" ? result.summary.events : 0 };
  });
  return { ...named, isNeighbour: true, input: neighbourOf(origins, number - recorded.length, entry.scenario) };
}

export function firstOf({ attempts }: Search, matches: (attempt: Attempt) => boolean): number | undefined {
  const numbers = [...attempts].flatMap(([number, attempt]) => (matches(attempt) ? [number] : []));
  return numbers.length === 0 ? undefined : Math.min(...numbers);
}

/** Whether the recorded runs, and all others that were handed out, have their results. */
export function isWhole({ results, handedOut, recorded }: Search): boolean {
  return results === handedOut && results >= recorded.length;
}

export function isKnownEntry({ run }: PlacedEntry): boolean {
  return run.kept.kept?.known !== undefined;
}

export function firstWith(search: Search, kind: string): number | undefined {
  return firstOf(search, (attempt) => shownAs(attempt, kind).length > 0);
}

/** Returns the kinds of a run that a stored kind stands for. */
export function shownAs(attempt: Attempt | undefined, stored: string): string[] {
  return attempt?.kinds.filter((kind) => namesOf(attempt, kind).includes(stored)) ?? [];
}
