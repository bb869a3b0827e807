/** The ranges as their logs define them: each is in the state after the latest step that any replica has applied. */
import type { DescriptorRecord, LeaseRecord, RangeReplicaRecord, RangeStepRecord } from "./record.ts";

export type RangeFacts = {
  readonly descriptor: DescriptorRecord;
  readonly lease: LeaseRecord;
  readonly floor: number;
  /** Of the latest step. */
  readonly index: number;
  /** While it is frozen: the only range that may take its keys. */
  readonly frozenFor: { readonly left: number; readonly leftGeneration: number } | null;
};

const UNHELD: LeaseRecord = { sequence: 0, member: 0, start: 0, expiration: 0 };

export class RangeLayout {
  /** The ranges that own keys, by id. */
  readonly ranges: Map<number, RangeFacts> = new Map();
  /** The ranges whose keys a neighbour has taken. */
  readonly merged: Map<number, RangeFacts> = new Map();

  get(id: number): RangeFacts | undefined {
    return this.ranges.get(id) ?? this.merged.get(id);
  }

  /** The range before a step, if no replica has reported that step yet. */
  before({ descriptor, index }: RangeStepRecord): RangeFacts | undefined {
    const range = this.get(descriptor.id);
    return range !== undefined && index > range.index ? range : undefined;
  }

  /** Only the cluster's first ranges are unknown when a replica of them is founded. */
  found({ kind, descriptor }: RangeReplicaRecord): void {
    if (kind === "founded" && this.get(descriptor.id) === undefined) this.#add(descriptor, 0);
  }

  /** Returns whether the step is new. */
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
