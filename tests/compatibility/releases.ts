/** Loads the libraries of earlier releases from the repository's history, so that they run in today's simulator. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { repository } from "../docs/pages.ts";

const SYSTEMS = ["kit", "raft", "crdt", "membership", "kv"].map((name) => `systems/${name}`);
/** Both versions must see the errors and the interface of the simulator that runs them. */
const SHARED = ["sim/host.ts", "sim/copies.ts"];

/** Extracts the release `commit` below `folder`, and returns a function that imports the library of one system. */
export function librariesOf(commit: string, folder: string) {
  const root = path.join(folder, commit);
  const parts = ["package.json", "sim", "checkers/raft", ...SYSTEMS];
  const archive = execFileSync("git", ["archive", commit, ...parts], { cwd: repository, maxBuffer: 1 << 28 });
  fs.mkdirSync(root, { recursive: true });
  execFileSync("tar", ["-x", "-C", root], { input: archive });
  for (const file of SHARED) {
    fs.rmSync(path.join(root, file), { force: true });
    fs.symlinkSync(path.join(repository, file), path.join(root, file));
  }
  return (system: string) => import(path.join(root, "systems", system, "index.ts"));
}
