/** Selects the files whose code coverage is measured. */
import * as path from "node:path";
import { layerOf } from "../../runtime/sources/layers.ts";
import { PROGRAMS_FOLDER } from "../../runtime/packages/package-table.ts";
import { toolRoot } from "../../runtime/sources/version.ts";

export type Selection =
  /** An explicit list of real paths. A file that no run loads is reported as not executed. */
  | { readonly files: readonly string[] }
  /** The user's files that the runs load. If `hasBuiltIn` is true, also Seedbed's own systems and guest programs. */
  | { readonly hasBuiltIn: boolean };

const CODE = /(?<!\.d)\.(?:[cm]?[jt]s|[jt]sx)$/;
const BUILT_IN: readonly string[] = ["systems/", `${PROGRAMS_FOLDER}/`];

/**
 * Matches the declaration files of the built-in systems. They are data that every process loads, and not code under
 * test.
 */
const DECLARATION = /^systems\/(declarations|[^/]+\/declaration)\.[jt]s$/;

export function isCode(file: string): boolean {
  return CODE.test(file) && !DECLARATION.test(pathInTool(file));
}

export function isSelected(selection: Selection, file: string): boolean {
  if ("files" in selection) return selection.files.includes(file);
  if (!isCode(file)) return false;
  const inTool = pathInTool(file);
  if (inTool === "index.ts" || layerOf(inTool) !== undefined) return selection.hasBuiltIn && isBuiltIn(file);
  return !isInPackage(file);
}

/** True for a file of a built-in system or guest program. */
export function isBuiltIn(file: string): boolean {
  const inTool = pathInTool(file);
  return BUILT_IN.some((folder) => inTool.startsWith(folder)) && !isInPackage(inTool);
}

export function isTest(name: string): boolean {
  return /\.(?:test|spec|fixture)\.[^./]+$/.test(name);
}

function pathInTool(file: string): string {
  return path.relative(toolRoot(), file).split(path.sep).join("/");
}

function isInPackage(file: string): boolean {
  return /[\\/]node_modules[\\/]/.test(file);
}
