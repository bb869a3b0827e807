/**
 * Detects whether an anomaly in a list-append history comes from an acknowledged append that the final read lacks,
 * which is a simpler explanation. The append may be lost or only late. The checker's verdict does not change, because
 * many consistency models allow a stale final read.
 */
import { show } from "../history.ts";
import { type Named, namedLoss } from "../verdict.ts";
import {
  APPEND,
  describeKey,
  keyName,
  listOf,
  operationOf,
  READ,
  scalarOf,
  type TransactionRecords,
  title,
} from "./records.ts";
import { OK } from "./types.ts";

/**
 * Looks for an acknowledged append that is missing from the final read of its key, and from all reads concurrent with
 * that read. Only elements that a transaction in `proof` appended or read are considered. Returns a description of the
 * loss, or null.
 */
export function lostAppendIn(
  records: TransactionRecords,
  proof: readonly number[],
): { readonly sentence: string; readonly named: Named; readonly rows: readonly number[] } | null {
  const { opKind, opKey, opRow, status, invokedAt, completedAt } = records;
  const keys = new Set(proof.flatMap((row) => [...opKey.subarray(records.opsStart[row], records.opsEnd[row])]));
  const byKey = new Map([...keys].map((key): [number, number[]] => [key, []]));
  for (let op = 0; op < records.opCount; op++) if (status[opRow[op]!] === OK) byKey.get(opKey[op]!)?.push(op);
  const elementsOf = (reads: readonly number[]): Set<unknown> => new Set(reads.flatMap((op) => listOf(records, op)));
  const isInProof = (op: number): boolean => proof.includes(opRow[op]!);
  for (const ops of byKey.values()) {
    const reads = ops.filter((op) => opKind[op] === READ);
    const appends = ops.filter((op) => opKind[op] === APPEND);
    if (reads.length === 0 || appends.length === 0) continue;
    const final = opRow[reads.reduce((x, y) => (invokedAt[opRow[y]!]! > invokedAt[opRow[x]!]! ? y : x))]!;
    // A transaction that also appends is not a final read: the history ended while clients were still writing.
    if (opKind.subarray(records.opsStart[final], records.opsEnd[final]).includes(APPEND)) continue;
    const isEarlier = (op: number): boolean => completedAt[opRow[op]!]! < invokedAt[final]!;
    const kept = elementsOf(reads.filter((op) => !isEarlier(op)));
    const seen = elementsOf(reads.filter(isInProof));
    for (const op of appends.filter(isEarlier)) {
      const element = scalarOf(records, op);
      if (kept.has(element) || !(isInProof(op) || seen.has(element))) continue;
      const append = `${title(records, opRow[op]!)} appended ${show(element)} to ${describeKey(records, op)}`;
      const rows = [opRow[op]!, final];
      const calls = rows.map((row) => operationOf(records, row).call);
      return {
        sentence: `missing append: ${append} and was acknowledged, but the final read (${title(records, final)}) lacks it.`,
        named: namedLoss(element, keyName(records, op), calls),
        rows,
      };
    }
  }
  return null;
}
