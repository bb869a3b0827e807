/** Finds the source line that names a user's scenario, for CI annotations. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { ScenarioRef } from "./catalog.ts";
import { portable } from "../runtime/sources/sources.ts";

export type ScenarioPlace = {
  /** The scenario's file, relative to the working folder and with forward slashes. */
  readonly file: string;
  /** The line number, starting at 1. It is 1 if the scenario's name is computed, and so does not appear in the file. */
  readonly line: number;
};

/** Returns the source location of a user's scenario, or null for a built-in scenario. */
export function scenarioPlace({ name, file }: ScenarioRef): ScenarioPlace | null {
  if (file === null) return null;
  const quotedName = new RegExp(`(["'\`])${name}\\1`);
  let line = 0;
  try {
    line = fs
      .readFileSync(file, "utf8")
      .split("\n")
      .findIndex((text) => quotedName.test(text));
  } catch {
    // The file was removed during the campaign. Report its path anyway, with line 1.
  }
  return { file: portable(path.relative(process.cwd(), file)), line: Math.max(0, line) + 1 };
}
