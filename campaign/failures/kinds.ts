/** Groups a campaign's failures by kind (docs/guide/reading-the-output.md). A run with two kinds counts under both. */
import { compareText } from "../../checkers/values.ts";
import type { RunLine } from "../store/run-line.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import type { Origin } from "../runs/run-name.ts";

/** The failures of one kind in one scenario. */
export type FailureKind = {
  readonly kind: string;
  readonly formerKinds?: readonly string[];
  /** The example: a run with a repro and with as few other kinds as possible; of those, the cheapest. */
  readonly first: RunLine;
  readonly runs: number;
  /** How many of the runs are entries of the corpus. */
  readonly corpusRuns: number;
  /** The reason given to `keep --known`; absent if these failures are not known. */
  readonly known?: string;
};

/** A row of the table of kinds. */
export type FailureKindReport = {
  readonly scenario: string;
  /** The property, followed by the anomaly if the property has several. */
  readonly kind: string;
  /** The other names that earlier releases gave these failures. */
  readonly formerKinds?: readonly string[];
  readonly property: string;
  /** The number of runs with this kind, and how many of them are entries of the corpus. */
  readonly count: number;
  readonly corpusCount: number;
  /** `count` as a share of the scenario's runs, from 0 to 1. */
  readonly share: number;
  /** The seed, the description and the repro of one of these runs. */
  readonly seed: string;
  readonly reason: string;
  readonly repro: string | null;
  /** Another run of this kind, which had no fault. Its cause may be a different one. */
  readonly withoutFaults?: {
    readonly seed: string;
    readonly origin?: Origin;
    readonly reason: string;
    readonly repro: string;
  };
  /** That run came from the corpus. */
  readonly isCorpus?: true;
  /** Absent for a seed, and for an entry of the corpus. */
  readonly origin?: Origin;
  /** The command that replays the repro. Only the command line adds it. */
  readonly replay?: string;
  /** The reason given to `keep --known`; absent if these failures are not known. */
  readonly known?: string;
  /** The kind is also known, but these runs are ordinary entries of the corpus that were kept for it. */
  readonly isRegression?: true;
  /** The reason of a known failure of this kind that needs faults, if the example has none. */
  readonly knownWithFaults?: string;
  /** For a known kind: its example's signature, and the earlier shares that `share` is clearly above. */
  readonly signature?: string;
  readonly shareAtKeep?: number;
  readonly shareInBaseline?: number;
  /** Only with a baseline: whether that campaign had the kind too. */
  readonly status?: "new" | "persisting";
};

type Failed = Pick<RunLine, "verdict" | "kinds" | "known" | "signature" | "properties">;

/** Lines of earlier releases have only a signature, or not even that. */
export function kindsOfLine({ verdict, kinds, signature, properties }: Failed): readonly string[] {
  if (verdict !== "failed") return [];
  return kinds ?? [signature ?? properties.find((each) => each.verdict === "invalid")?.name ?? "unknown"];
}

/** Whether the run failed, and all its kinds are known. */
export function isKnown(line: Failed): boolean {
  return line.known !== undefined && kindsOfLine(line).every((kind) => knownReason(line, kind) !== undefined);
}

export function knownReason({ known }: Pick<RunLine, "known">, kind: string): string | undefined {
  return known !== undefined && Object.hasOwn(known, kind) ? known[kind] : undefined;
}

export type Kinds = Pick<RunLine, "kinds" | "formerKinds">;

/** Returns the names under which a corpus or a baseline may have one of a run's kinds, today's first. */
export function namesOf({ formerKinds = {} }: Kinds, kind: string): string[] {
  return Object.hasOwn(formerKinds, kind) ? [kind, formerKinds[kind]!] : [kind];
}

export function isKindOf(kind: string, property: string): boolean {
  return kind === property || kind.startsWith(`${property}: `);
}

/** A former name may contain an id, and so differ in every run. */
const FORMER_KINDS_MAX = 100;

/** Sorts failures by kind as they come, in any order. It keeps one line for each kind. */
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

  /** By scenario; known kinds last, and otherwise the most frequent first. */
  list(): readonly FailureKind[] {
    return [...this.#kinds.values()].sort(
      (x, y) =>
        compareText(x.first.scenario, y.first.scenario) ||
        Number(x.known !== undefined) - Number(y.known !== undefined) ||
        y.runs - x.runs ||
        compareText(x.kind, y.kind),
    );
  }

  /** The kinds that are not known and have a repro. A run that is the example of several stands for its first. */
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

/** Runs with fewer events all shrink quickly. */
const CHEAP_EVENTS = 4096;

/** In doublings, so that few repros are written for a kind. Among equals, the first seed is the example. */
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
