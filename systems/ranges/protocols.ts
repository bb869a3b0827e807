/** The two protocols that the store itself speaks: with the metadata range, and with the leaseholder of any range. */
import type { Bytes } from "../kit/byte-string.ts";
import { BLOB, FLAG, listOf, oneOf, struct, UINT, union } from "../kit/shape.ts";
import { DESCRIPTOR, type Descriptor, NODE_NAME } from "./descriptor.ts";
import { PREFIXES, WHOLE_KEY } from "./keys.ts";
import type { Protocol } from "./service.ts";

/** A node as the metadata range knows it. */
export type NodeStatus = {
  readonly name: string;
  /** Names the disk that it last reported. */
  readonly store: number;
  /** It has reported within the last three `reportUs`. */
  readonly isLive: boolean;
  readonly isLeaving: boolean;
  /** The ranges that list it as a member. A leaving node can be turned off at 0. */
  readonly replicas: number;
  readonly leases: number;
};

export type MetadataRequest =
  /** The descriptor that starts at or before `key`, and those that follow it. */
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
  /** `isComplete`: the leaseholder has been in office long enough for every live node to report. */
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
  /** A frozen range offers its state to its left neighbour. */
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

/** It has no rows. Its requests are routed by a whole key. */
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

/** Room for the rows and the results of a range that merges, within the limit of a Raft command. */
export const CONTROL_BYTES_MAX = 15_000_000;
