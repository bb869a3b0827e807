/**
 * Execution counts of one script as a step function over its text. Unlike V8's nested ranges, step functions add up
 * exactly, whichever functions each run reported.
 */

/** A range of V8's coverage. Ranges nest, and the count at an offset is that of the innermost range containing it. */
export type Range = { readonly startOffset: number; readonly endOffset: number; readonly count: number };

/** A step function over a script's text: the offsets at which the execution count changes, each with the change. */
export type Steps = readonly (readonly [offset: number, change: number])[];

/**
 * Converts V8's nested ranges to a step function. Of two ranges with the same extent, the later counts as the inner.
 */
export function stepsOf(ranges: readonly Range[]): Steps {
  const counts = new Counts();
  const open: Range[] = [];
  for (const range of ranges.toSorted((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset)) {
    while (open.length > 0 && open.at(-1)!.endOffset <= range.startOffset) open.pop();
    const outer = open.at(-1);
    const endOffset = Math.min(range.endOffset, outer?.endOffset ?? range.endOffset);
    const change = range.count - (outer?.count ?? 0);
    if (change !== 0)
      counts.add([
        [range.startOffset, change],
        [endOffset, -change],
      ]);
    open.push({ startOffset: range.startOffset, endOffset, count: range.count });
  }
  return counts.steps();
}

export class Counts {
  readonly #changes = new Map<number, number>();

  add(steps: Steps): void {
    for (const [offset, change] of steps) this.#changes.set(offset, (this.#changes.get(offset) ?? 0) + change);
  }

  steps(): Steps {
    return [...this.#changes].filter(([, change]) => change !== 0).sort(([a], [b]) => a - b);
  }

  /** Returns the counts as sorted ranges that do not overlap. The count outside these ranges is 0. */
  ranges(): Range[] {
    const steps = this.steps();
    let count = 0;
    return steps.slice(0, -1).map(([startOffset, change], i) => {
      count += change;
      return { startOffset, endOffset: steps[i + 1]![0], count };
    });
  }
}
