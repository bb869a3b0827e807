/**
 * Decides which entries of a key a flush or compaction keeps.
 *
 * The snapshots divide the sequence numbers into stripes. Every reader sees all entries of a stripe or none, so only
 * the newest value in each stripe is needed.
 */
import { countLeading, Growing, NO_BYTES } from "../bytes.ts";
import { DELETE, MERGE, PUT } from "../entry.ts";
import type { Families } from "../families.ts";
import type { RangeDeletes } from "../range-deletes.ts";
import type { Run } from "../read/run.ts";
import type { Output } from "./output.ts";

export type Rules = {
  readonly families: Families;
  /** Their sequence numbers, ascending. */
  readonly snapshots: readonly number[];
  /** Only those that are durable when the output is installed. */
  readonly rangeDeletes: RangeDeletes;
  readonly appliesFilters: boolean;
  /** Whether a table outside the input may have older entries of this key. */
  hasOlder(key: Growing): boolean;
};

type Operand = { readonly sequence: number; readonly value: Uint8Array };

export class Reducer {
  /** The key whose entries are being added. */
  readonly key: Growing = new Growing();
  /** How often each rare case occurred. */
  readonly counts: Record<"keptForSnapshot" | "droppedDeletes" | "hidden" | "merged" | "filtered", number> = {
    keptForSnapshot: 0,
    droppedDeletes: 0,
    hidden: 0,
    merged: 0,
    filtered: 0,
  };
  readonly #rules: Rules;
  readonly #output: Output;
  /** Of the previous entry: the number of snapshots that do not see it. -1 before the first entry of a key. */
  #stripe = -1;
  /** Whether the rest of that stripe is obsolete. */
  #isStripeDone = false;
  /** The merge operands of that stripe so far, newest first. */
  #operands: Operand[] = [];

  constructor(rules: Rules, output: Output) {
    this.#rules = rules;
    this.#output = output;
  }

  /** Takes the run's current entry, which must belong to `key`. */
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

  /** Call this after the last entry of `key`. */
  endKey(): void {
    if (this.#operands.length > 0 && !this.#rules.hasOlder(this.key)) this.#merge(undefined);
    this.#keepOperands();
    this.#stripe = -1;
  }

  /** Writes the merged value. If the operator is missing or fails, it keeps the operands, and reads report the error. */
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

  /** A delete is needed for as long as an older entry may exist: for a snapshot, or in another table. */
  #delete(sequence: number): void {
    if (this.#stripe === 0 && !this.#rules.hasOlder(this.key)) this.counts.droppedDeletes += 1;
    else this.#output.builder.add(this.key, sequence, DELETE, NO_BYTES, 0, 0);
  }
}

function stripeOf(snapshots: readonly number[], sequence: number): number {
  return countLeading(snapshots, (snapshot) => snapshot < sequence);
}
