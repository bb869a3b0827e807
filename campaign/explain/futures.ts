/**
 * Futures of a failing run: from an event on, all random outcomes are drawn from another seed (`reseeds`). The share of
 * them that breaks the same property says how likely the failure was when that event came.
 */
import type { RunInput } from "../../run/result.ts";
import type { Failing } from "../shrink/failing.ts";
import type { Laboratory, RunsAs } from "../shrink/laboratory.ts";
import type { PoolResult } from "../pool.ts";

/** How many schedules failed, out of how many. */
export type Share = { readonly failed: number; readonly of: number };

/** Each question is asked of this many. */
export const FUTURES = 20;

/** The laboratory was stopped. */
export class Interrupted extends Error {}

/**
 * How many futures fail with these changes of the input. `begin`: from which event on the outcomes of each are its own; `round`: each
 * asks other futures. Throws Interrupted.
 */
export type Futures = (
  changes: Pick<RunInput, "plan" | "choices">,
  begin: (future: number) => number,
  round?: number,
) => Promise<Share>;

export function futuresOf(laboratory: Laboratory, as: RunsAs, { input, details }: Failing): Futures {
  const broken = details.result.properties.find(({ verdict }) => verdict === "invalid")?.name;
  return async (changes, begin, round = 0) => {
    const inputs = Array.from({ length: FUTURES }, (_, i): RunInput => {
      const own = { atEvent: begin(i), seed: `future/${round * FUTURES + i}` };
      return { ...input, ...changes, reseeds: [...input.reseeds.filter(({ atEvent }) => atEvent < own.atEvent), own] };
    });
    const results = await laboratory.run(as, inputs);
    if (results.some((result) => result === undefined)) throw new Interrupted();
    return { failed: results.filter((result) => breaks(result!, broken)).length, of: FUTURES };
  };
}

/**
 * The property alone counts, not how a checker words it: one stale read is told in another way when a later read sees
 * the new value.
 */
function breaks(result: PoolResult, property: string | undefined): boolean {
  if (result.type !== "done") return false;
  return result.summary.properties.some(({ name, verdict }) => name === property && verdict === "invalid");
}
