/**
 * Keeps the runs of a list in document order, in a B+ tree whose nodes count the live (not deleted) elements below
 * them.
 *
 * A run is a sequence of elements that were inserted together and are still adjacent. Finding the run at a position,
 * finding the position of a run, and comparing two runs all take O(log n). Each run points to its leaf, and the leaves
 * form a linked list.
 */
import type { Knob } from "../../kit/knob.ts";

export type TreeNode<R> = {
  parent: TreeNode<R> | null;
  /** The number of live (not deleted) elements in this node's subtree. */
  live: number;
  /** The child nodes of an inner node. Null in a leaf. */
  readonly children: TreeNode<R>[] | null;
  /** The runs of a leaf, in document order. Empty in an inner node. */
  runs: R[];
  next: TreeNode<R> | null;
  previous: TreeNode<R> | null;
};

export type TreeRun<R> = {
  length: number;
  isLive: boolean;
  /** The leaf that holds this run, or null if the run is not in a tree. */
  leaf: TreeNode<R> | null;
};

export type RunPosition<R> = { readonly run: R; readonly offset: number };

export const FANOUT_MAX: Knob = { value: 32 };

export class RunTree<R extends TreeRun<R>> {
  // Invariants: all leaves have the same depth, a node's `live` is the total of its subtree, and a leaf may be empty
  // only if it is the root.
  #root: TreeNode<R> = makeNode<R>(null);
  #first: TreeNode<R> = this.#root;
  #last: TreeNode<R> = this.#root;

  /** The number of live (not deleted) elements in the tree. */
  get live(): number {
    return this.#root.live;
  }

  first(): R | null {
    return this.#first.runs[0] ?? null;
  }

  last(): R | null {
    return this.#last.runs.at(-1) ?? null;
  }

  next(run: R): R | null {
    const leaf = run.leaf!; // A run in the tree always has a leaf.
    return leaf.runs[leaf.runs.indexOf(run) + 1] ?? leaf.next?.runs[0] ?? null;
  }

  previous(run: R): R | null {
    const leaf = run.leaf!; // A run in the tree always has a leaf.
    const at = leaf.runs.indexOf(run);
    return at > 0 ? leaf.runs[at - 1]! : (leaf.previous?.runs.at(-1) ?? null);
  }

  /** Inserts `run` directly after the run `after`, or at the start if `after` is null. */
  insertAfter(after: R | null, run: R): void {
    const leaf = after === null ? this.#first : after.leaf!; // `after` is in the tree, so it has a leaf.
    const isLast = leaf.runs[leaf.runs.length - 1] === after; // Fast path: loading a list only appends.
    const at = after === null ? 0 : isLast ? leaf.runs.length : leaf.runs.indexOf(after) + 1;
    // Allocate exactly one entry, because a push would reserve room for 17 and many lists have only one run.
    if (leaf.runs.length === 0) leaf.runs = [run];
    else if (at === leaf.runs.length) leaf.runs.push(run);
    else leaf.runs.splice(at, 0, run);
    run.leaf = leaf;
    if (run.isLive) addLive(leaf, run.length);
    if (leaf.runs.length > FANOUT_MAX.value) this.#splitLeaf(leaf, at === leaf.runs.length - 1);
  }

  remove(run: R): void {
    const leaf = run.leaf!; // A run in the tree always has a leaf.
    leaf.runs.splice(leaf.runs.indexOf(run), 1);
    run.leaf = null;
    if (run.isLive) addLive(leaf, -run.length);
    if (leaf.runs.length > 0) return;
    if (leaf.next === null && leaf.previous === null) this.#makeRoot(leaf);
    else this.#unlink(leaf);
  }

  /** Adds `difference` to the live counts of all nodes above the run. The caller must update the run's own fields. */
  changeLive(run: R, difference: number): void {
    addLive(run.leaf!, difference);
  }

  /** Returns the run and offset of the live element at `position`, which must be less than `live`. */
  locate(position: number): RunPosition<R> {
    let node = this.#root;
    let rest = position;
    while (node.children !== null) {
      let i = 0;
      // The loop stops at an existing child, because `rest` is less than `node.live`.
      while (rest >= node.children[i]!.live) rest -= node.children[i++]!.live;
      node = node.children[i]!;
    }
    for (const run of node.runs) {
      if (!run.isLive) continue;
      if (rest < run.length) return { run, offset: rest };
      rest -= run.length;
    }
    throw new RangeError(`there is no live element at position ${position} of ${this.live}`);
  }

  /** Returns the number of live elements before the run. */
  positionOf(run: R): number {
    let node = run.leaf!; // A run in the tree always has a leaf.
    let position = 0;
    for (const other of node.runs) {
      if (other === run) break;
      if (other.isLive) position += other.length;
    }
    while (node.parent !== null) {
      for (const child of node.parent.children!) {
        if (child === node) break;
        position += child.live;
      }
      node = node.parent;
    }
    return position;
  }

  /**
   * Compares two runs by document order. Returns a negative number if `a` comes first, and 0 if they are the same run.
   */
  compare(a: R, b: R): number {
    let left = a.leaf!;
    let right = b.leaf!; // Both runs are in the tree, so they have leaves.
    if (left === right) return left.runs.indexOf(a) - left.runs.indexOf(b);
    while (left.parent !== right.parent) {
      left = left.parent!; // All leaves have equal depth, so the two paths meet at a parent.
      right = right.parent!;
    }
    const siblings = left.parent!.children!;
    return siblings.indexOf(left) - siblings.indexOf(right);
  }

  /**
   * Returns the last run for which `isBefore` is true, or null if there is none. `isBefore` must be true up to some run
   * and false from there on.
   */
  lastBefore(isBefore: (run: R) => boolean): R | null {
    let node = this.#root;
    while (node.children !== null) {
      const children = node.children;
      node =
        children[
          Math.max(
            0,
            lastIndex(children.length, (i) => isBefore(firstRun(children[i]!))),
          )
        ]!;
    }
    const { runs } = node;
    return runs[lastIndex(runs.length, (i) => isBefore(runs[i]!))] ?? null;
  }

  /** Returns the runs in document order. This is several times faster than the iterator. */
  toArray(): R[] {
    const all = this.#first.runs.slice();
    for (let leaf = this.#first.next; leaf !== null; leaf = leaf.next) all.push(...leaf.runs);
    return all;
  }

  *[Symbol.iterator](): Generator<R> {
    for (let leaf: TreeNode<R> | null = this.#first; leaf !== null; leaf = leaf.next) yield* leaf.runs;
  }

  /**
   * Splits an overfull leaf. After an append, the left leaf stays nearly full, so that a list loaded in order needs
   * half as many nodes.
   */
  #splitLeaf(leaf: TreeNode<R>, isAppend: boolean): void {
    const cut = isAppend ? FANOUT_MAX.value - 2 : leaf.runs.length >>> 1;
    const right = makeNode<R>(null);
    right.runs.push(...leaf.runs.splice(cut));
    for (const run of right.runs) {
      run.leaf = right;
      if (run.isLive) right.live += run.length;
    }
    right.next = leaf.next;
    right.previous = leaf;
    if (leaf.next !== null) leaf.next.previous = right;
    else this.#last = right;
    leaf.next = right;
    this.#attach(leaf, right);
  }

  /**
   * Inserts `right`, just split off from `left`, as its next sibling, and splits the parent if it overflows. On entry,
   * `left.live` still includes the elements of `right`.
   */
  #attach(left: TreeNode<R>, right: TreeNode<R>): void {
    left.live -= right.live;
    let parent = left.parent;
    if (parent === null) {
      parent = makeNode<R>([left]);
      parent.live = left.live + right.live;
      left.parent = parent;
      this.#root = parent;
    }
    const children = parent.children!; // A parent is always an inner node.
    right.parent = parent;
    children.splice(children.indexOf(left) + 1, 0, right);
    if (children.length <= FANOUT_MAX.value) return;
    const upper = makeNode<R>(children.splice(children.length >>> 1));
    for (const child of upper.children!) {
      child.parent = upper;
      upper.live += child.live;
    }
    this.#attach(parent, upper);
  }

  #unlink(leaf: TreeNode<R>): void {
    if (leaf.previous !== null) leaf.previous.next = leaf.next;
    else this.#first = leaf.next!; // This is not the only leaf, so it has a next one.
    if (leaf.next !== null) leaf.next.previous = leaf.previous;
    else this.#last = leaf.previous!;
    let node = leaf;
    for (;;) {
      const parent = node.parent!; // Another leaf remains, so the loop ends at the root or before.
      parent.children!.splice(parent.children!.indexOf(node), 1);
      if (parent.children!.length > 0) break;
      node = parent;
    }
    while (this.#root.children?.length === 1) this.#makeRoot(this.#root.children[0]!);
  }

  #makeRoot(node: TreeNode<R>): void {
    node.parent = null;
    this.#root = node;
  }
}

function makeNode<R>(children: TreeNode<R>[] | null): TreeNode<R> {
  return { parent: null, live: 0, children, runs: [], next: null, previous: null };
}

function addLive<R>(leaf: TreeNode<R>, difference: number): void {
  for (let node: TreeNode<R> | null = leaf; node !== null; node = node.parent) node.live += difference;
}

function firstRun<R>(node: TreeNode<R>): R {
  let leaf = node;
  while (leaf.children !== null) leaf = leaf.children[0]!;
  return leaf.runs[0]!; // Only a leaf that is the root may be empty.
}

/**
 * Returns the last index below `length` for which `holds` is true, or -1, by binary search. `holds` must be true up to
 * some index and false from there on.
 */
function lastIndex(length: number, holds: (i: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
