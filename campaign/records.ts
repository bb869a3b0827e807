/** What a campaign keeps of its runs: a line for each, and a folder with the details of the first that did not hold. */
import type { RunInput } from "../run/result.ts";
import type { Task } from "./crew.ts";
import { FORMAT_VERSIONS } from "./formats.ts";
import type { PoolResult } from "./pool.ts";
import type { FailureDetails } from "./protocol.ts";
import { makeRepro, Provenance, type Repro } from "./repro.ts";
import type { RunLine } from "./run-line.ts";
import type { RunName } from "./run-name.ts";
import { nameOf, type PlannedRun } from "./run-plan.ts";
import { describeSignature, signaturesOf } from "./signature.ts";
import type { Store } from "./store.ts";
import { FAILURE_FILES } from "./store-files.ts";
import { StoredFailure } from "./stored-failure.ts";

const DETAILS_MAX = 200;

export class Records {
  readonly #store: Store | null;
  readonly #provenance: Provenance = new Provenance();
  readonly #bug: Repro["bug"];
  #detailsWritten = 0;

  /** The sources are hashed now: a file that is edited while the campaign runs is not what was run. */
  constructor(store: Store | null, files: readonly (string | null)[], bug?: Repro["bug"]) {
    this.#store = store;
    this.#bug = bug;
    for (const file of files) this.#provenance.sources(file);
  }

  /** The line of a run that came to its end. */
  lineOf({ run }: Task, { summary, wallMs, details }: Extract<PoolResult, { type: "done" }>): RunLine {
    const isKept = summary.verdict !== "held" && this.#hasRoomFor(run);
    return {
      scenario: summary.scenario,
      seed: nameOf(run).seed,
      verdict: summary.verdict,
      digest: summary.digest,
      events: summary.events,
      virtualUs: summary.virtualUs,
      wallMs,
      operations: summary.operations,
      faults: summary.faults,
      planned: summary.planned,
      unstruck: countsBy(summary.unstruck.map(({ code }) => code)),
      counts: summary.counts,
      sometimes: summary.sometimes,
      ...(summary.distances === undefined ? {} : { distances: summary.distances }),
      ...(summary.restarts === undefined ? {} : { restarts: summary.restarts }),
      ...(summary.untested === undefined ? {} : { untested: summary.untested }),
      ...(summary.failedWrites === undefined ? {} : { failedWrites: summary.failedWrites }),
      ...(summary.happened === undefined ? {} : { happened: summary.happened }),
      ...(summary.episodes === undefined ? {} : { episodes: summary.episodes }),
      marks: summary.marks,
      ...(summary.states === undefined ? {} : { states: summary.states }),
      ...(summary.aimed === undefined ? {} : { aimed: summary.aimed }),
      properties: summary.properties.filter(({ verdict }) => verdict !== "valid"),
      ...(summary.specification === undefined ? {} : { specification: summary.specification }),
      ...(summary.programs === undefined ? {} : { node: process.versions.node }),
      ...corpusOf(run),
      repro: isKept ? (this.#failureOf(nameOf(run))?.path("repro") ?? null) : null,
      ...signatureOf(details),
    };
  }

  /** The line of a run that left nothing but the reason why nothing is known. */
  lineWithout({ run }: Task, { name, reason }: { readonly name: string; readonly reason: string }): RunLine {
    return {
      scenario: run.entry.scenario.name,
      seed: nameOf(run).seed,
      verdict: "unknown",
      digest: null,
      events: 0,
      virtualUs: 0,
      wallMs: 0,
      operations: { ok: 0, fail: 0, info: 0 },
      faults: {},
      counts: {},
      sometimes: {},
      marks: {},
      properties: [{ name, verdict: "unknown", reason, monitor: false }],
      ...corpusOf(run),
      repro: null,
    };
  }

  /** Beyond the first 200 runs that did not hold there is a line only. */
  write({ run, job }: Task, line: RunLine, details: FailureDetails | null): void {
    if (line.verdict !== "held" && details !== null && this.#hasRoomFor(run)) {
      this.#detailsWritten++;
      const { result, verdicts, faultWindows, history } = details;
      const verdict = { format: FORMAT_VERSIONS.verdict, properties: result.properties, verdicts, faultWindows };
      const repro = makeRepro(job.scenario, result, this.#provenance, this.#bug);
      this.#store?.writeFailure(nameOf(run), {
        [FAILURE_FILES.repro]: `${JSON.stringify(repro, null, 1)}\n`,
        [FAILURE_FILES.history]: history.map((event) => `${JSON.stringify(event)}\n`).join(""),
        [FAILURE_FILES.verdict]: `${JSON.stringify(verdict, null, 1)}\n`,
      });
    }
    this.#store?.append(line);
  }

  writeTrace({ run }: Task, { trace }: FailureDetails): void {
    // The version is a field of the first record: a header line would break programs that expect a record on each line.
    const lines = trace.map((line, i) => (i > 0 ? line : `${line.slice(0, -1)},"format":${FORMAT_VERSIONS.trace}}`));
    this.#store?.writeFailure(nameOf(run), { [FAILURE_FILES.trace]: lines.map((line) => `${line}\n`).join("") });
  }

  /**
   * The input of a failure from before an interruption whose trace was still to be recorded; null when there is none.
   */
  inputWithoutTrace(run: RunName): RunInput | null {
    const failure = this.#failureOf(run);
    return failure?.has("repro") === true && !failure.has("trace") ? failure.repro().input : null;
  }

  /** A guided or aimed run cannot be made again from its name: its repro is always kept. */
  #hasRoomFor(run: PlannedRun): boolean {
    return this.#detailsWritten < DETAILS_MAX || run.name !== undefined;
  }

  #failureOf(run: RunName): StoredFailure | null {
    return this.#store === null ? null : new StoredFailure(this.#store.failureFolder(run));
  }
}

function corpusOf({ isCorpus, corpusId }: PlannedRun): Pick<RunLine, "isCorpus" | "corpusId"> {
  return { isCorpus, ...(corpusId === undefined ? {} : { corpusId }) };
}

function signatureOf(details: FailureDetails | null): Pick<RunLine, "signature"> {
  const [first] = details === null ? [] : signaturesOf(details);
  return first === undefined ? {} : { signature: describeSignature(first) };
}

function countsBy(words: readonly string[]): { readonly [word: string]: number } {
  const counts: Record<string, number> = {};
  for (const word of words) counts[word] = (counts[word] ?? 0) + 1;
  return counts;
}
