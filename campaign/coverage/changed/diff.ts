/** Asks git which lines of JavaScript and TypeScript differ from a commit. */
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { readGit } from "../../../runtime/sources/git.ts";

/** The changed lines of one file, counted from 1. Every line of an untracked file is changed. */
export type ChangedLines = { has(line: number): boolean };

const ALL_LINES: ChangedLines = { has: () => true };
const PATHS = ["--", "*.js", "*.ts", "*.[cm][jt]s", "*.[jt]sx", ":(exclude,glob)**/node_modules/**"];
/**
 * These options override the user's configuration. Changed lines start with > and <, so that none looks like a header.
 * A line whose indentation or line ending has changed is not changed.
 */
const DIFF = `-c core.quotePath=false diff --unified=0 --inter-hunk-context=0 --find-renames --ignore-space-change
  --no-color --no-ext-diff --no-textconv --no-prefix --output-indicator-new=> --output-indicator-old=<`.split(/\s+/);
const REMOVED_CODE = /^<\s*(?!\/\/|\/?\*)\S/;

/**
 * Returns the changed lines of the working tree around `cwd`, by the real path of their file. As in vitest, the
 * comparison starts where HEAD has branched off `ref`. An empty `ref` selects the uncommitted changes. Throws
 * UsageError.
 */
export function changedLines(ref: string, cwd: string): Map<string, ChangedLines> {
  const top = fs.realpathSync(
    readGit(cwd, ["rev-parse", "--show-toplevel"], (reason) =>
      refuse(`--changed needs a git repository${reason}. Run git init and commit your files, or remove the flag.`),
    ),
  );
  const git = (words: readonly string[]): string =>
    readGit(top, words, (reason) => refuse(`--changed: git cannot list the changes${reason}.`));
  const base = baseOf(ref, top);
  const files = new Map<string, ChangedLines>(base === null ? [] : parseDiff(git([...DIFF, base, ...PATHS])));
  const listing = ["ls-files", "-z", "--others", "--exclude-standard", "--exclude=node_modules"];
  for (const name of git([...listing, ...(base === null ? ["--cached"] : []), ...PATHS]).split("\0"))
    files.set(name, ALL_LINES);
  const isFile = (file: string): boolean => fs.lstatSync(file, { throwIfNoEntry: false })?.isFile() === true;
  const placed = [...files].map(([name, lines]) => [path.join(top, name), lines] as const);
  return new Map(placed.filter(([file]) => isFile(file)).sort(([x], [y]) => (x < y ? -1 : 1)));
}

/** Returns the commit to compare with, or null in a repository without commits. */
function baseOf(ref: string, top: string): string | null {
  const ask = (...words: string[]): string | null => readGit(top, words, () => null);
  const commitOf = (name: string): string | null => ask("rev-parse", "--verify", "--quiet", `${name}^{commit}`);
  if (ref === "") return commitOf("HEAD");
  const commit = /^[-^]/.test(ref) ? null : commitOf(ref);
  // A shallow clone may have both commits, but not their common ancestor.
  if (commit !== null) return ask("merge-base", commit, "HEAD") ?? commit;
  const next =
    ask("rev-parse", "--is-shallow-repository") === "true"
      ? "This clone is shallow. Run git fetch --unshallow, or give actions/checkout the option fetch-depth: 0."
      : "Give a branch, a tag or a commit, and fetch it if necessary. Write scenarios before the flag.";
  return refuse(`--changed: git has no commit ${quoted(ref)}. ${next}`);
}

/** Returns the changed lines of each file. Where code was only removed, the lines before and after it are changed. */
function parseDiff(diff: string): Map<string, Set<number>> {
  const files = new Map<string, Set<number>>();
  let lines = new Set<number>();
  let removedAfter: number | null = null;
  for (const row of diff.split("\n")) {
    const [, name] = /^\+\+\+ (.*?)\t?$/s.exec(row) ?? [];
    const [, start, count = "1"] = /^@@ \S+ \+(\d+)(?:,(\d+))? @@/.exec(row) ?? [];
    if (name !== undefined) files.set(unquoted(name), (lines = new Set()));
    else if (start !== undefined) {
      for (let i = 0; i < Number(count); i++) lines.add(Number(start) + i);
      removedAfter = count === "0" ? Number(start) : null;
    } else if (removedAfter !== null && REMOVED_CODE.test(row)) lines.add(removedAfter).add(removedAfter + 1);
  }
  return files;
}

/** Git writes a name with a quote, a backslash or a control character as a string literal of C. */
function unquoted(name: string): string {
  const characterOf = (_all: string, escaped: string): string =>
    escaped.length === 3
      ? String.fromCharCode(Number.parseInt(escaped, 8))
      : ("\x07\b\t\n\v\f\r"["abtnvfr".indexOf(escaped)] ?? escaped);
  return name.startsWith('"') ? name.slice(1, -1).replace(/\\(\d{3}|.)/g, characterOf) : name;
}

function refuse(message: string): never {
  throw new UsageError(message);
}
