// Bundles the tool into few files with esbuild: the sources when they are started (build.mjs), and dist/ for the package.
//
// Each module keeps its own import.meta, and stacks.mjs maps stack traces back, so the code cannot see the difference.
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import * as esbuild from "esbuild";
import { overlaidText } from "./overlay.mjs";
import { quickenSpreads, SUPPORTED } from "./spreads.mjs";

/** The packages that every command loads: 150 files, of which it needs a part. All others stay where they are installed. */
const INCLUDED = /^(?:chalk|seedrandom|yargs|zod)$/;

/** Coverage follows the links to the maps. */
const FROM_SOURCES = { sourcemap: "linked", supported: SUPPORTED };
/** The compiled files have no spreads left. Node would read linked maps as soon as tsx is registered. */
const SHIPPED = { sourcemap: "external", minifyWhitespace: true, lineLimit: 200 };

/**
 * Bundles the entries (files by the names of their outputs) of `root` into `outdir`, and returns the files that
 * were read, relative to `root`. A bundle that `isShipped` refers to the other files by relative URLs.
 */
export async function bundle({ root, entries, outdir, isShipped }) {
  const realRoot = fs.realpathSync(root);
  const isOwn = (file) => !/^\.\.|node_modules/.test(path.relative(realRoot, file));
  const loader = path.join(realRoot, "runtime", "loader");
  // Where an included package will be installed is not known. yargs only looks for the package.json above node_modules.
  const placeOf = (file) => (isOwn(file) ? file : path.join(realRoot, "node_modules", "included", "index.js"));
  const urlOf = (file) => (isShipped ? relativeUrl(loader, placeOf(file)) : pathToFileURL(placeOf(file)).href);
  // A patched copy of the sources is started by the loader of the original.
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
    // The package promises bundlers of users that its files have no side effects; entries of ours have.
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
  if (!isShipped) for (const name of scripts) quickenSpreads(path.join(realRoot, name));
  return Object.keys(metafile.inputs).filter((name) => !name.startsWith("width:"));
}

function packages(isOwn) {
  const setup = ({ onLoad, onResolve }) => {
    // yargs lays out the help of every command that it runs, and this package takes 0.1 s to load its Unicode tables.
    // The help has no wide characters.
    onResolve({ filter: /^string-width$/ }, () => ({ path: "index", namespace: "width" }));
    onLoad({ filter: /^/, namespace: "width" }, () => ({
      contents: `import { stripVTControlCharacters as plain } from "node:util"; export default (text) => plain(text).length;`,
    }));
    onResolve({ filter: /^[^./]/ }, ({ path: name, importer, kind }) =>
      kind !== "entry-point" && isOwn(importer) && !INCLUDED.test(name) ? { external: true } : undefined,
    );
  };
  return { name: "packages", setup };
}

/** Gives each module the import.meta of its own file. The loader stays outside, as it knows what the process started from. */
function placed(loaderUrl, urlOf) {
  const setup = ({ onLoad, onResolve }) => {
    onResolve({ filter: /\/build\.mjs$/ }, () => ({ path: loaderUrl, external: true }));
    onLoad({ filter: /\.m?[jt]s$/ }, ({ path: file }) => {
      const text = (overlaidText(file) ?? fs.readFileSync(file, "utf8"))
        .replace(/^#!.*/, "")
        // esbuild drops the unused parts of a namespace, but not those of an exported object.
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
