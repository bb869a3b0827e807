/** The packages of a program, as `go list` selects their files for one system. */
import { type GoCommand, runGo } from "./command.ts";

/** Go omits a field that is empty. */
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

/** Like WebAssembly, riscv64 has pointers of 64 bits. It also has few system calls, and little assembly. */
export const LINUX: NodeJS.ProcessEnv = { GOOS: "linux", GOARCH: "riscv64" };
export const JS: NodeJS.ProcessEnv = { GOOS: "js", GOARCH: "wasm" };

/** DefaultGODEBUG and the rest of Module only enter the key of the cache. */
const FIELDS =
  "ImportPath,Name,Dir,Standard,Module,GoFiles,SFiles,HFiles,EmbedFiles,IgnoredGoFiles,IgnoredOtherFiles,Imports,DefaultGODEBUG";

/** Each package follows its dependencies. One that cannot be loaded is listed too: the build reports it. */
export function listPackages(go: GoCommand, flags: readonly string[], targets: readonly string[]): GoPackage[] {
  const output = runGo(go, ["list", "-e", "-deps", `-json=${FIELDS}`, ...flags, ...targets]);
  return JSON.parse(`[${output.replaceAll("\n}\n{", "\n},{")}]`) as GoPackage[];
}

/** The files that a build reads, relative to the package's folder. */
export function inputsOf({ GoFiles = [], SFiles = [], HFiles = [], EmbedFiles = [] }: GoPackage): string[] {
  return [...GoFiles, ...SFiles, ...HFiles, ...EmbedFiles];
}
