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
  const provenAt = Math.max(...proof.map((row) => completedAt[row]!));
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
      // Name the first read from which on the element is missing, so that an explanation can end there. That read must
      // belong to the proof or follow it, because an earlier one may only have been stale.
      const presentUntil = reads
        .filter((read) => elementsOf([read]).has(element))
        .reduce((latest, read) => Math.max(latest, completedAt[opRow[read]!]!), completedAt[opRow[op]!]!);
      const first = reads
        .map((read) => opRow[read]!)
        .filter((row) => invokedAt[row]! > presentUntil && (proof.includes(row) || invokedAt[row]! > provenAt))
        .reduce((x, y) => (completedAt[y]! < completedAt[x]! ? y : x), final);
      const miss =
        first === final
          ? `the final read (${title(records, final)}) lacks it`
          : `${title(records, first)} and all later reads lack it`;
      const rows = [opRow[op]!, first];
      const calls = rows.map((row) => operationOf(records, row).call);
      return {
        sentence: `missing append: ${append} and was acknowledged, but ${miss}.`,
        named: namedLoss(element, keyName(records, op), calls),
        rows,
      };
    }
  }
  return null;
}
