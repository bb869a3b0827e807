/** Finds a user's latest change in git, and reverses it. If that change is a fix, its reverse brings the bug back. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { MIB } from "../../runtime/files/text-file.ts";
import { isSameHash } from "../../runtime/sources/line-endings.ts";
import { hashFile } from "../../runtime/sources/sources.ts";
import type { CodeVersion } from "../failures/repro.ts";

/** A patch that undoes a change. `source` names the change for the user, and `files` are the files that it edited. */
export type ReversedFix = { readonly patch: string; readonly source: string; readonly files: readonly string[] };

/** Git pathspecs that select all source files of the repository except tests, which a run does not load. */
const CODE = [
  ...["js", "mjs", "cjs", "jsx", "ts", "mts", "cts", "tsx", "sql"].map((extension) => `:(top)*.${extension}`),
  ...["*.test.*", "*.spec.*"].map((pattern) => `:(top,exclude)${pattern}`),
];
/**
 * Selects the new files that count as part of a fix. A program finds its migrations by listing their folder. Any other
 * new file is unused once the reversed fix has removed its imports, and may well belong to the test.
 */
const MIGRATIONS = [":(top)*.sql", ":(top,icase)*migrations/*"];
/** Makes git write a plain patch, whatever the user has configured. */
const PLAIN = "--no-renames --no-color --no-ext-diff --no-textconv --no-relative --unified=3".split(" ");
/** The changes that count as part of a fix, each as git's `--diff-filter` and pathspecs. */
const CHANGES = [
  { filter: "--diff-filter=MD", paths: CODE },
  { filter: "--diff-filter=A", paths: MIGRATIONS },
];
const PREFIXES = ["--src-prefix=a/", "--dst-prefix=b/"];

/**
 * Returns a patch that reverses the uncommitted changes to code, or else the last commit that changed code. That change
 * must be newer than the code on which all `failures` occurred, and must not contain one of the `patches` of other
 * bugs. Returns null if there is no such change, or if `folder` is in no repository.
 */
export function reversedFix(
  folder: string,
  failures: readonly CodeVersion[],
  patches: readonly string[],
): ReversedFix | null {
  const git = (...words: string[]): string => {
    const { status, stdout } = spawnSync("git", words, { cwd: folder, encoding: "utf8", maxBuffer: 64 * MIB });
    // With --no-index, git diff reports a difference by the status 1.
    return status === 0 || status === 1 ? stdout : "";
  };
  const root = path.resolve(folder, git("rev-parse", "--show-cdup").trim());
  const failedHashes = failures.flatMap(({ sources }) => Object.values(sources));
  const isAsItFailed = (name: string): boolean => {
    const file = path.join(root, name);
    const now = fs.existsSync(file) ? hashFile(file) : undefined;
    return failedHashes.some((then) => isSameHash(then, now));
  };
  const reverseOf = (source: string, ...revisions: string[]): ReversedFix | null => {
    const namesIn = (listing: string): string[] =>
      listing.split("\0").filter((name) => name !== "" && !isAsItFailed(name));
    const tracked = CHANGES.flatMap(({ filter, paths }) =>
      namesIn(git("diff", ...PLAIN, filter, "--name-only", "-z", ...revisions, "--", ...paths)),
    );
    // Untracked migrations count only next to committed ones, because the whole test may be untracked.
    const untracked = (
      revisions.length > 1 ? [] : namesIn(git("ls-files", "-oz", "--exclude-standard", "--full-name", ...MIGRATIONS))
    ).filter(
      (name) => name.includes("/") && git("ls-tree", "--full-tree", "HEAD", `${path.posix.dirname(name)}/`) !== "",
    );
    const files = [...tracked, ...untracked];
    if (files.length === 0) return null;
    const literal = tracked.map((name) => `:(top,literal)${name}`);
    const patch = [
      ...(tracked.length === 0 ? [] : [git("diff", "-R", ...PLAIN, ...PREFIXES, ...revisions, "--", ...literal)]),
      ...untracked.map((name) => git("-C", root, "diff", "--no-index", ...PLAIN, ...PREFIXES, "--", name, "/dev/null")),
    ].join("");
    const changed = new Set(changedLinesOf(patch));
    const isTaken = patches
      .map(changedLinesOf)
      .some((lines) => lines.length > 0 && lines.every((line) => changed.has(line)));
    return isTaken ? null : { patch, source, files };
  };
  const uncommitted = reverseOf("your uncommitted change", "HEAD");
  // Search the commits only if every failure has recorded its commit. Otherwise it is unknown which commits are newer.
  const failedAt = failures.map(({ commit }) => commit?.id ?? "");
  if (uncommitted !== null || !failedAt.every((id) => /^[\da-f]+$/.test(id))) return uncommitted;
  const newer = ["HEAD", ...failedAt.map((id) => `^${id}`)];
  const latest = (...words: string[]): string =>
    git("log", "-1", "--topo-order", "--no-renames", "--no-show-signature", "--format=%h", ...words).trim();
  const commits = CHANGES.flatMap(({ filter, paths }) => latest(filter, ...newer, "--", ...paths) || []);
  if (commits.length === 0) return null;
  const commit = latest(...commits, "--");
  return reverseOf(`commit ${commit}`, `${commit}~`, commit);
}

/** Returns the lines that a patch adds or removes, each with its sign and without its indentation. */
function changedLinesOf(patch: string): string[] {
  const lines = patch.split("\n").filter((line) => /^(?!--- |\+\+\+ )[+-]/.test(line));
  return lines.map((line) => line[0] + line.slice(1).trim());
}
