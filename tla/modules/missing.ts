/**
 * What the community's libraries have and this engine has not: such a name is refused by name, never guessed at.
 *
 * A specification may bring its own copy of such a module, next to it or in a folder of --library.
 */

/** By module, the operators that are missing from it. docs/simulation/tla.md lists them too. */
export const missingOperators: Readonly<Record<string, readonly string[]>> = {
  TLC: ["JavaTime"],
  TLCExt: ["AssertError", "CounterExample", "PickSuccessor", "TLCDefer", "TLCEvalDefinition", "TLCFP", "ToTrace"],
  Randomization: ["RandomSubsetSet", "TestRandomSetOfSubsets"],
  IOUtils: [
    "Deserialize",
    "IODeserialize",
    "IOEnvExec",
    "IOEnvExecTemplate",
    "IOExec",
    "IOExecTemplate",
    "IOSerialize",
    "Serialize",
  ],
  Functions: ["SumFunction", "SumFunctionOnSet"],
  SequencesExt: [
    "FoldLeftDomain",
    "FoldRightDomain",
    "IndexFirstSubSeq",
    "Interleave",
    "IsSorted",
    "RemoveFirstMatch",
    "ReplaceAllSubSeqs",
    "ReplaceFirstSubSeq",
    "ReplaceSubSeqAt",
    "SelectInSubSeq",
    "SelectLastInSubSeq",
    "SeqMod",
    "SetToAllKPermutations",
    "ToBag",
  ],
  UndirectedGraphs: ["Path", "SimplePath", "UndirectedGraphs"],
  SVG: ["NodeOfRingNetwork", "NodesOfDirectedMultiGraph", "PointOnLine"],
};

/** Modules of the community that are missing as a whole. */
export const missingModules: readonly string[] = [
  "CBOR",
  "CSV",
  "DifferentialEquations",
  "GraphViz",
  "HTML",
  "Quorum",
  "ShiViz",
  "Statistics",
  "Toolbox",
];

/** Where a missing operator belongs, as the end of a message; "" for a name that no library knows. */
export function whereMissing(name: string): string {
  if (name === "Assert" || name === "PrintT") return ": add TLC to EXTENDS (PlusCal's assert and print need it)";
  if (["Head", "Tail", "\\o"].includes(name)) return ": add Sequences to EXTENDS (PlusCal's procedures need it)";
  const module = Object.keys(missingOperators).find((key) => missingOperators[key]!.includes(name));
  if (module === undefined) return "";
  return `: this operator of ${module} is not built in (docs/simulation/tla.md lists those that are); define it in the specification`;
}
