/**
 * Lists the operators and modules of the TLA+ libraries that this engine lacks, so that their use gets a specific error
 * message.
 *
 * A specification may supply its own copy of such a module, in its folder or in a folder of --library.
 */

/** The operators that each built-in module lacks. docs/simulation/tla.md lists them too. */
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
  SVG: ["NodeOfRingNetwork", "NodesOfDirectedMultiGraph", "PointOnLine"],
};

/** The community modules that are not built in at all. */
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

/**
 * Returns a hint to append to an "unknown name" error, saying which module defines the operator. Empty if there is no
 * hint.
 */
export function whereMissing(name: string): string {
  if (name === "Assert" || name === "PrintT") return ": add TLC to EXTENDS (PlusCal's assert and print need it)";
  if (["Head", "Tail", "\\o"].includes(name)) return ": add Sequences to EXTENDS (PlusCal's procedures need it)";
  const module = Object.keys(missingOperators).find((key) => missingOperators[key]!.includes(name));
  if (module === undefined) return "";
  return `: this operator of ${module} is not built in (docs/simulation/tla.md lists those that are); define it in the specification`;
}
