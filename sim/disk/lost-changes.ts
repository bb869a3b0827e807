/** Describes the changes that a power loss has undone, each with the sync that would have kept it. */
import type { NameOperation } from "./names.ts";

export type LostChange = {
  readonly timeUs: number;
  /** "write" also stands for a truncation, and for a write of which only a part was lost. */
  readonly verb: NameOperation["verb"] | "write";
  readonly path: string;
  /** The target of a rename. */
  readonly to?: string | undefined;
  /** The file, or the folders, that the program had not synced. */
  readonly unsynced: readonly string[];
};

export function lostName({ verb, changes, awaits }: NameOperation, timeUs: number): LostChange {
  const folders = changes.flatMap(({ directory, path }) =>
    awaits.includes(directory) ? path.slice(0, path.lastIndexOf("/")) || "/" : [],
  );
  // Every operation changes at least one name, and a rename lists its source first.
  return { timeUs, verb, path: changes[0]!.path, to: changes[1]?.path, unsynced: [...new Set(folders)] };
}
