/**
 * Provides the script and stylesheet of the HTML report, each as one string. The installed package has them prebuilt.
 * In a clone, esbuild builds them on first use, and they are cached until one of their sources changes.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

export type Bundle = { readonly script: string; readonly style: string };

const FOLDER = path.dirname(fileURLToPath(import.meta.url));
/** The prebuilt bundle, which `npm run build` writes next to the compiled form of this file. */
const BUILT = path.join(FOLDER, "page.json");

export async function pageBundle(): Promise<Bundle> {
  if (fs.existsSync(BUILT)) return JSON.parse(fs.readFileSync(BUILT, "utf8")) as Bundle;
  const kept = path.join(FOLDER, "../../../node_modules/.cache/seedbed/page.json");
  const known = readKept(kept);
  if (known !== null) return known;
  const { sources, ...bundle } = await buildBundle();
  const hashes = Object.fromEntries(sources.map((file) => [file, hashOf(file)]));
  try {
    fs.mkdirSync(path.dirname(kept), { recursive: true });
    fs.writeFileSync(`${kept}.${process.pid}`, JSON.stringify({ bundle, hashes }));
    fs.renameSync(`${kept}.${process.pid}`, kept);
  } catch {
    // If the cache cannot be written, the bundle is built again each time.
  }
  return bundle;
}

/** Returns the cached bundle, or null if there is none or one of its source files has changed. */
function readKept(file: string): Bundle | null {
  if (!fs.existsSync(file)) return null;
  const { bundle, hashes } = JSON.parse(fs.readFileSync(file, "utf8")) as {
    readonly bundle: Bundle;
    readonly hashes: { readonly [source: string]: string };
  };
  return Object.entries(hashes).every(([source, hash]) => hashOf(source) === hash) ? bundle : null;
}

function hashOf(file: string): string | null {
  return fs.existsSync(file) ? createHash("sha256").update(fs.readFileSync(file)).digest("hex") : null;
}

/**
 * Builds the HTML report's script and stylesheet, which requires Seedbed's sources and esbuild. `sources` lists the
 * input files.
 */
export async function buildBundle(): Promise<Bundle & { readonly sources: readonly string[] }> {
  const { build } = await import("esbuild");
  const { outputFiles, metafile } = await build({
    entryPoints: { page: path.join(FOLDER, "page/main.tsx"), style: path.join(FOLDER, "page/style.css") },
    outdir: FOLDER,
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
    absWorkingDir: FOLDER,
    // Build a classic script, because browsers may refuse to load ES modules in a page opened from a file.
    format: "iife",
    target: "es2022",
    jsx: "automatic",
    jsxImportSource: "preact",
    legalComments: "inline",
  });
  const textOf = (ending: string): string => outputFiles.find((file) => file.path.endsWith(ending))!.text;
  const sources = Object.keys(metafile.inputs).map((source) => path.join(FOLDER, source));
  return { script: textOf("page.js"), style: textOf("style.css"), sources };
}
