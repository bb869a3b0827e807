/** Builds the package in a directory of its own. The repository itself is not touched. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";

export const repository: string = path.resolve(import.meta.dirname, "../..");

/** Makes the folder `staged`: what npm would find in the repository after `npm run build`. */
export function stage(staged: string): void {
  fs.mkdirSync(staged);
  const words = ["--import", "./runtime/loader/strip.mjs", "cli/package/build.ts", path.join(staged, "dist")];
  execFileSync(process.execPath, words, { cwd: repository });
  for (const name of ["package.json", "LICENSE"]) fs.copyFileSync(path.join(repository, name), path.join(staged, name));
  fs.cpSync(path.join(repository, "cli", "bin.mjs"), path.join(staged, "cli", "bin.mjs"));
  // npm 10 runs this script even when it packs with --ignore-scripts.
  fs.cpSync(path.join(repository, "runtime", "prepare.mjs"), path.join(staged, "runtime", "prepare.mjs"));
  fs.cpSync(path.join(repository, "docs"), path.join(staged, "docs"), { recursive: true });
  const { files } = JSON.parse(fs.readFileSync(path.join(repository, "package.json"), "utf8")) as { files: string[] };
  const shipped = globSync(files, { cwd: repository, ignore: ["**/node_modules/**", "dist/**"] });
  const pages = shipped.filter((name) => name.endsWith(".md"));
  for (const name of ["examples", "go", "skills", ...pages])
    fs.cpSync(path.join(repository, name), path.join(staged, name), { recursive: true });
  fs.cpSync(path.join(repository, "tla", "specs"), path.join(staged, "tla", "specs"), { recursive: true });
}

/** Without what vitest and npm run put there, without colour, and as on a machine without Postgres. */
export function plainEnv(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => !/^(npm_|VITEST|NODE_OPTIONS$|NODE_ENV$|TEST$|FORCE_COLOR$|GITHUB_ACTIONS$|CI$)/i.test(name),
  );
  return {
    ...Object.fromEntries(kept),
    NO_COLOR: "1",
    npm_config_update_notifier: "false",
    SEEDBED_POSTGRES_BIN: "none",
  };
}
