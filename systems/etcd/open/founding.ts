/**
 * Computes the ids and the initial state of a new open cluster. Each founding member derives them independently from
 * the same list of peers.
 */
import { crc32 } from "../../kit/checksum.ts";
import { StreamFrames, streamFrame } from "../../kit/frame.ts";
import { Chunks } from "../../raft/chunks.ts";
import type { NodeId } from "../../raft/message.ts";
import type { EngineEntry } from "../../storage/engine.ts";
import { imageOf, restoreImage, takeImage } from "../backup.ts";
import { arrayOfBytes, bytesOfText, compareBytes } from "../bytes.ts";
import { chunksOf, entriesOf } from "../checkpoint.ts";
import { callEngine, runNow, type Work } from "../engine.ts";
import { EVENTS, isEventKey, revisionOf } from "../event-keys.ts";
import { MEMBERS, writeMember } from "../members.ts";
import { MemoryEngine } from "../memory-engine.ts";
import { make } from "../messages.ts";
import { compactionMark } from "../mvcc.ts";
import { Store } from "../store.ts";

export type NamedPeer = { readonly name: string; readonly peerURLs: readonly string[] };

export type Founding = {
  readonly cluster: number;
  readonly founders: readonly (NamedPeer & { readonly id: NodeId })[];
  readonly firstState: readonly Uint8Array[];
  /** The initial state as a stream. If present, it replaces `firstState`, for a store on disk. */
  readonly firstImage?: AsyncIterable<Uint8Array>;
};

/** Maximum amount by which a restore may raise the revision. Revisions must stay below 2^53. */
export const BUMP_MAX = 100_000_000_000_000;

/**
 * Raises the revision of a restored image by `by`. If the image was stripped of its events, `newest` is their last
 * revision.
 */
type Bump = { readonly by: number; readonly newest?: number };

/**
 * Returns the cluster id, the member ids and the initial state. Members that pass different arguments get different
 * cluster ids, but the order of `peers` does not matter.
 */
export function foundingOf(
  peers: readonly NamedPeer[],
  token: string,
  image: readonly Uint8Array[] = [],
  bump: Bump = { by: 0 },
): Founding {
  const founders = foundersOf(peers);
  const firstState = runNow(new MemoryEngine(), firstStateOf(founders, image, bump));
  return { cluster: clusterOf(token, new Chunks(firstState).checksum()), founders, firstState };
}

/** Gives the founding members their ids, in the order of their names. */
export function foundersOf(peers: readonly NamedPeer[]): Founding["founders"] {
  return peers
    .toSorted((a, b) => compareBytes(a.name, b.name))
    .map(({ name, peerURLs }, place) => ({ id: place + 1, name, peerURLs: peerURLs.toSorted(compareBytes) }));
}

/** Like `foundingOf`, for a backup image that is too large for memory. Its events are streamed through unchanged. */
export async function foundingOfLarge(
  peers: readonly NamedPeer[],
  token: string,
  readImage: () => AsyncIterable<Uint8Array>,
  { by }: Bump = { by: 0 },
): Promise<Founding> {
  const others: EngineEntry[] = [];
  let newest = 0;
  for await (const page of pagesOf(readImage()))
    for (const entry of page) {
      if (isEventKey(entry.key)) newest = Math.max(newest, revisionOf(entry.key).main);
      else others.push(entry);
    }
  const small = foundingOf(peers, token, chunksOf(others, 0).map(streamFrame), { by, newest });
  const changed: EngineEntry[] = [];
  for await (const page of pagesOf(small.firstState)) changed.push(...page);
  async function* pages(): AsyncGenerator<readonly EngineEntry[]> {
    yield changed.filter(({ key }) => key < EVENTS);
    for await (const page of pagesOf(readImage())) yield page.filter(({ key }) => isEventKey(key));
    yield changed.filter(({ key }) => key > EVENTS);
  }
  let checksum = 0;
  for await (const part of imageOf(pages())) checksum = crc32(part, checksum);
  return { ...small, cluster: clusterOf(token, checksum), firstImage: imageOf(pages()) };
}

async function* pagesOf(image: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): AsyncGenerator<EngineEntry[]> {
  const frames = new StreamFrames(Number.POSITIVE_INFINITY);
  for await (const part of image) yield* frames.push(part).map(entriesOf);
}

function clusterOf(token: string, stateChecksum: number): number {
  return Math.max(1, crc32(arrayOfBytes(bytesOfText(token)), stateChecksum));
}

/**
 * Builds the initial state from a backup image, which may be empty. It clears the former cluster's alarms, and replaces
 * its member records with the founders'.
 */
function* firstStateOf(
  founders: Founding["founders"],
  image: readonly Uint8Array[],
  { by, newest = 0 }: Bump,
): Work<readonly Uint8Array[]> {
  const store = new Store({ ttlMin: 1, nowUs: () => 0 });
  yield* restoreImage(store, image);
  if (by > 0) yield* callEngine("write", [compactionMark(Math.max(store.mvcc.revision, newest) + by)]);
  for (const alarm of store.alarms.raised) yield* store.alarms.apply({ ...alarm, action: "DEACTIVATE" });
  const former = yield* callEngine("range", { from: `${MEMBERS}0`, to: `${MEMBERS}:`, limit: Number.MAX_SAFE_INTEGER });
  for (const { key } of former) yield* callEngine("write", [{ key, value: null }]);
  for (const { id, ...named } of founders) yield* writeMember(make("MemberRecord", { ID: String(id), ...named }));
  return yield* takeImage();
}
