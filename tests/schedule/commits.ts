/** What the schedule takes from the history of the clone. All shards of a push must find the same. */
import { execFileSync } from "node:child_process";

/** A push may have this many commits. */
const RECENT_COMMITS = 100;

/** The number of this push: SEEDBED_TEST_TURN if a CI server counts its runs, and otherwise the number of commits. */
export function currentTurn(): number {
  const text = process.env["SEEDBED_TEST_TURN"] || git("rev-list", "--count", "HEAD").trim();
  if (!/^\d{1,9}$/.test(text)) throw new Error(`SEEDBED_TEST_TURN: expected a whole number, found "${text}".`);
  return Number(text);
}

/** The files that the recent commits have changed, each once, the most recently changed first. */
export function recentChanges(): string[] {
  const names = git("log", `--max-count=${RECENT_COMMITS}`, "--format=", "--name-only", "--no-renames", "-z");
  return [...new Set(names.split("\0").filter(Boolean))];
}

function git(...words: string[]): string {
  return execFileSync("git", words, { cwd: import.meta.dirname, encoding: "utf8", maxBuffer: 64 << 20 });
}
