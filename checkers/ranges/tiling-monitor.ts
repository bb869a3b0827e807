/**
 * Checks that every key belongs to exactly one range at all times. Keys may pass to another range only in a split, or
 * in a merge for which the right range was frozen.
 */
import type { Monitor } from "../monitor.ts";
import type { RangeFacts, RangeLayout } from "./layout.ts";
import type { RangeReplicaRecord, RangeStepRecord } from "./record.ts";
import { Findings, isOverlapping, type RangeRecords, showSpan } from "./records.ts";

export class TilingMonitor extends Findings implements Monitor<RangeRecords> {
  readonly name = "ranges-tile";
  readonly listens: Monitor<RangeRecords>["listens"] = {
    "ranges.replica": (replica) => this.#found(replica),
    "ranges.step": (step) => this.#step(step),
  };
  readonly #layout: RangeLayout;

  /**
   * This monitor only reads `layout`. The caller must apply each observation to the layout after the monitor has seen
   * it.
   */
  constructor(layout: RangeLayout) {
    super();
    this.#layout = layout;
  }

  finish(): void {
    const spans = [...this.#layout.ranges.values()].map(({ descriptor }) => descriptor);
    for (const key of spans.length === 0 ? [] : ["", ...spans.map(({ end }) => end)])
      this.require(
        key === null || spans.some(({ start }) => start === key),
        () => `no range starts at the key ${JSON.stringify(key)}.`,
      );
  }

  #found({ kind, descriptor }: RangeReplicaRecord): void {
    if (kind !== "founded" || this.#layout.get(descriptor.id) !== undefined) return;
    const other = [...this.#layout.ranges.values()].find((range) => isOverlapping(range.descriptor, descriptor));
    this.require(
      other === undefined,
      () => `range ${descriptor.id} was founded on keys of range ${other?.descriptor.id}, without a split.`,
    );
  }

  #step(step: RangeStepRecord): void {
    const { id, start, generation } = step.descriptor;
    this.require(this.#layout.get(id) !== undefined, () => `range ${id} took a step, but was never founded.`);
    const before = this.#layout.before(step);
    if (before === undefined) return;
    const problem =
      start !== before.descriptor.start || generation < before.descriptor.generation
        ? "its start changed, or its generation went back"
        : this.#problemOf(step, before);
    this.require(
      problem === null,
      () =>
        `range ${id} went from ${showSpan(before.descriptor)} to ${showSpan(step.descriptor)} by the step ${step.kind}, but ${problem}.`,
    );
  }

  #problemOf(step: RangeStepRecord, { descriptor: old, frozenFor }: RangeFacts): string | null {
    const { end, generation } = step.descriptor;
    if (step.kind !== "split" && step.kind !== "merge") {
      if (end !== old.end) return "that step must keep its bounds";
      if (step.kind === "freeze" && frozenFor !== null) return "it was frozen already";
      if (step.kind !== "thaw") return null;
      if (this.#layout.merged.has(old.id)) return "its neighbour has taken its keys";
      if (frozenFor === null) return "it was not frozen";
      const left = this.#layout.ranges.get(frozenFor.left)?.descriptor;
      const canMerge = left?.generation === frozenFor.leftGeneration && left.end === old.start;
      return canMerge ? "its neighbour can still take its keys" : null;
    }
    const { right } = step;
    if (frozenFor !== null) return "it was frozen";
    if (Math.min(generation, step.kind === "split" ? right.generation : generation) <= old.generation)
      return "a generation did not grow";
    if (step.kind === "split") {
      if (this.#layout.get(right.id) !== undefined) return `the id ${right.id} has been used before`;
      const isInside = old.start < right.start && (old.end === null || right.start < old.end);
      return isInside && end === right.start && right.end === old.end ? null : `the new range has ${showSpan(right)}`;
    }
    const taken = this.#layout.ranges.get(right.id);
    if (taken?.frozenFor?.left !== old.id || taken.frozenFor.leftGeneration !== old.generation)
      return `range ${right.id} was not frozen for it`;
    if (generation <= taken.descriptor.generation) return "a generation did not grow";
    const isAdjacent = taken.descriptor.start === old.end && taken.descriptor.end === end;
    return isAdjacent ? null : `range ${right.id} had ${showSpan(taken.descriptor)}`;
  }
}
