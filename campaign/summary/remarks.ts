/** Adds up the remarks of a scenario's runs. The sum does not depend on their order. */
import { compareText } from "../../checkers/values.ts";
import type { Remark } from "../../run/result.ts";
import { sentenceKind } from "../../run/verdict/text-kinds.ts";
import { type Origin, referenceTo } from "../runs/run-name.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import type { RunLine } from "../store/run-line.ts";

/** A remark as worded by the lowest seed that had it, with the number of runs that had it and their total events. */
export type RemarkReport = Remark & {
  readonly seed: string;
  readonly origin?: Origin;
  readonly runs: number;
  readonly events: number;
};

const REMARKS_MAX = 50;

export class RemarkSum {
  /** The remarks by kind and subject. Subjects that differ only in numbers, hosts or quoted values share a key. */
  readonly #byKey: Map<string, RemarkReport> = new Map();

  add(line: RunLine): void {
    const keyed = (line.remarks ?? []).map((it) => [`${it.kind} ${sentenceKind(it.subject, new Set())}`, it] as const);
    for (const [key, remark] of new Map(keyed.toReversed())) {
      const before = this.#byKey.get(key);
      const first = before && compareSeeds(before.seed, line.seed) <= 0 ? before : { ...remark, ...referenceTo(line) };
      const { count = 0, of = 0 } = before?.share ?? {};
      const share = remark.share && { share: { count: count + remark.share.count, of: of + remark.share.of } };
      const sums = { runs: (before?.runs ?? 0) + 1, events: (before?.events ?? 0) + line.events, ...share };
      this.#byKey.set(key, { ...first, ...sums });
    }
  }

  /** Returns the remarks, the most frequent first. */
  report(): { readonly remarks?: readonly RemarkReport[] } {
    const sorted = [...this.#byKey].sort(([a, x], [b, y]) => y.runs - x.runs || compareText(a, b));
    return sorted.length === 0 ? {} : { remarks: sorted.slice(0, REMARKS_MAX).map(([, remark]) => remark) };
  }
}

/** Returns the name of the engine that simulated Postgres by default, if one of the runs' remarks reports it. */
export function postgresEngineIn(remarks: readonly Remark[] = []): string | undefined {
  return remarks.find(({ kind }) => kind === "postgres-engine")?.subject;
}
