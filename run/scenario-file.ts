/** The file that makes a scenario when it is loaded, so that another process can load the same. */
import { realpathSync } from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { loadedIn } from "../runtime/user-code/caller.ts";
import type { Scenario } from "./scenario.ts";
import { onForget } from "../runtime/user-code/reload.ts";

/** `compose`, `scenario` and what it calls. */
const OWN = /^(scenario(-file)?|compose[\\/]compose)\.[jt]s$/;
const HERE = path.dirname(fileURLToPath(import.meta.url));

/** The stack is read only on demand, because that loads source maps. */
const origins: WeakMap<object, Error> = new WeakMap();

/** The latest scripts. A program that makes them in a loop must not keep them all. */
const scripts: Pick<Scenario, "name" | "script">[] = [];
const SCRIPTS_MAX = 1_000;
onForget(() => void scripts.splice(0));

export function rememberScript(made: Scenario): Scenario {
  if (scripts.push(made) > SCRIPTS_MAX) scripts.shift();
  return made;
}

/** The names of the scripts that were made while `file` was loaded, and that are not among its exports. */
export function unexportedScripts(file: string, exported: readonly Scenario[]): string[] {
  const others = scripts.filter(({ script }) => !exported.some((each) => each.script === script));
  return others.filter((each) => fileOf(each) === realpathSync(file)).map(({ name }) => name);
}

/** To be called by `scenario`. The first definition counts: what loads a file checks its scenarios once more. */
export function rememberPlace(definition: object): void {
  if (!origins.has(definition)) origins.set(definition, new Error("where"));
}

/** The file that called `scenario`; null for a record that did not come from there. */
export function fileOf(definition: object): string | null {
  const isOwn = (file: string): boolean => OWN.test(path.relative(HERE, file));
  return loadedIn(origins.get(definition)?.stack ?? "", isOwn);
}
