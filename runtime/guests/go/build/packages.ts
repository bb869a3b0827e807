/** Lists the packages of a Go program, with the files that `go list` selects for one target system. */
import { type GoCommand, runGo } from "./command.ts";

/** A package in the JSON output of `go list`, which omits empty fields. */
export type GoPackage = {
  readonly ImportPath: string;
  readonly Name?: string;
  readonly Dir?: string;
  readonly Standard?: boolean;
  readonly Module?: { readonly Path: string; readonly Version?: string; readonly Dir?: string };
  readonly GoFiles?: readonly string[];
  readonly SFiles?: readonly string[];
  readonly HFiles?: readonly string[];
  readonly EmbedFiles?: readonly string[];
  readonly IgnoredGoFiles?: readonly string[];
  readonly IgnoredOtherFiles?: readonly string[];
  readonly Imports?: readonly string[];
};

/**
 * The Linux target for builds. Like Go's wasm, riscv64 has 64-bit pointers. It also has few system calls and little
 * assembly.
 */
export const LINUX: NodeJS.ProcessEnv = { GOOS: "linux", GOARCH: "riscv64" };
export const JS: NodeJS.ProcessEnv = { GOOS: "js", GOARCH: "wasm" };

/** The fields requested from `go list`. DefaultGODEBUG and the undeclared parts of Module serve only the cache key. */
const FIELDS =
  "ImportPath,Name,Dir,Standard,Module,GoFiles,SFiles,HFiles,EmbedFiles,IgnoredGoFiles,IgnoredOtherFiles,Imports,DefaultGODEBUG";

/**
 * Lists the targets and their dependencies, dependencies first. Packages that fail to load are included; the build
 * reports them.
 */
export function listPackages(go: GoCommand, flags: readonly string[], targets: readonly string[]): GoPackage[] {
  const output = runGo(go, ["list", "-e", "-deps", `-json=${FIELDS}`, ...flags, ...targets]);
  return JSON.parse(`[${output.replaceAll("\n}\n{", "\n},{")}]`) as GoPackage[];
}

/** The files that a build reads, relative to the package's folder. */
export function inputsOf({ GoFiles = [], SFiles = [], HFiles = [], EmbedFiles = [] }: GoPackage): string[] {
  return [...GoFiles, ...SFiles, ...HFiles, ...EmbedFiles];
}
