/** The process that bundles one guest: `make.ts ENTRY OUT`. Writes a BundleRecord; what is wrong goes to stderr. */
import * as fs from "node:fs";
import { SourceMap } from "node:module";
import * as path from "node:path";
import type { BuildFailure } from "esbuild";
import { type BundleRecord, hashOf, isInstalled } from "./bundle.ts";
import { loadEsbuild } from "./esbuild.ts";
import { type LineTable, makeLineTable } from "./lines.ts";
import { asFunction, LINES_BEFORE } from "./module-text.ts";
import { GUEST_ROOT, keepPlaces, placeIn } from "./places.ts";

type Built = {
  readonly text: string;
  readonly map: string;
  readonly files: readonly string[];
  readonly absent: BundleRecord["absent"];
};

/** One text, with the files that went into it. */
async function build(entry: string, format: "cjs" | "esm"): Promise<Built> {
  const esbuild = await loadEsbuild();
  const { outputFiles, metafile } = await esbuild.build({
    entryPoints: [entry],
    absWorkingDir: path.dirname(entry),
    bundle: true,
    platform: "node",
    format,
    target: "node20",
    // What stays of import() becomes a call of the guest's own require.
    supported: { "dynamic-import": false },
    // Nothing is written: the map names its sources relative to this.
    outfile: path.join(path.dirname(entry), "bundle.js"),
    write: false,
    sourcemap: "external",
    sourcesContent: false,
    metafile: true,
    logLevel: "silent",
    legalComments: "none",
    plugins: [keepPlaces],
  });
  const files = Object.keys(metafile.inputs).map((file) => path.resolve(path.dirname(entry), file));
  const [map, text] = [".map", ".js"].map((end) => outputFiles.find(({ path }) => path.endsWith(end))!.text);
  const absent = Object.values(metafile.inputs)
    .flatMap(({ imports }, i) =>
      imports.filter(({ external }) => external).map((each) => [files[i]!, each.path] as const),
    )
    .filter((each) => !isInstalled(each));
  // The text becomes the body of a function, where the line of the interpreter is a syntax error.
  return { text: text!.replace(/^#!.*/, ""), map: map!, files, absent };
}

function linesOf({ text, map, files }: Built, entry: string, linesBefore: number, root: string): LineTable {
  const found = new SourceMap(JSON.parse(map));
  const known = new Set(files);
  return makeLineTable(
    text.split("\n").length + linesBefore,
    (line) => {
      const place = found.findEntry(line - linesBefore, Number.MAX_SAFE_INTEGER);
      if (!("originalSource" in place) || place.originalSource === undefined) return null;
      const file = path.resolve(path.dirname(entry), place.originalSource);
      return known.has(file) ? { file, line: place.originalLine } : null;
    },
    (file) => guestPath(root, file),
  );
}

function guestPath(root: string, file: string): string {
  return path.posix.join(GUEST_ROOT, path.relative(root, file).split(path.sep).join("/"));
}

async function make(entry: string): Promise<BundleRecord> {
  let linesBefore = 0;
  const built = await build(entry, "cjs").catch(async (error: unknown) => {
    if (!/Top-level await/.test(describe(error))) throw error;
    linesBefore = LINES_BEFORE;
    return build(entry, "esm");
  });
  const { files, absent } = built;
  const text = linesBefore === 0 ? built.text : asFunction(built.text);
  const root = commonFolder(files);
  const inputs = Object.fromEntries(files.map((file) => [file, hashOf(fs.readFileSync(file))]));
  const code = placeIn(text, root);
  return { name: guestPath(root, entry), root, code, inputs, absent, lines: linesOf(built, entry, linesBefore, root) };
}

/** The folder that holds all of them. */
function commonFolder(files: readonly string[]): string {
  let folder = path.dirname(files[0]!);
  while (!files.every((file) => file.startsWith(folder === path.sep ? folder : folder + path.sep)))
    folder = path.dirname(folder);
  return folder;
}

function describe(error: unknown): string {
  const { errors } = error as BuildFailure;
  if (!Array.isArray(errors)) return error instanceof Error ? error.message : String(error);
  return errors
    .slice(0, 5)
    .map(({ text, location }) => `${text}${location === null ? "" : ` (${location.file}:${location.line})`}`)
    .join("\n");
}

const [entry, out] = process.argv.slice(2) as [string, string];
try {
  const record = await make(entry);
  fs.mkdirSync(path.dirname(out), { recursive: true });
  // Several processes may want the same guest at once: each writes a file of its own, and the last one wins.
  const part = `${out}.${process.pid}`;
  fs.writeFileSync(part, JSON.stringify(record));
  fs.renameSync(part, out);
} catch (error) {
  process.stderr.write(`${describe(error)}\n`);
  process.exitCode = 1;
}
