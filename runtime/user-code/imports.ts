/**
 * Finds the files that a user's scenario imports, directly or indirectly, by reading their text.
 *
 * Nothing is executed, so a file can be hashed even if it no longer loads. Relative imports and those of a package's
 * own `imports` field are followed. A package in node_modules is represented by its package.json, and a linked one (a
 * workspace) by its code. An import that cannot be resolved, such as an alias of tsconfig.json, is reported by name and
 * has no hash. An import with a computed specifier is not detected.
 */
import * as fs from "node:fs";
import { builtinModules, createRequire } from "node:module";
import * as path from "node:path";
import { isFile } from "../files/find-file.ts";
import { specifiersOf } from "./imports-lexer.ts";
import { ENTRY_POINTS } from "../sources/layers.ts";

export type ImportClosure = {
  /** Absolute paths of the starting file and of the files that it imports, in the order of discovery. */
  readonly files: readonly string[];
  /** Maps the name of each imported package to the path of its package.json. */
  readonly packages: ReadonlyMap<string, string>;
  /** The import specifiers that could not be resolved. */
  readonly unknown: readonly string[];
};

/** Maximum number of files to follow. It exceeds any real project, and stops a link that leads into a whole disk. */
const FILES_MAX = 20_000;

const CODE = /\.(?:[cm]?[jt]sx?|json)$/;
const EXTENSIONS = ["", ".ts", ".tsx", ".mts", ".cts", ".js", ".mjs", ".cjs", ".json", "/index.ts", "/index.js"];
/** The source extensions for each compiled extension. In TypeScript, an import of "./a.js" may refer to a.ts. */
const WRITTEN_AS: { readonly [extension: string]: readonly string[] } = {
  ".js": [".ts", ".tsx"],
  ".mjs": [".mts"],
  ".cjs": [".cts"],
};

/** `isFollowed` can exclude imported files, together with their own imports. */
export function importsOf(file: string, isFollowed: (file: string) => boolean = () => true): ImportClosure {
  const files = new Set<string>();
  const packages = new Map<string, string>();
  const unknown = new Set<string>();
  const waiting = [file];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    if (files.has(next) || files.size >= FILES_MAX) continue;
    files.add(next);
    for (const specifier of specifiersIn(next)) {
      const found = follow(specifier, next);
      if (found === null) unknown.add(specifier);
      else if (found.kind === "files") waiting.push(...found.files.filter(isFollowed).reverse());
      else if (found.kind === "package") packages.set(found.name, found.manifest);
    }
  }
  return { files: [...files], packages, unknown: [...unknown].sort() };
}

/** Matches dynamic imports and uses of `require`, whose targets are not known without executing the code. */
const LOADS_LATER = /\bimport\s*[(/]|\bimport\.meta\.resolve\b|\b(?:require|createRequire)\b/;

/**
 * Returns the entry points of Seedbed that a file uses, directly or through its imports, if it needs no compiler. That
 * holds if all these files are .mjs files that import only each other, Seedbed and `node:` modules. Otherwise returns
 * null.
 */
export function entryPointsOfPlain(file: string): string[] | null {
  const files = new Set([fs.realpathSync(file)]);
  const entryPoints = new Set<string>();
  for (const next of files) {
    const text = next.endsWith(".mjs") ? textOf(next) : null;
    if (text === null || LOADS_LATER.test(text)) return null;
    for (const specifier of specifiersOf(text, { mayHaveJsx: false })) {
      if (Object.hasOwn(ENTRY_POINTS, specifier)) entryPoints.add(specifier);
      else if (!specifier.startsWith("node:")) {
        const meant = /^\.\.?\/.*\.mjs$/.test(specifier) ? filesMeant(path.resolve(next, "..", specifier)) : [];
        if (meant.length !== 1) return null;
        files.add(fs.realpathSync(meant[0]!));
      }
    }
  }
  return [...entryPoints];
}

export function specifiersIn(file: string): string[] {
  if (!CODE.test(file) || file.endsWith(".json")) return [];
  return specifiersOf(textOf(file) ?? "", { mayHaveJsx: !/\.[cm]?ts$/.test(file) });
}

function textOf(file: string): string | null {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return null;
  }
}

type ImportTarget =
  | { readonly kind: "files"; readonly files: readonly string[] }
  | { readonly kind: "package"; readonly name: string; readonly manifest: string }
  | { readonly kind: "ours" };

function follow(specifier: string, from: string): ImportTarget | null {
  if (specifier.startsWith("node:") || builtinModules.includes(specifier)) return { kind: "ours" };
  if (specifier === "seedbed" || specifier.startsWith("seedbed/")) return { kind: "ours" };
  if (/^\.\.?(\/|$)/.test(specifier) || path.isAbsolute(specifier)) {
    const files = filesMeant(path.resolve(path.dirname(from), specifier.replace(/[?#].*$/, "")));
    return files.length === 0 ? null : { kind: "files", files };
  }
  if (specifier.startsWith("#")) return ownImport(specifier, from);
  return packageOf(specifier, from);
}

/**
 * Returns every existing file that an import of the path `base` may refer to. Which one is loaded depends on the
 * loader.
 */
function filesMeant(base: string): string[] {
  const candidates = EXTENSIONS.map((extension) => base + extension);
  for (const [extension, written] of Object.entries(WRITTEN_AS)) {
    if (base.endsWith(extension)) candidates.push(...written.map((other) => base.slice(0, -extension.length) + other));
  }
  return candidates.filter((candidate) => isFile(candidate));
}

function ownImport(specifier: string, from: string): ImportTarget | null {
  try {
    return { kind: "files", files: [createRequire(from).resolve(specifier)] };
  } catch {
    return null;
  }
}

function packageOf(specifier: string, from: string): ImportTarget | null {
  const name = specifier
    .split("/")
    .slice(0, specifier.startsWith("@") ? 2 : 1)
    .join("/");
  for (let folder = path.dirname(from); ; folder = path.dirname(folder)) {
    const manifest = path.join(folder, "node_modules", name, "package.json");
    if (isFile(manifest)) {
      const real = fs.realpathSync(path.dirname(manifest));
      const isLinked = !real.split(path.sep).includes("node_modules");
      return isLinked ? { kind: "files", files: codeIn(real) } : { kind: "package", name, manifest };
    }
    if (path.dirname(folder) === folder) return null;
  }
}

function codeIn(folder: string): string[] {
  const files: string[] = [];
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    if (entry.name === "node_modules" || entry.name.startsWith(".") || files.length >= FILES_MAX) continue;
    const full = path.join(folder, entry.name);
    if (entry.isDirectory()) files.push(...codeIn(full));
    else if (entry.isFile() && CODE.test(entry.name)) files.push(full);
  }
  return files.sort();
}
