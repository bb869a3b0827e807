/**
 * Resolves a module specifier to a real file. It uses Node's CommonJS and ES module resolvers, and adds TypeScript's
 * rules: `paths` and `baseUrl` of tsconfig.json, imports without an extension, and ".js" for a ".ts" file.
 */
import * as fs from "node:fs";
import Module from "node:module";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { runAs } from "../../guards/guards.ts";
import { noteLookup, noteRead } from "../../loader/read-files.mjs";
import { isOptionalPackage } from "../../packages/package-table.ts";
import { type InstalledPackage, requirePackages } from "../../packages/packages.ts";
import { type Internal, internals } from "../internals.ts";
import { isOwnProgram } from "../project/own-programs.ts";
import { manifestFolder, manifestOf } from "../project/project.ts";
import { isInPackages } from "../../files/paths.ts";
import { aliasesOf, isTypeScript } from "./tsconfig.ts";

export type ImportKind = "import" | "require";

/**
 * A resolved file, with `isPackage` true if it was found by package name, or else the code of Node's resolution error.
 */
export type Resolution = { readonly file: string; readonly isPackage: boolean } | { readonly code: string };

export const NOT_FOUND: { readonly [kind in ImportKind]: string } = {
  import: "ERR_MODULE_NOT_FOUND",
  require: "MODULE_NOT_FOUND",
};

const EXTENSIONS = [".ts", ".tsx", ".js", ".jsx", ".json"];
const NodeModule = Module as unknown as Internal;

export class Resolver {
  /** The directories searched first for the optional packages that Seedbed's own guest programs import. */
  readonly #bases: readonly string[];
  readonly #known: Map<string, Resolution> = new Map();

  constructor(bases: readonly string[]) {
    this.#bases = bases;
  }

  /**
   * Resolves a specifier. `importer` and an absolute `specifier` are real paths. Throws PackageError for a missing
   * optional package.
   */
  resolve(specifier: string, importer: string, kind: ImportKind): Resolution {
    const key = `${kind}\0${path.dirname(importer)}\0${isTypeScript(importer)}\0${specifier}`;
    const found = this.#known.get(key) ?? runAs(null, () => this.#search(specifier, importer, kind));
    this.#known.set(key, found);
    return found;
  }

  #search(specifier: string, importer: string, kind: ImportKind): Resolution {
    noteLookup(specifier, importer, true);
    if (isPath(specifier)) return byPath(specifier, importer, kind);
    const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
    if (isOwnProgram(importer) && isOptionalPackage(name)) {
      const [copy] = requirePackages(path.basename(importer), [name], this.#bases) as [InstalledPackage];
      return byName(copy.specifier + specifier.slice(name.length), path.join(copy.base, "index.js"), kind);
    }
    const { mapped, belowBase } = isInPackages(importer)
      ? { mapped: [], belowBase: [] }
      : aliasesOf(specifier, importer);
    const aliased = firstSource(mapped);
    if (aliased !== null) return { file: aliased, isPackage: false };
    const found = byName(specifier, importer, kind);
    const local = "code" in found ? firstSource(belowBase) : null;
    return local === null ? found : { file: local, isPackage: false };
  }
}

export function isPath(specifier: string): boolean {
  return /^\.\.?(?:\/|$)/.test(specifier) || path.isAbsolute(specifier);
}

function byPath(specifier: string, importer: string, kind: ImportKind): Resolution {
  const target = path.resolve(path.dirname(importer), specifier) + (/(?:^|\/)\.{0,2}$/.test(specifier) ? "/" : "");
  const ofNode = (): string | null => NodeModule["_findPath"](target, [], false) || null;
  const file = isTypeScript(importer) ? firstSource([target]) : (ofNode() ?? firstSource([target]));
  return file === null ? { code: NOT_FOUND[kind] } : { file, isPackage: false };
}

/** Returns the file for the first of these paths that resolves under TypeScript's rules, or null. */
function firstSource(targets: readonly string[]): string | null {
  for (const target of targets) {
    const compiled = [target.replace(/\.([cm]?)js(x?)$/, ".$1ts$2"), target.replace(/\.js$/, ".tsx")];
    const named = target.endsWith("/") ? [] : [target, ...compiled, ...EXTENSIONS.map((end) => target + end)];
    const file = named.find(isFile) ?? EXTENSIONS.map((end) => path.join(target, `index${end}`)).find(isFile);
    // Unlike `realpathSync.native`, `realpathSync` preserves wrong letter case, so that such an import can be rejected
    // later.
    const found: string | false =
      file === undefined ? NodeModule["_findPath"](target, [], false) : fs.realpathSync(file);
    if (found) return found;
  }
  return null;
}

/**
 * Resolves a package name. An `import` falls back to the rules of `require`, as with compilers. In TypeScript, so does
 * the reverse.
 */
function byName(specifier: string, importer: string, kind: ImportKind): Resolution {
  const order = kind === "import" ? [imported, required] : isTypeScript(importer) ? [required, imported] : [required];
  let code: string | undefined;
  // Suppress deprecation warnings. Node prints each once per process, so the output would depend on earlier runs.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    for (const resolve of order) {
      try {
        const file = resolve(specifier, importer);
        if (file) return { file, isPackage: !specifier.startsWith("#") || isInPackages(file) };
        code ??= NOT_FOUND[kind];
      } catch (error) {
        code ??= (error as NodeJS.ErrnoException).code;
      }
    }
  } finally {
    process.emitWarning = emitWarning;
  }
  return { code: code ?? NOT_FOUND[kind] };
}

/** Resolves a package name as `require` does, but ignores this machine's global folders and NODE_PATH. */
function required(specifier: string, importer: string): string | false {
  const folder = path.dirname(importer);
  const paths: string[] = NodeModule["_nodeModulePaths"](folder);
  const { name } = manifestOf(manifestFolder(folder));
  const isOwn = specifier.startsWith("#") || specifier === name || specifier.startsWith(`${name}/`);
  if (!isOwn) return NodeModule["_findPath"](specifier, paths, false);
  return NodeModule["_resolveFilename"](specifier, { id: importer, filename: importer, paths }, false);
}

function imported(specifier: string, importer: string): string | false {
  const { defaultResolve } = internals().requireBuiltin("internal/modules/esm/resolve");
  const { url } = defaultResolve(specifier, { parentURL: pathToFileURL(importer).href });
  return url.startsWith("file:") && fileURLToPath(url);
}

function isFile(file: string): boolean {
  noteRead(file, "probed");
  try {
    return fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;
  } catch {
    return false;
  }
}
