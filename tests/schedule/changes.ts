/** Chooses the slow files that a push runs outside their turn, because their inputs have changed. */
import { spawnSync } from "node:child_process";
import { type Entry, secondsOnPush } from "./schedule.ts";

/** Returns how many commits ago one of these paths last changed, or null if the push has changed none of them. */
export type AgeOf = (paths: readonly string[]) => number | null;

/**
 * Reads the commits after `since` in the repository `folder`. If the clone does not have that commit, the whole history
 * counts as the push. The changes of the real push are then still the youngest, and so come first.
 */
export function agesSince(since: string | undefined, folder: string): AgeOf {
  const commitsOf = (...words: string[]): string[] | null => {
    const { status, stdout } = spawnSync("git", ["rev-list", ...words], { cwd: folder, encoding: "utf8" });
    return status === 0 ? stdout.split("\n") : null;
  };
  const range = since && commitsOf("--end-of-options", `${since}..HEAD`, "--") ? `${since}..HEAD` : "HEAD";
  const commits = commitsOf(range, "--");
  if (commits === null) throw new Error(`git cannot list the commits of ${folder}.`);
  return (paths) => {
    const [last] = commitsOf("-1", range, "--", ...paths)!;
    return last ? commits.indexOf(last) : null;
  };
}

/**
 * Returns the files whose inputs have changed, divided into those that fit into `seconds` and the rest. The latest
 * change comes first. Among equals, the order moves on with each build, so that no file always loses.
 */
export function changedFiles(
  entries: readonly Entry[],
  { ageOf, seconds, build }: { readonly ageOf: AgeOf; readonly seconds: number; readonly build: number },
): { readonly fitting: Entry[]; readonly rest: Entry[] } {
  const changed = entries.flatMap((entry) => {
    const age = entry.inputs.length === 0 ? null : ageOf([entry.file, ...entry.inputs]);
    return age === null ? [] : { entry, age };
  });
  const start = build % changed.length;
  const rotated = [...changed.slice(start), ...changed.slice(0, start)];
  const [fitting, rest]: Entry[][] = [[], []];
  let left = seconds;
  for (const { entry } of rotated.sort((a, b) => a.age - b.age)) {
    if (secondsOnPush(entry) > left) rest.push(entry);
    else {
      fitting.push(entry);
      left -= secondsOnPush(entry);
    }
  }
  return { fitting, rest };
}
