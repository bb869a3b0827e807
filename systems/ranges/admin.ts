/**
 * The administrative API of the range store. Keys include their service's prefix byte (see `wholeKey`). A call that
 * fails rejects with RangesError.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Descriptor } from "./descriptor.ts";
import { CONTROL, type ControlRequest, METADATA, type NodeStatus } from "./protocols.ts";
import type { Router } from "./service.ts";

/**
 * Administrative operations on ranges and nodes. A result of false means that the range refuses for now, for example
 * because another change is in progress.
 */
export type Admin = {
  /**
   * Splits a range so that a new range starts at `key`. If the key's service keeps a group of rows together, the split
   * is at the first key of that group.
   */
  split(key: Bytes): Promise<boolean>;
  /**
   * Merges the range that starts at `key` into its left neighbour. Resolves to true once no range starts at that key.
   */
  merge(key: Bytes): Promise<boolean>;
  /** Moves a replica of the key's range from one node to another. True once the move has begun. */
  move(key: Bytes, from: string, to: string): Promise<boolean>;
  /** Transfers the lease of the key's range to the node `to`. Resolves to true once that node holds the lease. */
  transferLease(key: Bytes, to: string): Promise<boolean>;
  /**
   * Returns the descriptors of all ranges in key order, as stored in the metadata range. They may be slightly out of
   * date.
   */
  ranges(): Promise<readonly Descriptor[]>;
  /**
   * Returns the nodes that are Raft voters of the key's range. Unlike a descriptor, this omits a member that is still
   * receiving its copy of the range.
   */
  voters(key: Bytes): Promise<readonly string[]>;
  nodes(): Promise<readonly NodeStatus[]>;
  /**
   * Marks a node as leaving the cluster, or clears that mark. A leaving node gets no new replicas, and its replicas
   * move away as far as other nodes can take them.
   */
  setLeaving(node: string, isLeaving: boolean): Promise<void>;
};

const PAGE_COUNT = 100;

export function adminOf(router: Pick<Router, "send">): Admin {
  const ask = async (key: Bytes, request: ControlRequest): Promise<boolean> => {
    const { response } = await router.send(CONTROL, key, request);
    return response.kind === "verdict" && response.verdict === "yes";
  };
  return {
    split: (key) => ask(key, { kind: "split" }),
    merge: (key) => ask(key, { kind: "merge" }),
    move: (key, from, to) => ask(key, { kind: "move", from, to }),
    transferLease: (key, to) => ask(key, { kind: "transfer", to }),
    ranges: () => listRanges(router),
    voters: async (key) => {
      const { response } = await router.send(CONTROL, key, { kind: "voters" });
      return response.kind === "voters" ? response.nodes : [];
    },
    nodes: async () => {
      const { response } = await router.send(METADATA, "", { kind: "nodes" });
      return response.kind === "nodes" ? response.nodes : [];
    },
    setLeaving: async (name, isLeaving) => {
      await router.send(METADATA, "", { kind: "set-leaving", name, isLeaving });
    },
  };
}

async function listRanges(router: Pick<Router, "send">): Promise<Descriptor[]> {
  const all: Descriptor[] = [];
  for (;;) {
    // Pages overlap: each starts with the last descriptor of the previous page, or with the descriptor that has
    // replaced it.
    const key = all.at(-1)?.start ?? "";
    const { response } = await router.send(METADATA, "", { kind: "look-up", key, limit: PAGE_COUNT });
    const page = response.kind === "ranges" ? response.descriptors : [];
    while (page.length > 0 && all.length > 0 && all.at(-1)!.start >= page[0]!.start) all.pop();
    all.push(...page);
    if (page.length < PAGE_COUNT) return all;
  }
}
