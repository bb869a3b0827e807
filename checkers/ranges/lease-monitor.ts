/**
 * Checks range leases. Only the range that owns a key may serve it, under a lease that overlaps no other lease, either
 * in timestamps or in real time. The timestamp floor of each lease period must be at least every timestamp that earlier
 * periods served for the same keys.
 */
import type { Monitor } from "../monitor.ts";
import { AppliedCommands } from "./applied-commands.ts";
import type { RangeLayout } from "./layout.ts";
import type {
  RangeReadRecord,
  RangeStepRecord,
  RangeLeasePeriodRecord,
  RangeWriteRecord,
  SpanRecord,
} from "./record.ts";
import { Findings, isOverlapping, isWithin, type RangeRecords, showSpan } from "./records.ts";

type Served = RangeReadRecord | RangeWriteRecord;

/**
 * A period in which one node serves a range under one lease and generation. `latest` is the highest timestamp served in
 * the period, or -1 if there is none.
 */
type LeasePeriod = RangeLeasePeriodRecord & {
  readonly boot: number;
  latest: number;
  readonly successors: LeasePeriod[];
};

const nameOf = ({ range, generation, lease }: Served | LeasePeriod): string => `${range}/${generation}/${lease}`;
const show = ({ host, range, lease }: Served | LeasePeriod): string => `${host} (range ${range}, lease ${lease})`;

/**
 * True if lease period `a` precedes `b`. For a given key, the generation orders the ranges that own it, and the lease
 * sequence number orders the leases of one range.
 */
const isEarlier = (a: RangeLeasePeriodRecord, b: RangeLeasePeriodRecord): boolean =>
  a.generation < b.generation || (a.generation === b.generation && a.lease < b.lease);

export class LeaseMonitor extends Findings implements Monitor<RangeRecords> {
  readonly name = "ranges-leases";
  readonly listens: Monitor<RangeRecords>["listens"] = {
    "ranges.step": (step) => this.#step(step),
    "ranges.tenure": (period, { incarnation }) => void (period.isOpen && this.#open(period, incarnation)),
    "ranges.read": (read, { timeUs }) => this.#read(read, timeUs),
    "ranges.write": (write) => this.#write(write),
  };
  readonly #layout: RangeLayout;
  readonly #fastestClock: (timeUs: number) => number;
  readonly #periods: Map<string, LeasePeriod> = new Map();
  /** The holder and the latest expiration of each lease, keyed by "range/sequence". */
  readonly #leases: Map<string, { readonly node: string | undefined; readonly end: number }> = new Map();
  readonly #writes: AppliedCommands = new AppliedCommands();

  /** `fastestClock` returns the highest wall-clock time that any host may read at the given simulation time. */
  constructor(layout: RangeLayout, fastestClock: (timeUs: number) => number) {
    super();
    this.#fastestClock = fastestClock;
    this.#layout = layout;
  }

  #step(step: RangeStepRecord): void {
    const before = this.#layout.before(step);
    if (before === undefined) return;
    const { kind, lease, descriptor, floor } = step;
    const { id, members } = descriptor;
    const old = before.lease;
    this.require(floor >= before.floor, () => `the floor of range ${id} went back in the step ${kind}.`);
    if (kind === "acquire") {
      this.require(
        lease.sequence > old.sequence && lease.start >= (old.member === 0 ? old.start : old.expiration),
        () => `a lease of range ${id} starts ${old.expiration - lease.start} µs before the previous one ends.`,
      );
    } else if (kind === "extend") {
      this.require(
        lease.sequence === old.sequence && lease.member === old.member && lease.expiration >= old.expiration,
        () => `an extension shortened or replaced the lease of range ${id}.`,
      );
    }
    if (kind !== "acquire" && kind !== "extend") return;
    const name = `${id}/${lease.sequence}`;
    const node = this.#leases.get(name)?.node ?? members.find((member) => member.id === lease.member)?.node;
    this.#leases.set(name, { node, end: lease.expiration });
  }

  #open(record: RangeLeasePeriodRecord, boot: number): void {
    const period: LeasePeriod = { ...record, boot, latest: -1, successors: [] };
    // A node may start serving again with the same lease and generation after a refused split or merge, but only within
    // the same boot.
    const isResumed = (this.#periods.get(nameOf(period))?.boot ?? boot) !== boot;
    this.require(
      !isResumed && this.#leases.get(`${record.range}/${record.lease}`)?.node === record.host,
      () => `${show(period)} began to serve under a lease that is not its own, or is from an earlier boot.`,
    );
    for (const other of this.#periods.values()) {
      if (!isOverlapping(other, period)) continue;
      const [earlier, later] = isEarlier(period, other) ? [period, other] : [other, period];
      earlier.successors.push(later);
      this.#requireBelow(earlier, later);
    }
    this.#periods.set(nameOf(period), period);
  }

  #read(read: RangeReadRecord, timeUs: number): void {
    const end = this.#leases.get(`${read.range}/${read.lease}`)?.end ?? 0;
    this.require(read.timestamp <= end, () => `${show(read)} served a read beyond the end of its lease.`);
    this.require(
      this.#fastestClock(timeUs) <= end,
      () => `${show(read)} served a read when its lease had ended on the fastest clock within the bound.`,
    );
    this.#serve(read, read.spans, "read");
  }

  #write(write: RangeWriteRecord): void {
    const { range, index, keys } = write;
    if (!this.#writes.isNew(range, index)) return;
    const now = this.#layout.get(range);
    this.require(
      now?.lease.sequence === write.lease && now.descriptor.generation === write.generation,
      () => `range ${range} applied a write that was proposed under an earlier lease or generation.`,
    );
    const spans = keys.map((key) => ({ start: key, end: `${key}\0` }));
    this.#serve(write, spans, "write");
  }

  #serve(served: Served, spans: readonly SpanRecord[], what: string): void {
    const owner = this.#layout.ranges.get(served.range);
    for (const span of spans)
      this.require(
        owner?.frozenFor === null && isWithin(span, owner.descriptor),
        () => `range ${served.range} served a ${what} of ${showSpan(span)}, but it is frozen or does not own the keys.`,
      );
    const period = this.#periods.get(nameOf(served));
    this.require(period !== undefined, () => `range ${served.range} served a ${what} outside any tenure.`);
    if (period === undefined) return;
    period.latest = Math.max(period.latest, served.timestamp);
    for (const later of period.successors) {
      if (!spans.some((span) => isOverlapping(span, later))) continue;
      this.require(later.latest < 0, () => `${show(period)} served a ${what} after its successor ${show(later)} had.`);
      this.#requireBelow(period, later);
    }
  }

  #requireBelow(earlier: LeasePeriod, later: LeasePeriod): void {
    this.require(
      earlier.latest <= later.floor,
      () => `${show(earlier)} served a timestamp above the floor of its successor ${show(later)}.`,
    );
  }
}
