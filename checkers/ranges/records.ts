/** Observation types and helpers shared by the monitors of the range store. */
import type { Violation } from "../monitor.ts";
import type {
  RangeNodeRecord,
  RangeReadRecord,
  RangeReplicaRecord,
  RangeStateRecord,
  RangeStepRecord,
  RangeLeasePeriodRecord,
  RangeWriteRecord,
  SpanRecord,
} from "./record.ts";

/**
 * An operator's administrative request. `key` includes the service's prefix byte. `node` is the node that is to receive
 * a replica or the lease, or to leave the cluster.
 */
export type RequestRecord = {
  readonly kind: "split" | "merge" | "move" | "lease" | "leave";
  readonly key: string;
  readonly node?: string;
};

/**
 * The range store's observations, by name. The operator publishes "ranges.request" and "ranges.answer", and the nodes
 * publish the rest.
 */
export type RangeRecords = {
  readonly "ranges.request": RequestRecord;
  readonly "ranges.answer": { readonly request: RequestRecord; readonly isGranted: boolean };
  readonly "ranges.node": RangeNodeRecord;
  readonly "ranges.replica": RangeReplicaRecord;
  readonly "ranges.step": RangeStepRecord;
  readonly "ranges.state": RangeStateRecord;
  /**
   * A replica starts to write a received snapshot to the storage engine. `side` is the one of the range's two storage
   * areas that it writes to.
   */
  readonly "ranges.receiving": { readonly range: number; readonly side: number };
  readonly "ranges.tenure": RangeLeasePeriodRecord;
  readonly "ranges.read": RangeReadRecord;
  readonly "ranges.write": RangeWriteRecord;
};

/** Base class of the range monitors. It counts the conditions checked and collects the violations. */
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
