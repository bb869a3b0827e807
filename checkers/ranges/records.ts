/** What the monitors of the range store share. */
import type { Violation } from "../monitor.ts";
import type {
  RangeNodeRecord,
  RangeReadRecord,
  RangeReplicaRecord,
  RangeStateRecord,
  RangeStepRecord,
  RangeTenureRecord,
  RangeWriteRecord,
  SpanRecord,
} from "./record.ts";

/** An operator's request about a whole key. `node` is the one that shall get a replica or the lease, or that leaves. */
export type RequestRecord = {
  readonly kind: "split" | "merge" | "move" | "lease" | "leave";
  readonly key: string;
  readonly node?: string;
};

/** The first two come from the operator, and the others from the nodes. */
export type RangeRecords = {
  readonly "ranges.request": RequestRecord;
  readonly "ranges.answer": { readonly request: RequestRecord; readonly isGranted: boolean };
  readonly "ranges.node": RangeNodeRecord;
  readonly "ranges.replica": RangeReplicaRecord;
  readonly "ranges.step": RangeStepRecord;
  readonly "ranges.state": RangeStateRecord;
  /** A replica begins to write a snapshot to this side of the engine. */
  readonly "ranges.receiving": { readonly range: number; readonly side: number };
  readonly "ranges.tenure": RangeTenureRecord;
  readonly "ranges.read": RangeReadRecord;
  readonly "ranges.write": RangeWriteRecord;
};

/** Counts what a monitor has checked, and keeps what it has found. */
export class Findings {
  readonly violations: Violation[] = [];
  #count = 0;

  judged(): number {
    return this.#count;
  }

  protected require(isTrue: boolean, message: () => string): void {
    this.#count++;
    if (!isTrue) this.violations.push({ message: message() });
  }
}

export function isWithin(inner: SpanRecord, outer: SpanRecord): boolean {
  return outer.start <= inner.start && (outer.end === null || (inner.end !== null && inner.end <= outer.end));
}

export function isOverlapping(a: SpanRecord, b: SpanRecord): boolean {
  return (b.end === null || a.start < b.end) && (a.end === null || b.start < a.end);
}

export function showSpan({ start, end }: SpanRecord): string {
  return `[${JSON.stringify(start)}, ${end === null ? "∞" : JSON.stringify(end)})`;
}
