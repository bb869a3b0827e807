/**
 * Defines a scenario's floors, which are the minimum work that a run must do to pass, and its limits on time and
 * events.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { isNamedRead } from "../../checkers/writes.ts";
import type { Scenario } from "../scenario.ts";
import { readyOperations } from "./optional-parts.ts";

/** The kinds of untested area that a scenario may list in `acceptedGaps`. Some take a subject, as in "crashes: db". */
export type GapKind = "workload" | "writes" | "reads" | "overlap" | "clients" | GapWithSubject;
type GapWithSubject = "operations" | "errors" | "crashes" | "faults" | "monitors";

/**
 * True if the scenario accepts leaving this area untested. Besides `acceptedGaps`, three older fields can say so:
 * `optionalMonitors`, an empty `floors.writes`, and an empty `faults.clientKinds`.
 */
export function acceptsGap(scenario: Scenario, kind: GapKind, subject?: string): boolean {
  const { acceptedGaps = [], optionalMonitors = [], floors, faults } = scenario;
  return [
    ...acceptedGaps,
    ...(optionalMonitors === true ? ["monitors"] : optionalMonitors.map((name) => `monitors: ${name}`)),
    floors?.writes?.length === 0 && "writes",
    faults.clientKinds?.length === 0 && "clients",
  ].some((each) => each === kind || each === `${kind}: ${subject}`);
}

/**
 * Returns a predicate for whether an operation is a read. In a ready workload, every operation that is not a write is a
 * read. In other scenarios, the operation's name decides.
 */
export function readTest(scenario: Scenario): (f: string) => boolean {
  const names = readyOperations(scenario);
  const writes = scenario.floors?.writes;
  return names && writes ? (f) => names.includes(f) && !writes.includes(f) : isNamedRead;
}

/** The minimum amount of work that a run must do to pass. */
export type Floors = {
  /**
   * The number of `ok` operations required. Below it, an otherwise valid run is unknown. In a scenario without
   * `operations` it also counts what the monitors checked, and the conditions that came true.
   */
  readonly operationsMin: number;
  /**
   * Further minimum numbers of `ok` operations. Each key is a prefix, and counts the operations whose `f` begins with
   * it.
   */
  readonly byPrefix?: { readonly [prefix: string]: number };
  /**
   * Maximum time, in simulated microseconds, for which a run continues its workload after healing in order to reach
   * `operationsMin`. The workload needs enough remaining operations. If absent, the workload ends with the chaos phase.
   */
  readonly catchUpUsMax?: number;
  /**
   * If true, a campaign is unknown if in most of its runs a host crashed in a loop, no fault had an effect, or a check
   * saw no data. By default, the summary only reports such runs. Some seeds draw no fault on purpose, or damage a disk
   * so that its node cannot start. Without `--verbose`, the summary mentions such seeds only if they are the majority.
   */
  readonly mustTest?: boolean;
  /**
   * If true, the checker may leave one in ten of a campaign's runs undecided. For each such run, 20 variants with fewer
   * calls must hold, and so must one with all calls that got a reply. The summary names those runs. Default: false, so
   * any undecided run makes the campaign unknown.
   */
  readonly allowsUndecided?: boolean;
  /**
   * The functions (`f`) that write. A campaign or a live run is unknown if writes were invoked and none succeeded. By
   * default they are recognized by their names. An empty list is for a workload whose writes are meant to fail.
   */
  readonly writes?: readonly string[];
  /**
   * Returns a description of what a passing run has left untested, or null. A run with such a gap is reported as having
   * tested little.
   */
  readonly gap?: (history: readonly HistoryEvent[], counts?: { readonly [name: string]: number }) => string | null;
};

/** The deadlines of a run, and the limits on its work. A scenario may give any of them. */
export type Limits = {
  /** Maximum number of events in a run. A run with more fails the property `bounded`. Default: 4 million. */
  readonly eventsMax: number;
  /** If true, a run that reaches `eventsMax` is unknown. By default it fails. */
  readonly isEventsMaxUnknown?: boolean;
  /**
   * The time after healing within which the liveness operations must complete, in simulated microseconds. Default: 15
   * s.
   */
  readonly livenessUsMax: number;
  /** The time that the final operations may take, in microseconds, besides their `afterUs` pauses. Default: 10 s. */
  readonly finalUsMax?: number;
  /**
   * How long a run continues after a missed deadline, in microseconds, to see whether it recovers late. It fails in
   * both cases, and what monitors observe in that time changes no verdict. Default: 0, except in ready workloads.
   */
  readonly overtimeUs?: number;
  /** The real time after which a campaign kills a run, in milliseconds. `--run-timeout` overrides it. Default: 30 s. */
  readonly runMsMax?: number;
  /**
   * The names of marks (`host.mark`) that do not count as costs, such as "cache hit". `--cost-limit` does not fail when
   * their counts rise. Default: none.
   */
  readonly exemptMarks?: readonly string[];
  /**
   * If true, a campaign spends less time on its failures. It stores only one trace per kind of failure. Its default
   * shrinking ends when it makes no progress, or soon after a run is down to ten operations and three faults. The
   * commands `report` and `shrink` can do the rest. Default: false.
   */
  readonly hasBriefFollowUp?: boolean;
  /**
   * Maximum number of steps that a guest program may take without waiting. More count as an endless loop. Default: 5
   * million.
   * - No steps are counted in a loop that only computes, in one that only calls `time.Since` in Go 1.19, or in a plain
   *   Go build for `GOOS=js`. Processor time decides there.
   * - A loop of requests waits for each reply, so only `eventsMax` and `runMsMax` bound it.
   * - In Node, a promise reaction, microtask or tick counts 1, a clock reading 5, a print or file call 40, and the
   *   error of a file call 200 more. After 50,000 steps, a rejection counts about 40, and each promise that adds to the
   *   pending ones 8.
   * - In Go, a channel operation or lock counts 1, a system call or clock reading 10, and a print 20 more.
   */
  readonly loopStepsMax?: number;
  /**
   * Maximum total number of search steps for the history checks, not counting a second attempt at likely orders of
   * operations. Default: 5 million.
   */
  readonly checkerStepsMax: number;
};
