/**
 * The file `outcomes` records which commands threw when this member applied them. A replay that makes another command
 * throw has not rebuilt the state that the member has served, so the member halts (machine.ts).
 *
 * The file is written a moment after the commands, and states only what was observed. A file that is missing, damaged
 * or out of date therefore weakens the check, but never stops a correct member.
 */
import { DiskError } from "../../../sim/host.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, withVersion } from "../../kit/sealed.ts";
import { listOf, struct, UINT } from "../../kit/shape.ts";

/** Commands are identified by their position among the group's commands, counted from 1 (throws.ts). */
export type StoredOutcomes = {
  /** The record covers the commands after `from`, up to `count`. */
  readonly from: number;
  readonly count: number;
  /** The positions of the commands that threw. */
  readonly thrown: readonly number[];
  /** The position at which no quorum is known to agree with this member (divergence.ts), or 0. */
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
 * Returns the pause after a write of the file that took `writeUs`. On a slow disk its syncs delay those of the log, so
 * they get only a small share of that disk's time.
 */
export function outcomesPauseUs(writeUs: number, raft: { readonly electionTimeoutUsMax: number }): number {
  return writeUs < raft.electionTimeoutUsMax / 2 ? raft.electionTimeoutUsMax : PAUSE_PER_SLOW_WRITE * writeUs;
}

/**
 * Returns true if the command at `position` is known to have succeeded. The outcomes of a member that may be wrong do
 * not count, so that corrected code can replay its log.
 */
export function hasSucceeded({ from, count, thrown, doubtedAt }: StoredOutcomes, position: number): boolean {
  return doubtedAt === 0 && position > from && position <= count && !thrown.includes(position);
}
