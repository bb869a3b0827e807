/** Exports a git revision to the user's cache. The checkout, its index and its repository are only read. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { quoted } from "../../command/errors.ts";
import { PackageError } from "../../packages/packages.ts";

/** An old version cannot be run. Like a missing package, this is wrong with the project and not with a seed. */
export class VersionError extends PackageError {}

/** `folder` has the files of `repository` at `commit`. Both are real paths. */
export type Exported = { readonly repository: string; readonly commit: string; readonly folder: string };

/** An export that no process has used for this long is removed when another is made. */
const UNUSED_MS_MAX = 14 * 86_400_000;
/** These would write into the repository, or run its programs. */
const SETTINGS = [
  "core.splitIndex=false",
  "core.sparseCheckout=false",
  "core.fsmonitor=",
  `core.hooksPath=${os.devNull}`,
];

/** `within` is any directory of the repository. Throws VersionError. */
export function exportRevision(revision: string, within: string): Exported {
  const top = git(
    within,
    ["rev-parse", "--show-toplevel"],
    `revision ${quoted(revision)} needs a git repository at ${within}`,
  );
  const repository = fs.realpathSync(top);
  const unknown = `There is no revision ${quoted(revision)} in ${repository}. A shallow clone may have to fetch it`;
  if (/^-|\0/.test(revision)) throw new VersionError(`${quoted(revision)} is not a git revision.`);
  const commit = git(repository, ["rev-parse", "--verify", "--quiet", `${revision}^{commit}`], unknown);
  // A range resolves too.
  if (!/^[\da-f]{40,}$/.test(commit)) throw new VersionError(`${quoted(revision)} does not name one commit.`);
  // Not in the project, where tools would find its files, and Node the current packages above it.
  const cache = path.join(process.env["XDG_CACHE_HOME"] || path.join(os.homedir(), ".cache"), "seedbed", "revisions");
  // An export has links into its checkout.
  const folder = path.join(cache, `${createHash("sha256").update(repository).digest("hex").slice(0, 8)}-${commit}`);
  try {
    if (!fs.existsSync(folder)) write({ repository, commit, folder });
    fs.utimesSync(folder, new Date(), new Date());
  } catch (error) {
    if (error instanceof VersionError) throw error;
    throw new VersionError(
      `revision ${quoted(revision)} cannot be exported: ${(error as Error).message}. Set XDG_CACHE_HOME to a writable directory.`,
    );
  }
  return { repository, commit, folder: fs.realpathSync(folder) };
}

/** Several processes may make the same link. */
export function link(target: string, file: string): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  try {
    fs.symlinkSync(target, file, "junction");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
}

/** The folder appears whole or not at all. Of several processes that write it, the first one wins. */
function write({ repository, commit, folder }: Exported): void {
  const cache = path.dirname(folder);
  fs.mkdirSync(cache, { recursive: true });
  for (const other of fs.readdirSync(cache).map((name) => path.join(cache, name))) {
    const usedMs = fs.statSync(other, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Date.now() - usedMs > UNUSED_MS_MAX) fs.rmSync(other, { recursive: true, force: true });
  }
  const scratch = path.resolve(fs.mkdtempSync(`${folder}.`));
  const files = path.join(scratch, "files");
  const index = path.join(scratch, "index");
  try {
    fs.mkdirSync(files);
    // `git archive` would leave out what is marked export-ignore.
    for (const words of [
      ["read-tree", commit],
      ["checkout-index", "--all", `--prefix=${files}/`],
    ])
      git(repository, words, `The commit ${commit} cannot be exported`, { GIT_INDEX_FILE: index });
    fs.renameSync(files, folder);
  } catch (error) {
    if (!fs.existsSync(folder)) throw error;
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

function git(cwd: string, words: readonly string[], failure: string, variables: NodeJS.ProcessEnv = {}): string {
  // In a git hook, these name the repository of the hook.
  const { GIT_DIR: _directory, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env;
  const all = [...SETTINGS.flatMap((setting) => ["-c", setting]), ...words];
  try {
    return execFileSync("git", all, { cwd, env: { ...env, ...variables }, encoding: "utf8", stdio: "pipe" }).trimEnd();
  } catch (error) {
    const { code, stderr } = error as { code?: string; stderr?: string };
    const why = code === "ENOENT" ? "git is not installed" : stderr?.trim().split("\n")[0];
    throw new VersionError(`${failure}${why ? ` (${why})` : ""}.`);
  }
}
