/** The built-in modules Sequences and FiniteSets, and the native operators of the community modules for collections. */
import { fail } from "../errors.ts";
import type { Machine } from "../eval/machine.ts";
import { isFiniteSet } from "../values/finiteness.ts";
import { cardinality, interval, visit } from "../values/lazy.ts";
import { showValue } from "../values/print.ts";
import { extend, prefix } from "../values/sequences.ts";
import type { Value } from "../values/types.ts";
import { BIJECTION, mappings } from "./mappings.ts";
import { randomizationNatives } from "./random.ts";
import {
  asBoolean,
  asFunction,
  asNumber,
  asOperator,
  asSequence,
  asString,
  asTuple,
  type BuiltinModule,
  elementsOf,
  type Native,
  pure,
} from "./native.ts";
import { svgText } from "./svg.ts";

function isText(value: Value | undefined): boolean {
  return typeof value === "object" && value.kind === "string";
}

function concatenate(m: Machine, left: Value, right: Value): Value {
  if (isText(left) && isText(right)) return m.u.string(asString(left, "\\o") + asString(right, "\\o"));
  return extend(m.u, asTuple(m, left, "\\o"), asSequence(m, right, "\\o"));
}

function subSequence(m: Machine, args: readonly Value[]): Value {
  const from = asNumber(args[1], "SubSeq");
  const to = asNumber(args[2], "SubSeq");
  const items = isText(args[0]) ? asString(args[0], "SubSeq") : asSequence(m, args[0], "SubSeq");
  if (from > to) return typeof items === "string" ? m.u.string("") : m.u.emptyTuple;
  if (from < 1 || to > items.length)
    return fail(`SubSeq from ${from} to ${to} is out of range for the sequence ${showValue(args[0]!)}`);
  if (typeof items === "string") return m.u.string(items.slice(from - 1, to));
  return from === 1 ? prefix(m.u, asTuple(m, args[0], "SubSeq"), to) : m.u.normalTuple(items.slice(from - 1, to));
}

const sequences: Readonly<Record<string, Native>> = {
  Seq: pure(1, (_m, args) => ({ kind: "sequences", of: args[0]!, normal: undefined })),
  Len: pure(1, (m, args) => (isText(args[0]) ? asString(args[0], "Len").length : asSequence(m, args[0], "Len").length)),
  "\\o": pure(2, (m, args) => concatenate(m, args[0]!, args[1]!)),
  Append: pure(2, (m, args) => extend(m.u, asTuple(m, args[0], "Append"), [m.u.normalise(args[1]!)])),
  Head: pure(1, (m, args) => asSequence(m, args[0], "Head")[0] ?? fail("Head of the empty sequence")),
  Tail: pure(1, (m, args) => {
    const items = isText(args[0]) ? asString(args[0], "Tail") : asSequence(m, args[0], "Tail");
    if (items.length === 0) return fail("Tail of the empty sequence");
    return typeof items === "string" ? m.u.string(items.slice(1)) : m.u.normalTuple(items.slice(1));
  }),
  SubSeq: pure(3, subSequence),
  SelectSeq: pure(2, (m, args) => {
    const test = asOperator(args[1], "SelectSeq");
    return m.u.tuple(asSequence(m, args[0], "SelectSeq").filter((item) => asBoolean(test.apply([item]), "SelectSeq")));
  }),
};

function flatten(m: Machine, sequence: Value): Value {
  if (isText(sequence) && asString(sequence, "FlattenSeq") === "") return sequence;
  const parts = asSequence(m, sequence, "FlattenSeq");
  if (isText(parts[0])) return m.u.string(parts.map((part) => asString(part, "FlattenSeq")).join(""));
  return m.u.normalTuple(parts.flatMap((part) => asSequence(m, part, "FlattenSeq")));
}

function longestCommonPrefix(m: Machine, set: Value): Value {
  const operator = "LongestCommonPrefix";
  const sequences = elementsOf(m, set);
  const first = sequences[0] ?? fail(`${operator} of the empty set`);
  const lists = sequences.map((one) => (isText(first) ? asString(one, operator) : asSequence(m, one, operator)));
  const items = lists[0]!;
  let length = 0;
  while (length < items.length && lists.every((list) => list[length] === items[length])) length++;
  return subSequence(m, [first, 1, length]);
}

function foldSet(m: Machine, args: readonly Value[]): Value {
  const combine = asOperator(args[0], "a fold");
  let result = args[1]!;
  visit(m.u, args[2]!, (element) => {
    result = combine.apply([element, result]);
    return false;
  });
  return result;
}

function foldFunctionOn(m: Machine, combine: Value, base: Value, fcn: Value, indices: Value): Value {
  const operator = asOperator(combine, "a fold");
  const source = asFunction(m, fcn, "a fold");
  let result = base;
  for (const index of elementsOf(m, indices)) result = operator.apply([m.u.apply(source, index), result]);
  return result;
}

function foldLeft(m: Machine, combine: Value, base: Value, sequence: Value): Value {
  const operator = asOperator(combine, "a fold");
  return asSequence(m, sequence, "a fold").reduce((result, item) => operator.apply([result, item]), base);
}

function foldRight(m: Machine, combine: Value, sequence: Value, base: Value): Value {
  const operator = asOperator(combine, "a fold");
  return asSequence(m, sequence, "a fold").reduceRight((result, item) => operator.apply([item, result]), base);
}

/**
 * Defines an operator that searches a subsequence, and returns 0 if no item passes the test. As in TLC's Java
 * implementation, the result is an index into the whole sequence. The TLA+ definition in the Community Modules returns
 * an index into the subsequence instead.
 */
function selection(operator: string, search: "findIndex" | "findLastIndex"): Native {
  return pure(4, (m, args) => {
    const items = asSequence(m, args[0], operator);
    const from = asNumber(args[1], operator);
    const to = asNumber(args[2], operator);
    const test = asOperator(args[3], operator);
    if (from > to) return 0;
    if (from < 1 || to > items.length)
      return fail(`${operator} from ${from} to ${to} is out of range for the sequence ${showValue(args[0]!)}`);
    const offset = items.slice(from - 1, to)[search]((item) => asBoolean(test.apply([item]), operator));
    return offset < 0 ? 0 : from + offset;
  });
}

function sorted(m: Machine, items: readonly Value[], before: Value | undefined): Value {
  const less = asOperator(before, "sorting");
  // Insertion sort is stable, and requires only a strict order from the comparison.
  const result: Value[] = [];
  for (const item of items) {
    let at = result.length;
    while (at > 0 && asBoolean(less.apply([item, result[at - 1]!]), "sorting")) at--;
    result.splice(at, 0, item);
  }
  return m.u.tuple(result);
}

const foldFunction: Native = pure(3, (m, args) =>
  foldFunctionOn(m, args[0]!, args[1]!, args[2]!, asFunction(m, args[2], "a fold").domain),
);

export const collectionNatives: Readonly<Record<string, Native>> = {
  FoldSet: pure(3, foldSet),
  FoldFunction: foldFunction,
  FoldSeq: foldFunction,
  FoldFunctionOnSet: pure(4, (m, args) => foldFunctionOn(m, args[0]!, args[1]!, args[2]!, args[3]!)),
  FoldLeft: pure(3, (m, args) => foldLeft(m, args[0]!, args[1]!, args[2]!)),
  FoldRight: pure(3, (m, args) => foldRight(m, args[0]!, args[1]!, args[2]!)),
  SelectInSubSeq: selection("SelectInSubSeq", "findIndex"),
  SelectLastInSubSeq: selection("SelectLastInSubSeq", "findLastIndex"),
  SVGElemToString: pure(1, (m, args) => m.u.string(svgText(m, args[0]!))),
  SetToSeq: pure(1, (m, args) => m.u.tuple(elementsOf(m, args[0]))),
  SetToSeqs: pure(1, (m, args) => mappings(m, BIJECTION, interval(1, cardinality(m.u, args[0]!)), args[0]!)),
  FlattenSeq: pure(1, (m, args) => flatten(m, args[0]!)),
  LongestCommonPrefix: pure(1, (m, args) => longestCommonPrefix(m, args[0]!)),
  SetToSortSeq: pure(2, (m, args) => sorted(m, elementsOf(m, args[0]), args[1])),
  SortSeq: pure(2, (m, args) => sorted(m, asSequence(m, args[0], "SortSeq"), args[1])),
};

export const collectionModules: Readonly<Record<string, BuiltinModule>> = {
  Sequences: { natives: sequences, text: "---- MODULE Sequences ----\n====" },
  FiniteSets: {
    natives: {
      Cardinality: pure(1, (m, args) => cardinality(m.u, args[0]!)),
      IsFiniteSet: pure(1, (m, args) => isFiniteSet(m.u, args[0]!)),
    },
    text: "---- MODULE FiniteSets ----\n====",
  },
  Randomization: {
    natives: randomizationNatives,
    text: "---- MODULE Randomization ----\n====",
  },
};
