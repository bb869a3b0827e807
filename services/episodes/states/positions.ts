/**
 * The states from which the search sends the request under test (A), expressed as variations of the steps before it.
 */
import type { Leaf } from "../../discovery/accounts.ts";
import { isSetup } from "../../flows/flow.ts";
import type { Lineage } from "./lineage.ts";
import { type Move, withNumbers } from "./moves.ts";
import type { Tree } from "./tree.ts";

/**
 * A request `a`, and the steps that are sent before it. With `isMistake`, the request should be refused and still have
 * an effect, as a wrong password does.
 */
export type Position = {
  readonly steps: readonly Move[];
  readonly a: Move;
  readonly isAtLimit?: boolean;
  readonly isMistake?: boolean;
};

const DOUBLINGS_MAX = 20;

/**
 * Sends `moves` after the position's steps. Returns true if the last one changes data, with the expected success or
 * refusal.
 */
export async function acts(
  tree: Tree,
  { steps, isMistake = false }: Position,
  ...moves: readonly Move[]
): Promise<boolean> {
  const { works, status, change, crashesOrLeaks } = await tree.last(...steps, ...moves);
  return works !== isMistake && (status ?? 500) < 500 && !crashesOrLeaks && change.changed.length > 0;
}

/**
 * Returns the positions in which a number in `move` is halved, or doubled, as often as request A still succeeds. They
 * are found by bisection. A second A is then likely to be refused.
 */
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
