/**
 * Tracks the current state of all ranges for the monitors. A range's state is that after the latest step (split, merge,
 * lease or membership change) that any of its replicas has applied.
 */
import type { DescriptorRecord, LeaseRecord, RangeReplicaRecord, RangeStepRecord } from "./record.ts";

export type RangeFacts = {
  readonly descriptor: DescriptorRecord;
  readonly lease: LeaseRecord;
  readonly floor: number;
  /** Raft log index of the latest step applied to the range, or 0 if there was none. */
  readonly index: number;
  /**
   * The left neighbour that may merge this frozen range, and the generation at which it may do so. Null if the range is
   * not frozen.
   */
  readonly frozenFor: { readonly left: number; readonly leftGeneration: number } | null;
};

const UNHELD: LeaseRecord = { sequence: 0, member: 0, start: 0, expiration: 0 };

export class RangeLayout {
  /** The ranges that own keys, by id. */
  readonly ranges: Map<number, RangeFacts> = new Map();
  /** The ranges that were merged into their left neighbour, by id. */
  readonly merged: Map<number, RangeFacts> = new Map();

  get(id: number): RangeFacts | undefined {
    return this.ranges.get(id) ?? this.merged.get(id);
  }

  /**
   * Returns the state of the range before the given step. Returns undefined if the step was already reported, or the
   * range is unknown.
   */
  before({ descriptor, index }: RangeStepRecord): RangeFacts | undefined {
    const range = this.get(descriptor.id);
    return range !== undefined && index > range.index ? range : undefined;
  }

  /**
   * Registers one of the cluster's initial ranges when its first replica is created. All other ranges are already known
   * from the split that created them.
   */
  found({ kind, descriptor }: RangeReplicaRecord): void {
    if (kind === "founded" && this.get(descriptor.id) === undefined) this.#add(descriptor, 0);
  }

  /** Updates the layout with a step. Returns false if the step was already applied, or its range is unknown. */
  apply(step: RangeStepRecord): boolean {
    const before = this.before(step);
    if (before === undefined) return false;
    const { descriptor, lease, floor, index } = step;
    let { frozenFor } = before;
    if (step.kind === "freeze") frozenFor = { left: step.left, leftGeneration: step.leftGeneration };
    if (step.kind === "thaw") frozenFor = null;
    const home = this.ranges.has(descriptor.id) ? this.ranges : this.merged;
    home.set(descriptor.id, { descriptor, lease, floor, index, frozenFor });
    if (step.kind === "split") this.#add(step.right, floor);
    const right = step.kind === "merge" ? this.ranges.get(step.right.id) : undefined;
    if (right !== undefined) {
      this.ranges.delete(right.descriptor.id);
      this.merged.set(right.descriptor.id, right);
    }
    return true;
  }

  #add(descriptor: DescriptorRecord, floor: number): void {
    this.ranges.set(descriptor.id, { descriptor, lease: UNHELD, floor, index: 0, frozenFor: null });
  }
}
