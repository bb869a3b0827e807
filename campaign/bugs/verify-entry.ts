/**
 * Checks that a corpus entry still finds its bug (docs/campaigns/corpus.md). Workers with the bug's patch execute the
 * recorded runs, then their variations, and then fresh seeds. A failure counts only if the same run does not fail in
 * that way without the patch. A failure of another property than the entry's counts only if that run holds.
 */
import { demandInput, reproPlaces } from "../../run/definition/demand-input.ts";
import { runsEpisodes } from "../../run/episodes/episodes.ts";
import type { RunInput } from "../../run/result.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";
import { recordedRunsOf } from "../corpus/attempts.ts";
import { withKept } from "../corpus/edit.ts";
import { corpusIdOf, shortId } from "../corpus/file.ts";
import { isOwnKind } from "../corpus/known-failures.ts";
import { costOf, NEIGHBOURS_DEFAULT, neighbourOf, neighboursWithin, type Origin } from "../corpus/neighbours.ts";
import { isKindOf, namesOf } from "../failures/kinds.ts";
import { failureRepro, Provenance, type Repro } from "../failures/repro.ts";
import { describeKinds, formerKindsOf, kindsOf } from "../failures/signature.ts";
import type { BatchRunner, RunsAs } from "../shrink/batch-runner.ts";
import { failingOf } from "../shrink/failing.ts";
import { everyPass } from "../shrink/passes.ts";
import { keptFirst } from "../shrink/recorded.ts";
import { shrink } from "../shrink/shrink.ts";
import { episodeRuns } from "../summary/episodes.ts";
import { recordedAs } from "../workers/job.ts";
import type { PoolResult } from "../workers/pool.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import { batchesOf } from "./batches.ts";

/**
 * A run that fails with the patch, and its kind of failure. `isUnrelated` is true if the run violates only other
 * properties than the entry's.
 */
type Found = { readonly kind: string; readonly details: FailureDetails; readonly isUnrelated: boolean };

export type Finding =
  /** A recorded run still fails with the entry's kind of failure. `runs` says which of the entry's runs fail. */
  | { readonly status: "live"; readonly kind: string; readonly runs: "full" | "shrunk" | "both" }
  /**
   * The bug is found only by a variation or a fresh seed, or with another kind of failure. `isCaught` is true if an
   * ordinary campaign's replay of the entry would still find it.
   */
  | (Found & { readonly status: "moved"; readonly by: "entry" | "variation" | "seed"; readonly isCaught: boolean })
  /** A recorded run also fails without the patch. */
  | { readonly status: "failing"; readonly kind: string }
  /**
   * No run finds the bug. `isCut` is true if the search was stopped before all runs were tried. `others` lists the
   * errors that occurred, and the kinds of failure that are not due to the patch.
   */
  | { readonly status: "dead"; readonly runs: number; readonly isCut: boolean; readonly others: readonly string[] }
  /** The patch has an effect, but the runs that it breaks all have an error, as after a rename in the patched code. */
  | { readonly status: "stale"; readonly reason: string };

export type VerifyOptions = {
  /** The workers with the patch, and those without it. */
  readonly patched: BatchRunner;
  readonly unpatched: BatchRunner;
  readonly seedsMax: number;
  /**
   * The time limit for searching variations and fresh seeds. Shrinking a run that finds the bug has a separate limit of
   * the same length.
   */
  readonly timeLimitMs: number;
  readonly signal: AbortSignal;
};

/**
 * Matches the properties that report a program's errors and crashes. A broken patch, such as one that refers to a
 * renamed variable, also violates them, so such a violation alone does not show that the bug was found.
 */
const OF_ANY_ERROR = /error|crash-loop/;
const RUNS_PER_WORKER = 2;

export class EntryVerifier {
  readonly #repro: Repro;
  readonly #entry: Cataloged;
  readonly #as: RunsAs;
  readonly #options: VerifyOptions;
  readonly #others: Set<string> = new Set();
  /** The first run that has an error instead of the entry's kind of failure. */
  #broken: Found | null = null;
  #runs = 0;
  #untilMs = 0;
  #isCut = false;

  constructor(repro: Repro, entry: Cataloged, options: VerifyOptions) {
    this.#repro = repro;
    this.#entry = entry;
    this.#as = recordedAs(repro, entry);
    this.#options = options;
  }

  async verify(): Promise<Finding> {
    const recorded = recordedRunsOf(this.#repro).filter(({ input }) => this.#fits(input));
    const results = await this.#run(recorded.map(({ input }) => input));
    const failures: (Found & { readonly isShrunk: boolean })[] = [];
    for (const [i, result] of results.entries()) {
      const found = this.#failureIn(result);
      if (found === null) continue;
      if (!(await this.#failsUnpatched(found))) failures.push({ ...found, isShrunk: recorded[i]!.isShrunk });
      else if (!found.isUnrelated) return { status: "failing", kind: found.kind };
    }
    const [own, alsoOwn] = failures.filter(({ kind, details }) => this.#isOwn(kind, details));
    if (own !== undefined)
      return { status: "live", kind: own.kind, runs: alsoOwn ? "both" : own.isShrunk ? "shrunk" : "full" };
    if (failures[0] !== undefined) return { status: "moved", by: "entry", isCaught: true, ...failures[0] };
    // Start the clock only now, because the first runs include the start of the workers.
    this.#untilMs = performance.now() + this.#options.timeLimitMs;
    const origins = recorded.flatMap((run, i) => {
      const result = results[i];
      return result?.type === "done" ? { ...run, ...costOf(result.summary) } : [];
    });
    const finding = (await this.#inVariations(origins)) ?? (await this.#inSeeds(origins));
    if (finding !== null) return finding;
    if (this.#broken !== null && !(await this.#failsUnpatched(this.#broken)))
      return { status: "stale", reason: `causes an error instead of the bug (${this.#broken.kind})` };
    return { status: "dead", runs: this.#runs, isCut: this.#isCut, others: [...this.#others] };
  }

  /**
   * Shrinks a run that finds the bug, and returns a new corpus entry with the full run and, if possible, the shrunk
   * run.
   */
  async renewed(found: Found): Promise<Repro> {
    const { patched, timeLimitMs } = this.#options;
    const provenance = new Provenance();
    const reproOf = (details: FailureDetails): Repro => ({
      ...failureRepro(this.#as, details, provenance),
      file: this.#repro.file,
    });
    const full = withKept(reproOf(found.details), { bug: this.#repro.kept?.bug });
    const failing = failingOf(found.details);
    if (failing === null) return full;
    const limits = { untilMs: performance.now() + timeLimitMs, endsEarly: true, pass: everyPass(this.#entry.scenario) };
    const kinds = keptFirst(kindsOf(found.details), found.kind);
    const { smallest, record } = await shrink(patched, this.#as, failing, kinds, limits);
    if (await this.#failsUnpatched({ ...found, details: smallest.details })) return full;
    return withKept(
      { ...reproOf(smallest.details), shrunk: record },
      { ...full.kept, other: full.input, otherReached: full.reached },
    );
  }

  async #inVariations(origins: readonly Origin[]): Promise<Finding | null> {
    const { scenario } = this.#entry;
    if (origins.length === 0 || runsEpisodes(scenario, this.#repro.input.seed)) return null;
    const inputs = Array.from({ length: NEIGHBOURS_DEFAULT }, (_, number) => neighbourOf(origins, number, scenario));
    // Stop the variations halfway through the time limit, to leave the other half for fresh seeds.
    const { found, results } = await this.#search(inputs, this.#untilMs - this.#options.timeLimitMs / 2);
    if (found === null) return null;
    return { status: "moved", by: "variation", isCaught: results.length < neighboursWithin(origins, 0), ...found };
  }

  /** Tries the seeds of an ordinary campaign, alternating with seeds that use the settings of the unshrunk run. */
  async #inSeeds(origins: readonly Origin[]): Promise<Finding | null> {
    const { scenario } = this.#entry;
    const moved = (found: Found): Finding => ({ status: "moved", by: "seed", isCaught: false, ...found });
    if (runsEpisodes(scenario, this.#repro.input.seed)) {
      const { found } = await this.#search(episodeRuns([this.#entry], undefined).map(({ input }) => input));
      return found && moved(found);
    }
    const base = `verify-${shortId(corpusIdOf(this.#repro))}`;
    const choices = [{}, ...origins.filter(({ isShrunk }) => !isShrunk).map(({ input }) => input.settings)];
    const sources = choices.map((settings, i) => ({
      nextBatch: batchesOf({ settings }, scenario, `${base}-${i}`, undefined),
      last: [] as readonly (PoolResult | undefined)[],
    }));
    for (let left = this.#options.seedsMax, turn = 0; left > 0 && this.#hasTime(this.#untilMs); turn++) {
      const source = sources[turn % sources.length]!;
      const summaries = source.last.map((result) => (result?.type === "done" ? result.summary : undefined));
      const inputs = source.nextBatch(left, summaries);
      const { found, results } = await this.#search(inputs);
      if (found !== null) return moved(found);
      if (turn === 0 && results.every((result) => result?.type === "error")) break;
      source.last = results;
      left -= inputs.length;
    }
    return null;
  }

  /** Runs the inputs in order until one finds the bug. The returned `results` belong to the runs before that one. */
  async #search(
    inputs: readonly RunInput[],
    untilMs: number = this.#untilMs,
  ): Promise<{ found: Found | null; results: (PoolResult | undefined)[] }> {
    const results: (PoolResult | undefined)[] = [];
    const size = RUNS_PER_WORKER * this.#options.patched.workers;
    while (results.length < inputs.length && this.#hasTime(untilMs))
      for (const result of await this.#run(inputs.slice(results.length, results.length + size))) {
        const found = this.#failureIn(result);
        if (found !== null && !(await this.#failsUnpatched(found))) return { found, results };
        results.push(result);
      }
    return { found: null, results };
  }

  /** Returns true if further runs may start. Otherwise it sets `#isCut`, to report that the search is incomplete. */
  #hasTime(untilMs: number): boolean {
    const hasTime = performance.now() < untilMs && !this.#options.signal.aborted;
    this.#isCut ||= !hasTime;
    return hasTime;
  }

  #run(inputs: readonly RunInput[]): Promise<readonly (PoolResult | undefined)[]> {
    this.#runs += inputs.length;
    return this.#options.patched.run(this.#as, inputs);
  }

  /**
   * Returns a run's failure: the entry's kind, or else a violation of the same property, or else any failure of a run
   * without an error. An entry that was recorded after the fix names no property, so every property counts as its own.
   */
  #failureIn(result: PoolResult | undefined): Found | null {
    if (result?.type === "error") this.#others.add(result.message.split("\n")[0]!);
    if (result?.type === "killed") this.#others.add(result.reason);
    if (result?.type !== "done" || result.details === null) return null;
    const { details } = result;
    const { property } = this.#repro;
    const kinds = describeKinds(details);
    const errors = kinds.filter((each) => OF_ANY_ERROR.test(each.split(":")[0]!));
    const kind =
      kinds.find((each) => this.#isOwn(each, details)) ??
      kinds.find((each) => (property === null || isKindOf(each, property)) && !errors.includes(each));
    if (kind !== undefined) return { kind, details, isUnrelated: false };
    if (errors[0] === undefined) return kinds[0] === undefined ? null : { kind: kinds[0], details, isUnrelated: true };
    this.#broken ??= { kind: errors[0], details, isUnrelated: true };
    for (const other of kinds) this.#others.add(other);
    return null;
  }

  #isOwn(kind: string, details: FailureDetails): boolean {
    return namesOf(formerKindsOf(details), kind).some((name) => isOwnKind(this.#repro, name));
  }

  async #failsUnpatched({ kind, details, isUnrelated }: Found): Promise<boolean> {
    const [result] = await this.#options.unpatched.run(this.#as, [details.result.input]);
    const fails = isUnrelated
      ? result?.type !== "done" || result.summary.verdict !== "held"
      : result?.type === "done" && result.details !== null && describeKinds(result.details).includes(kind);
    if (fails) this.#others.add(`${kind} (the run does not hold without the patch either)`);
    return fails;
  }

  /** Returns false for a recorded run that the scenario no longer accepts. A fresh seed can then replace it. */
  #fits(input: RunInput): boolean {
    try {
      demandInput(this.#entry.scenario, input, reproPlaces("the entry"));
      return true;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#others.add(error.message);
      return false;
    }
  }
}
