/** Native implementations of the operators of Bags and BagsExt that fold a bag or build a set of bags. */
import { fail } from "../errors.ts";
import type { Machine } from "../eval/machine.ts";
import { enumerate, interval } from "../values/lazy.ts";
import type { Value } from "../values/types.ts";
import { asFunction, asNumber, asOperator, elementsOf, integer, type Native, pure } from "./native.ts";

type Entry = readonly [element: Value, copies: number];

function entriesOf(m: Machine, bag: Value | undefined, operator: string): Entry[] {
  const { domain, values } = asFunction(m, bag, operator);
  return domain.elements.map((element, i) => [element, asNumber(values[i], operator)]);
}

/** Builds a bag from [element, copies] pairs, adding the counts of equal elements. The elements must be normalised. */
function bagOf(m: Machine, entries: readonly Entry[], operator: string): Value {
  const sums = new Map<Value, number>();
  for (const [element, copies] of entries) sums.set(element, integer((sums.get(element) ?? 0) + copies, operator));
  return m.u.fcnOf([...sums]);
}

function subBags(m: Machine, bag: Value): Value {
  const entries = entriesOf(m, bag, "SubBag");
  const sets = entries.map(([, copies]) => interval(0, copies));
  const bags = enumerate(m.u, { kind: "product", sets, normal: undefined }).elements.map((counts) => {
    const chosen = entriesOf(m, counts, "SubBag").map(([, copies], i): Entry => [entries[i]![0], copies]);
    return m.u.fcnOf(chosen.filter(([, copies]) => copies > 0));
  });
  return m.u.set(bags);
}

/**
 * A left fold that visits each copy of each element, as TLC's Java implementation does. The community's TLA+ definition
 * agrees with it only if the operator is commutative and associative, and the base is neutral.
 */
export const foldBag: Native = pure(3, (m, args) => {
  const combine = asOperator(args[0], "FoldBag");
  let result = args[1]!;
  for (const [element, copies] of entriesOf(m, args[2], "FoldBag")) {
    if (copies <= 0) return fail(`FoldBag needs a bag, found an element with ${copies} copies`);
    for (let i = 0; i < copies; i++) result = combine.apply([result, element]);
  }
  return result;
});

export const bagNatives: Readonly<Record<string, Native>> = {
  BagCardinality: pure(1, (m, args) =>
    entriesOf(m, args[0], "BagCardinality").reduce((sum, [, copies]) => integer(sum + copies, "BagCardinality"), 0),
  ),
  BagUnion: pure(1, (m, args) => {
    const entries = elementsOf(m, args[0]).flatMap((bag) => entriesOf(m, bag, "BagUnion"));
    return bagOf(m, entries, "BagUnion");
  }),
  BagOfAll: pure(2, (m, args) => {
    const image = asOperator(args[0], "BagOfAll");
    const entries = entriesOf(m, args[1], "BagOfAll").map(
      ([element, copies]): Entry => [m.u.normalise(image.apply([element])), copies],
    );
    return bagOf(m, entries, "BagOfAll");
  }),
  SubBag: pure(1, (m, args) => subBags(m, args[0]!)),
};
