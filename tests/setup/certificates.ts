/**
 * Node 20 parses the file of NODE_EXTRA_CA_CERTS at every start, which takes longer than the start itself. The tests
 * start thousands of processes, and only package managers connect to another machine.
 */
import { spawnSync } from "node:child_process";

/** A global setup of vitest. It hides the variable, unless npm has no certificates of its own. */
export function setup(): void {
  const file = process.env["NODE_EXTRA_CA_CERTS"];
  if (file === undefined) return;
  const { status, stdout } = spawnSync("npm", ["config", "get", "cafile"], { encoding: "utf8" });
  if (status !== 0 || stdout.trim() === "null") return;
  process.env["SEEDBED_TEST_CA_CERTS"] = file;
  delete process.env["NODE_EXTRA_CA_CERTS"];
}

/** Gives the variable back to a shell command that runs a package manager: pnpm, or the npm of another Node, may need it. */
export function certificatesFor(command: string): NodeJS.ProcessEnv {
  const file = process.env["SEEDBED_TEST_CA_CERTS"];
  return file !== undefined && /\b(p?npm|yarn)\b/.test(command) ? { NODE_EXTRA_CA_CERTS: file } : {};
}
