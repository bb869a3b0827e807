/** Loads a separate copy of the package fake-indexeddb for each boot, because libraries modify its prototypes. */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import * as vm from "node:vm";
import { runAs } from "../../guards/guards.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

/** Duration of each IndexedDB task. It is not zero, so that a crash can happen in the middle of a transaction. */
const TASK_US = 100;

const compiled = new Map<string, (...values: unknown[]) => void>();
let folder: string | undefined;

/** Returns a function that loads a file of fake-indexeddb, such as "lib/Database.js", for this boot. */
export function fakeIndexedDb({ soon }: Boot): (name: string) => Internal {
  folder ??= runAs(null, () => path.dirname(createRequire(import.meta.url).resolve("fake-indexeddb")));
  const modules = new Map<string, { exports: Internal }>();
  const globals = { setImmediate: (task: () => void) => soon(task, TASK_US) };
  const load = (file: string): Internal => {
    if (!modules.has(file)) {
      const module = { exports: {} };
      modules.set(file, module);
      const require = (name: string): Internal => load(path.join(file, "..", name));
      compile(file)(module.exports, require, module, globals, firstError);
    }
    return modules.get(file)!.exports;
  };
  return (name) => load(path.join(folder!, name));
}

function compile(file: string): (...values: unknown[]) => void {
  const parameters = ["exports", "require", "module", "globalThis", "AggregateError"];
  const read = () => vm.compileFunction(fs.readFileSync(file, "utf8"), parameters, { filename: file });
  if (!compiled.has(file)) compiled.set(file, runAs(null, read) as () => void);
  return compiled.get(file)!;
}

/**
 * Replaces AggregateError in fake-indexeddb, which wraps listeners' errors without a message and so hides a crash's
 * cause.
 */
function firstError(errors: readonly unknown[]): unknown {
  return errors[0];
}
