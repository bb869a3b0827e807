/**
 * `npm run build`: compiles the package into the given folder, precomputes the files that a clone generates on demand,
 * and optimizes the code. It does not check types; `npm run check` does.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { transform } from "esbuild";
import { shippedEntries } from "../../runtime/loader/build.mjs";
import { bundle } from "../../runtime/loader/bundle.mjs";
import { optimizeSpreads, SUPPORTED } from "../../runtime/loader/spreads.mjs";
import { BUILT_HASHES, hashLayers } from "../../runtime/sources/sources.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import { BUILT_COMMIT, toolCommit } from "../../runtime/sources/commit.ts";
import { buildCore } from "./build-core.ts";
import { collectParts } from "../report/collect-parts.ts";
import { buildBundle } from "../report/html/bundle.ts";

// Make Go's garbage collector run less often. The TypeScript compiler and esbuild are Go programs, and by default the
// compiler spends almost half of its time collecting garbage.
process.env["GOGC"] ??= "400";

fs.mkdirSync(process.argv[2]!, { recursive: true });
const dist = fs.realpathSync(process.argv[2]!);
const compiler = fileURLToPath(new URL("bin/tsc", import.meta.resolve("typescript/package.json")));
const words = [compiler, "-p", "tsconfig.build.json", "--noCheck", "--outDir", dist];
execFileSync(process.execPath, words, { cwd: toolRoot(), stdio: "inherit" });
removeUnusedDeclarations();

const write = (file: string, value: unknown): void =>
  fs.writeFileSync(path.join(dist, "cli", "report", file), JSON.stringify(value));
write("html/page.json", await buildBundle());
write("list-parts.json", collectParts());

const scripts = fs.readdirSync(dist, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".js"));
await Promise.all(scripts.map((name) => optimizeSpreadsIn(path.join(dist, name))));
await buildCore(toolRoot(), dist, path.join(dist, "core"));
await bundleCommand();
fs.writeFileSync(path.join(dist, BUILT_HASHES), JSON.stringify(hashLayers(dist)));
const commit = await toolCommit();
if (commit !== null) fs.writeFileSync(path.join(dist, BUILT_COMMIT), commit);

/** Removes the declaration files that no entry point imports. They would be almost a third of the files to install. */
function removeUnusedDeclarations(): void {
  const { exports } = JSON.parse(fs.readFileSync(path.join(toolRoot(), "package.json"), "utf8"));
  const entries = Object.values<{ types?: string }>(exports).flatMap(({ types }) => types ?? []);
  const files = entries.map((entry) => path.join(dist, path.relative("dist", entry)));
  const flags = ["--ignoreConfig", "--listFilesOnly", "--module", "nodenext"];
  const listed = execFileSync(process.execPath, [compiler, ...flags, ...files], { encoding: "utf8" });
  const used = new Set(listed.split(/\r?\n/).map((file) => path.resolve(file)));
  for (const name of fs.readdirSync(dist, { recursive: true, encoding: "utf8" }))
    if (/\.d\.m?ts$/.test(name) && !used.has(path.join(dist, name))) fs.rmSync(path.join(dist, name));
}

/**
 * Rewrites the object spreads of a compiled file to a faster form, as the bundler does. Guests and programs that import
 * the package load these unbundled files.
 */
async function optimizeSpreadsIn(file: string): Promise<void> {
  const text = fs.readFileSync(file, "utf8");
  if (!text.includes("...")) return;
  fs.writeFileSync(file, (await transform(text, { supported: SUPPORTED })).code);
  optimizeSpreads(file);
}

/**
 * Bundles the command line and its workers into dist/bundle, and replaces cli/main.js by a stub that loads the bundle.
 */
async function bundleCommand(): Promise<void> {
  const main = path.join(dist, "cli", "main.js");
  fs.renameSync(main, path.join(dist, "cli", "start.js"));
  const lines = [
    "#!/usr/bin/env node",
    'import { shippedOf } from "../runtime/loader/build.mjs";',
    'await import(shippedOf(new URL("start.js", import.meta.url).href));',
  ];
  fs.writeFileSync(main, `${lines.join("\n")}\n`);
  const outdir = path.join(dist, "bundle");
  const inputs = await bundle({ root: dist, entries: shippedEntries(toolRoot()), outdir, isShipped: true });
  const packages = new Set(inputs.flatMap((name) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(name) ?? []));
  const licences = [...packages].sort().map((folder) => licenceOf(path.resolve(dist, folder)));
  fs.writeFileSync(path.join(outdir, "LICENSES.txt"), licences.join("\n\n"));
}

/**
 * Returns the licence text of a bundled package: its licence file, or else the licence section at the end of its
 * README.
 */
function licenceOf(folder: string): string {
  const name = fs.readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  const text = fs.readFileSync(path.join(folder, name ?? "README.md"), "utf8");
  const licence = name === undefined ? /^licen[cs]e\b.*/ims.exec(text)?.[0] : text;
  if (licence === undefined) throw new Error(`${folder} is bundled, but its licence was not found`);
  return `# ${path.basename(folder)}\n\n${licence}`;
}
