/** Locates the servers of an older build of Seedbed, from which built-in scenarios test upgrades. */
import * as fs from "node:fs";
import * as path from "node:path";
import { runAs } from "../../guards/guards.ts";
import { VersionError } from "./revision.ts";

/**
 * Returns the path of a system's guest program in the older Seedbed that the environment variable names. Throws
 * VersionError.
 */
export function oldServer(variable: string, system: string): string {
  return runAs(null, () => {
    const folder = process.env[variable];
    if (!folder)
      throw new VersionError(`Set ${variable} to the directory of an older Seedbed (docs/services/upgrades.md).`);
    const names = [`dist/systems/${system}/node/guest.js`, `systems/${system}/node/guest.ts`];
    const found = names.map((name) => path.resolve(folder, name)).find((file) => fs.existsSync(file));
    if (found === undefined) throw new VersionError(`${variable}: ${folder} has neither ${names.join(" nor ")}.`);
    return found;
  });
}
