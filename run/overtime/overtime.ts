/**
 * Overtime: a run that has missed a deadline continues, to find out whether the system recovers late or never.
 *
 * The run's outcome is taken at the deadline, so its digest, history, trace and signature do not depend on what
 * follows. Overtime only adds a line to the evidence, and decides the kinds of failure.
 */
import type { Evidence, Verdict } from "../../checkers/verdict.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import type { World } from "../../sim/world.ts";
import type { Wait } from "../extension.ts";
import type { RunOutcome } from "../result.ts";

/** The kind of failure for a late recovery. Users store this text, so do not change it. */
export const LATE_KIND = "recovered after the deadline";

type Stage = {
  readonly world: World;
  readonly overtimeUs: number;
  readonly eventsMax: number;
  /** Advances the simulation to `timeUs`. Resolves to false if the run has ended. */
  readonly runUntil: (timeUs: number) => Promise<boolean>;
};

/** Overtime may use twice as many events as the run before the deadline, but always gets at least this many. */
const EVENTS_MIN = 10_000;
const STEP_US_MIN = 50_000;
/** Overtime polls for recovery at intervals of the time waited so far, divided by this number. */
const STEPS = 200;

export class Overtime {
  readonly #outcome: RunOutcome;
  readonly #missed: Verdict;
  readonly #stage: Stage;
  #firstReason: string | null = null;
  /** The longest overdue wait that ended in recovery, or null if none has. */
  #longest: { readonly tookUs: number; readonly wait: Wait } | null = null;
  #unmet: { readonly tookUs: number; readonly reason: string; readonly kinds: Evidence["kinds"] } | null = null;

  /**
   * `outcome` is the run's outcome at the deadline, and `missed` is the verdict in it that reports the missed deadline.
   */
  constructor(outcome: RunOutcome, missed: Verdict, stage: Stage) {
    const { result, history, prints, trace } = outcome;
    const copies = { result: structuredClone(result), history: [...history], prints: [...prints], trace: [...trace] };
    this.#outcome = { ...outcome, ...copies };
    this.#missed = missed;
    this.#stage = stage;
    const { world } = stage;
    const eventsMax = Math.min(stage.eventsMax, world.eventCount + Math.max(2 * world.eventCount, EVENTS_MIN));
    world.reconfigure({ eventsMax });
  }

  /**
   * Continues an overdue wait, and resolves to true if the system recovers. The run's later phases may then miss their
   * deadlines too.
   */
  async extend(wait: Wait): Promise<boolean> {
    const { world, overtimeUs, runUntil } = this.#stage;
    const endUs = world.nowUs + overtimeUs;
    const tookUs = (): number => world.nowUs - wait.startUs;
    let last = wait.reason;
    this.#firstReason ??= last;
    this.#unmet = { tookUs: tookUs(), reason: last, kinds: undefined };
    for (let shouldContinue = true; shouldContinue && world.nowUs < endUs; ) {
      // Report progress, so that a run that has already failed does not become unknown by exceeding its real-time
      // limit.
      noteProgress();
      shouldContinue = await runUntil(
        Math.min(endUs, world.nowUs + Math.max(STEP_US_MIN, Math.ceil(tookUs() / STEPS))),
      );
      const pending = wait.pending();
      if (pending === null) {
        if (tookUs() > (this.#longest?.tookUs ?? 0)) this.#longest = { tookUs: tookUs(), wait };
        this.#unmet = null;
        return true;
      }
      last = pending;
    }
    this.#unmet = { tookUs: tookUs(), reason: last, kinds: wait.kinds?.() };
    return false;
  }

  /**
   * Returns the outcome at the deadline, amended with whether the system recovered later. `cause` names what cut
   * overtime short, or is null.
   */
  outcome(cause: string | null): RunOutcome {
    const { result, verdicts } = this.#outcome;
    // Find the verdict by the identity of its `lines`, because the outcome holds a copy of it, with defaults added.
    const linesOf = (verdict: Verdict): unknown => verdict.kind === "invalid" && verdict.evidence.lines;
    const at = verdicts.findIndex(({ verdict }) => linesOf(verdict) === linesOf(this.#missed));
    const missed = verdicts[at]?.verdict;
    if (missed?.kind !== "invalid") return this.#outcome;
    const evidence = this.#amended(missed.evidence, cause);
    const property = result.properties[at]!; // `properties` and `verdicts` have the same order
    // Replace only the evidence within the reason, because notes may precede and follow it.
    const reason = property.reason.replace(missed.evidence.lines.join("\n"), () => evidence.lines.join("\n"));
    const properties = result.properties.with(at, { ...property, reason });
    const amended = verdicts.with(at, { name: property.name, verdict: { ...missed, evidence } });
    return { ...this.#outcome, result: { ...result, properties }, verdicts: amended };
  }

  #amended(evidence: Evidence, cause: string | null): Evidence {
    const isCut = cause !== null;
    const cut = `${cause} ended the run`;
    if (this.#unmet !== null) {
      const { tookUs, reason, kinds } = this.#unmet;
      const end = isCut ? `, when ${cut}` : "";
      const isSaid = evidence.lines.some((line) => line.endsWith(reason));
      const line = `It had not recovered after ${seconds(tookUs)}${end}`;
      // Put the reason on its own line if overtime was cut short: reports truncate long lines, and a reason ends with
      // its error.
      const added = isSaid ? [`${line}.`] : isCut ? [`${line}:`, reason] : [`${line}: ${reason}`];
      // Insert after the differences, which reports expect right after the first line.
      const lines = evidence.lines.toSpliced(1 + (evidence.differences?.length ?? 0), 0, ...added);
      return { ...evidence, lines, ...(kinds?.length && { kinds: [...new Set(kinds)] }) };
    }
    const { tookUs, wait } = this.#longest!; // every overdue wait has ended in recovery, and there was at least one
    const limit = wait.limit === undefined ? "" : ` (limits.${wait.limit} outside a ready workload)`;
    const effect = isCut ? `be enough for that${limit}, but then ${cut}` : `pass${limit}`;
    const line = `It recovered after ${seconds(tookUs)}, which is too late. withinUs: ${enough(tookUs)} would ${effect}.`;
    const [first = "", ...rest] = evidence.lines;
    const details = rest.filter((each) => each !== this.#firstReason);
    const lines = [line, `At the deadline: ${this.#firstReason}`, ...details];
    // Clear `differences`: they describe the state at the deadline, which is no longer the first line.
    return { ...evidence, lines, differences: [], signatureLine: first, kinds: [LATE_KIND] };
  }
}

function seconds(us: number): string {
  return `${us < 10_000_000 ? Math.round(us / 100_000) / 10 : Math.round(us / 1_000_000)} s`;
}

/**
 * Formats a deadline that would have sufficed, as a numeric literal. It adds 10%, since the deadline shifts the polls,
 * and rounds up to two significant digits.
 */
function enough(tookUs: number): string {
  const us = Math.ceil(tookUs * 1.1);
  const unit = Number("1".padEnd(String(us).length - 1, "0"));
  return String(Math.ceil(us / unit) * unit).replace(/\B(?=(\d{3})+$)/g, "_");
}
