/** Identifies Seedbed's own guest programs, whose optional packages are looked up in the user's project. */
import * as path from "node:path";
import { DECLARATIONS } from "../../../systems/declarations.ts";
import { callerIn } from "../../user-code/caller.ts";
import { PROGRAMS_FOLDER } from "../../packages/package-table.ts";
import { toolRoot } from "../../sources/version.ts";

const TOOL = path.join(toolRoot(), path.sep);
/** Seedbed's directories whose stack frames are skipped when looking for the scenario that created a guest. */
const SKIPPED_FOLDERS = ["runtime", "servers"].map((folder) => path.join(TOOL, folder, path.sep));
/** The directories of Seedbed's own server programs that import optional packages. */
const SERVERS = [
  ...["postgres", "aws"].map((kind) => path.join(TOOL, "servers", kind, "emulator")),
  ...DECLARATIONS.filter(({ node, packages }) => node?.hasGuest && packages !== undefined).map(({ name }) =>
    path.join(TOOL, "systems", name, "node"),
  ),
];
const PROGRAMS = path.join(TOOL, PROGRAMS_FOLDER);

/** Returns the directories to search first for the optional packages of one of Seedbed's own guest programs. */
export function firstBasesOf(entry: string): readonly string[] {
  const folder = path.dirname(entry);
  // In a clone of Seedbed, the scenarios' programs have their own lock file, so their packages are installed next to
  // them.
  if (folder === PROGRAMS && import.meta.url.endsWith(".ts")) return [PROGRAMS];
  if (!SERVERS.includes(folder)) return [];
  // Search from the scenario's file, because in a workspace it may be in a different package than the working
  // directory.
  const caller = callerIn(new Error("where").stack ?? "", (file) =>
    SKIPPED_FOLDERS.some((each) => file.startsWith(each)),
  );
  return caller === null || caller.startsWith(TOOL) ? [] : [path.dirname(caller)];
}

/** True if the file belongs to one of Seedbed's own guest programs, which may import optional packages. */
export function isOwnProgram(file: string): boolean {
  return [...SERVERS, PROGRAMS].includes(path.dirname(file));
}

/**
 * True if the entry file is a server or client that ships with Seedbed. By default these do not see the user's project
 * files.
 */
export function isShipped(entry: string): boolean {
  const folders = ["servers", "services", "scenarios", "systems"];
  return folders.some((folder) => entry.startsWith(path.join(TOOL, folder, path.sep))) && !entry.includes("fixtures");
}
