/**
 * Checks that the final contents of a store have lost no acknowledged write.
 *
 * The inputs are a history and the final contents, which a client reads after healing or which are taken from the
 * durable data on disk. A write can be the last one of its key only if no acknowledged write was invoked after it
 * returned. A write without a response may take effect at any later time, or never. The final value must come from one
 * of these candidates, or be the initial value if no write of the key was acknowledged.
 *
 * This condition is necessary for linearizability, but not sufficient, because it ignores reads. A store that fails it
 * has lost an acknowledged write or invented a value. Keys are independent. The writes are put, write, delete and cas;
 * a cas whose comparison failed writes nothing.
 */
import { type Operation, type PlainJson, show } from "./history.ts";
import { casArgument, isRead, isWrite, writtenBy } from "./linearizability/models/register.ts";
import { compareText, isSameValue } from "./values.ts";
import { type Evidence, namedLoss, type Verdict } from "./verdict.ts";

export type FinalContents = {
  /** The final value of each key. A missing key is null. */
  readonly values: ReadonlyMap<string, PlainJson>;
  /** The initial value of every key. Default: null. */
  readonly init?: PlainJson;
};

type Write = { readonly operation: Operation; readonly value: PlainJson };

const LOST_SHOWN_MAX = 8;

/**
 * Checks that the final contents lose no acknowledged write. The verdict is unknown if the history has no write, or an
 * operation that is neither a read nor a write.
 */
export function checkDurability(operations: readonly Operation[], contents: FinalContents): Verdict {
  const byKey = new Map<string, Write[]>();
  let writes = 0;
  for (const operation of operations) {
    if (isRead(operation)) continue;
    if (!isWrite(operation) && operation.f !== "cas") {
      return unknown(operations.length, `${show(operation.f)} is neither a read nor a write of one key`);
    }
    const value = valueLeft(operation);
    if (value === undefined) continue;
    writes += 1;
    const key = operation.key ?? "";
    const others = byKey.get(key);
    if (others === undefined) byKey.set(key, [{ operation, value }]);
    else others.push({ operation, value });
  }
  if (writes === 0) return unknown(operations.length, "no operation wrote anything");
  const keys = new Set([...byKey.keys(), ...contents.values.keys()]);
  for (const key of [...keys].sort(compareText)) {
    const final = contents.values.get(key) ?? null;
    const evidence = checkKey(key, byKey.get(key) ?? [], final, contents.init ?? null);
    if (evidence !== undefined) {
      return { kind: "invalid", checker: "durability", operations: operations.length, evidence };
    }
  }
  return { kind: "valid", checker: "durability", operations: operations.length };
}

/** Returns the value of the key after the operation takes effect, or undefined if the operation writes nothing. */
function valueLeft(operation: Operation): PlainJson | undefined {
  if (isWrite(operation)) return writtenBy(operation);
  if (!operation.isPending && operation.output === false) return undefined;
  return casArgument(operation)[1];
}

function checkKey(key: string, writes: readonly Write[], final: PlainJson, init: PlainJson): Evidence | undefined {
  // The latest invocation of an acknowledged write. Any write that returned before it has been overwritten.
  let latestAckedCall = Number.NEGATIVE_INFINITY;
  for (const { operation } of writes) {
    if (!operation.isPending && operation.call > latestAckedCall) latestAckedCall = operation.call;
  }
  const possible = writes.filter(({ operation }) => operation.return >= latestAckedCall);
  const isUnwritten = latestAckedCall === Number.NEGATIVE_INFINITY;
  if (isUnwritten && isSameValue(final, init)) return undefined;
  if (possible.some(({ value }) => isSameValue(value, final))) return undefined;
  return explainLoss(key, writes, possible, final);
}

function explainLoss(key: string, writes: readonly Write[], possible: readonly Write[], final: PlainJson): Evidence {
  const acked = possible.filter(({ operation }) => !operation.isPending);
  const source = writes.filter(({ value }) => isSameValue(value, final));
  const lines = [
    `key ${show(key)} holds ${show(final)} at the end, so ${acked.length === 1 ? "an acknowledged write was" : "acknowledged writes were"} lost`,
    ...acked
      .slice(0, LOST_SHOWN_MAX)
      .map((write) => `${describeWrite(write)} was acknowledged at entry ${write.operation.return}`),
    source.length === 0
      ? `no operation ever wrote ${show(final)}`
      : `${show(final)} was written only by earlier operations: ${source.slice(-3).map(describeWrite).join(", ")}`,
  ];
  const proof = [...acked, ...source].map(({ operation }) => operation);
  proof.sort((left, right) => left.call - right.call);
  const lost = acked.at(-1);
  const named = lost && { named: namedLoss(lost.value, key, [lost.operation.call]) };
  return { property: "durability", lines, proof, ...named, details: { key, final } };
}

function describeWrite(write: Write): string {
  const { operation, value } = write;
  return `${operation.f} of ${show(value)} (operation ${operation.id}, process ${operation.process})`;
}

function unknown(operations: number, reason: string): Verdict {
  const progress = { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 };
  return { kind: "unknown", checker: "durability", operations, reason, progress };
}
