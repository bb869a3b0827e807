// Bundles Seedbed into a few files with esbuild: the sources at start-up (build.mjs), and dist/ for the published
// package.
//
// Each module keeps its own import.meta, and stacks.mjs maps stack traces to the original files, so bundled code
// behaves the same.
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import * as esbuild from "esbuild";
import { overlaidText } from "./overlay.mjs";
import { optimizeSpreads, SUPPORTED } from "./spreads.mjs";

/**
 * The dependencies that are included in the bundle. Every command loads them, but needs only part of their 150 files.
 * All other dependencies stay external.
 */
const INCLUDED = /^(?:chalk|seedrandom|yargs|zod)$/;

/** esbuild options for bundling the sources. The source maps are linked, because code coverage follows those links. */
const FROM_SOURCES = { sourcemap: "linked", supported: SUPPORTED };
/**
 * esbuild options for the published bundle, whose input has no object spreads left. The source maps are not linked,
 * because Node would read them all as soon as tsx is registered.
 */
const SHIPPED = { sourcemap: "external", minifyWhitespace: true, lineLimit: 200 };

/**
 * Bundles `entries` (files in `root`, keyed by output name) into `outdir`, and returns the input files, relative to
 * `root`. With `isShipped`, the bundle refers to files outside it by relative URLs.
 */
export async function bundle({ root, entries, outdir, isShipped }) {
  const realRoot = fs.realpathSync(root);
  const isOwn = (file) => !/^\.\.|node_modules/.test(path.relative(realRoot, file));
  const loader = path.join(realRoot, "runtime", "loader");
  // An included dependency gets a made-up path, because its installed location is not known at build time. That
  // suffices for yargs, which only looks for the package.json above node_modules.
  const placeOf = (file) => (isOwn(file) ? file : path.join(realRoot, "node_modules", "included", "index.js"));
  const urlOf = (file) => (isShipped ? relativeUrl(loader, placeOf(file)) : pathToFileURL(placeOf(file)).href);
  // Use the URL of this loader, because the original's loader also starts patched copies of the sources.
  const loaderUrl = isShipped ? `${relativeUrl(outdir, loader)}/build.mjs` : new URL("build.mjs", import.meta.url).href;
  const { metafile } = await esbuild.build({
    absWorkingDir: realRoot,
    entryPoints: entries,
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node20",
    // Ignore `sideEffects` in package.json. It is meant for users' bundlers, and our own entry files do have side
    // effects.
    ignoreAnnotations: true,
    ...(isShipped ? SHIPPED : FROM_SOURCES),
    sourcesContent: false,
    metafile: true,
    logLevel: "silent",
    nodePaths: [fileURLToPath(new URL("../../node_modules", import.meta.url))],
    define: { "import.meta": "ownMeta" },
    plugins: [packages(isOwn), placed(loaderUrl, urlOf)],
  });
  await esbuild.stop();
  const scripts = Object.keys(metafile.outputs).filter((name) => name.endsWith(".js"));
  if (!isShipped) for (const name of scripts) optimizeSpreads(path.join(realRoot, name));
  return Object.keys(metafile.inputs).filter((name) => !name.startsWith("width:"));
}

function packages(isOwn) {
  const setup = ({ onLoad, onResolve }) => {
    // Replace string-width, which takes 0.1 s to load its Unicode tables. yargs uses it to lay out the help on every
    // command, and the help has no wide characters. Seedbed's own modules get the real package.
    onResolve({ filter: /^string-width$/ }, ({ importer }) =>
      isOwn(importer) ? undefined : { path: "index", namespace: "width" },
    );
    onLoad({ filter: /^/, namespace: "width" }, () => ({
      contents: `import { stripVTControlCharacters as plain } from "node:util"; export default (text) => plain(text).length;`,
    }));
    onResolve({ filter: /^[^./]/ }, ({ path: name, importer, kind }) =>
      kind !== "entry-point" && isOwn(importer) && !INCLUDED.test(name) ? { external: true } : undefined,
    );
  };
  return { name: "packages", setup };
}

/**
 * An esbuild plugin that gives each module the import.meta of its original file. It keeps build.mjs out of the bundle,
 * because that module's state records which bundle the process runs.
 */
function placed(loaderUrl, urlOf) {
  const setup = ({ onLoad, onResolve }) => {
    onResolve({ filter: /\/build\.mjs$/ }, () => ({ path: loaderUrl, external: true }));
    onLoad({ filter: /\.m?[jt]s$/ }, ({ path: file }) => {
      const text = (overlaidText(file) ?? fs.readFileSync(file, "utf8"))
        .replace(/^#!.*/, "")
        // Import zod as a namespace: esbuild can drop the unused parts of a namespace, but not of an exported object.
        .replace(/^import \{ z \} from "zod"/m, 'import * as z from "zod"');
      const url = JSON.stringify(urlOf(file));
      const meta = `import { metaOf as ownMetaOf } from "./build.mjs"; const ownMeta = ownMetaOf(${url});`;
      return { contents: text.includes("import.meta") ? meta + text : text, loader: file.endsWith("ts") ? "ts" : "js" };
    });
  };
  return { name: "placed", setup };
}

function relativeUrl(folder, file) {
  return path.relative(folder, file).split(path.sep).map(encodeURIComponent).join("/");
}
