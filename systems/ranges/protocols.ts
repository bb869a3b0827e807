/**
 * The range store's two internal protocols: requests to the metadata range, and control requests to the leaseholder of
 * any range.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { BLOB, FLAG, listOf, oneOf, struct, UINT, union } from "../kit/shape.ts";
import { DESCRIPTOR, type Descriptor, NODE_NAME } from "./descriptor.ts";
import { PREFIXES, WHOLE_KEY } from "./keys.ts";
import type { Protocol } from "./service.ts";

/** The status of a node, as recorded by the metadata range. */
export type NodeStatus = {
  readonly name: string;
  /** The id of the store (disk) that the node last reported. It changes when the node loses its data. */
  readonly store: number;
  /** True if the node has reported within the last three `reportUs` intervals. */
  readonly isLive: boolean;
  readonly isLeaving: boolean;
  /** The number of ranges that have a replica on the node. A leaving node can be turned off once this is 0. */
  readonly replicas: number;
  readonly leases: number;
};

export type MetadataRequest =
  /** Fetches up to `limit` descriptors, beginning with the last that starts at or before `key`. */
  | { readonly kind: "look-up"; readonly key: Bytes; readonly limit: number }
  | { readonly kind: "publish"; readonly descriptors: readonly Descriptor[] }
  | { readonly kind: "allocate" }
  | { readonly kind: "report"; readonly name: string; readonly store: number; readonly leases: number }
  | { readonly kind: "nodes" }
  | { readonly kind: "set-leaving"; readonly name: string; readonly isLeaving: boolean };

export type MetadataResponse =
  | { readonly kind: "done" }
  | { readonly kind: "ranges"; readonly descriptors: readonly Descriptor[] }
  | { readonly kind: "id"; readonly id: number }
  /**
   * The status of all nodes. `isComplete` is true if the metadata leaseholder has served long enough for every live
   * node to have reported.
   */
  | { readonly kind: "nodes"; readonly nodes: readonly NodeStatus[]; readonly isComplete: boolean };

export const METADATA: Protocol<MetadataRequest, MetadataResponse> = {
  prefix: PREFIXES.metadata,
  request: union<MetadataRequest>({
    "look-up": { key: WHOLE_KEY, limit: UINT },
    publish: { descriptors: listOf(DESCRIPTOR) },
    allocate: {},
    report: { name: NODE_NAME, store: UINT, leases: UINT },
    nodes: {},
    "set-leaving": { name: NODE_NAME, isLeaving: FLAG },
  }),
  response: union<MetadataResponse>({
    done: {},
    ranges: { descriptors: listOf(DESCRIPTOR) },
    id: { id: UINT },
    nodes: {
      nodes: listOf(
        struct<NodeStatus>({
          name: NODE_NAME,
          store: UINT,
          isLive: FLAG,
          isLeaving: FLAG,
          replicas: UINT,
          leases: UINT,
        }),
      ),
      isComplete: FLAG,
    },
  }),
};

export type ControlRequest =
  | { readonly kind: "split" }
  | { readonly kind: "merge" }
  | { readonly kind: "move"; readonly from: string; readonly to: string }
  | { readonly kind: "transfer"; readonly to: string }
  | { readonly kind: "describe" }
  | { readonly kind: "voters" }
  /** Sent by a frozen range to its left neighbour, which should merge the enclosed state into its own. */
  | { readonly kind: "absorb"; readonly state: Uint8Array };

export type ControlResponse =
  | { readonly kind: "verdict"; readonly verdict: "yes" | "no" }
  | { readonly kind: "voters"; readonly nodes: readonly string[] }
  | {
      readonly kind: "description";
      readonly descriptor: Descriptor;
      readonly bytes: number;
      readonly isQuiet: boolean;
    };

/**
 * The protocol of control requests, such as splits and moves. It stores no rows, and its requests are routed by a key
 * that includes a service's prefix byte.
 */
export const CONTROL: Protocol<ControlRequest, ControlResponse> = {
  prefix: 255,
  request: union<ControlRequest>({
    split: {},
    merge: {},
    move: { from: NODE_NAME, to: NODE_NAME },
    transfer: { to: NODE_NAME },
    describe: {},
    absorb: { state: BLOB },
    voters: {},
  }),
  response: union<ControlResponse>({
    verdict: { verdict: oneOf(["yes", "no"]) },
    description: { descriptor: DESCRIPTOR, bytes: UINT, isQuiet: FLAG },
    voters: { nodes: listOf(NODE_NAME) },
  }),
};

/**
 * Maximum size of a control request. It fits the rows and stored results of a merging range, and stays below the size
 * limit of a Raft command.
 */
export const CONTROL_BYTES_MAX = 15_000_000;
