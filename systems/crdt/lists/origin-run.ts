/**
 * The runs and operations of Fugue and RGA lists, whose elements record their origins: the neighbours next to which
 * they were inserted.
 */
import type { Actor, Dot } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { TreeNode } from "./run-tree.ts";

/**
 * The algorithm that orders concurrent inserts. Fugue records both neighbours of an insert, and RGA records the left
 * neighbour and a Lamport timestamp.
 */
export type OriginRule = "fugue" | "rga";

/**
 * A run: the adjacent list elements (actor, counter) to (actor, counter + length - 1). Each element after the first has
 * the previous one as its left origin. All share the right origin, and their timestamps increase by one. Actors are
 * indexes into the list's actor table, and an origin's actor of -1 means the start (left) or the end (right) of the
 * list.
 */
export type OriginRun<C> = {
  readonly actor: number;
  readonly counter: number;
  length: number;
  readonly leftActor: number;
  readonly leftCounter: number;
  readonly rightActor: number;
  readonly rightCounter: number;
  /** The RGA Lamport timestamp of the run's first element. Always 0 in Fugue lists. */
  readonly stamp: number;
  /** The run's elements, or null if they were deleted. */
  content: C | null;
  isLive: boolean;
  leaf: TreeNode<OriginRun<C>> | null;
};

export type DotRange = { readonly actor: Actor; readonly counter: number; readonly length: number };

/** Returns the intervals of a context as ranges of list elements. */
export function rangesOf(dots: DotContext): DotRange[] {
  const ranges: DotRange[] = [];
  dots.forEachRange((actor, low, high) => ranges.push({ actor, counter: low, length: high - low + 1 }));
  return ranges;
}

export type ListInsert<C> = {
  readonly kind: "insert";
  /** The dot of the first element. Later elements have consecutive dots. */
  readonly dot: Dot;
  /** The element left of the insertion; null at the start of the document. */
  readonly left: Dot | null;
  /** The element to the right of the insert, even if deleted. Null at the end of the document, and in RGA lists. */
  readonly right: Dot | null;
  readonly stamp: number;
  readonly content: C;
  /**
   * True if this insert comes from an undo that restores deleted elements. Its content is a copy of the elements with
   * consecutive dots that end at `left`.
   */
  readonly isCopy?: true;
};
export type ListDelete = { readonly kind: "delete"; readonly ranges: readonly DotRange[] };
export type OriginOp<C> = ListInsert<C> | ListDelete;

/** The fields of a run that determine whether it continues another run, so that the two can be joined. */
export type RunPlace = Pick<
  OriginRun<unknown>,
  "actor" | "counter" | "length" | "leftActor" | "leftCounter" | "rightActor" | "rightCounter" | "stamp"
>;

/** True if `b` directly continues `a`, so that they can form one run. It ignores whether either was deleted. */
export function continues(a: RunPlace, b: RunPlace, rule: OriginRule): boolean {
  return (
    a.actor === b.actor &&
    a.counter + a.length === b.counter &&
    b.leftActor === a.actor &&
    b.leftCounter === b.counter - 1 &&
    a.rightActor === b.rightActor &&
    a.rightCounter === b.rightCounter &&
    (rule === "fugue" || b.stamp === a.stamp + a.length)
  );
}
