/** Seedbed's own guest programs import optional packages. These are looked up in the user's project. */
import * as path from "node:path";
import { DECLARATIONS } from "../../../systems/declarations.ts";
import { callerIn } from "../../user-code/caller.ts";
import { PROGRAMS_FOLDER } from "../../packages/package-table.ts";
import { toolRoot } from "../../sources/version.ts";

const TOOL = path.join(toolRoot(), path.sep);
/** These hold the code between a scenario's call and this file. */
const CARRIERS = ["runtime", "servers"].map((folder) => path.join(TOOL, folder, path.sep));
/** The folders of the servers that import optional packages. */
const SERVERS = [
  ...["postgres", "aws"].map((kind) => path.join(TOOL, "servers", kind, "emulator")),
  ...DECLARATIONS.filter(({ node, packages }) => node?.hasGuest && packages !== undefined).map(({ name }) =>
    path.join(TOOL, "systems", name, "node"),
  ),
];
const PROGRAMS = path.join(TOOL, PROGRAMS_FOLDER);

/** The directories that come first in the search path of this program's optional packages. */
export function firstBasesOf(entry: string): readonly string[] {
  const folder = path.dirname(entry);
  // A clone has a lock file for them.
  if (folder === PROGRAMS && import.meta.url.endsWith(".ts")) return [PROGRAMS];
  if (!SERVERS.includes(folder)) return [];
  // In a workspace the scenario may belong to another package than the working directory.
  const caller = callerIn(new Error("where").stack ?? "", (file) => CARRIERS.some((each) => file.startsWith(each)));
  return caller === null || caller.startsWith(TOOL) ? [] : [path.dirname(caller)];
}

/** Whether it is a file of Seedbed that may import optional packages. */
export function isOwnProgram(file: string): boolean {
  return [...SERVERS, PROGRAMS].includes(path.dirname(file));
}

/** Whether it is one of Seedbed's servers or clients. Their data files must not mix with those of the user's project. */
export function isShipped(entry: string): boolean {
  const folders = ["servers", "services", "scenarios", "systems"];
  return folders.some((folder) => entry.startsWith(path.join(TOOL, folder, path.sep))) && !entry.includes("fixtures");
}
