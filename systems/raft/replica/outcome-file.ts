/**
 * The file `outcomes` records which commands threw when this member applied them. If any other command throws when the
 * log is replayed, the rebuilt state differs from the one that the member has served, so it halts (machine.ts).
 *
 * The file is written a moment after the commands, and states only what was observed. A file that is missing, damaged
 * or out of date therefore weakens the check, but never stops a correct member.
 */
import { DiskError } from "../../../sim/host.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, withVersion } from "../../kit/sealed.ts";
import { listOf, struct, UINT } from "../../kit/shape.ts";

/** The contents of the file `outcomes`. A command's position is its number among all commands, counted from 1. */
export type StoredOutcomes = {
  /** The file covers the commands whose positions are above `from` and at most `count`. */
  readonly from: number;
  readonly count: number;
  /** The positions of the commands that threw. */
  readonly thrown: readonly number[];
  /** The position at which a peer disagreed about which commands threw, if that is unresolved (divergence.ts), or 0. */
  readonly doubtedAt: number;
};

const FILE_NAME = "outcomes";
const PAUSE_PER_SLOW_WRITE = 20;
const OUTCOMES = withVersion(
  1,
  struct<StoredOutcomes>({ from: UINT, count: UINT, thrown: listOf(UINT), doubtedAt: UINT }),
);

export async function readOutcomes(host: DiskHost, folder: string): Promise<StoredOutcomes | null> {
  try {
    const bytes = await readFile(host, `${folder}/${FILE_NAME}`);
    return bytes && unseal(OUTCOMES, bytes);
  } catch (error) {
    if (error instanceof DecodeError || error instanceof DiskError) return null;
    throw error;
  }
}

export function writeOutcomes(host: DiskHost, folder: string, outcomes: StoredOutcomes): Promise<void> {
  return replaceFile(host, { folder, name: FILE_NAME }, seal(OUTCOMES, outcomes));
}

/**
 * Returns the pause before the file is written again, if the last write took `writeUs`. On a slow disk the pause is
 * longer, so that the file's syncs do not delay those of the log.
 */
export function outcomesPauseUs(writeUs: number, raft: { readonly electionTimeoutUsMax: number }): number {
  return writeUs < raft.electionTimeoutUsMax / 2 ? raft.electionTimeoutUsMax : PAUSE_PER_SLOW_WRITE * writeUs;
}

/**
 * Returns true if the command at `position` is known to have succeeded. Returns false for every command if the member
 * had an unresolved mismatch with a peer. A fixed `apply` may then replay the log with other outcomes.
 */
export function hasSucceeded({ from, count, thrown, doubtedAt }: StoredOutcomes, position: number): boolean {
  return doubtedAt === 0 && position > from && position <= count && !thrown.includes(position);
}
