/** Finds the faults of a hand-written plan that no run injected. Such a plan no longer tests what it was written for. */
import { compareText } from "../../checkers/values.ts";
import type { Unstruck } from "../../nemesis/index.ts";
import type { RunLine } from "../store/run-line.ts";

export class MissedFaults {
  /** The planned faults that none of the runs so far has injected. Null until a run with planned faults is added. */
  #missed: readonly Unstruck[] | null = null;

  add({ isCorpus, planned = 0, missed = [] }: RunLine): void {
    if (isCorpus || planned === 0) return;
    this.#missed = (this.#missed ?? missed).flatMap((before) => {
      const again = missed.find(({ index, kind }) => index === before.index && kind === before.kind);
      return again === undefined ? [] : [before, again].sort(compareReasons)[0]!;
    });
  }

  report(): { readonly missed?: readonly Unstruck[] } {
    return this.#missed?.length ? { missed: this.#missed } : {};
  }
}

/**
 * Orders the reasons why a fault was not injected, the most informative first. Reasons from runs that reached the
 * trigger's point come first. Then a longer text wins, because it lists more of the points that did occur.
 */
function compareReasons(x: Unstruck, y: Unstruck): number {
  const isFar = ({ code }: Unstruck): number => Number(code === "point-never-reached");
  return isFar(x) - isFar(y) || y.reason.length - x.reason.length || compareText(x.reason, y.reason);
}
