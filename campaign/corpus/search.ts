/**
 * Runs the corpus entries. Each entry is replayed exactly, and then its variations run in a fixed order until one fails
 * (docs/campaigns/corpus.md). An entry has one result however many runs it took, so shards, `--resume` and `merge` need
 * no special handling. The runs of an entry are numbered, and the lowest-numbered run that ends the search counts, so
 * the result does not depend on the number of workers.
 *
 * Known failures run first, because their results determine which other failures are tolerated.
 */
import { runsEpisodes } from "../../run/episodes/episodes.ts";
import type { StopReason } from "../summary/campaign-report.ts";
import {
  type Attempt,
  brokenIn,
  firstOf,
  firstWith,
  isKnownEntry,
  isWhole,
  lostIn,
  originsOf,
  type PlacedEntry,
  recordedRunsOf,
  runOf,
  type Search,
  shownAs,
  staleMessagesIn,
} from "./attempts.ts";
import { NEIGHBOURS_DEFAULT, neighboursWithin } from "./neighbours.ts";
import { reachedIn } from "./reached.ts";
import type { Task } from "../workers/executor.ts";
import { isOwnKind, KnownFailures } from "./known-failures.ts";
import type { PoolResult } from "../workers/pool.ts";
import type { EntryResult } from "../store/run-line.ts";
import type { PlannedRun, ReplayRun, VariationRun } from "../runs/run-plan.ts";
import { isLastFailure } from "../runs/run-name.ts";
import { namesOf } from "../failures/kinds.ts";
import { describeKinds, formerKindsOf } from "../failures/signature.ts";

export type SearchOptions = {
  /**
   * Maximum number of variations per corpus entry. Default: the entry's `neighboursDefault`, or else as many as
   * their cost allows.
   */
  readonly neighboursMax: number | undefined;
  /** The number of seeds of each scenario in the whole campaign. */
  readonly seeds: number;
  readonly workers: number;
  readonly taskOf: (index: number, run: PlannedRun) => Task;
  /** Called once for each corpus entry, with the run whose result is recorded as that of the entry. */
  readonly onEntry: (task: Task, result: PoolResult) => void;
  readonly onNotice?: (message: string) => void;
  readonly stopReason: () => StopReason | null;
};

/**
 * Runs per worker in one round of variations. Short rounds leave workers idle at each round's end, and long rounds
 * waste the runs that follow a failure.
 */
const ROUND_RUNS_PER_WORKER = 4;

/**
 * Returns true if the corpus search handles this run. An entry that consists of service episodes has no schedule to
 * vary, so it runs like any other planned run.
 */
export function isSearchable(run: PlannedRun): run is PlacedEntry["run"] {
  return run.kept !== undefined && (run.refusal !== undefined || !runsEpisodes(run.entry.scenario, run.input.seed));
}

export class CorpusSearch {
  readonly #options: SearchOptions;
  readonly #searches: readonly Search[];
  readonly #dispatched: Map<number, { readonly search: Search; readonly number: number }> = new Map();
  /** The kinds of failure that are tolerated. Complete once all known-failure entries have finished running. */
  readonly known: KnownFailures = new KnownFailures();
  #isCut = false;
  #wallMs = 0;
  /**
   * True while all corpus entries have been replayed, and only variations of ordinary entries are left. Other runs may
   * then take turns with the rounds of variations.
   */
  mayWait = false;

  constructor(entries: readonly PlacedEntry[], options: SearchOptions) {
    this.#options = options;
    this.#searches = entries
      .filter((entry) => entry.index >= 0 || isKnownEntry(entry))
      .map((entry) => {
        const recorded = recordedRunsOf(entry.run.kept);
        return { ...entry, recorded, attempts: new Map(), reached: new Set(), handedOut: 0, results: 0 };
      });
  }

  get hasKnown(): boolean {
    return this.#searches.some(isKnownEntry);
  }

  /** Yields the corpus runs in rounds. The caller must wait for all results of a round before it requests the next. */
  *rounds(): Generator<Iterable<Task>> {
    const known = this.#searches.filter(isKnownEntry);
    yield* this.#roundsOf(known, () => {});
    for (const search of known) this.#learnKnown(search);
    for (const search of known) this.#finish(search);
    const ordinary = this.#searches.filter((search) => !isKnownEntry(search));
    for (const round of this.#roundsOf(ordinary, (search) => this.#finish(search))) {
      yield round;
      this.mayWait = true;
    }
    this.mayWait = false;
  }

  /**
   * The target number of runs in one round. A round is longer if there are more unfinished corpus entries than this.
   */
  get roundRuns(): number {
    return ROUND_RUNS_PER_WORKER * this.#options.workers;
  }

  /** Records the result of a task that this search dispatched. Returns false, and does nothing, for any other task. */
  take(task: Task, result: PoolResult): boolean {
    const { search, number } = this.#dispatched.get(task.job.id) ?? {};
    if (search === undefined || number === undefined) return false;
    this.#dispatched.delete(task.job.id);
    search.results++;
    if (result.type === "done") this.#wallMs += result.wallMs;
    for (const name of result.type === "done" ? reachedIn(result.summary) : []) search.reached.add(name);
    const details = result.type === "done" ? result.details : null;
    const found = details === null ? { kinds: [] } : { kinds: describeKinds(details), ...formerKindsOf(details) };
    const hasHeld = result.type === "done" && result.summary.verdict === "held";
    if (!hasHeld || number < search.recorded.length) search.attempts.set(number, { task, result, ...found });
    // Finish a corpus entry as soon as it is decided, without waiting for its round, which may span the whole corpus.
    const isDecided = this.#endOf(search) !== undefined || this.#isExhausted(search);
    if (isDecided && isWhole(search) && !isKnownEntry(search)) this.#finish(search);
    else if (number < search.recorded.length && isLastFailure(search.run)) this.#noteFix(search);
    return true;
  }

  /**
   * In `--watch`, notifies the user as soon as the recorded runs of the last failure pass, without waiting for its
   * variations.
   */
  #noteFix({ recorded, attempts, run }: Search): void {
    const results = recorded.map((_, number) => attempts.get(number)?.result);
    if (!results.every((result) => result?.type === "done" && result.summary.verdict === "held")) return;
    const { scenario, kinds, property } = run.kept;
    const failure = `the last failure (${kinds?.join("; ") ?? property})`;
    this.#options.onNotice?.(`${scenario}: ${failure} may be fixed: its own run holds. Its variations run next.`);
  }

  progress(): Readonly<Record<"entriesToReplay" | "nearRuns" | "nearRunsMax" | "wallMs", number>> {
    const near = (runs: (search: Search) => number): number =>
      this.#searches.reduce((sum, search) => sum + Math.max(0, runs(search) - search.recorded.length), 0);
    const hasEnded = (search: Search): boolean => this.#isCut || this.#endOf(search) !== undefined;
    return {
      entriesToReplay: this.#searches.filter(({ results, recorded }) => results < recorded.length).length,
      nearRuns: near(({ results }) => results),
      nearRunsMax: near((search) => (hasEnded(search) ? search.handedOut : this.#runsMax(search))),
      wallMs: this.#wallMs,
    };
  }

  /**
   * Gives up on a task that will never get a result. Returns true if the caller should record the task, which then
   * replaces the result of its corpus entry.
   */
  release({ job }: Task): boolean {
    const { search } = this.#dispatched.get(job.id) ?? {};
    if (search === undefined) return true;
    const isRecorded = search.index >= 0;
    search.index = -1;
    return isRecorded;
  }

  /**
   * Stops dispatching variations. Returns a predicate that selects the variations already dispatched, so that the
   * caller can withdraw those still queued.
   */
  cut(): (task: Task) => boolean {
    this.#isCut = true;
    return ({ job }) => {
      const { search, number = 0 } = this.#dispatched.get(job.id) ?? {};
      return search !== undefined && number >= search.recorded.length;
    };
  }

  *#roundsOf(searches: readonly Search[], onEnded: (search: Search) => void): Generator<Iterable<Task>> {
    let open = searches;
    if (open.length > 0 && this.#options.stopReason() === null)
      yield this.#tasks(open, ({ recorded }) => recorded.length);
    while (open.length > 0) {
      const going = open.filter((search) => this.#continues(search));
      for (const search of open) if (!going.includes(search)) onEnded(search);
      open = going;
      const count = Math.ceil(this.roundRuns / open.length);
      const upTo = (search: Search): number => Math.min(search.handedOut + count, this.#runsMax(search));
      if (open.length > 0 && this.#options.stopReason() === null) yield this.#tasks(open, upTo);
    }
  }

  *#tasks(searches: readonly Search[], upTo: (search: Search) => number): Generator<Task> {
    for (const search of searches)
      for (const end = upTo(search); search.handedOut < end; ) {
        const number = search.handedOut;
        if (search.isFinished || (this.#isCut && number >= search.recorded.length)) break;
        search.handedOut++;
        const task = this.#options.taskOf(search.index, runOf(search, number));
        this.#dispatched.set(task.job.id, { search, number });
        yield task;
      }
  }

  #continues(search: Search): boolean {
    if (this.#options.stopReason() !== null) return false;
    return isWhole(search) && !this.#isCut && this.#endOf(search) === undefined && !this.#isExhausted(search);
  }

  #runsMax(search: Search): number {
    const { kept } = search.run;
    const { result } = search.attempts.get(0) ?? {};
    // A repro that was kept although it did not fail gets no variations as long as its digest is unchanged.
    const isSame = kept.verdict !== "failed" && result?.type === "done" && result.summary.digest === kept.digest;
    const { neighboursMax, seeds } = this.#options;
    const budget = neighboursMax ?? search.run.neighboursDefault ?? neighboursWithin(originsOf(search), seeds);
    // A known failure gets at least the default number of variations, so that a small budget cannot make it look fixed.
    const neighbours = Math.max(budget, isKnownEntry(search) ? NEIGHBOURS_DEFAULT : 0);
    return search.recorded.length + (isSame ? 0 : neighbours);
  }

  /**
   * Returns the number of the run that ends an entry's search, or undefined if no run has yet. A new failure ends it,
   * and so does a run that was killed or threw, since the next run may do the same.
   */
  #endOf(search: Search): number | undefined {
    const isBroken = ({ result }: Attempt): boolean => result.type !== "done";
    if (!isKnownEntry(search)) return firstOf(search, (attempt) => isBroken(attempt) || this.#isNew(attempt));
    // The search for a known failure ends only when each of its kinds has been reproduced.
    const shown = (search.run.kept.kinds ?? []).map((kind) => firstWith(search, kind) ?? Infinity);
    const end = Math.min(firstOf(search, isBroken) ?? Infinity, Math.max(0, ...shown));
    return end === Infinity ? undefined : end;
  }

  #isNew(attempt: Attempt): boolean {
    return Object.keys(this.known.reasons(attempt.task.run, attempt)).length < attempt.kinds.length;
  }

  #isExhausted(search: Search): boolean {
    return this.#endOf(search) === undefined && search.results >= this.#runsMax(search);
  }

  /** Returns the entry's kinds of failure that no run reproduced. Empty unless the search has used its whole budget. */
  #goneKinds(search: Search): string[] {
    const { kinds = [] } = search.run.kept;
    return this.#isExhausted(search) ? kinds.filter((kind) => firstWith(search, kind) === undefined) : [];
  }

  #learnKnown(search: Search): void {
    const repro = search.run.kept;
    const gone = this.#goneKinds(search);
    for (const kind of repro.kinds ?? [])
      if (!gone.includes(kind))
        this.known.add({ repro, kind, shownAs: shownAs(search.attempts.get(firstWith(search, kind) ?? 0), kind) });
  }

  #knownResult(search: Search): Pick<EntryResult, "known" | "goneKinds"> {
    const goneKinds = this.#goneKinds(search);
    if (goneKinds.length === search.run.kept.kinds?.length) return { known: "gone" };
    return { known: "open", ...(goneKinds.length > 0 && { goneKinds }) };
  }

  /**
   * Compares the failure of run `number`, which represents a corpus entry, with the entry's own kinds of failure and
   * with the known failures.
   */
  #relation(search: Search, number: number, runs: number): Pick<EntryResult, "isOtherKind" | "isSuspended" | "reason"> {
    const { entry, kept } = search.run;
    const attempt = search.attempts.get(number)!;
    const hasOwn = (each: Attempt): boolean =>
      each.kinds.flatMap((kind) => namesOf(each, kind)).some((kind) => isOwnKind(kept, kind));
    const hasSame = kept.kinds?.some((kind) => shownAs(attempt, kind).length > 0) ?? hasOwn(attempt);
    const isOtherKind = this.#isNew(attempt) && !hasSame;
    // If a recorded run fails with a tolerated kind, that may be the entry's own bug under a new description.
    const isTolerated = [...search.attempts].some(
      ([at, each]) =>
        at < runs && each.kinds.length > 0 && !this.#isNew(each) && (at < search.recorded.length || hasOwn(each)),
    );
    const reasons = Object.values(this.known.reasons({ entry, origin: "seed" }, attempt));
    const isKnownNear = number >= search.recorded.length && reasons.length === attempt.kinds.length;
    const reason = kept.kept?.known ?? (isKnownNear ? reasons[0] : undefined);
    return {
      ...(isOtherKind && { isOtherKind }),
      ...(isTolerated && !isKnownEntry(search) && { isSuspended: true }),
      ...(reason !== undefined && { reason }),
    };
  }

  #finish(search: Search): void {
    if (search.isFinished) return;
    search.isFinished = true;
    const end = this.#endOf(search);
    // Only the time limit may cut an entry's variations short. After any other stop, the entry counts as not run, and
    // `--resume` runs it.
    const mayBeCut = [null, "time"].includes(this.#options.stopReason());
    if (search.index < 0 || !search.attempts.has(0) || !(mayBeCut || this.#isExhausted(search) || end !== undefined))
      return;
    const failure = firstOf(search, (attempt) => this.#isNew(attempt));
    // If only some kinds of a known failure still reproduce, report a failing run, from which the entry can be updated.
    const shown = this.#goneKinds(search).length > 0 ? firstOf(search, ({ kinds }) => kinds.length > 0) : undefined;
    const number = failure !== undefined && failure <= (end ?? failure) ? failure : (end ?? shown ?? 0);
    const runs = end === undefined ? search.results : end + 1;
    const isUnknown = ({ result }: Attempt): boolean => result.type === "done" && result.summary.verdict === "unknown";
    const unknown = [...search.attempts].filter(([at, attempt]) => at > 0 && at < runs && isUnknown(attempt)).length;
    const hasHeld = end === undefined && !isKnownEntry(search);
    const stale = hasHeld && search.results >= search.recorded.length ? staleMessagesIn(search) : [];
    const lost = hasHeld && this.#isExhausted(search) ? lostIn(search).filter((name) => !stale.includes(name)) : [];
    const entry: EntryResult = {
      nearRuns: Math.max(0, runs - search.recorded.length),
      ...(unknown > 0 && { unknownRuns: unknown }),
      ...(number > 0 && { shows: number < search.recorded.length ? "other" : "neighbour" }),
      ...(end === undefined && !this.#isExhausted(search) && { isCut: true }),
      ...(isKnownEntry(search) && this.#knownResult(search)),
      ...(lost.length > 0 && { lost }),
      ...(stale.length > 0 && { stale }),
      ...this.#relation(search, number, runs),
    };
    const { task, result } = search.attempts.get(number)!;
    // Report broken operations only if the entry does not fail, because a failure takes priority.
    const refusal = failure === undefined && entry.known !== "open" ? brokenIn(search) : undefined;
    const outcome = refusal === undefined ? { entryResult: entry } : { refusal };
    this.#options.onEntry({ ...task, run: { ...(task.run as ReplayRun | VariationRun), ...outcome } }, result);
  }
}
