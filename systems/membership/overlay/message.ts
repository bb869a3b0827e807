/**
 * The messages of the overlay. The sender is the host that the datagram came from.
 *
 * `ref` matches a response with its request. A node replies to a response that it no longer waits for with a
 * disconnect, because the sender now holds a link that this node does not.
 */
import type { Codec } from "../../../sim/host.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { FLAG, listOf, TEXT, UINT, union } from "../../kit/shape.ts";

export type OverlayMessage =
  | { readonly kind: "join"; readonly ref: number }
  | { readonly kind: "join-success"; readonly ref: number; readonly passive: readonly string[] }
  /** Refuses a join because too many nodes are joining at once. `active` lists other nodes to try. */
  | { readonly kind: "join-deny"; readonly ref: number; readonly active: readonly string[] }
  /** A random walk that introduces the joining `node`. `seen` lists the nodes that the walk has visited, sorted. */
  | { readonly kind: "forward-join"; readonly node: string; readonly ttl: number; readonly seen: readonly string[] }
  /** A request to become neighbours. A high-priority request is never denied. */
  | { readonly kind: "neighbour"; readonly ref: number; readonly isHigh: boolean }
  | { readonly kind: "neighbour-accept"; readonly ref: number }
  | { readonly kind: "neighbour-deny"; readonly ref: number; readonly passive: readonly string[] }
  /** The sender does not have the receiver in its active view. */
  | { readonly kind: "disconnect" }
  /** A random walk that carries the views of `node`, to refresh the passive view of the node where it ends. */
  | {
      readonly kind: "shuffle";
      readonly node: string;
      readonly ttl: number;
      readonly active: readonly string[];
      readonly passive: readonly string[];
    }
  | { readonly kind: "shuffle-reply"; readonly combined: readonly string[] };

const NODES = listOf(TEXT);

const MESSAGE = union<OverlayMessage>({
  join: { ref: UINT },
  "join-success": { ref: UINT, passive: NODES },
  "join-deny": { ref: UINT, active: NODES },
  "forward-join": { node: TEXT, ttl: UINT, seen: NODES },
  neighbour: { ref: UINT, isHigh: FLAG },
  "neighbour-accept": { ref: UINT },
  "neighbour-deny": { ref: UINT, passive: NODES },
  disconnect: {},
  shuffle: { node: TEXT, ttl: UINT, active: NODES, passive: NODES },
  "shuffle-reply": { combined: NODES },
});

export const overlayCodec: Codec<OverlayMessage> = sealedCodec(MESSAGE, (message) => message.kind);
