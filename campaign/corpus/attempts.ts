/**
 * Tracks the runs made for one corpus entry, and their results. The runs are numbered: the recorded runs come first,
 * and then the variations.
 */
import { costOf, MOVES, neighbourOf, type Origin, type RecordedRun } from "./neighbours.ts";
import { removedOf } from "./quoted-names.ts";
import { lostOf, messagesNamedIn, reachedIn } from "./reached.ts";
import type { Repro } from "../failures/repro.ts";
import { brokenOperation } from "./operations.ts";
import type { Task } from "../workers/executor.ts";
import type { PoolResult } from "../workers/pool.ts";
import { type Kinds, namesOf } from "../failures/kinds.ts";
import type { PlannedRun, ReplayRun } from "../runs/run-plan.ts";

/**
 * A corpus entry with its index in the run plan. `index` is -1 for a known failure that runs although this campaign
 * does not record its result, for example because it belongs to another shard.
 */
export type PlacedEntry = { readonly index: number; readonly run: ReplayRun };

export type Attempt = Kinds & { readonly task: Task; readonly result: PoolResult; readonly kinds: readonly string[] };

export type Search = Pick<PlacedEntry, "run"> & {
  index: number;
  /**
   * The runs stored in the corpus entry: that of the repro, and its shrunk or unshrunk counterpart if there is one.
   * They get the first run numbers.
   */
  readonly recorded: readonly RecordedRun[];
  /** The results by run number, for all recorded runs and for the variations that did not pass. */
  readonly attempts: Map<number, Attempt>;
  /** The fault kinds, message types and marks that occurred in any of the entry's runs (reached.ts). */
  readonly reached: Set<string>;
  handedOut: number;
  results: number;
  isFinished?: true;
};

/** Returns the one or two runs that a corpus entry stores: the repro's own, then its shrunk or unshrunk counterpart. */
export function recordedRunsOf({ input, kept, shrunk }: Repro): RecordedRun[] {
  const other = kept?.other === undefined ? [] : [{ input: kept.other, isShrunk: shrunk === undefined }];
  return [{ input, isShrunk: shrunk !== undefined }, ...other];
}

/**
 * Returns a corpus entry's recorded runs, each with the cost of its replay. The cost is 0 if the replay did not finish.
 */
export function originsOf({ recorded, attempts }: Search): Origin[] {
  return recorded.map((each, i) => {
    const { result } = attempts.get(i) ?? {};
    return { ...each, ...costOf(result?.type === "done" ? result.summary : { events: 0 }) };
  });
}

/**
 * Returns the fault kinds, message types and marks that occurred in a corpus entry's original failure, but in none of
 * its replays and variations. Names that were removed from the sources are omitted. The list is empty if few variations
 * ran, since they may miss something by chance, or if the entry has a patch, since `corpus verify` then checks the
 * entry exactly.
 */
export function lostIn({ run, recorded, attempts, reached, results }: Search): string[] {
  const { kept } = run.kept;
  if (kept?.bug !== undefined || results < recorded.length + MOVES.length) return [];
  const replayed = recorded.map((_, i) => {
    const { result } = attempts.get(i)!;
    return result.type === "done" ? reachedIn(result.summary) : [];
  });
  const lost = lostOf(
    [run.kept.reached, kept?.otherReached].filter((each) => each !== undefined),
    replayed,
    reached,
  );
  const removed = removedOf(
    lost.filter((name) => run.kept.quoted?.includes(name)),
    run.entry.ref.file,
  );
  return lost.filter((name) => !removed.includes(name));
}

/**
 * Returns the types of message that the stored faults of a corpus entry name, and that occurred in its original failure
 * but in none of its runs today. Such a fault no longer has an effect, even if the message was only renamed. If there
 * is a shrunk run, only its faults count, because the failure needs no others.
 */
export function staleMessagesIn({ run, recorded, reached, results }: Search): string[] {
  const { input } = recorded.find(({ isShrunk }) => isShrunk) ?? recorded[0]!;
  const before = [...(run.kept.reached ?? []), ...(run.kept.kept?.otherReached ?? [])];
  const gone = messagesNamedIn(input).filter((name) => before.includes(name) && !reached.has(name));
  // A few runs may miss a message by chance. The sources must then confirm that it is gone.
  const quoted = gone.filter((name) => run.kept.quoted?.includes(name));
  return results >= recorded.length + MOVES.length ? gone : removedOf(quoted, run.entry.ref.file);
}

export function brokenIn({ run, recorded, attempts }: Search): string | undefined {
  const runs = recorded.flatMap((each, i) => {
    const { result } = attempts.get(i) ?? {};
    return result?.type === "done" ? { ...each, summary: result.summary } : [];
  });
  return brokenOperation(run.entry.scenario, runs);
}

export function runOf(search: Search, number: number): PlannedRun {
  const { run, recorded } = search;
  if (number === 0) return run;
  const { kept, entry } = run;
  // Require a verdict only for the property that originally failed. A shrunk run is too small for the other checks.
  const named = { name: kept.input.seed, ...run, ...(kept.property === null ? {} : { soleProperty: kept.property }) };
  if (number < recorded.length) return { ...named, input: recorded[number]!.input };
  const input = neighbourOf(originsOf(search), number - recorded.length, entry.scenario);
  return { ...named, origin: "variation", of: run.origin, input };
}

export function firstOf({ attempts }: Search, matches: (attempt: Attempt) => boolean): number | undefined {
  const numbers = [...attempts].flatMap(([number, attempt]) => (matches(attempt) ? [number] : []));
  return numbers.length === 0 ? undefined : Math.min(...numbers);
}

/** Returns true if the entry's recorded runs, and all its variations dispatched so far, have a result. */
export function isWhole({ results, handedOut, recorded }: Search): boolean {
  return results === handedOut && results >= recorded.length;
}

export function isKnownEntry({ run }: PlacedEntry): boolean {
  return run.kept.kept?.known !== undefined;
}

export function firstWith(search: Search, kind: string): number | undefined {
  return firstOf(search, (attempt) => shownAs(attempt, kind).length > 0);
}

/** Returns the kinds of failure of a run that match the stored kind `stored`, under their current or a former name. */
export function shownAs(attempt: Attempt | undefined, stored: string): string[] {
  return attempt?.kinds.filter((kind) => namesOf(attempt, kind).includes(stored)) ?? [];
}
