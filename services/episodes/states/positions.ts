/** The states from which the search sends A, as variations of the steps before it. */
import type { Leaf } from "../../discovery/accounts.ts";
import { isSetup } from "../../flows/flow.ts";
import type { Lineage } from "./lineage.ts";
import { type Move, withNumbers } from "./moves.ts";
import type { Tree } from "./tree.ts";

/** A, and the steps before it. With `isMistake`, A is refused and has an effect all the same. */
export type Position = {
  readonly steps: readonly Move[];
  readonly a: Move;
  readonly isAtLimit?: boolean;
  readonly isMistake?: boolean;
};

const DOUBLINGS_MAX = 20;

/** Whether the last of these steps has an effect. */
export async function acts(
  tree: Tree,
  { steps, isMistake = false }: Position,
  ...moves: readonly Move[]
): Promise<boolean> {
  const { works, status, change, isHarmful } = await tree.last(...steps, ...moves);
  return works !== isMistake && (status ?? 500) < 500 && !isHarmful && change.changed.length > 0;
}

/** Halves and doubles a number as often as A still succeeds, by bisection. A second A is then likely to be refused. */
export async function extremesOf(tree: Tree, start: Position, move: Move, field: Leaf): Promise<Position[]> {
  const positions: Position[] = [];
  const halvings = 32 - Math.clz32(Number(field.value) - 1);
  for (const isDown of [true, false]) {
    const scale = (count: number): Position =>
      edited(
        start,
        move,
        withNumbers(move, [field], (n) => (isDown ? Math.ceil(n / (1 << count)) : n * (1 << count))),
      );
    const most = isDown ? halvings : DOUBLINGS_MAX - halvings;
    let good = 0;
    let bad = most + 1;
    for (let count = most; count > good; count = (good + bad) >> 1) {
      const { steps, a } = scale(count);
      const isStored = move === start.a || (await tree.last(...steps.slice(0, start.steps.indexOf(move) + 1))).works;
      if (isStored && (await acts(tree, { steps, a }, a))) good = count;
      else bad = count;
    }
    if (good > 0) positions.push({ ...scale(good), isAtLimit: isDown || good < most });
  }
  return positions;
}

export function editableOf({ a, relevant }: Lineage): Move[] {
  return [a, ...relevant.toReversed()].filter((each) => !isSetup(each));
}

export function edited({ steps, a }: Position, old: Move, move: Move): Position {
  return { steps: steps.map((each) => (each === old ? move : each)), a: a === old ? move : a };
}
