/** Keeps what a hunt found: the first failure of each start as a repro that `replay` builds the bug for again. */
import * as fs from "node:fs";
import * as path from "node:path";
import { makeRepro, Provenance } from "../failures/repro.ts";
import { writeWhole } from "../store/store.ts";
import type { HuntResult } from "./hunt.ts";
import type { Mutant } from "./mutant.ts";

/** A hunt, and the repro of each start's first failure; null where nothing was found, or the run has no result. */
export type KeptHunt = HuntResult & { readonly repros: readonly (string | null)[] };

/** Under the working folder. */
export const REPROS_FOLDER: string = path.join(".seedbed", "bugs");

/** Writes the repros. One of an earlier hunt is written over: it tells of other sources. */
export function keepRepros({ bug, patchHash }: Mutant, result: HuntResult): KeptHunt {
  const provenance = new Provenance();
  const repros = result.starts.map(({ failure }, start) => {
    const file = path.join(REPROS_FOLDER, `${bug.id}-${start}.json`);
    fs.rmSync(file, { force: true });
    if (failure === null) return null;
    const ref = { name: bug.scenario, file: null };
    fs.mkdirSync(REPROS_FOLDER, { recursive: true });
    const repro = makeRepro(ref, failure, provenance, { id: bug.id, patch: patchHash });
    writeWhole(file, `${JSON.stringify(repro, null, 2)}\n`);
    return file;
  });
  return { ...result, repros };
}
