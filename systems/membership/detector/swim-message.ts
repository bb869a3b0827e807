/**
 * The messages of SWIM. Each carries the incarnation of its sender, which shows that the sender is alive, and news
 * about other nodes.
 */
import type { Codec } from "../../../sim/host.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { FLAG, listOf, oneOf, struct, TEXT, UINT, union } from "../../kit/shape.ts";

export type Condition = "alive" | "suspect" | "dead";

/** What is known of a node: its condition in this incarnation of it. */
export type News = { readonly node: string; readonly condition: Condition; readonly incarnation: number };

type Common = {
  /** Matches a response with its request. */
  readonly sequence: number;
  readonly incarnation: number;
  readonly news: readonly News[];
};

export type SwimMessage =
  /** `isRelayed`: on behalf of another node, so it does not make its sender a neighbour. */
  | (Common & { readonly kind: "ping"; readonly isRelayed: boolean })
  | (Common & { readonly kind: "ack" })
  | (Common & { readonly kind: "ping-request"; readonly target: string })
  /** The target of a ping-request has answered. */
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
