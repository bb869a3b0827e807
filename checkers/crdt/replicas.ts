/**
 * Checks the values that replicas of one CRDT returned against the specification of its type.
 *
 * - Strong eventual consistency: replicas that hold the same updates return the same value, at any time and for any
 *   order of arrival (Shapiro et al. 2011, "Conflict-free replicated data types").
 * - The specification: the value follows from the updates held and from what each update had seen, so nothing is lost,
 *   resurrected or invented (Burckhardt et al. 2014, "Replicated data types: specification, verification, optimality").
 *   A read is skipped if its updates are not causally closed, because a type may apply a remove before the update that
 *   it removes. The updates of converged replicas are causally closed unless an update was lost.
 *
 * The time is proportional to reads times updates. durability.ts checks which updates a replica must hold.
 */
import type { PlainJson } from "../history.ts";
import { type Evidence, type Verdict, withMismatch } from "../verdict.ts";
import { describeContents, keyOfContents, sizeOfContents } from "./contents.ts";
import { type CrdtSpec, type ReadRecord, type ReplicaHistory, UpdateIndex } from "./record.ts";

/**
 * Checks strong eventual consistency and the type's specification. The verdict is unknown if no read can be checked.
 */
export function checkReplicas(history: ReplicaHistory, spec: CrdtSpec): Verdict {
  const operations = history.updates.length + history.reads.length;
  const invalid = (evidence: Evidence): Verdict => ({ kind: "invalid", checker: spec.name, operations, evidence });
  const ofSpec = { property: `specification of ${spec.name}`, proof: [] };
  const differing = findDifference(history.reads);
  if (differing !== null) return invalid(differ(...differing));
  const index = new UpdateIndex(history.updates);
  const contradiction = spec.judgeUpdates?.(index) ?? spec.judgeReads?.(history, index) ?? null;
  if (contradiction !== null) return invalid({ ...ofSpec, lines: [contradiction] });
  let judged = 0;
  for (const read of history.reads) {
    const { known, unknown } = index.within(read.holds);
    if (!index.isClosed(read.holds)) continue;
    judged += 1;
    const view = { updates: known, unanswered: unknown > 0 ? history.unanswered : [] };
    const wrong = spec.judge(view, read.value);
    if (wrong === null) continue;
    const evidence = { ...ofSpec, lines: describeRead(read, wrong), timeUs: read.timeUs };
    const expected = view.unanswered.length === 0 ? spec.expected?.(view) : undefined;
    if (expected === undefined) return invalid(evidence);
    const differences = [{ about: "value", actual: byKey(read.value), expected: byKey(expected) }];
    return invalid(withMismatch(evidence, { differences }));
  }
  if (judged === 0) return nothingJudged(spec, operations);
  return { kind: "valid", checker: spec.name, operations, details: { judged, reads: history.reads.length } };
}

function nothingJudged(spec: CrdtSpec, operations: number): Verdict {
  const reason = "no read could be checked: in each, the replica lacked a causal dependency of its updates";
  const progress = { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 };
  return { kind: "unknown", checker: spec.name, operations, reason, progress };
}

function describeRead(read: ReadRecord, wrong: string): string[] {
  return [`${at(read)} ${wrong}.`, `It held ${sizeOfContents(read.holds)} updates: ${describeContents(read.holds)}`];
}

/**
 * Returns two reads that held the same updates but differ in their values or state digests, or null if there are none.
 */
function findDifference(reads: readonly ReadRecord[]): readonly [ReadRecord, ReadRecord] | null {
  const values = new Map<string, ReadRecord>();
  const states = new Map<string, ReadRecord>();
  for (const read of reads) {
    const key = keyOfContents(read.holds);
    const other = values.get(key) ?? read;
    values.set(key, other);
    if (other !== read && !showsSame(other, read)) return [other, read];
    if (read.state === null) continue;
    const stateKey = `${key} | ${read.trimmed}`;
    const twin = states.get(stateKey) ?? read;
    states.set(stateKey, twin);
    if (twin.state !== read.state) return [twin, read];
  }
  return null;
}

function showsSame(a: ReadRecord, b: ReadRecord): boolean {
  return JSON.stringify(a.value) === JSON.stringify(b.value);
}

function differ(first: ReadRecord, second: ReadRecord): Evidence {
  const what = showsSame(first, second) ? "had different states" : "showed different values";
  const lines = [
    `${at(first)} and ${at(second)} held the same updates but ${what}.`,
    `They held ${describeContents(first.holds)}`,
  ];
  const sides = [`at ${second.replica}`, `at ${first.replica}`] as const;
  return withMismatch(
    { property: "strong eventual consistency", lines, proof: [], timeUs: second.timeUs },
    {
      differences: [{ about: "value", actual: byKey(second.value), expected: byKey(first.value), sides }],
      about: ["state"],
    },
  );
}

/**
 * Converts a list of [key, ...] entries, as maps and trees return it, into a Map, so that differences are reported by
 * key. Returns other values unchanged.
 */
function byKey(value: PlainJson): unknown {
  const isEntry = (item: PlainJson): boolean => Array.isArray(item) && item.length > 1 && typeof item[0] === "string";
  if (!Array.isArray(value) || !value.every(isEntry) || value.length === 0) return value;
  const entries = value as readonly PlainJson[][];
  return new Map(entries.map(([key, ...rest]) => [key, rest.length === 1 ? byKey(rest[0]!) : rest]));
}

function at({ replica, timeUs }: ReadRecord): string {
  return `${replica} at ${(timeUs / 1000).toFixed(3)} ms`;
}
