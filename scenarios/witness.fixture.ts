/**
 * A witness is a script of one schedule that exposes a catalogued bug. It loads the code that it drives from a root
 * folder, so the same script runs on the sources and on a patched copy. A script that cannot reach its schedule throws.
 */
import { pathToFileURL } from "node:url";
import { type NamespacedUnregister, register } from "tsx/esm/api";

export type Verdict = {
  /** The names of what broke, in the order in which it did; empty when the invariant held. */
  readonly violated: readonly string[];
  /** One sentence of what happened. */
  readonly told: string;
};

/** Runs the schedule on the code below `root`. */
export type Witness = (root: string) => Promise<Verdict>;

/** A witness, and the names that it must report on the mutant. */
export type Case = { readonly witness: Witness; readonly breaks: readonly string[] };

/**
 * One loader for all roots, whose files differ by their paths: each further one would stand in the way of every import
 * after it. In its namespace each file is one module, so that classes of two files of a root are the same classes.
 */
let loader: NamespacedUnregister | null = null;

/** Imports a file of the code under test, named from its root ("systems/raft/core.ts"). */
export async function load<Module>(root: string, file: string): Promise<Module> {
  loader ??= register({ namespace: "witness" });
  const rootUrl = pathToFileURL(`${root}/`).href;
  return (await loader.import(new URL(file, rootUrl).href, rootUrl)) as Module;
}

/** The script rests on this; without it the schedule was another one. */
export function expectStep(isReached: boolean, step: string): void {
  if (!isReached) throw new Error(`The script went astray: ${step} did not happen.`);
}
