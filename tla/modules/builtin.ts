/**
 * The registry of all built-in TLA+ modules. A user's file of the same name overrides a community module, but never a
 * standard one.
 */
import { arithmeticModules } from "./arithmetic.ts";
import { bagNatives, foldBag } from "./bags.ts";
import { mappingNatives } from "./mappings.ts";
import { graphNatives, setNatives } from "./sets.ts";
import { collectionModules, collectionNatives } from "./collections.ts";
import type { BuiltinModule, Native } from "./native.ts";
import { structureTexts } from "./structures.ts";
import { libraryTexts } from "./texts.ts";
import { tlcModules } from "./tlc.ts";

/** For each built-in module that is written in TLA+, the operators that are implemented in TypeScript instead. */
const nativesOf: Readonly<Record<string, Readonly<Record<string, Native>>>> = {
  Bags: bagNatives,
  BagsExt: { FoldBag: foldBag },
  Functions: { ...pick(["FoldFunction", "FoldFunctionOnSet"]), ...mappingNatives },
  FiniteSetsExt: { ...pick(["FoldSet"]), ...setNatives },
  SVG: pick(["SVGElemToString"]),
  SequencesExt: pick([
    "FoldSeq",
    "FoldLeft",
    "FoldRight",
    "FlattenSeq",
    "LongestCommonPrefix",
    "SelectInSubSeq",
    "SelectLastInSubSeq",
    "SetToSeq",
    "SetToSeqs",
    "SetToSortSeq",
  ]),
  UndirectedGraphs: graphNatives,
};

function pick(names: readonly string[]): Record<string, Native> {
  return Object.fromEntries(names.map((name) => [name, collectionNatives[name]!]));
}

/** The standard TLA+ modules, which a user's file of the same name cannot replace. */
export const standardModules: ReadonlySet<string> = new Set([
  "Naturals",
  "Integers",
  "Reals",
  "Sequences",
  "FiniteSets",
  "Bags",
  "TLC",
  "TLCExt",
  "Json",
  "Randomization",
  "TLAPS",
]);

export const builtinModules: ReadonlyMap<string, BuiltinModule> = new Map([
  ...Object.entries(arithmeticModules),
  ...Object.entries(collectionModules),
  ...Object.entries(tlcModules),
  ...Object.entries({ ...libraryTexts, ...structureTexts }).map(
    ([name, text]) => [name, { natives: nativesOf[name] ?? {}, text }] as const,
  ),
]);
