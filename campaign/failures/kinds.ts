/** Groups a campaign's failures by kind (docs/guide/read-a-failure.md). A run with two kinds counts under both. */
import { compareText } from "../../checkers/values.ts";
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import type { Origin } from "../runs/run-name.ts";

/** The failures of one kind in one scenario. */
export type FailureKind = {
  readonly kind: string;
  readonly formerKinds?: readonly string[];
  /**
   * The example run of this kind. Preferred are, in order, a run with a repro, with few other kinds, and with few
   * events.
   */
  readonly first: RunLine;
  readonly runs: number;
  /** The number of runs with this kind of failure that are corpus entries. */
  readonly corpusRuns: number;
  /** The reason given to `keep --known`; absent if these failures are not known. */
  readonly known?: string;
};

/** One row of a campaign report's table of kinds of failure. */
export type FailureKindReport = {
  readonly scenario: string;
  /** The violated property, followed by the anomaly if the property has several. */
  readonly kind: string;
  /** The other names that earlier releases gave these failures. */
  readonly formerKinds?: readonly string[];
  readonly property: string;
  /** The number of runs with this kind of failure. `corpusCount` is how many of them are corpus entries. */
  readonly count: number;
  readonly corpusCount: number;
  /** The fraction of the scenario's runs that had this kind of failure, from 0 to 1. */
  readonly share: number;
  /**
   * The seed of the example run of this kind. `reason` describes its violation, and `repro` is the path of its repro.
   */
  readonly seed: string;
  readonly reason: string;
  readonly repro: string | null;
  /**
   * A second example of this kind of failure, in which no fault was injected. Its cause may differ from the first's.
   */
  readonly withoutFaults?: {
    readonly seed: string;
    readonly origin?: Origin;
    readonly reason: string;
    readonly repro: string;
  };
  /** Set if the example run is a corpus entry. */
  readonly isCorpus?: true;
  /** Why the example run was part of the campaign. Absent for an ordinary seed and for a corpus entry. */
  readonly origin?: Origin;
  /** The command that replays the repro. Only the command line adds it. */
  readonly replay?: string;
  /** The reason given to `keep --known`; absent if these failures are not known. */
  readonly known?: string;
  /**
   * Set if this kind is a known failure, but is not tolerated here, because these runs are regression entries of the
   * corpus that were kept for this kind.
   */
  readonly isRegression?: true;
  /**
   * If the example run had no fault, the reason of a known failure of the same kind that is tolerated only with faults.
   */
  readonly knownWithFaults?: string;
  /**
   * For a known failure, the signature of the example run. `shareAtKeep` and `shareInBaseline` are earlier failure
   * rates, present only if `share` is clearly above them.
   */
  readonly signature?: string;
  readonly shareAtKeep?: number;
  readonly shareInBaseline?: number;
  /**
   * Whether the baseline campaign also had this kind of failure ("persisting") or not ("new"). Absent without a
   * baseline.
   */
  readonly status?: "new" | "persisting";
};

type Failed = Pick<RunLine, "verdict" | "kinds" | "known" | "signature" | "properties">;

/**
 * Returns a run's kinds of failure. For results of earlier releases, it falls back to the signature or the property.
 */
export function kindsOfLine({ verdict, kinds, signature, properties }: Failed): readonly string[] {
  if (verdict !== "failed") return [];
  return kinds ?? [signature ?? properties.find((each) => each.verdict === "invalid")?.name ?? "unknown"];
}

/** Returns true if the run failed, and each of its kinds of failure is a known failure. */
export function isKnown(line: Failed): boolean {
  return line.known !== undefined && kindsOfLine(line).every((kind) => knownReason(line, kind) !== undefined);
}

export function knownReason({ known }: Pick<RunLine, "known">, kind: string): string | undefined {
  return known !== undefined && Object.hasOwn(known, kind) ? known[kind] : undefined;
}

export type Kinds = Pick<RunLine, "kinds" | "formerKinds">;

/**
 * Returns the names under which a corpus or a baseline may store a run's kind of failure: current first, then former.
 */
export function namesOf({ formerKinds = {} }: Kinds, kind: string): string[] {
  return Object.hasOwn(formerKinds, kind) ? [kind, formerKinds[kind]!] : [kind];
}

export function isKindOf(kind: string, property: string): boolean {
  return kind === property || kind.startsWith(`${property}: `);
}

/**
 * Maximum number of former names kept for one kind of failure. A former name may contain an id that differs in every
 * run.
 */
const FORMER_KINDS_MAX = 100;

/** Groups failed runs by kind of failure, and keeps one example of each kind. The order of the runs does not matter. */
export class FailureKinds {
  readonly #kinds: Map<string, FailureKind> = new Map();

  add(line: RunLine): void {
    for (const kind of kindsOfLine(line)) {
      const before = this.#kinds.get(keyOf(line, kind));
      const known = knownReason(line, kind);
      const former = new Set([...(before?.formerKinds ?? []), ...namesOf(line, kind).slice(1)]);
      this.#kinds.set(keyOf(line, kind), {
        kind,
        ...(former.size > 0 && { formerKinds: [...former].sort().slice(0, FORMER_KINDS_MAX) }),
        first: before === undefined || isBetter(line, before.first) ? line : before.first,
        runs: (before?.runs ?? 0) + 1,
        corpusRuns: (before?.corpusRuns ?? 0) + Number(line.isCorpus),
        ...(known === undefined ? {} : { known }),
      });
    }
  }

  /** Whether this run would become the example of one of its kinds if it had a repro. */
  wants(line: RunLine): boolean {
    return kindsOfLine(line).some((kind) => {
      const before = this.#kinds.get(keyOf(line, kind));
      return before === undefined || isBetter({ ...line, repro: "" }, before.first);
    });
  }

  /**
   * Returns the kinds of failure, sorted by scenario. Within a scenario, known failures come last, and the most
   * frequent kinds first.
   */
  list(): readonly FailureKind[] {
    return [...this.#kinds.values()].sort(
      (x, y) =>
        compareText(x.first.scenario, y.first.scenario) ||
        Number(x.known !== undefined) - Number(y.known !== undefined) ||
        y.runs - x.runs ||
        compareText(x.kind, y.kind),
    );
  }

  /**
   * Returns the kinds of failure that are not known and have a repro. If one run is the example of several kinds, only
   * the first of them is returned.
   */
  open(): readonly FailureKind[] {
    const open = this.list().filter(({ first, known }) => known === undefined && first.repro !== null);
    return open.filter(
      ({ kind, first }) =>
        kind === kindsOfLine(first).find((own) => open.some((each) => each.first === first && each.kind === own)),
    );
  }
}

function keyOf(line: RunLine, kind: string): string {
  return JSON.stringify([line.scenario, kind, knownReason(line, kind) !== undefined]);
}

/** Runs with fewer events than this all shrink quickly, and so are equally good examples. */
const CHEAP_EVENTS = 4096;

/**
 * Returns a run's size on a log2 scale. The coarse scale means that a kind's example is rarely replaced, so few repros
 * are written.
 */
const costOf = ({ events }: RunLine): number => 32 - Math.clz32(events / CHEAP_EVENTS);

function isBetter(line: RunLine, than: RunLine): boolean {
  const order =
    Number(line.repro === null) - Number(than.repro === null) ||
    kindsOfLine(line).length - kindsOfLine(than).length ||
    Number(line.knownWithFaults === undefined) - Number(than.knownWithFaults === undefined) ||
    costOf(line) - costOf(than) ||
    compareSeeds(line.seed, than.seed) ||
    compareText(line.corpusId ?? "", than.corpusId ?? "") ||
    compareText(line.origin ?? "", than.origin ?? "");
  return order < 0;
}
