/**
 * A witness is a script of one schedule that exposes a catalogued bug. It loads the code that it drives from a root
 * folder, so the same script runs on the sources and on a patched copy. A script that cannot reach its schedule throws.
 */
import { pathToFileURL } from "node:url";
import { importNatively } from "../tests/setup/strip-types.mjs";

export type Verdict = {
  /** The names of what broke, in order; empty when the invariant held. That of a design rule begins with "design: ". */
  readonly violated: readonly string[];
  /** One sentence of what happened. */
  readonly told: string;
};

/** Runs the schedule on the code below `root`. */
export type Witness = (root: string) => Promise<Verdict>;

/** A witness, and the names that it must report on the mutant. */
export type Case = { readonly witness: Witness; readonly breaks: readonly string[] };

/** Imports a file of the code under test, named from its root ("systems/raft/core.ts"). */
export async function load<Module>(root: string, file: string): Promise<Module> {
  return (await importNatively(pathToFileURL(`${root}/${file}`).href)) as Module;
}

/** The script rests on this; without it the schedule was another one. */
export function expectStep(isReached: boolean, step: string): void {
  if (!isReached) throw new Error(`The script went astray: ${step} did not happen.`);
}
