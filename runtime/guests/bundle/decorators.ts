/** `emitDecoratorMetadata`, on which dependency injection relies. esbuild ignores it, so swc compiles those files first. */
import { createRequire } from "node:module";
import * as path from "node:path";
import jsTokens from "js-tokens";
import { requirePackages } from "../../packages.ts";
import { type CompilerOptions, compilerOptionsOf } from "./tsconfig.ts";

type Swc = { transformSync(text: string, options: object): { readonly code: string } };

const NAMED_IMPORT = /^import (?:[\w$]+, )?\{([^}]*)\} from (["'].*["']);$/gm;
const TYPE_REFERENCE = /typeof ([\w$]+) === "undefined" \? Object : \1\b(?![.$])/g;

/**
 * The text with its decorators compiled and a source map, if its tsconfig.json asks for metadata; otherwise unchanged.
 * Throws PackageError without swc. `consulted` is as for compilerOptionsOf.
 */
export function withMetadata(text: string, file: string, consulted: Set<string>): string {
  if (!/\.[cm]?tsx?$/.test(file) || !hasDecorator(text)) return text;
  const options = compilerOptionsOf(file, consulted);
  if (options.emitDecoratorMetadata !== true || options.experimentalDecorators !== true) return text;
  const [swc] = requirePackages("emitDecoratorMetadata in tsconfig.json", ["@swc/core"], [path.dirname(file)]);
  const { transformSync } = createRequire(import.meta.url)(swc!.entry) as Swc;
  return withOptionalTypes(transformSync(text, swcOptions(file, options)).code);
}

function hasDecorator(text: string): boolean {
  return text.includes("@") && [...jsTokens(text)].some(({ value }) => value === "@");
}

function swcOptions(file: string, options: CompilerOptions): object {
  const { target = "ES5", verbatimModuleSyntax = false } = options;
  const { useDefineForClassFields = /^es(next|202[2-9]|20[3-9])/i.test(target) } = options;
  return {
    filename: file,
    sourceFileName: path.basename(file),
    swcrc: false,
    sourceMaps: "inline",
    inlineSourcesContent: false,
    isModule: "unknown",
    jsc: {
      target: "es2022",
      parser: { syntax: "typescript", decorators: true, tsx: file.endsWith("x") },
      transform: {
        legacyDecorator: true,
        decoratorMetadata: true,
        useDefineForClassFields,
        verbatimModuleSyntax,
        react: { runtime: "preserve" },
      },
    },
  };
}

/**
 * swc sees one file, so it cannot tell an imported class from an interface, and keeps the import of both. A name that
 * is not exported is an error for esbuild, but a missing member of a namespace is only undefined.
 */
function withOptionalTypes(code: string): string {
  const members = new Map<string, string>();
  let count = 0;
  const imported = code.replace(NAMED_IMPORT, (line, names: string, from: string) => {
    const namespace = `__types${count++}`;
    for (const [name, local = name] of names.split(",").map((each) => each.trim().split(" as ")))
      members.set(local!, `${namespace}.${name}`);
    // esbuild drops the imports of a TypeScript file that are not used.
    return `${line} import * as ${namespace} from ${from};`;
  });
  return imported.replace(TYPE_REFERENCE, (all, name: string) =>
    members.has(name) ? `(${members.get(name)} ?? Object)` : all,
  );
}
