/**
 * Exports a git revision into the user's cache directory, without modifying the checkout, its index or its repository.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { quoted } from "../../command/errors.ts";
import { PackageError } from "../../packages/packages.ts";
import { readGit } from "../../sources/git.ts";

/**
 * Thrown when an old version cannot be run. Like a missing package, it is a problem of the project and not of one seed.
 */
export class VersionError extends PackageError {}

/** An exported git revision: `folder` holds the files of `repository` at `commit`. Both directories are real paths. */
export type Exported = { readonly repository: string; readonly commit: string; readonly folder: string };

/** Time after which an unused export of a git revision is deleted, when the next export is created. */
const UNUSED_MS_MAX = 14 * 86_400_000;

/**
 * Exports a revision of the git repository that contains the directory `within`, or reuses an earlier export. Throws
 * VersionError.
 */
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
  // Reject a revision range, which `git rev-parse` also resolves.
  if (!/^[\da-f]{40,}$/.test(commit)) throw new VersionError(`${quoted(revision)} does not name one commit.`);
  // Export outside the project. Inside it, tools would find the old files, and Node would resolve the current packages.
  const cache = path.join(process.env["XDG_CACHE_HOME"] || path.join(os.homedir(), ".cache"), "seedbed", "revisions");
  // Key the export by repository as well as commit, because it contains links into that checkout.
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

/**
 * Creates a symbolic link at `file`. An existing one is not an error, because several processes may create the same
 * link.
 */
export function link(target: string, file: string): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  try {
    fs.symlinkSync(target, file, "junction");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
}

/**
 * Writes an export atomically, and removes stale exports. If several processes write the same export, the first one
 * wins.
 */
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
    // Check out through a temporary index, because `git archive` would omit files marked export-ignore.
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
  const fail = (reason: string): never => {
    throw new VersionError(`${failure}${reason}.`);
  };
  return readGit(cwd, words, fail, variables);
}
