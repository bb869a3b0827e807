/**
 * Decides which entries of a key a flush or compaction keeps.
 *
 * The snapshots divide the sequence numbers into stripes. Every reader sees all entries of a stripe or none, so only
 * the newest value in each stripe is needed.
 */
import { countLeading, GrowableBuffer, NO_BYTES } from "../bytes.ts";
import { DELETE, MERGE, PUT } from "../entry.ts";
import type { Families } from "../families.ts";
import type { RangeDeletes } from "../range-deletes.ts";
import type { Run } from "../read/run.ts";
import type { Output } from "./output.ts";

export type Rules = {
  readonly families: Families;
  /** The sequence numbers of the live snapshots, ascending. */
  readonly snapshots: readonly number[];
  /** The range deletes to apply. It may contain only range deletes that are durable once the output is installed. */
  readonly rangeDeletes: RangeDeletes;
  readonly appliesFilters: boolean;
  /** Whether a table outside the input may have older entries of this key. */
  hasOlder(key: GrowableBuffer): boolean;
};

type Operand = { readonly sequence: number; readonly value: Uint8Array };

export class Reducer {
  /** The key whose entries are being added. */
  readonly key: GrowableBuffer = new GrowableBuffer();
  /** Counts of rare cases in this flush or compaction, which are reported as `host.sometimes` conditions. */
  readonly counts: Record<"keptForSnapshot" | "droppedDeletes" | "hidden" | "merged" | "filtered", number> = {
    keptForSnapshot: 0,
    droppedDeletes: 0,
    hidden: 0,
    merged: 0,
    filtered: 0,
  };
  readonly #rules: Rules;
  readonly #output: Output;
  /** The previous entry's stripe: the number of snapshots too old to see it. -1 before the first entry of a key. */
  #stripe = -1;
  /** True if the remaining, older entries in the current snapshot stripe are shadowed and can be dropped. */
  #isStripeDone = false;
  /** The merge operands collected in the current snapshot stripe, newest first. */
  #operands: Operand[] = [];

  constructor(rules: Rules, output: Output) {
    this.#rules = rules;
    this.#output = output;
  }

  /** Processes the run's current entry, which must belong to `key`. Entries must be added newest first. */
  add(run: Run): void {
    const { snapshots, rangeDeletes } = this.#rules;
    const { sequence, kind } = run;
    const stripe = snapshots.length === 0 ? 0 : stripeOf(snapshots, sequence);
    if (stripe !== this.#stripe) {
      if (this.#stripe >= 0) this.counts.keptForSnapshot += 1;
      this.#keepOperands();
      this.#stripe = stripe;
      this.#isStripeDone = false;
    }
    if (this.#isStripeDone) return;
    const stripeEnd = stripe < snapshots.length ? snapshots[stripe]! : Number.MAX_SAFE_INTEGER;
    const isHidden = sequence < rangeDeletes.covering(run.keys, run.keyStart, run.keyEnd, stripeEnd);
    if (!isHidden && kind === MERGE) {
      this.#operands.push({ sequence, value: run.values.slice(run.valueStart, run.valueEnd) });
      return;
    }
    this.#isStripeDone = true;
    if (this.#operands.length > 0) {
      const base = !isHidden && kind === PUT ? run.values.slice(run.valueStart, run.valueEnd) : undefined;
      if (this.#merge(base)) return;
    }
    if (isHidden) this.counts.hidden += 1;
    else if (kind === DELETE) this.#delete(sequence);
    else this.#put(sequence, run.values, run.valueStart, run.valueEnd);
  }

  /** Writes out any pending merge operands. Must be called after the last entry of each key. */
  endKey(): void {
    if (this.#operands.length > 0 && !this.#rules.hasOlder(this.key)) this.#merge(undefined);
    this.#keepOperands();
    this.#stripe = -1;
  }

  /**
   * Folds the pending operands into `base`, and writes the result. If the merge operator is missing or throws, it
   * writes the operands unmerged and returns false; reads of the key will report the error.
   */
  #merge(base: Uint8Array | undefined): boolean {
    const operands = this.#operands;
    let value: Uint8Array;
    try {
      const copies = operands.map((operand) => operand.value.slice());
      value = this.#rules.families.merge(this.key.view(), base, copies);
    } catch {
      this.#keepOperands();
      return false;
    }
    this.#operands = [];
    this.counts.merged += 1;
    this.#put(operands[0]!.sequence, value, 0, value.length);
    return true;
  }

  #keepOperands(): void {
    if (this.#operands.length === 0) return;
    for (const { sequence, value } of this.#operands)
      this.#output.builder.add(this.key, sequence, MERGE, value, 0, value.length);
    this.#operands = [];
  }

  #put(sequence: number, bytes: Uint8Array, start: number, end: number): void {
    const { families, snapshots, appliesFilters } = this.#rules;
    const hasFilter = appliesFilters && families.options[this.key.bytes[0]!]!.filter !== undefined;
    if (!hasFilter || this.#stripe < snapshots.length) {
      this.#output.builder.add(this.key, sequence, PUT, bytes, start, end);
      return;
    }
    const value = families.filter(this.key.view(), bytes.subarray(start, end));
    if (value !== null) this.#output.builder.add(this.key, sequence, PUT, value, 0, value.length);
    else {
      this.counts.filtered += 1;
      this.#delete(sequence);
    }
  }

  /** Writes a tombstone, unless no older entry of the key can exist, either for a snapshot or in another table. */
  #delete(sequence: number): void {
    if (this.#stripe === 0 && !this.#rules.hasOlder(this.key)) this.counts.droppedDeletes += 1;
    else this.#output.builder.add(this.key, sequence, DELETE, NO_BYTES, 0, 0);
  }
}

function stripeOf(snapshots: readonly number[], sequence: number): number {
  return countLeading(snapshots, (snapshot) => snapshot < sequence);
}
