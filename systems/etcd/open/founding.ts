/** What the founders of an open cluster derive, each on its own, from the same list: ids and the first state. */
import { crc32 } from "../../kit/checksum.ts";
import { Chunks } from "../../raft/chunks.ts";
import type { NodeId } from "../../raft/message.ts";
import { restoreImage, takeImage } from "../backup.ts";
import { arrayOfBytes, bytesOfText, compareBytes } from "../bytes.ts";
import { ask, runNow, type Work } from "../engine.ts";
import { MEMBERS, writeMember } from "../members.ts";
import { MemoryEngine } from "../memory-engine.ts";
import { make } from "../messages.ts";
import { Store } from "../store.ts";

export type NamedPeer = { readonly name: string; readonly peerURLs: readonly string[] };

export type Founding = {
  readonly cluster: number;
  readonly founders: readonly (NamedPeer & { readonly id: NodeId })[];
  readonly firstState: readonly Uint8Array[];
};

/** Founders that differ in any argument, apart from the order of the list, get different cluster ids. */
export function foundingOf(peers: readonly NamedPeer[], token: string, image: readonly Uint8Array[] = []): Founding {
  const founders = peers
    .toSorted((a, b) => compareBytes(a.name, b.name))
    .map(({ name, peerURLs }, place) => ({ id: place + 1, name, peerURLs: peerURLs.toSorted(compareBytes) }));
  const firstState = runNow(new MemoryEngine(), firstStateOf(founders, image));
  const cluster = crc32(arrayOfBytes(bytesOfText(token)), new Chunks(firstState).checksum());
  return { cluster: Math.max(1, cluster), founders, firstState };
}

/** The image of a backup holds the members and alarms of another cluster. */
function* firstStateOf(founders: Founding["founders"], image: readonly Uint8Array[]): Work<readonly Uint8Array[]> {
  const store = new Store({ ttlMin: 1, nowUs: () => 0 });
  yield* restoreImage(store, image);
  for (const alarm of store.alarms.raised) yield* store.alarms.apply({ ...alarm, action: "DEACTIVATE" });
  const former = yield* ask("range", { from: `${MEMBERS}0`, to: `${MEMBERS}:`, limit: Number.MAX_SAFE_INTEGER });
  for (const { key } of former) yield* ask("write", [{ key, value: null }]);
  for (const { id, ...named } of founders) yield* writeMember(make("MemberRecord", { ID: String(id), ...named }));
  return yield* takeImage();
}
