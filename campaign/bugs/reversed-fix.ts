/** Finds a user's latest change in git, and reverses it. If that change is a fix, its reverse brings the bug back. */
import { spawnSync } from "node:child_process";
import { MIB } from "../../runtime/files/text-file.ts";

/** A patch that undoes a change. `source` names the change for the user, and `files` are the files that it edited. */
export type ReversedFix = { readonly patch: string; readonly source: string; readonly files: readonly string[] };

/** Selects the code of the whole repository, apart from tests, which a run does not load. */
const CODE = [
  ...["js", "mjs", "cjs", "jsx", "ts", "mts", "cts", "tsx", "sql"].map((extension) => `:(top)*.${extension}`),
  ...["*.test.*", "*.spec.*"].map((pattern) => `:(top,exclude)${pattern}`),
];
/** Makes git write a plain patch of the modified files, whatever the user has configured. */
const PLAIN = "--diff-filter=M --no-color --no-ext-diff --no-textconv --no-relative --unified=3".split(" ");
const PREFIXES = ["--src-prefix=a/", "--dst-prefix=b/"];

/**
 * Returns the reverse of the uncommitted changes to code, or else of the last commit that changed code. Returns null if
 * there is neither, or if `folder` is in no repository.
 */
export function reversedFix(folder: string): ReversedFix | null {
  const git = (...words: string[]): string => {
    const { status, stdout } = spawnSync("git", words, { cwd: folder, encoding: "utf8", maxBuffer: 64 * MIB });
    return status === 0 ? stdout : "";
  };
  const reverseOf = (source: string, ...revisions: string[]): ReversedFix | null => {
    const diff = (...flags: string[]): string => git("diff", "-R", ...PLAIN, ...flags, ...revisions, "--", ...CODE);
    const files = diff("--name-only", "-z").split("\0").filter(Boolean);
    return files.length === 0 ? null : { patch: diff(...PREFIXES), source, files };
  };
  const commit = git("log", "-1", "--diff-filter=M", "--no-show-signature", "--format=%h", "--", ...CODE).trim();
  const uncommitted = reverseOf("your uncommitted change", "HEAD");
  return uncommitted ?? (commit === "" ? null : reverseOf(`commit ${commit}`, `${commit}~`, commit));
}
