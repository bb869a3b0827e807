/**
 * The majors of Node that the promise of a seed covers, each as a binary: the running one, the one that a variable
 * such as SEEDBED_TEST_NODE_24 names, or conda-forge's, which is installed into .majors/.
 */
import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";

export const MAJORS = [20, 22, 24, 26] as const;

export type NodeBinary = { readonly major: number; readonly version: string; readonly execPath: string };

export const repository: string = path.resolve(import.meta.dirname, "../..");

/** `wanted` is a major, or a release such as "22.12.0". */
export function nodeOf(wanted: number | string): NodeBinary {
  const major = Number.parseInt(String(wanted), 10);
  const isWanted = (version: string): boolean => `${version}.`.startsWith(`${wanted}.`);
  if (isWanted(process.versions.node)) return { major, version: process.versions.node, execPath: process.execPath };
  const variable = `SEEDBED_TEST_NODE_${wanted}`.replaceAll(".", "_");
  const execPath = process.env[variable] || fromCondaForge(wanted);
  if (execPath === null)
    throw new Error(`Node ${wanted} is needed. Install micromamba, or set ${variable} to its binary.`);
  const version = execFileSync(execPath, ["-p", "process.versions.node"], { encoding: "utf8" }).trim();
  if (!isWanted(version)) throw new Error(`${execPath} is Node ${version}, not ${wanted}.`);
  return { major, version, execPath };
}

/** Null without micromamba, or where the channel has no such build. */
function fromCondaForge(wanted: number | string): string | null {
  const folder = path.join(repository, ".majors", `conda-${wanted}`);
  const execPath = path.join(folder, "bin", "node");
  const args = ["create", "--yes", "--prefix", folder, "--override-channels", "-c", "conda-forge", `nodejs=${wanted}`];
  fs.mkdirSync(path.dirname(folder), { recursive: true });
  // Test files run side by side, and none may see half of an installation.
  const words = [path.dirname(folder), "sh", "-c", '[ -x "$0" ] || micromamba "$@"', execPath, ...args];
  return spawnSync("flock", words, { stdio: "ignore" }).status === 0 ? execPath : null;
}
