/** Tracks which file defined each scenario, so that another process can load the same scenario. */
import { realpathSync } from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { loadedIn } from "../runtime/user-code/caller.ts";
import type { Scenario } from "./scenario.ts";
import { onForget } from "../runtime/user-code/reload.ts";

/**
 * Matches the files of `compose`, `scenario` and this module, whose stack frames are skipped when looking for the
 * defining file.
 */
const OWN = /^(scenario(-file)?|compose[\\/]compose)\.[jt]s$/;
const HERE = path.dirname(fileURLToPath(import.meta.url));

/**
 * Maps each scenario to an Error with the stack of its definition. The stack is read only on demand, because that loads
 * source maps.
 */
const origins: WeakMap<object, Error> = new WeakMap();

/** The most recently created scripted scenarios. The list is bounded, because a program may create them in a loop. */
const scripts: Pick<Scenario, "name" | "script">[] = [];
const SCRIPTS_MAX = 1_000;
onForget(() => void scripts.splice(0));

export function rememberScript(made: Scenario): Scenario {
  if (scripts.push(made) > SCRIPTS_MAX) scripts.shift();
  return made;
}

/** Returns the names of the scripted scenarios that `file` created but did not export. */
export function unexportedScripts(file: string, exported: readonly Scenario[]): string[] {
  const others = scripts.filter(({ script }) => !exported.some((each) => each.script === script));
  return others.filter((each) => fileOf(each) === realpathSync(file)).map(({ name }) => name);
}

/**
 * Records the call stack at which a scenario is defined. Only the first call counts, because the loader validates a
 * file's scenarios again.
 */
export function rememberPlace(definition: object): void {
  if (!origins.has(definition)) origins.set(definition, new Error("where"));
}

/**
 * Returns the file that called `scenario()` for this definition, or null if the object did not come from that function.
 */
export function fileOf(definition: object): string | null {
  const isOwn = (file: string): boolean => OWN.test(path.relative(HERE, file));
  return loadedIn(origins.get(definition)?.stack ?? "", isOwn);
}
