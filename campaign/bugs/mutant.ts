/** Builds a mutant: a copy of the sources with one patch applied. The sources themselves are never touched. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { isBuilt } from "../../runtime/loader/build.mjs";
import { UsageError } from "../../runtime/command/errors.ts";
import { runLayerOf, SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { hashSources, portable } from "../../runtime/sources/sources.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import { registerTypeScript } from "../../runtime/loader/typescript.mjs";
import type { loadScenario } from "../catalog.ts";
import type { execute } from "../../run/execute.ts";
import type { Patch } from "../../scenarios/bug.ts";
import { patchPath } from "../../scenarios/bugs.ts";
import { applyPatch } from "./patch.ts";

export type Mutant = {
  readonly bug: Patch;
  /** SHA-256 of the patch, in hex. */
  readonly patchHash: string;
  readonly folder: string;
  /** The entry point for worker processes in the patched copy (its campaign/runner.ts). */
  readonly runnerEntry: URL;
};

export function patchText(bug: Patch): string {
  return fs.readFileSync(path.join(toolRoot(), patchPath(bug)), "utf8");
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/**
 * Throws UsageError in the published package, which has only compiled code. Bug patches need the TypeScript sources.
 */
export function demandSources(): void {
  if (!import.meta.url.endsWith(".ts"))
    throw new UsageError(
      "the bug catalogue patches Seedbed's sources, which the package does not include: clone its repository.",
    );
}

/** Builds a copy of the sources with the bug's patch applied. Throws PatchError if the patch does not apply. */
export function buildMutant(bug: Patch, parent?: string): Mutant {
  return { bug, ...buildPatched(bug.id, patchText(bug), parent) };
}

/**
 * Copies the sources to a folder in `parent` that is named after `name`, and applies the diff `patch` there. An
 * up-to-date copy is reused. Throws PatchError if the patch does not apply.
 */
export function buildPatched(
  name: string,
  patch: string,
  parent: string = path.join(process.cwd(), ".seedbed", "mutants"),
): Omit<Mutant, "bug"> {
  const root = toolRoot();
  const hash = hashOf(patch);
  const sources = hashOf(JSON.stringify(hashSources()));
  const folder = path.join(parent, `${name}-${hash.slice(0, 8)}-${sources.slice(0, 8)}`);
  const mutated = applyPatch(patch, (file) => fs.readFileSync(path.join(root, file), "utf8"));
  if (!fs.existsSync(path.join(folder, "package.json"))) {
    removeOlder(parent, name);
    fs.mkdirSync(folder, { recursive: true });
    const filter = (file: string): boolean => runLayerOf(portable(path.relative(root, file))) !== undefined;
    for (const name of SOURCE_FOLDERS)
      fs.cpSync(path.join(root, name), path.join(folder, name), { recursive: true, filter });
    // Users' scenarios import index.ts, so the copy needs it too.
    fs.copyFileSync(path.join(root, "index.ts"), path.join(folder, "index.ts"));
    fs.symlinkSync(nodeModules(root), path.join(folder, "node_modules"));
    for (const [file, text] of mutated) fs.writeFileSync(path.join(folder, file), text);
    // Copy package.json last, because its presence marks the copy as complete.
    fs.copyFileSync(path.join(root, "package.json"), path.join(folder, "package.json"));
  }
  return { patchHash: hash, folder, runnerEntry: pathToFileURL(path.join(folder, "campaign", "runner.ts")) };
}

/**
 * The functions needed to execute a run, imported from a patched copy of the sources. They share no modules with the
 * running Seedbed.
 */
export type LoadedMutant = { readonly execute: typeof execute; readonly loadScenario: typeof loadScenario };

export async function loadMutant({ folder }: Pick<Mutant, "folder">): Promise<LoadedMutant> {
  if (isBuilt()) await registerTypeScript();
  const from = async <Module>(file: string): Promise<Module> =>
    (await import(pathToFileURL(path.join(folder, file)).href)) as Module;
  const { execute } = await from<typeof import("../../run/execute.ts")>("run/execute.ts");
  const { loadScenario } = await from<typeof import("../catalog.ts")>("campaign/catalog.ts");
  return { execute, loadScenario };
}

/** Removes the patched copies named `name` in `parent`, which are outdated or incomplete. */
function removeOlder(parent: string, name: string): void {
  if (!fs.existsSync(parent)) return;
  for (const folder of fs.readdirSync(parent)) {
    if (folder.startsWith(`${name}-`)) fs.rmSync(path.join(parent, folder), { recursive: true, force: true });
  }
}

function nodeModules(root: string): string {
  for (let folder = root; ; folder = path.dirname(folder)) {
    const candidate = path.join(folder, "node_modules");
    if (fs.existsSync(candidate)) return fs.realpathSync(candidate);
    if (path.dirname(folder) === folder) throw new Error(`no node_modules above ${root}`);
  }
}
