/** The compiler options that apply to a TypeScript file. esbuild reads them too, but does not tell them. */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";

export type CompilerOptions = {
  readonly experimentalDecorators?: boolean;
  readonly emitDecoratorMetadata?: boolean;
  readonly useDefineForClassFields?: boolean;
  readonly verbatimModuleSyntax?: boolean;
  readonly target?: string;
};

type Config = { readonly extends?: string | readonly string[]; readonly compilerOptions?: CompilerOptions };

/** A string, which stays, or a comment. */
const COMMENT = /("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g;
const LAST_COMMA = /("(?:[^"\\]|\\.)*")|,(?=\s*[}\]])/g;

/** From the nearest tsconfig.json and what that extends. Adds the files that it reads or looks for to `consulted`. */
export function compilerOptionsOf(file: string, consulted: Set<string>): CompilerOptions {
  for (let folder = path.dirname(file); ; folder = path.dirname(folder)) {
    const config = path.join(folder, "tsconfig.json");
    consulted.add(config);
    if (fs.existsSync(config)) return optionsIn([config], consulted);
    if (path.dirname(folder) === folder) return {};
  }
}

/** `chain` is a file, followed by those that extend it. */
function optionsIn(chain: readonly [string, ...string[]], consulted: Set<string>): CompilerOptions {
  const [file] = chain;
  consulted.add(file);
  const text = fs.readFileSync(file, "utf8").replace(COMMENT, "$1").replace(LAST_COMMA, "$1").trim();
  const config = JSON.parse(text || "{}") as Config;
  const bases = [config.extends ?? []].flat().flatMap((name) => baseFile(name, file) ?? []);
  const inherited = bases.filter((base) => !chain.includes(base)).map((base) => optionsIn([base, ...chain], consulted));
  return Object.assign({}, ...inherited, config.compilerOptions);
}

/** Null if there is none, which esbuild tolerates too. */
function baseFile(name: string, from: string): string | null {
  for (const specifier of [`${name}.json`, `${name}/tsconfig.json`, name]) {
    try {
      return createRequire(from).resolve(specifier);
    } catch {
      // The next form may exist.
    }
  }
  return null;
}
