/**
 * Gives generated values different lengths. If all had the same length, partly overwriting one value with another would
 * leave a valid value.
 */
import type { PlainJson } from "../checkers/history.ts";
import type { PlannedOperation } from "../run/scenario.ts";
import type { Random } from "../sim/random.ts";

const PADDED_PER_MILLION = 500_000;
const ZEROS_MAX = 20;

/**
 * Pads some values with zeros, turning "v17" into "v00017". They stay unique, and keep their number, which workloads
 * parse.
 */
export function withVariedLengths(random: Random, operations: readonly PlannedOperation[]): PlannedOperation[] {
  // Pad each value the same way every time, because a compare-and-set names the value of an earlier operation.
  const padded = new Map<string, string>();
  const vary = (value: PlainJson): PlainJson => {
    if (typeof value !== "string" || !/^[a-z]\d+$/.test(value)) return value;
    const zeros = random.chance(PADDED_PER_MILLION) ? random.logarithmic(1, ZEROS_MAX) : 0;
    if (!padded.has(value)) padded.set(value, value[0] + "0".repeat(zeros) + value.slice(1));
    return padded.get(value)!;
  };
  // Leave nested lists unchanged: in a transaction they name keys, which must match the keys of the final reads.
  return operations.map((it) => ({ ...it, value: Array.isArray(it.value) ? it.value.map(vary) : vary(it.value) }));
}
