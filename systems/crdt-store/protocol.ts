/** The messages between CRDT stores and their clients. */
import type { Codec, PlainData } from "../../sim/host.ts";
import { jsonCodec } from "../kit/json-codec.ts";
import type { StoreCall } from "./kind.ts";

export type StoreRequest = {
  readonly type: "update" | "read" | "held";
  readonly request: number;
  /** Identifies the client's boot, as `<host>#<incarnation>`. Request numbers increase within one boot. */
  readonly client: string;
  /**
   * The boot of the store for which the request is meant. Any other boot replies "moved" and does nothing, so a request
   * that the network redelivers after a crash is not executed twice.
   */
  readonly boot: number;
  /** The call to execute. Present only in an "update" request. */
  readonly call?: StoreCall;
  /**
   * For an "update" request, the number of other replicas that must have the update on disk before it is acknowledged.
   */
  readonly copies?: number;
};

export type StoreReply = {
  readonly type: "done" | "nothing" | "refused" | "moved";
  readonly request: number;
  /** The client boot, `<host>#<incarnation>`, for which the reply is meant. */
  readonly client: string;
  readonly boot: number;
  /**
   * The id of the request whose result this reply carries (see `nameOfCommand`). It is taken from the executed request
   * and not from the addressee, so the client can detect a misrouted result.
   */
  readonly command: string;
  /**
   * The id [actor, counter] of the update in a "done" reply. Null in a "nothing" reply, which means that the call was a
   * no-op.
   */
  readonly id?: readonly [string, number] | null;
  readonly told?: PlainData;
  /**
   * The store's version vector: for an update, as it was just before the update, and for a read, at the time of the
   * read.
   */
  readonly held?: PlainData;
  /** The value that a read returns. Absent in other replies. */
  readonly value?: PlainData;
  /** In the reply to a read, a digest of the store's whole state. */
  readonly state?: string;
  /**
   * In the reply to a read, the causal context that the client can attach to a later call. Absent if the type has no
   * contexts.
   */
  readonly context?: PlainData;
  /**
   * In the reply to a read, the logical time up to which the store has trimmed its history, or "" if it has trimmed
   * nothing.
   */
  readonly trimmed?: string;
  /** In a "refused" reply, the error code that says why. */
  readonly error?: string;
};

/** Returns an id for a request that is unique across all clients and their boots. */
export function nameOfCommand({ client, request }: Pick<StoreRequest, "client" | "request">): string {
  return `${client}/${request}`;
}

export type StoreMessage = StoreRequest | StoreReply;

export const storeCodec: Codec<StoreMessage> = jsonCodec<StoreMessage>();
