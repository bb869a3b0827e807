// The tool's own TypeScript, built by esbuild into a few files when it is first started and kept until a source changes: tsx, which
// compiles file by file through a loader, takes four times as long to start a runner.
//
// Every file keeps the import.meta.url that it has as a source, and source maps lead stacks back: to the code it looks as if the
// sources ran. What lies outside of the tool, such as scenarios of users, still goes through tsx.
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { overlaidText, overlayFolder } from "./overlay.mjs";
import { quickenSpreads, SUPPORTED } from "./spreads.mjs";

/** What is started most often; one build for all of them. */
const STARTED = ["cli/main.ts", "campaign/runner.ts", "campaign/coverage/runner.ts", "tla/runner/worker.ts"];
/** The clock of a file system may lag by this much. */
const CLOCK_MS = 10;
/** Builds that nothing used for a day are removed: until then a campaign may still load parts of one. */
const KEPT_MS = 24 * 3600 * 1000;
const META = /\bimport\.meta\.(url|dirname|filename)\b/g;

/** The source files of this process that others must share, by URL, with the URL of their built form. */
const built = new Map();

/** True when this process runs the tool from its build: TypeScript needs a loader before it can be imported. */
export function isBuilt() {
  return built.size > 0;
}

/** Where a face of the tool (an `index.ts`) is to be imported from, so that it is the one that runs. */
export function builtUrl(source) {
  return built.get(source) ?? source;
}

/**
 * The built form of an entry, as a URL to import; null for a file that does not belong to the tool, or where nothing can be built
 * or kept.
 */
export async function buildOf(entry) {
  const root = rootOf(entry);
  if (root === null) return null;
  const name = path.relative(root, entry);
  const names = [...new Set([...STARTED, ...facesOf(root), name])].filter((each) => fs.existsSync(path.join(root, each)));
  const folder = path.join(placeOf(root), STARTED.includes(name) ? "tool" : name.replace(/\W+/g, "-"));
  try {
    const outputs = readKept(folder, root) ?? (await build(folder, root, names));
    for (const each of names) built.set(urlOf(root, each), urlOf(outputs, each.replace(/\.m?[jt]s$/, ".js")));
    return built.get(urlOf(root, name)) ?? null;
  } catch {
    // tsx reports what is wrong with a source.
    return null;
  }
}

function urlOf(folder, name) {
  return pathToFileURL(path.join(folder, name)).href;
}

/** The tool that a file is a part of: the repository, or a mutant's copy. */
function rootOf(entry) {
  for (let folder = path.dirname(entry); ; folder = path.dirname(folder)) {
    if (fs.existsSync(path.join(folder, "package.json")))
      return fs.existsSync(path.join(folder, "runtime", "boot.mjs")) && !entry.includes("node_modules") ? folder : null;
    if (path.dirname(folder) === folder) return null;
  }
}

/** The sources of what the package exports. */
function facesOf(root) {
  const { exports } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"));
  const compiled = Object.values(exports).flatMap((face) => (typeof face === "string" ? [] : [face.default]));
  return compiled.map((file) => file.replace(/^\.\/dist\//, "").replace(/js$/, "ts"));
}

/** A mutant borrows the packages of the tool, and what is built of it must go when it goes. */
function placeOf(root) {
  const packages = path.join(root, "node_modules");
  if (overlayFolder() !== null) return placeInOverlay(packages);
  return fs.lstatSync(packages).isSymbolicLink() ? path.join(root, ".built") : path.join(packages, ".cache", "seedbed", "built");
}

function placeInOverlay(packages) {
  const link = path.join(overlayFolder(), "node_modules");
  if (!fs.existsSync(link)) {
    fs.writeFileSync(path.join(overlayFolder(), "package.json"), '{ "type": "module" }');
    fs.symlinkSync(packages, link, "junction");
  }
  return overlayFolder();
}

/** The folder of the last build, if all its sources are as they were. All processes of an overlay run its first build. */
function readKept(folder, root) {
  const manifest = path.join(folder, "last.json");
  if (!fs.existsSync(manifest)) return null;
  const { outputs, sources } = JSON.parse(fs.readFileSync(manifest, "utf8"));
  return overlayFolder() !== null || sources.every(([name, stamp]) => stampOf(path.join(root, name)) === stamp) ? path.join(folder, outputs) : null;
}

/** Nobody can set ctime: a file with the same stamp has the same content. */
function stampOf(file) {
  const stat = fs.statSync(file, { throwIfNoEntry: false });
  return stat === undefined ? "" : `${stat.size} ${stat.mtimeMs} ${stat.ctimeMs}`;
}

async function build(folder, root, names) {
  const esbuild = await import("esbuild");
  const startMs = Date.now();
  const outputs = `${startMs.toString(36)}-${process.pid}`;
  const { metafile } = await esbuild.build({
    absWorkingDir: root,
    entryPoints: names,
    outbase: ".",
    outdir: path.join(folder, outputs),
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node20",
    packages: "external",
    // The package promises bundlers of users that its files have no side effects; entries of ours have.
    ignoreAnnotations: true,
    sourcemap: "linked",
    sourcesContent: false,
    metafile: true,
    logLevel: "silent",
    supported: SUPPORTED,
    plugins: [placed],
  });
  await esbuild.stop();
  for (const name of Object.keys(metafile.outputs)) if (name.endsWith(".js")) quickenSpreads(path.join(root, name));
  keep(folder, root, { outputs, startMs, sources: Object.keys(metafile.inputs) });
  return path.join(folder, outputs);
}

/** Gives each file the place of its source; this file stays outside, as it knows what the process started from. */
const placed = {
  name: "placed",
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /\/build\.mjs$/ }, () => ({ path: import.meta.url, external: true }));
    onLoad({ filter: /\.m?ts$|\.mjs$/ }, async ({ path: file }) => {
      const values = { url: pathToFileURL(file).href, dirname: path.dirname(file), filename: file };
      const text = overlaidText(file) ?? await fs.promises.readFile(file, "utf8");
      return { contents: text.replace(META, (_all, name) => JSON.stringify(values[name])), loader: file.endsWith("ts") ? "ts" : "js" };
    });
  },
};

/** Not kept if a source was written while it was built: nobody knows which form was read. */
function keep(folder, root, { outputs, startMs, sources }) {
  const own = ["build.mjs", "spreads.mjs"].map((name) => path.join("runtime", "loader", name));
  const files = [...sources, ...own];
  const isSettled = (name) => fs.statSync(path.join(root, name)).ctimeMs < startMs - CLOCK_MS;
  if (overlayFolder() !== null || files.every(isSettled)) {
    const text = JSON.stringify({ outputs, sources: files.map((name) => [name, stampOf(path.join(root, name))]) });
    const manifest = path.join(folder, "last.json");
    fs.writeFileSync(`${manifest}.${process.pid}`, text);
    fs.renameSync(`${manifest}.${process.pid}`, manifest);
  }
  for (const name of fs.readdirSync(folder)) {
    const old = path.join(folder, name);
    if (name !== outputs && !name.startsWith("last.json") && startMs - fs.statSync(old).mtimeMs > KEPT_MS) fs.rmSync(old, { recursive: true, force: true });
  }
}
