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

export function nodeOf(major: number): NodeBinary {
  if (process.versions.node.startsWith(`${major}.`))
    return { major, version: process.versions.node, execPath: process.execPath };
  const variable = `SEEDBED_TEST_NODE_${major}`;
  const execPath = process.env[variable] || fromCondaForge(major);
  if (execPath === null)
    throw new Error(`Node ${major} is needed. Install micromamba, or set ${variable} to its binary.`);
  const version = execFileSync(execPath, ["-p", "process.versions.node"], { encoding: "utf8" }).trim();
  if (!version.startsWith(`${major}.`)) throw new Error(`${execPath} is Node ${version}, not ${major}.`);
  return { major, version, execPath };
}

/** Null without micromamba, or where the channel has no such build. */
function fromCondaForge(major: number): string | null {
  const folder = path.join(repository, ".majors", `conda-${major}`);
  const execPath = path.join(folder, "bin", "node");
  const args = ["create", "--yes", "--prefix", folder, "--override-channels", "-c", "conda-forge", `nodejs=${major}`];
  fs.mkdirSync(path.dirname(folder), { recursive: true });
  // Test files run side by side, and none may see half of an installation.
  const words = [path.dirname(folder), "sh", "-c", '[ -x "$0" ] || micromamba "$@"', execPath, ...args];
  return spawnSync("flock", words, { stdio: "ignore" }).status === 0 ? execPath : null;
}
