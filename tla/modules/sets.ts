/**
 * Native implementations of the operators of FiniteSetsExt and UndirectedGraphs whose TLA+ definitions are too slow to
 * evaluate.
 */
import { fail } from "../errors.ts";
import type { Machine } from "../eval/machine.ts";
import { subsetsOfSize } from "../values/indexing.ts";
import { unite, visit } from "../values/lazy.ts";
import type { Value } from "../values/types.ts";
import { asBoolean, asNumber, asOperator, elementsOf, type Native, pure } from "./native.ts";

function extreme(m: Machine, set: Value, operator: "Min" | "Max"): number {
  if (typeof set === "object" && set.kind === "interval" && set.low <= set.high)
    return operator === "Min" ? set.low : set.high;
  const elements = elementsOf(m, set);
  if (elements.length === 0) return fail(`${operator} of the empty set`);
  // The elements are sorted with non-numbers last, so checking the last element checks them all.
  const last = asNumber(elements.at(-1), operator);
  return operator === "Min" ? asNumber(elements[0], operator) : last;
}

function quantify(m: Machine, args: readonly Value[]): number {
  const test = asOperator(args[1], "Quantify");
  let count = 0;
  visit(m.u, args[0]!, (element) => {
    if (asBoolean(test.apply([element]), "Quantify")) count++;
    return false;
  });
  return count;
}

function choices(m: Machine, sets: Value): Value {
  const { u } = m;
  let partial: readonly Value[] = [u.emptySet];
  for (const set of elementsOf(m, sets)) {
    const singletons = elementsOf(m, set).map((element) => u.sortedSet([element]));
    partial = [...new Set(partial.flatMap((chosen) => singletons.map((singleton) => unite(u, chosen, singleton))))];
  }
  return u.set(partial);
}

function connectedComponents(m: Machine, graph: Value): Value {
  const field = (name: string): readonly Value[] => elementsOf(m, m.u.apply(graph, m.u.string(name)));
  const neighbours = new Map(field("node").map((node): [Value, Value[]] => [node, []]));
  for (const edge of field("edge")) {
    const ends = elementsOf(m, edge);
    if (ends.length !== 2 || !ends.every((end) => neighbours.has(end))) continue;
    neighbours.get(ends[0]!)!.push(ends[1]!);
    neighbours.get(ends[1]!)!.push(ends[0]!);
  }
  const components: Value[] = [];
  for (const start of neighbours.keys()) {
    const component = new Set([start]);
    for (const node of component) {
      for (const next of neighbours.get(node)!) component.add(next);
      neighbours.delete(node);
    }
    components.push(m.u.set([...component]));
  }
  return m.u.set(components);
}

export const setNatives: Readonly<Record<string, Native>> = {
  kSubset: pure(2, (m, args) => subsetsOfSize(m.u, args[1]!, asNumber(args[0], "kSubset"))),
  Max: pure(1, (m, args) => extreme(m, args[0]!, "Max")),
  Min: pure(1, (m, args) => extreme(m, args[0]!, "Min")),
  Quantify: pure(2, quantify),
  Choices: pure(1, (m, args) => choices(m, args[0]!)),
};

export const graphNatives: Readonly<Record<string, Native>> = {
  ConnectedComponents: pure(1, (m, args) => connectedComponents(m, args[0]!)),
};
