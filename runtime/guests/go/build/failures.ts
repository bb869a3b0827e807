/** Produces the error messages for a failed Go build, with advice on how to fix it. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../../command/errors.ts";
import { engine } from "../../wasm.ts";
import type { Toolchain } from "../toolchain.ts";
import type { GoFailure } from "./command.ts";
import type { GoPackage } from "./packages.ts";

export const GO_VARIABLE = "SEEDBED_GO_BIN";
export const GO_PAGE = "docs/simulation/go.md";
export const LINES_SHOWN_MAX = 20;

/** The inputs of a Go build, used to diagnose its failure. */
export type Context = {
  readonly toolchain: Toolchain;
  readonly packages: readonly GoPackage[];
  readonly isLinux: boolean;
};

const REPLACE = `Select a version in pure Go with the option tags, or replace the package in go.mod (${GO_PAGE}).`;
const IMPORTS_C = /^(?:import)?\s*"C"\s*$/m;
/** Matches `i32.const 0; call N` with a negative N, which Go's linker emits for a call to a function without a body. */
const UNDEFINED_CALL = new RegExp(`${String.fromCharCode(0x41, 0, 0x10)}[\\x80-\\xff]\\x60`);
const INVALID_OPCODE = 0xff;

const ADD_SEEDBED = "go mod edit -require seedbed@v0.0.0 -replace seedbed=./node_modules/seedbed/go";

/** Pairs of a pattern in Go's error output and the advice to show for it. The first match applies. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/main redeclared/, "This folder holds several programs. Give the .go file of one of them."],
  [/go\.mod file not found|cannot find main module/, "Run `go mod init NAME` and `go mod tidy` in the project."],
  [/(?:package|import|module) "?seedbed\/simnet\b/, `Use the package net instead, or add Seedbed's: ${ADD_SEEDBED}`],
  [/(?:package|import|module) "?seedbed\/workload\b|\bseedbed(?:@| =>)/, `Add Seedbed's Go packages: ${ADD_SEEDBED}`],
  [
    /requires go ?>=|requires Go 1|download go1|invalid go version/,
    `Install that Go, and set ${GO_VARIABLE} to its bin.`,
  ],
  [
    /no required module|missing go\.sum|updates to go\.mod|module lookup disabled|cannot find (?:module|package)|go: downloading|inconsistent vendoring|replacement directory/,
    "A dependency is missing. Run `go mod tidy` (and `go mod vendor`, if you use it): Seedbed does not change go.mod.",
  ],
];

export function explain({ verb, message }: GoFailure, folder: string, context?: Context): UsageError {
  const lines = message.split("\n").filter((line) => !line.startsWith("go: downloading"));
  const system = context?.isLinux === false ? "GOOS=js GOARCH=wasm" : "CGO_ENABLED=0 GOOS=linux GOARCH=riscv64";
  return new UsageError(
    [
      `\`go ${verb}\` failed in ${folder}:`,
      ...lines.slice(0, LINES_SHOWN_MAX).map((line) => `  ${line.trim()}`),
      ADVICE.find(([pattern]) => pattern.test(message))?.[1] ??
        (context && diagnose(message, context)) ??
        `Fix this, and check it there with: ${system} go vet`,
    ].join("\n"),
  );
}

/** Returns the error message for a package version to which Seedbed's source edits do not apply. */
export function cannotAdaptMessage(
  { ImportPath, Standard, Module }: GoPackage,
  { version }: Toolchain,
  reason: string,
): string {
  const next = Standard ? `Set ${GO_VARIABLE} to the bin directory of a tested release` : "Use another version of it";
  const of = Standard ? ` of ${version}` : Module?.Version ? ` ${Module.Version}` : "";
  return `Seedbed cannot adapt the package ${ImportPath}${of} to the simulation: ${reason}.\n${next} (${GO_PAGE}), or update Seedbed.`;
}

/**
 * Throws UsageError if the module calls a function that has no body. Go's WebAssembly linker accepts such a call, and
 * in a large module the call would even reach a different function.
 */
export function requireBodies(module: Buffer, packages: readonly GoPackage[]): void {
  const at = module.toString("latin1").search(UNDEFINED_CALL);
  if (at < 0) return;
  let caller = "The program";
  try {
    // Compile a copy with an invalid opcode at the match. The engine's error then names the function that contains it.
    new engine.Module(Buffer.from(module).fill(INVALID_OPCODE, at, at + 1));
    return; // The copy still compiles, so the match was in data and not in code.
  } catch (error) {
    caller = /"(.+?)"/.exec((error as Error).message)?.[1] ?? caller;
  }
  const suspects = packages.filter(({ Standard, SFiles }) => !Standard && SFiles !== undefined);
  const causes = suspects.filter(hasOtherAssembly).map(({ ImportPath }) => ImportPath);
  const cause =
    causes.length > 0
      ? `The package ${causes.join(" or ")} needs assembly, which cannot be simulated.`
      : "It is in assembly, or go:linkname takes it from a runtime that lacks it.";
  throw new UsageError(`${caller} calls a function that has no body for WebAssembly.\n${cause} ${REPLACE}`);
}

function hasOtherAssembly({ IgnoredOtherFiles = [] }: GoPackage): boolean {
  return IgnoredOtherFiles.some((file) => file.endsWith(".s"));
}

function diagnose(output: string, { toolchain, packages, isLinux }: Context): string | undefined {
  const words = new Set(output.split(/[\s:]+/));
  // Find the package at fault. Go's output also names its importers, but dependencies are listed first and so match
  // first.
  const failed = packages.find(({ ImportPath }) => output.includes(`# ${ImportPath}\n`));
  const unloaded = packages.find((each) => each.GoFiles === undefined && words.has(each.ImportPath));
  const unlinked = packages.find(({ ImportPath }) => output.includes(`relocation target ${ImportPath}.`));
  const culprit = unlinked ?? failed ?? unloaded;
  if (culprit === undefined) return undefined;
  if (culprit.Standard && isLinux)
    return cannotAdaptMessage(culprit, toolchain, "it does not build with Seedbed's edits");

  const isIncomplete = /build constraints exclude|undefined|missing function body|relocation target/.test(output);
  if (!isIncomplete) return undefined;
  // Suspect its imports too. Without its cgo or assembly files, a package may compile but lack what its importer uses.
  const used = packages.filter(
    (each) => culprit.Imports?.includes(each.ImportPath) && output.includes(` ${each.Name}.`),
  );
  for (const suspect of [culprit, ...used].filter(({ Standard }) => !Standard)) {
    const { ImportPath, Dir = "", IgnoredGoFiles = [], SFiles } = suspect;
    if (IgnoredGoFiles.some((file) => IMPORTS_C.test(fs.readFileSync(path.join(Dir, file), "utf8"))))
      return `The package ${ImportPath} needs cgo, and C code cannot be simulated. ${REPLACE}`;
    if (SFiles !== undefined || hasOtherAssembly(suspect))
      return `The package ${ImportPath} needs assembly, which cannot be simulated. ${REPLACE}`;
  }
  if (isLinux || !/build constraints exclude|undefined: (?:syscall|unix)\./.test(output)) return undefined;
  return `That code does not support GOOS=js. Remove the imports of seedbed/simnet and syscall/js, so that the program is built as for Linux (${GO_PAGE}).`;
}
