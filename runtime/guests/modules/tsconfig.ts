/** The compiler options that apply to a file, from tsconfig.json or else jsconfig.json. */
import { createRequire } from "node:module";
import * as path from "node:path";
import type { TsConfigJsonResolved, TsConfigResult } from "get-tsconfig";
import { UsageError } from "../../command/errors.ts";

export type CompilerOptions = NonNullable<TsConfigJsonResolved["compilerOptions"]>;

type Config = {
  readonly options: CompilerOptions;
  readonly base: string | null;
  readonly match: ((specifier: string) => string[]) | null;
};

const NONE: Config = { options: {}, base: null, match: null };
const byFolder = new Map<string, Config>();
const fileCache = new Map<string, never>();

export function isTypeScript(file: string): boolean {
  return /\.[cm]?tsx?$/.test(file);
}

/** Returns the compiler options for a file. Throws UsageError if a TypeScript file's configuration is invalid. */
export function compilerOptionsOf(file: string): CompilerOptions {
  return configOf(file).options;
}

/**
 * Returns the candidate paths for a specifier: those from the `paths` patterns of tsconfig.json, and the one below
 * `baseUrl`.
 */
export function aliasesOf(specifier: string, importer: string): { mapped: string[]; belowBase: string[] } {
  const { base, match } = configOf(importer);
  const belowBase = base === null ? [] : [path.join(base, specifier)];
  const mapped = (match?.(specifier) ?? []).map((each) => path.normalize(each));
  return { mapped: mapped.filter((each) => each !== belowBase[0]), belowBase };
}

function configOf(file: string): Config {
  const folder = path.dirname(file);
  const config = byFolder.get(folder) ?? read(file);
  byFolder.set(folder, config);
  return config;
}

function read(file: string): Config {
  const { getTsconfig, createPathsMatcher } = createRequire(import.meta.url)(
    "get-tsconfig",
  ) as typeof import("get-tsconfig");
  const find = (name: string): TsConfigResult | null => getTsconfig(path.dirname(file), name, fileCache);
  try {
    const found = find("tsconfig.json") ?? find("jsconfig.json");
    if (found === null) return NONE;
    const { compilerOptions: options = {} } = found.config;
    const base = options.baseUrl === undefined ? null : path.resolve(path.dirname(found.path), options.baseUrl);
    return { options, base, match: createPathsMatcher(found) };
  } catch (error) {
    // Ignore an invalid tsconfig.json for plain JavaScript, which Node would run without reading it.
    if (!isTypeScript(file)) return NONE;
    throw new UsageError(`The tsconfig.json of ${file} cannot be used: ${(error as Error).message}`);
  }
}
