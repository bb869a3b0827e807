/**
 * Where each file of a guest believes to be. A bundle is one file: `__dirname`, `__filename` and `import.meta` are
 * written into the text of each file, below a root that is the same on every machine.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Loader, Plugin } from "esbuild";
import { overlaidText } from "../../loader/overlay.mjs";
import { withMetadata } from "./decorators.ts";

/** The folder that holds all files of the program, as the guest sees it. */
export const GUEST_ROOT = "/app";

/** Stands in front of absolute paths until all files are known. */
const MARK = "seedbed-place:";

/** Counts only while nothing but comments stands before it. */
const USE_STRICT = /^(?:\s|\/\/.*\r?\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*["']use strict["']/;

/** As under Node, a frame in a package names the file that runs: the sources in its map are often not installed. */
const MAP_COMMENT = /\/\/[#@] sourceMappingURL=[^\s"'`]+\s*$/;
const PACKAGES = `${path.sep}node_modules${path.sep}`;

const LOADERS: { readonly [extension: string]: Loader } = {
  ".ts": "ts",
  ".mts": "ts",
  ".cts": "ts",
  ".tsx": "tsx",
  ".jsx": "jsx",
};

/** `consulted` gets the configuration files on which the result depends. */
export const keepPlaces = (consulted: Set<string>): Plugin => ({
  name: "places",
  setup: (build) => {
    // Thrown where it is loaded: a package that can do without catches it.
    build.onLoad({ filter: /\.node$/, namespace: "file" }, ({ path: file }) => {
      const what = `${path.basename(file)} is a native add-on, which cannot run in a simulation: use a package without one`;
      return { contents: `throw Object.assign(new Error(${JSON.stringify(what)}), { code: "MODULE_NOT_FOUND" });` };
    });
    build.onLoad({ filter: /\.[cm]?[jt]sx?$/, namespace: "file" }, ({ path: file }) => {
      const overlaid = overlaidText(file);
      const text = overlaid ?? fs.readFileSync(file, "utf8");
      const placed = withPlaces(file.includes(PACKAGES) ? text.replace(MAP_COMMENT, "") : text, file);
      const contents = withMetadata(placed, file, consulted);
      if (contents === text && overlaid === undefined) return undefined;
      return { contents, loader: LOADERS[path.extname(file)] ?? "js" };
    });
  },
});

/** Every line stays where it is. */
function withPlaces(text: string, file: string): string {
  if (!/\b__dirname\b|\b__filename\b|\bimport\.meta\b/.test(text)) return text;
  const name = JSON.stringify(`${MARK}${file}`);
  const folder = JSON.stringify(`${MARK}${path.dirname(file)}`);
  const isModule = /^\s*(?:import|export)\b/m.test(text);
  const isDeclared = /\b(?:const|let|var)\s+__(?:dir|file)name\b/.test(text);
  const placed = text
    .replace(/^#!.*/, "")
    .replace(/\bimport\.meta\.url\b/g, `("file://" + ${name})`)
    .replace(/\bimport\.meta\.dirname\b/g, folder)
    .replace(/\bimport\.meta\.filename\b/g, name);
  const names = isModule || isDeclared ? "" : `var __dirname = ${folder}, __filename = ${name};`;
  const strict = USE_STRICT.test(placed) ? '"use strict";' : "";
  return `${strict}${names}${placed}`;
}

export function guestPath(root: string, file: string): string {
  return path.posix.join(GUEST_ROOT, path.relative(root, file).split(path.sep).join("/"));
}

export function ownFolders(root: string, files: readonly string[]): string[] {
  const folders = new Set(files.map((file) => guestPath(root, path.dirname(file))));
  return [...folders].filter((folder) => !folder.includes("/node_modules")).sort();
}

/** Puts the paths that were marked below the root of the guest. */
export function placeIn(code: string, root: string): string {
  const inText = (folder: string): string => JSON.stringify(folder).slice(1, -1);
  return code.replaceAll(`${MARK}${inText(root === path.sep ? "" : root)}`, GUEST_ROOT).replaceAll(MARK, "");
}
