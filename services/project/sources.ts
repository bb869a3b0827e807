/** Resolves the file that a command names. For a compiled file, finds its TypeScript source. */
import * as path from "node:path";
import { parseTsconfig } from "get-tsconfig";
import { isFile, manifestOf, packageOf } from "./manifest.ts";

const EXTENSIONS = ["", ".ts", ".js", ".mjs", ".cjs", ".mts", ".cts", ".tsx", "/index.ts", "/index.js"];
/** Matches a path with a JavaScript or TypeScript extension, or with none, such as bin/www. */
const PROGRAM = /(?:^|[\\/])[^.\\/]+$|\.[cm]?[jt]sx?$/;

/**
 * Returns the file that `name` refers to, or null. Prefers the source of a compiled file, because it needs no build and
 * explanations then show the user's own lines.
 */
export function sourceOf(folder: string, name: string): string | null {
  const named = path.resolve(folder, name);
  const { main } = manifestOf(named);
  const file = typeof main === "string" ? path.resolve(named, main) : named;
  const root = packageOf(path.dirname(file)) ?? folder;
  const stem = file.replace(/\.[cm]?js$/, "");
  const sources = buildsOf(root).flatMap(({ from, to }) =>
    stem.startsWith(to + path.sep) ? [from + stem.slice(to.length)] : [],
  );
  const candidates = [...sources, file, stem].flatMap((each) => EXTENSIONS.map((extension) => each + extension));
  const found = candidates.find((each) => PROGRAM.test(each) && isFile(each));
  return found === undefined ? null : path.normalize(found);
}

/**
 * Returns pairs of a source directory and its build output: those from tsconfig.json first, then the conventional
 * pairs.
 */
function buildsOf(root: string): { from: string; to: string }[] {
  const configured = ["tsconfig.build.json", "tsconfig.json"].flatMap((name) => {
    const { outDir, rootDir } = optionsOf(path.join(root, name));
    return outDir === undefined ? [] : (rootDir === undefined ? ["src", "."] : [rootDir]).map((from) => [from, outDir]);
  });
  const usual = ["dist", "build", "out", "lib"].flatMap((to) => [`${to}/src`, to].map((each) => ["src", each]));
  return [...configured, ...usual].map(([from, to]) => ({
    from: path.resolve(root, from!),
    to: path.resolve(root, to!),
  }));
}

function optionsOf(file: string): { readonly outDir?: string; readonly rootDir?: string } {
  try {
    return parseTsconfig(file).compilerOptions ?? {};
  } catch {
    return {}; // the file is missing, or extends a package that is not installed
  }
}
