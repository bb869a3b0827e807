/**
 * Records the runs of a campaign: a result line for each, and a folder of details for the first runs that did not pass.
 */
import { countsOf } from "../../checkers/values.ts";
import type { RunInput } from "../../run/result.ts";
import type { Task } from "../workers/executor.ts";
import { FORMAT_VERSIONS } from "./formats.ts";
import type { Killed, PoolResult } from "../workers/pool.ts";
import type { FailureDetails, RunSummary } from "../workers/protocol.ts";
import { isKnown } from "../failures/kinds.ts";
import { failureRepro, Provenance, type Repro } from "../failures/repro.ts";
import { RESULT_FIELDS } from "./result-fields.ts";
import type { RunLine } from "./run-line.ts";
import { type RunName, runLabel } from "../runs/run-name.ts";
import { isFromCorpus, nameOf, type PlannedRun } from "../runs/run-plan.ts";
import { describeKinds, describeSignature, formerKindsOf, signaturesOf } from "../failures/signature.ts";
import type { Store } from "./store.ts";
import { FAILURE_FILES } from "./store-files.ts";
import { StoredFailure } from "./stored-failure.ts";

const DETAILS_MAX = 200;
/**
 * Limit on the failure folders written for examples of kinds of failure. A check may give every failure its own kind.
 */
const EXAMPLES_MAX = 2_000;

export class Records {
  readonly #store: Store | null;
  readonly #provenance: Provenance = new Provenance();
  readonly #bug: Repro["bug"];
  #detailsWritten = 0;

  /** Hashes the sources immediately, so that a file edited during the campaign is not recorded as the code that ran. */
  constructor(store: Store | null, files: readonly (string | null)[], bug?: Repro["bug"]) {
    this.#store = store;
    this.#bug = bug;
    for (const file of files) this.#provenance.sources(file);
  }

  /** Returns the result line of a run that finished. Its `repro` is null until `write` sets it. */
  lineOf({ run }: Task, { summary, wallMs, details }: Extract<PoolResult, { type: "done" }>): RunLine {
    if (summary.profile !== undefined) this.#store?.profiles.set(summary.scenario, summary.profile);
    const fields = Object.keys(RESULT_FIELDS).map((name) => [name, summary[name as keyof RunSummary]]);
    const isWritten = !isFromCorpus(run) && (run.input.plan ?? run.entry.scenario.plan) !== undefined;
    return {
      ...Object.fromEntries(fields.filter(([, value]) => value !== undefined)),
      seed: nameOf(run).seed,
      wallMs,
      unstruck: Object.fromEntries(countsOf(summary.unstruck.map(({ code }) => code))),
      ...(isWritten && summary.unstruck.length > 0 && { missed: summary.unstruck }),
      properties: summary.properties.filter(({ verdict }) => verdict !== "valid"),
      ...(summary.programs && { node: process.versions.node }),
      ...originOf(run),
      repro: null,
      ...signatureOf(details),
    };
  }

  /**
   * Returns the result line of a run that produced no result: its verdict is unknown, with this property and reason.
   */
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
      ...originOf(run),
      repro: null,
    };
  }

  lineOfKilled(task: Task, { reason, advice, settings, openCalls }: Killed, how: string): RunLine {
    const cause = [`${reason}, ${how}`, advice].filter(Boolean).join("\n");
    const whole = openCalls === undefined ? cause : `${cause}\nOpen calls: ${openCalls}`;
    const line = this.lineWithout(task, { name: "bounded", reason: whole });
    return { ...line, reason, cause, ...(settings && { settings }) };
  }

  lineOfBug(task: Task, { message, stack }: Extract<PoolResult, { type: "error" }>): RunLine {
    const reason = `a bug in Seedbed: ${task.job.scenario.name}, ${runLabel(nameOf(task.run), String)}: ${message}\n${stack}`;
    return this.lineWithout(task, { name: "internal-error", reason });
  }

  /**
   * Stores a run's result, and returns the line as stored. Known failures, and failures beyond the first DETAILS_MAX,
   * get no folder unless the run is the example of a kind. So a frequent failure cannot crowd out the repro of a rare
   * one.
   */
  write({ run, job }: Task, given: RunLine, details: FailureDetails | null, isExample: boolean): RunLine {
    // Always store the repro of a guided or aimed run, because such a run cannot be recreated from its name.
    const hasRoom = this.#detailsWritten < DETAILS_MAX || run.name !== undefined;
    const isOpen = !isKnown(given) || given.entry?.goneKinds !== undefined;
    const isKept = isExample ? this.#detailsWritten < EXAMPLES_MAX || hasRoom : hasRoom && isOpen;
    let line = given;
    if (given.verdict !== "held" && details !== null && isKept) {
      line = { ...given, repro: this.#failureOf(nameOf(run))?.path("repro") ?? null };
      this.#detailsWritten++;
      const { result, verdicts, faultWindows, history } = details;
      const verdict = { format: FORMAT_VERSIONS.verdict, properties: result.properties, verdicts, faultWindows };
      const repro = failureRepro(job, details, this.#provenance, this.#bug);
      this.#store?.writeFailure(nameOf(run), {
        [FAILURE_FILES.repro]: `${JSON.stringify(repro, null, 1)}\n`,
        [FAILURE_FILES.history]: history.map((event) => `${JSON.stringify(event)}\n`).join(""),
        [FAILURE_FILES.verdict]: `${JSON.stringify(verdict, null, 1)}\n`,
      });
    }
    this.#store?.append(line);
    return line;
  }

  writeTrace({ run }: Task, { trace }: FailureDetails): void {
    // The version is a field of the first record: a header line would break programs that expect a record on each line.
    const lines = trace.map((line, i) => (i > 0 ? line : `${line.slice(0, -1)},"format":${FORMAT_VERSIONS.trace}}`));
    this.#store?.writeFailure(nameOf(run), { [FAILURE_FILES.trace]: lines.map((line) => `${line}\n`).join("") });
  }

  /**
   * Returns the input of a stored failure that has a repro but no trace yet, as after an interruption. Otherwise null.
   */
  inputWithoutTrace(run: RunName): RunInput | null {
    const failure = this.#failureOf(run);
    return failure?.has("repro") === true && !failure.has("trace") ? failure.repro().input : null;
  }

  #failureOf(run: RunName): StoredFailure | null {
    return this.#store === null ? null : new StoredFailure(this.#store.failureFolder(run));
  }
}

function originOf(run: PlannedRun): Pick<RunLine, "origin" | "isCorpus" | "isAdded" | "corpusId" | "entry"> {
  const { corpusId, entryResult: entry } = run;
  return {
    origin: nameOf(run).origin,
    isCorpus: isFromCorpus(run),
    ...(run.origin === "added" && { isAdded: true }),
    ...(corpusId === undefined ? {} : { corpusId }),
    ...(entry && { entry }),
  };
}

function signatureOf(details: FailureDetails | null): Pick<RunLine, "signature" | "kinds" | "formerKinds"> {
  const [first] = details === null ? [] : signaturesOf(details);
  if (first === undefined) return {};
  return { signature: describeSignature(first), kinds: describeKinds(details!), ...formerKindsOf(details!) };
}
