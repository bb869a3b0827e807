/**
 * A mutant for one import: the patched files and whatever imports them are files of its own, all else is a link to the
 * sources. Node goes by where a link leads, so what is linked is loaded once for all mutants; a whole copy
 * (buildMutant) costs a second each.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import type { Patch } from "../../scenarios/bug.ts";
import { patchText } from "./mutant.ts";
import { applyPatch } from "./patch.ts";

/** Imports that exist at run time; those of types are erased. The catalogue imports its scenarios lazily. */
const IMPORT = /(?:^(?:import|export)(?! type\b)[^"]*?|await import\()"(\.[^"]+\.ts)"/gm;

/** For each file those that import it, all relative to the root. */
export type Importers = ReadonlyMap<string, readonly string[]>;

export function readImporters(root: string = toolRoot()): Importers {
  const importers = new Map<string, string[]>();
  for (const name of SOURCE_FOLDERS) {
    for (const file of fs.readdirSync(path.join(root, name), { recursive: true, encoding: "utf8" })) {
      const importer = path.join(name, file);
      if (!/(?<!\.test)\.ts$/.test(file)) continue;
      for (const [, specifier] of fs.readFileSync(path.join(root, importer), "utf8").matchAll(IMPORT)) {
        const imported = path.join(path.dirname(importer), specifier!);
        importers.set(imported, [...(importers.get(imported) ?? []), importer]);
      }
    }
  }
  return importers;
}

/** Makes the folder. Throws PatchError when the patch does not fit the present sources. */
export function overlay(bug: Patch, folder: string, importers: Importers, root: string = toolRoot()): void {
  const mutated = applyPatch(patchText(bug), (file) => fs.readFileSync(path.join(root, file), "utf8"));
  const own = new Set<string>();
  const waiting = [...mutated.keys()].map((file) => path.normalize(file));
  for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
    if (own.has(file)) continue;
    own.add(file);
    waiting.push(...(importers.get(file) ?? []));
  }
  const place = (name: string): void => {
    const from = path.join(root, name);
    const to = path.join(folder, name);
    if (own.has(name)) fs.writeFileSync(to, mutated.get(name) ?? fs.readFileSync(from, "utf8"));
    else if (![...own].some((file) => file.startsWith(name + path.sep))) fs.symlinkSync(from, to);
    else {
      fs.mkdirSync(to);
      for (const entry of fs.readdirSync(from)) place(path.join(name, entry));
    }
  };
  fs.mkdirSync(folder, { recursive: true });
  for (const name of ["package.json", "node_modules", ...SOURCE_FOLDERS]) place(name);
}
