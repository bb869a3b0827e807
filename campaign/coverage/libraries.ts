/** Loads the optional packages that code coverage needs, and declares the types of the parts that are used. */
import { createRequire } from "node:module";
import { type InstalledPackage, importPackage, requirePackages } from "../../runtime/packages/packages.ts";
import type { Range } from "./counts.ts";
import type { Ignore, SyntaxNode } from "./ignored.ts";
import type { SourceMap } from "./script.ts";

export type Location = { readonly start: { readonly line: number; readonly column: number } };
type ById<T> = { [id: string]: T };

/** The coverage of one file in Istanbul's format: its statements, functions and branches, and their counts. */
export type FileCoverage = {
  readonly path: string;
  readonly statementMap: ById<Location>;
  readonly fnMap: ById<{ readonly name: string; readonly decl: Location; readonly loc: Location }>;
  readonly branchMap: ById<{ readonly type: string; readonly loc: Location; readonly locations: readonly Location[] }>;
  readonly s: ById<number>;
  readonly f: ById<number>;
  readonly b: ById<number[]>;
};

export type Libraries = {
  readonly glob: (patterns: readonly string[], options: object) => Promise<string[]>;
  readonly parse: (code: string, options: object) => SyntaxNode;
  readonly convert: (options: {
    readonly code: string;
    readonly ast: SyntaxNode;
    readonly sourceMap?: SourceMap | undefined;
    readonly coverage: { readonly url: string; readonly functions: readonly { readonly ranges: readonly Range[] }[] };
    readonly ignoreNode: Ignore;
  }) => Promise<{ readonly [file: string]: FileCoverage }>;
  readonly createCoverageMap: (files: { readonly [file: string]: FileCoverage }) => unknown;
  readonly createContext: (options: object) => unknown;
  readonly createReport: (format: string, options: object) => { execute(context: unknown): void };
};

const NAMES = [
  "tinyglobby",
  "acorn",
  "ast-v8-to-istanbul",
  "istanbul-lib-coverage",
  "istanbul-lib-report",
  "istanbul-reports",
] as const;

/** Loads the coverage packages. If any is missing, throws a PackageError that includes the install command. */
export async function loadLibraries(): Promise<Libraries> {
  const found = requirePackages("--coverage", NAMES);
  const named = (name: (typeof NAMES)[number]): InstalledPackage => found[NAMES.indexOf(name)]!;
  const required = (name: (typeof NAMES)[number]) => createRequire(import.meta.url)(named(name).entry);
  return {
    glob: (await importPackage<Pick<Libraries, "glob">>(named("tinyglobby"))).glob,
    parse: required("acorn").parse,
    convert: (await importPackage<{ default: Libraries["convert"] }>(named("ast-v8-to-istanbul"))).default,
    createCoverageMap: required("istanbul-lib-coverage").createCoverageMap,
    createContext: required("istanbul-lib-report").createContext,
    createReport: required("istanbul-reports").create,
  };
}
