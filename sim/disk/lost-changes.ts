/** Describes the changes that a power loss has undone, each with the sync that would have kept it. */
import type { NameOperation } from "./names.ts";

export type LostChange = {
  readonly timeUs: number;
  /** "write" also stands for a truncation, and for a write of which only a part was lost. */
  readonly verb: NameOperation["verb"] | "write";
  readonly path: string;
  /** The target of a rename. */
  readonly to?: string;
  /** The file, or the folders, that the program had not synced. */
  readonly unsynced: readonly string[];
};

export function lostName({ verb, changes, awaits }: NameOperation, timeUs: number): LostChange {
  const folders = changes.flatMap(({ directory, path }) =>
    awaits.includes(directory) ? path.slice(0, path.lastIndexOf("/")) || "/" : [],
  );
  // Every operation changes at least one name, and a rename lists its source first.
  const to = changes[1] && { to: changes[1].path };
  return { timeUs, verb, path: changes[0]!.path, ...to, unsynced: [...new Set(folders)] };
}

const NAMED_MAX = 2;

/**
 * The words for each kind of change, in the order of preference among those of one power loss. A lost rename explains
 * more than the lost creation of the temporary file that it moved.
 */
const CHANGES: { readonly [verb in LostChange["verb"]]: string } = {
  mkdir: "the creation of the folder",
  rename: "the rename of",
  write: "a write to",
  unlink: "the removal of",
  create: "the creation of",
  rmdir: "the removal of the folder",
};

/**
 * Returns the few changes that most likely explain a later failure, one for each missing sync. A lost folder takes all
 * its files with it, so it comes first. The latest losses follow.
 */
export function likeliestOf<T extends LostChange>(all: readonly T[]): T[] {
  const verbs = Object.keys(CHANGES);
  const ranked = all
    .toReversed()
    .sort(
      (x, y) =>
        Number(y.verb === "mkdir") - Number(x.verb === "mkdir") ||
        y.timeUs - x.timeUs ||
        verbs.indexOf(x.verb) - verbs.indexOf(y.verb),
    );
  const bySync = new Map<string, T>();
  for (const lost of ranked) if (!bySync.has(lost.unsynced.join())) bySync.set(lost.unsynced.join(), lost);
  return [...bySync.values()].slice(0, NAMED_MAX);
}

/** Returns the words for a change, such as `a write to "/log"`, and for what lacked a sync, such as `that file`. */
export function describeLost({ verb, path, to, unsynced }: LostChange): { change: string; unsynced: string } {
  const quoted = (name: string): string => JSON.stringify(name);
  return {
    change: `${CHANGES[verb]} ${quoted(path)}${to === undefined ? "" : ` to ${quoted(to)}`}`,
    unsynced: verb === "write" ? "that file" : `the folder ${unsynced.map(quoted).join(" and of ")}`,
  };
}
