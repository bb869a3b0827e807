/** Values of different lengths. If all had the same, a write over part of another would leave a valid value. */
import type { PlainJson } from "../checkers/history.ts";
import type { PlannedOperation } from "../run/scenario.ts";
import type { Random } from "../sim/random.ts";

const PADDED_PER_MILLION = 500_000;
const ZEROS_MAX = 20;

/** Turns some values such as "v17" into "v00017". They keep their number, which workloads read, and stay unique. */
export function withVariedLengths(random: Random, operations: readonly PlannedOperation[]): PlannedOperation[] {
  // A compare-and-set names the value of an earlier operation.
  const padded = new Map<string, string>();
  const vary = (value: PlainJson): PlainJson => {
    if (typeof value !== "string" || !/^[a-z]\d+$/.test(value)) return value;
    const zeros = random.chance(PADDED_PER_MILLION) ? random.logarithmic(1, ZEROS_MAX) : 0;
    if (!padded.has(value)) padded.set(value, value[0] + "0".repeat(zeros) + value.slice(1));
    return padded.get(value)!;
  };
  // The lists inside a transaction name keys, which must stay those of the final reads.
  return operations.map((it) => ({ ...it, value: Array.isArray(it.value) ? it.value.map(vary) : vary(it.value) }));
}
