/** The compiled package, as users run it. All parts of one command share a build. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { repository, stage } from "../package/pack.ts";

let staged: string | undefined;

export function builtPackage(): string {
  if (staged !== undefined) return staged;
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  process.once("exit", () => fs.rmSync(folder, { recursive: true, force: true }));
  fs.symlinkSync(path.join(repository, "node_modules"), path.join(folder, "node_modules"));
  stage(path.join(folder, "seedbed"));
  staged = path.join(folder, "seedbed");
  return staged;
}

/** The file of its command line. */
export function builtMain(): string {
  return path.join(builtPackage(), "dist/cli/main.js");
}
