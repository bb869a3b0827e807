/** A model of the contents of a Raft node's storage, and a generator of random changes that Raft could make to it. */
import type { HostRandom } from "../../../sim/host.ts";
import { crc32 } from "../../../systems/kit/checksum.ts";
import { Chunks } from "../../../systems/raft/chunks.ts";
import type { Entry, Snapshot } from "../../../systems/raft/message.ts";
import type { RecoveredState } from "../../../systems/raft/recovery.ts";

export type Stored = Pick<RecoveredState, "hardState" | "entries"> & { readonly snapshot: Snapshot };

const ENTRIES_MAX = 3;
/** The size limits from which that of a command is drawn. With the large limit, a batch spans several blocks. */
const COMMAND_BYTES_MAX = [8, 8, 8, 700] as const;

export function snapshotAt(index: number, term: number): Snapshot {
  const data = new Chunks([Uint8Array.of(index), new Uint8Array(index % 5).fill(term)]);
  return { index, term, data, checksum: data.checksum() };
}

export const FIRST_STORED: Stored = {
  hardState: { term: 1, vote: 0, commit: 1 },
  snapshot: snapshotAt(1, 1),
  entries: [],
};

export function lastIndexOf({ snapshot, entries }: Stored): number {
  return snapshot.index + entries.length;
}

/** Returns the term of the entry or snapshot at `index`, or undefined if the index is outside the log. */
export function termIn({ snapshot, entries }: Stored, index: number): number | undefined {
  return index === snapshot.index ? snapshot.term : entries[index - snapshot.index - 1]?.term;
}

/** Formats a stored state for comparisons and messages. Equal states give equal strings. */
export function textOf({ hardState, snapshot, entries }: Pick<RecoveredState, keyof Stored>): string {
  const base = `${snapshot?.index}/${snapshot?.term}/${snapshot?.data.checksum()}`;
  const log = entries.map(({ index, term, checksum }) => `${index}/${term}/${checksum}`).join(" ");
  return `term ${hardState.term}, vote ${hardState.vote}, commit ${hardState.commit}, snapshot ${base}, log [${log}]`;
}

/**
 * Draws a random batch of writes. Returns the state after the batch, and the entries that it adds. A batch in a new
 * term may replace uncommitted entries.
 */
export function drawBatch(
  random: HostRandom,
  old: Stored,
): { readonly next: Stored; readonly added: readonly Entry[] } {
  const isNewTerm = random.chance(300_000);
  const term = old.hardState.term + (isNewTerm ? 1 : 0);
  const vote = isNewTerm ? random.below(4) : old.hardState.vote;
  const count = random.between(0, ENTRIES_MAX);
  const kept = isNewTerm && count > 0 ? random.between(old.hardState.commit, lastIndexOf(old)) : lastIndexOf(old);
  const added = Array.from({ length: count }, (_, i) => {
    const data = new Uint8Array(random.below(random.pick(COMMAND_BYTES_MAX))).fill(random.between(1, 255));
    return { index: kept + 1 + i, term, data, checksum: crc32(data) };
  });
  const entries = [...old.entries.slice(0, kept - old.snapshot.index), ...added];
  const commit = random.chance(400_000) ? random.between(old.hardState.commit, kept + count) : old.hardState.commit;
  return { next: { hardState: { term, vote, commit }, snapshot: old.snapshot, entries }, added };
}

/**
 * Returns the state after `snapshot` is saved. The entries after the snapshot are kept only if the log has the
 * snapshot's term at the snapshot's index.
 */
export function withSnapshot(old: Stored, snapshot: Snapshot): Stored {
  const isContinued = termIn(old, snapshot.index) === snapshot.term;
  return {
    hardState: { ...old.hardState, commit: Math.max(old.hardState.commit, snapshot.index) },
    snapshot,
    entries: isContinued ? old.entries.slice(snapshot.index - old.snapshot.index) : [],
  };
}
