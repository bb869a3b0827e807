/**
 * The input of the protocol monitor: a replica's messages and rounds, recorded at its host's socket and timers, and its
 * public status before and after each step. The replication code itself reports none of this.
 */
import { type Counts, NONE } from "./counts.ts";

export type Header = { readonly type: string; readonly boot: number; readonly of: number };
type Payload = { readonly length: number };

type Want = { readonly type: "want"; readonly seen: Counts; readonly transfer: number; readonly offset: number };
type Part = {
  readonly type: "part";
  readonly transfer: number;
  readonly offset: number;
  readonly total: number;
  readonly bytes: Payload;
};
export type Report = { readonly type: "report"; readonly seen: Counts; readonly boots: Counts; readonly time: number };

type DeltaMessage = Header & { readonly have: number } & (
    | { readonly type: "ack" }
    | { readonly type: "gap" }
    | { readonly type: "digest"; readonly bytes: Uint8Array }
    | { readonly type: "delta"; readonly from: number; readonly through: number }
    | Want
    | Part
    | Report
  );

export type Operation = { readonly actor: string; readonly sequence: number; readonly needs: Counts };
type OperationMessage =
  | (Header & (Want | Part | Report))
  | (Header & { readonly type: "operations"; readonly entries: readonly Operation[] })
  | (Header & { readonly type: "have"; readonly durable: Counts; readonly isGap: boolean });

type KeyedMessage = Header &
  (
    | {
        readonly type: "nodes";
        readonly level: number;
        readonly nodes: readonly { readonly index: number; readonly digest: string }[];
      }
    | {
        readonly type: "bucket";
        readonly index: number;
        readonly isFirst: boolean;
        readonly isLast: boolean;
        readonly entries: readonly { readonly key: string }[];
      }
    | { readonly type: "objects"; readonly records: readonly { readonly key: string; readonly seen: Counts }[] }
    | { readonly type: "want"; readonly keys: readonly string[] }
    | { readonly type: "have"; readonly acks: readonly { readonly key: string; readonly count: number }[] }
  );

export type Message = DeltaMessage | OperationMessage | KeyedMessage;

export type Status = {
  /** The version vector of each object, by key. A replica of a single object uses the key "". */
  readonly objects: ReadonlyMap<string, Counts>;
  /** The version vector of the updates that are durable. Null for a keyed replica, which does not expose it. */
  readonly durable: Counts | null;
  readonly trimmedAt: number;
  /** The number of updates buffered for peers or, in a keyed replica, the number of objects queued for peers. */
  readonly unacknowledgedCount: number;
  readonly heldBackCount: number;
  readonly refusedCount: number;
};

/**
 * A message that a replica sent. `sizes` has the encoded size in bytes of each delta, operation, object or piece of
 * state in it.
 */
export type Sent<M = Header> = { readonly to: string; readonly message: M; readonly sizes: readonly number[] };

export type Effects<M = Header> = {
  readonly before: Status;
  readonly after: Status;
  readonly sent: readonly Sent<M>[];
};

export type Input<M = Header> = {
  readonly from: string;
  readonly message: M;
  /** True if a fault made the updates in the message undecodable in transit, while keeping its checksum valid. */
  readonly isSpoiled: boolean;
};

export type Step<M = Header> = Effects<M> &
  (
    | { readonly kind: "round" }
    /** A message has arrived. This step covers its handler up to the first wait for the disk. */
    | ({ readonly kind: "message" } & Input<M>)
    /** The asynchronous handler of a message that carries updates has finished, including its disk write. */
    | ({ readonly kind: "handled" } & Input<M>)
  );

/** A replica's step in which a message arrives: the message, the status before and after, and the messages sent. */
export type Arrival = Effects<Message> & Input<Message>;

/** Gives the protocol monitor access to the current status of a running replica. */
export type Probe = { status(): Status };

export function seenOf({ objects }: Status, key = ""): Counts {
  return objects.get(key) ?? NONE;
}
