/**
 * Saves the failures that a search for a catalogued bug found: one repro for each seed prefix. The repro names the bug,
 * so that `replay` applies its patch again.
 */
import { ignoreInGit } from "../../runtime/files/git-ignore.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import { makeRepro, Provenance } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";
import type { HuntResult } from "./hunt.ts";
import type { Mutant } from "./mutant.ts";

/**
 * The result of a search for a catalogued bug, with the path of the repro for each seed prefix (start). A path is null
 * if no run failed, or if the failing run left no result.
 */
export type KeptHunt = HuntResult & { readonly repros: readonly (string | null)[] };

/** The folder for the repros of catalogued bugs, relative to the working folder. */
export const REPROS_FOLDER: string = path.join(".seedbed", "bugs");

/**
 * Writes a repro of the first failure of each start. Repros of an earlier hunt are removed, as their sources may
 * differ.
 */
export function keepRepros({ bug, patchHash }: Mutant, result: HuntResult): KeptHunt {
  const provenance = new Provenance();
  const repros = result.starts.map(({ failure }, start) => {
    const file = path.join(REPROS_FOLDER, `${bug.id}-${start}.json`);
    fs.rmSync(file, { force: true });
    if (failure === null) return null;
    const ref = { name: bug.scenario, file: null };
    fs.mkdirSync(REPROS_FOLDER, { recursive: true });
    ignoreInGit(REPROS_FOLDER);
    const repro = makeRepro(ref, failure, provenance, { id: bug.id, patch: patchHash });
    writeWhole(file, `${JSON.stringify(repro, null, 2)}\n`);
    return file;
  });
  return { ...result, repros };
}
