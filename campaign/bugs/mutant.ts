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
  /** SHA-256 of the patch. */
  readonly patchHash: string;
  readonly folder: string;
  /** The mutant's own runner. */
  readonly runnerEntry: URL;
};

export function patchText(bug: Patch): string {
  return fs.readFileSync(path.join(toolRoot(), patchPath(bug)), "utf8");
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** The patches are patches of the sources, and the package holds compiled code only. */
export function demandSources(): void {
  if (!import.meta.url.endsWith(".ts"))
    throw new UsageError(
      "the bug catalogue patches Seedbed's sources, which the package does not include: clone its repository.",
    );
}

/** Throws PatchError when the patch does not fit the present sources. */
export function buildMutant(bug: Patch, parent?: string): Mutant {
  return { bug, ...buildPatched(bug.id, patchText(bug), parent) };
}

/** A copy of the sources with any patch, under a name of its own. Throws PatchError when it does not fit them. */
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
    // Users' scenarios import it.
    fs.copyFileSync(path.join(root, "index.ts"), path.join(folder, "index.ts"));
    fs.symlinkSync(nodeModules(root), path.join(folder, "node_modules"));
    for (const [file, text] of mutated) fs.writeFileSync(path.join(folder, file), text);
    // Last, as the sign that the copy is whole.
    fs.copyFileSync(path.join(root, "package.json"), path.join(folder, "package.json"));
  }
  return { patchHash: hash, folder, runnerEntry: pathToFileURL(path.join(folder, "campaign", "runner.ts")) };
}

/**
 * What a run of a mutant needs, out of the mutant's own files: nothing of it is shared with the tool that is running.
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

/** Copies of earlier sources, and one that was cut short. */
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
