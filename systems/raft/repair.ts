/**
 * Lets a node with a damaged disk fetch a snapshot from its peers. salvage.ts determines the index that the snapshot
 * must reach.
 *
 * Until it has the snapshot, the node neither votes nor acknowledges entries. Any member may send it, since a snapshot
 * contains only committed entries. If the damaged entries were not committed yet, the node waits until the group's
 * commit index has passed them.
 */
import type { Host } from "../../sim/host.ts";
import type { RaftCore } from "./core.ts";
import type { Message, NodeId, RepairChunk, RepairRequest, Snapshot } from "./message.ts";
import { type RaftOptions, snapshotBytesMaxOf } from "./options.ts";
import type { RepairSnapshot } from "./salvage.ts";
import { partOf, SnapshotAssembly } from "./snapshot-assembly.ts";
import type { Transport } from "./transport.ts";

export type RepairInit = {
  readonly owner: NodeId;
  readonly indexMin: number;
  /** The peers to request the snapshot from, in rotation. There must be at least one. */
  readonly peers: readonly NodeId[];
  readonly options: RaftOptions;
  readonly connect: (onMessage: (message: Message) => void) => Transport;
};

/** Number of consecutive requests without a reply after which the next peer is tried. */
const TIMEOUTS_MAX = 4;

/**
 * Requests a snapshot with an index of at least `indexMin` from the peers, and retries until one has sent it
 * completely.
 */
export async function fetchSnapshot(host: Host, init: RepairInit): Promise<RepairSnapshot> {
  const { owner, indexMin, peers, options } = init;
  const assembly = new SnapshotAssembly();
  const progress = { peer: 0, offset: 0, timeouts: 0, fetched: null as RepairSnapshot | null };
  const ask = (): void => {
    const to = peers[progress.peer % peers.length]!; // The index is in range.
    transport.send({ kind: "repair-request", from: owner, to, term: 0, index: indexMin, offset: progress.offset });
  };
  const transport = init.connect((message) => {
    if (message.kind !== "repair-chunk" || message.snapshotIndex < indexMin) return;
    if (message.offset !== progress.offset) return;
    const { nextOffset, complete } = assembly.add(message);
    progress.offset = nextOffset;
    progress.timeouts = 0;
    if (complete === null) ask();
    else progress.fetched = { snapshot: complete, term: message.term };
  });
  host.mark("raft.repair-begun");
  while (progress.fetched === null) {
    if (progress.timeouts++ === TIMEOUTS_MAX)
      Object.assign(progress, { peer: progress.peer + 1, offset: 0, timeouts: 0 });
    ask();
    await host.timers.sleep(options.heartbeatUs);
  }
  transport.close();
  host.mark("raft.repaired");
  host.observe("raft.repaired", () => ({ host: host.name }));
  return progress.fetched;
}

/** Serves snapshots to peers that are repairing a damaged disk. */
export class RepairSource {
  /**
   * The index of a snapshot that a peer has requested and that did not exist yet. The node takes such a snapshot as
   * soon as it can.
   */
  wantedIndex: number = 0;
  /**
   * The snapshot that is being sent to each peer. A transfer keeps its snapshot, because newer snapshots may be taken
   * faster than one can be sent.
   */
  readonly #sending: Map<NodeId, Snapshot> = new Map();

  /** Gives up the snapshot transfer to a peer. The peer's next repair request gets the latest snapshot. */
  abandon(to: NodeId): void {
    this.#sending.delete(to);
  }

  /** Returns the requested chunk with its snapshot, or null if this node has no recent enough snapshot to send. */
  chunkFor(
    { from: to, index, offset }: RepairRequest,
    core: RaftCore,
    options: RaftOptions,
  ): { readonly chunk: RepairChunk; readonly snapshot: Snapshot } | null {
    const { chunkBytes } = options;
    const snapshot = this.#sending.get(to) ?? core.snapshot;
    this.#sending.delete(to);
    if (snapshot === null || snapshot.index < index) {
      this.wantedIndex = Math.max(1, index);
      return null;
    }
    if (snapshot.data.length > snapshotBytesMaxOf(options)) return null;
    if (offset + chunkBytes < snapshot.data.length) this.#sending.set(to, snapshot);
    const part = partOf(snapshot, { offset, chunkBytes });
    return { chunk: { kind: "repair-chunk", from: core.id, to, term: core.term, ...part }, snapshot };
  }
}
