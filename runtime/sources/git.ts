/** Runs git commands that only read a user's repository. */
import { execFileSync } from "node:child_process";
import * as os from "node:os";

/** Git settings that turn off the features which would write to the repository or run its hooks and programs. */
const SETTINGS = [
  "core.splitIndex=false",
  "core.sparseCheckout=false",
  "core.fsmonitor=",
  `core.hooksPath=${os.devNull}`,
];

/** Returns git's output. If git fails, returns what `onFailure` does, which gets git's reason in parentheses, or "". */
export function readGit<Fallback>(
  cwd: string,
  words: readonly string[],
  onFailure: (reason: string) => Fallback,
  variables: NodeJS.ProcessEnv = {},
): string | Fallback {
  // Drop these variables, because inside a git hook they would point git at the hook's repository.
  const { GIT_DIR: _directory, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...inherited } = process.env;
  const all = [...SETTINGS.flatMap((setting) => ["-c", setting]), ...words];
  const env = { ...inherited, ...variables };
  try {
    return execFileSync("git", all, { cwd, env, encoding: "utf8", stdio: "pipe", maxBuffer: Infinity }).trimEnd();
  } catch (error) {
    const { code, stderr } = error as { code?: string; stderr?: string };
    const why = code === "ENOENT" ? "git is not installed" : stderr?.trim().split("\n")[0];
    return onFailure(why ? ` (${why})` : "");
  }
}
