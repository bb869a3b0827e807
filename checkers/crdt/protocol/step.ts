/**
 * What the protocol monitor hears: the inputs and outputs of a replica, recorded at its host's socket and timers, and
 * its public status before and after. None of it is reported by the replication code itself.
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
  /** The updates of each object. A replica of one object has the key "". */
  readonly objects: ReadonlyMap<string, Counts>;
  /** Null for a keyed replica, which does not tell. */
  readonly durable: Counts | null;
  readonly trimmedAt: number;
  /** Updates that are kept for peers, or objects that are queued for them. */
  readonly unacknowledgedCount: number;
  readonly heldBackCount: number;
  readonly refusedCount: number;
};

/** `sizes`: the encoded bytes of each delta, operation, object or piece in the message. */
export type Sent<M = Header> = { readonly to: string; readonly message: M; readonly sizes: readonly number[] };

export type Effects<M = Header> = {
  readonly before: Status;
  readonly after: Status;
  readonly sent: readonly Sent<M>[];
};

export type Input<M = Header> = {
  readonly from: string;
  readonly message: M;
  /** Its updates were made undecodable on the way, under a valid checksum. */
  readonly isSpoiled: boolean;
};

export type Step<M = Header> = Effects<M> &
  (
    | { readonly kind: "round" }
    /** What the handler of a message did before it waited for the disk. */
    | ({ readonly kind: "message" } & Input<M>)
    /** The handler of a message that carries updates has ended. */
    | ({ readonly kind: "handled" } & Input<M>)
  );

/** The step in which a message arrives. */
export type Arrival = Effects<Message> & Input<Message>;

/** Reads a running replica. */
export type Probe = { status(): Status };

export function seenOf({ objects }: Status, key = ""): Counts {
  return objects.get(key) ?? NONE;
}
