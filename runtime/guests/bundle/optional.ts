/** Seedbed's own guest programs import optional packages. These are looked up in the user's project. */
import * as path from "node:path";
import type { Plugin } from "esbuild";
import { callerIn } from "../../caller.ts";
import { isOptionalPackage, PROGRAMS_FOLDER } from "../../package-table.ts";
import { type InstalledPackage, requirePackages } from "../../packages.ts";
import { toolRoot } from "../../version.ts";

const TOOL = path.join(toolRoot(), path.sep);
/** Holds the code between a scenario's call and this file. */
const RUNTIME = path.join(TOOL, "runtime", path.sep);
const POSTGRES = path.join(RUNTIME, "emulators", "postgres");
const ETCD = path.join(TOOL, "systems", "etcd", "node");
const GATEWAY = path.join(TOOL, "systems", "gateway", "node");
const PROGRAMS = path.join(TOOL, PROGRAMS_FOLDER);

/** The directories that come first in the search path of this program's optional packages. */
export function firstBasesOf(entry: string): readonly string[] {
  const folder = path.dirname(entry);
  // A clone has a lock file for them.
  if (folder === PROGRAMS && import.meta.url.endsWith(".ts")) return [PROGRAMS];
  if (![POSTGRES, ETCD, GATEWAY].includes(folder)) return [];
  // In a workspace the scenario may belong to another package than the working directory.
  const caller = callerIn(new Error("where").stack ?? "", (file) => file.startsWith(RUNTIME));
  return caller === null || caller.startsWith(TOOL) ? [] : [path.dirname(caller)];
}

export function isOwnProgram(file: string): boolean {
  return [POSTGRES, ETCD, GATEWAY, PROGRAMS].includes(path.dirname(file));
}

/** "@scope/name" of "@scope/name/file.js". */
export function packageNameOf(specifier: string): string {
  return specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
}

export function resolveOptional(first: readonly string[]): Plugin {
  return {
    name: "optional packages",
    setup: (build) =>
      build.onResolve({ filter: /^[@a-z]/ }, ({ path: wanted, importer, kind }) => {
        const name = packageNameOf(wanted);
        if (!isOwnProgram(importer) || !isOptionalPackage(name)) return undefined;
        const [{ specifier, base }] = requirePackages(path.basename(importer), [name], first) as [InstalledPackage];
        return build.resolve(specifier + wanted.slice(name.length), { resolveDir: base, kind });
      }),
  };
}
