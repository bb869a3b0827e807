/** How little a run may do and still pass, and how much it may take. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { isNamedRead } from "../../checkers/writes.ts";
import type { Scenario } from "../scenario.ts";
import { readyOperations } from "./optional-parts.ts";

/** What `acceptedGaps` can name. Some may have a subject, as in "crashes: db". */
export type GapKind = "workload" | "writes" | "reads" | "overlap" | "clients" | GapWithSubject;
type GapWithSubject = "operations" | "errors" | "crashes" | "faults" | "monitors";

/** Three older fields stand for entries of `acceptedGaps`. */
export function acceptsGap(scenario: Scenario, kind: GapKind, subject?: string): boolean {
  const { acceptedGaps = [], optionalMonitors = [], floors, faults } = scenario;
  return [
    ...acceptedGaps,
    ...(optionalMonitors === true ? ["monitors"] : optionalMonitors.map((name) => `monitors: ${name}`)),
    floors?.writes?.length === 0 && "writes",
    faults.clientKinds?.length === 0 && "clients",
  ].some((each) => each === kind || each === `${kind}: ${subject}`);
}

/** In a ready workload, each operation that does not write is a read. Elsewhere its name decides. */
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
  /** Further floors, each for the operations whose `f` begins with its key. */
  readonly byPrefix?: { readonly [prefix: string]: number };
  /**
   * A run that would end below the floor continues its workload after healing until it reaches the floor, for at most
   * this many microseconds of true time. It needs enough remaining operations. Absent: the workload ends with the
   * chaos phase.
   */
  readonly catchUpUsMax?: number;
  /**
   * Makes a campaign unknown if in most of its runs a host crashed in a loop, no fault had an effect, or a check saw no
   * data. By default, its summary only reports such runs. Some seeds draw no fault on purpose, or damage a disk so that
   * its node cannot start. Without `--verbose`, the summary mentions those only if most runs had them.
   */
  readonly mustTest?: boolean;
  /**
   * One in ten of a campaign's runs may stay undecided, if it has decided 20 smaller runs near each, and one with all
   * answered calls. The summary names them. Default: false, so each makes the campaign unknown.
   */
  readonly allowsUndecided?: boolean;
  /**
   * The functions (`f`) that write. A campaign or a live run is unknown if writes were invoked and none succeeded. By
   * default they are recognized by their names. An empty list is for a workload whose writes are meant to fail.
   */
  readonly writes?: readonly string[];
  /** Returns what a passing run has left untested, or null. Such a run counts as one that tested little. */
  readonly gap?: (history: readonly HistoryEvent[], counts?: { readonly [name: string]: number }) => string | null;
};

/** The deadlines of a run, and the limits on its work. A scenario may give any of them. */
export type Limits = {
  /** A run with more events fails the property `bounded`. Default: 4 million. */
  readonly eventsMax: number;
  /** If true, a run that reaches `eventsMax` is unknown. By default it fails. */
  readonly isEventsMaxUnknown?: boolean;
  /** The deadline for the liveness operations, in microseconds of true time after healing. Default: 15 s. */
  readonly livenessUsMax: number;
  /** The time that the final operations may take, in microseconds, besides their `afterUs` pauses. Default: 10 s. */
  readonly finalUsMax?: number;
  /**
   * How long a run goes on after a deadline has passed, to see whether it recovers late. It fails in both cases, and
   * what monitors receive in that time changes no verdict. Default: 0, except in ready workloads.
   */
  readonly overtimeUs?: number;
  /** The real time after which a campaign kills a run, in milliseconds. `--run-timeout` overrides it. Default: 30 s. */
  readonly runMsMax?: number;
  /** The marks that are not costs, such as "cache hit". `--cost-limit` does not fail when they rise. Default: none. */
  readonly exemptMarks?: readonly string[];
  /**
   * A campaign spends less on its failures. It stores the trace of only one of each kind, and its default shrinking ends
   * when it is stuck, or soon after a run has ten operations and three faults left. `report` and `shrink` do the rest.
   * Default: false.
   */
  readonly hasBriefFollowUp?: boolean;
  /**
   * The steps that a guest may make without waiting. More are an endless loop. Default: 5 million.
   * - No steps are counted in a loop that only computes, in one that only calls `time.Since` in Go 1.19, or in a plain
   *   Go build for `GOOS=js`. Processor time decides there.
   * - A loop of requests waits for each reply, so only `eventsMax` and `runMsMax` bound it.
   * - In Node, a promise reaction, microtask or tick counts 1, a clock reading 5, a print or file call 40, and the
   *   error of a file call 200 more. After 50,000 steps, a rejection counts about 40, and each promise that adds to the
   *   pending ones 8.
   * - In Go, a channel operation or lock counts 1, a system call or clock reading 10, and a print 20 more.
   */
  readonly loopStepsMax?: number;
  /** The total number of steps that the checks may take, apart from a second try at likely orders. Default: 5 million. */
  readonly checkerStepsMax: number;
};
