/**
 * The messages of SWIM. Each carries its sender's incarnation number, which shows that the sender is alive, and
 * piggybacked status updates about nodes.
 */
import type { Codec } from "../../../sim/host.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { FLAG, listOf, oneOf, struct, TEXT, UINT, union } from "../../kit/shape.ts";

export type Condition = "alive" | "suspect" | "dead";

/** A SWIM status update: a node is alive, suspect or dead in the given incarnation. */
export type News = { readonly node: string; readonly condition: Condition; readonly incarnation: number };

type Common = {
  /** Matches a response with its request. */
  readonly sequence: number;
  readonly incarnation: number;
  readonly news: readonly News[];
};

export type SwimMessage =
  /**
   * A probe. `isRelayed` marks an indirect ping on behalf of another node, which does not imply that the sender is a
   * neighbour.
   */
  | (Common & { readonly kind: "ping"; readonly isRelayed: boolean })
  | (Common & { readonly kind: "ack" })
  | (Common & { readonly kind: "ping-request"; readonly target: string })
  /** Forwards the target's ack to the node that sent the ping-request. */
  | (Common & { readonly kind: "relayed-ack"; readonly target: string; readonly targetIncarnation: number });

const NEWS = struct<News>({ node: TEXT, condition: oneOf(["alive", "suspect", "dead"]), incarnation: UINT });
const COMMON = { sequence: UINT, incarnation: UINT, news: listOf(NEWS) };

const MESSAGE = union<SwimMessage>({
  ping: { ...COMMON, isRelayed: FLAG },
  ack: COMMON,
  "ping-request": { ...COMMON, target: TEXT },
  "relayed-ack": { ...COMMON, target: TEXT, targetIncarnation: UINT },
});

export const swimCodec: Codec<SwimMessage> = sealedCodec(MESSAGE, (message) => message.kind);
