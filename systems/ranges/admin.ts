/** An operator's requests. Keys are whole keys; see `wholeKey`. Each call rejects with RangesError. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Descriptor } from "./descriptor.ts";
import { CONTROL, type ControlRequest, METADATA, type NodeStatus } from "./protocols.ts";
import type { Router } from "./service.ts";

/** A result of false means that the range refuses for now, for example because another change is under way. */
export type Admin = {
  /** Makes the key the start of a range; or the first key of its group, if its service keeps rows together. */
  split(key: Bytes): Promise<boolean>;
  /** Merges the range that starts at the key into its left neighbour. True once no range starts there. */
  merge(key: Bytes): Promise<boolean>;
  /** Moves a replica of the key's range from one node to another. True once the move has begun. */
  move(key: Bytes, from: string, to: string): Promise<boolean>;
  /** True once the member on that node holds the lease of the key's range. */
  transferLease(key: Bytes, to: string): Promise<boolean>;
  /** The descriptors in the metadata range, in the order of their keys. They may lag behind the ranges. */
  ranges(): Promise<readonly Descriptor[]>;
  /** The nodes that vote in the key's range. A descriptor also lists a member that is still receiving its copy. */
  voters(key: Bytes): Promise<readonly string[]>;
  nodes(): Promise<readonly NodeStatus[]>;
  /** A leaving node gives up its replicas, as far as other nodes can take them, and gets no new ones. */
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
    // Each page starts with the last descriptor of the page before, or with what has replaced it.
    const key = all.at(-1)?.start ?? "";
    const { response } = await router.send(METADATA, "", { kind: "look-up", key, limit: PAGE_COUNT });
    const page = response.kind === "ranges" ? response.descriptors : [];
    while (page.length > 0 && all.length > 0 && all.at(-1)!.start >= page[0]!.start) all.pop();
    all.push(...page);
    if (page.length < PAGE_COUNT) return all;
  }
}
