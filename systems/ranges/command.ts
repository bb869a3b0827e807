/** Types and encoding of the commands in a range's Raft log. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { BLOB, BYTES, nullable, type Shape, struct, UINT, union } from "../kit/shape.ts";
import { NODE_NAME, type Place } from "./descriptor.ts";
import type { Call } from "./service.ts";
import { versioned } from "./version.ts";

/**
 * A service's command, encoded in `body`. `call` identifies the request if it must be applied at most once, and its key
 * includes the service's prefix byte.
 */
export type Write = {
  readonly kind: "write";
  readonly service: number;
  readonly call: Call | null;
  readonly body: Uint8Array;
};

/**
 * A command that changes the range itself: its lease, bounds or members. With `horizon`, it also expires the stored
 * results of requests issued up to that time.
 */
export type Step =
  | { readonly kind: "acquire"; readonly member: number; readonly expiration: Timestamp; readonly horizon: Timestamp }
  | { readonly kind: "extend"; readonly expiration: Timestamp; readonly horizon: Timestamp }
  | { readonly kind: "release" }
  | { readonly kind: "split"; readonly key: Bytes; readonly right: number }
  | { readonly kind: "founded" }
  | { readonly kind: "freeze"; readonly left: number; readonly leftGeneration: number }
  | { readonly kind: "merge"; readonly right: Uint8Array }
  | { readonly kind: "thaw" }
  | { readonly kind: "begin-change"; readonly add: Place | null; readonly remove: number }
  | { readonly kind: "abort-change" }
  | { readonly kind: "end-change" };

/**
 * An entry of a range's Raft log. It takes effect only if the range still has this lease sequence number and this
 * generation when it is applied.
 */
export type Command = {
  readonly lease: number;
  readonly generation: number;
  readonly timestamp: Timestamp;
  readonly action: Write | Step;
};

export const COMMAND: Shape<Command> = versioned(
  struct<Command>({
    lease: UINT,
    generation: UINT,
    timestamp: UINT,
    action: union<Write | Step>({
      write: { service: UINT, call: nullable(struct<Call>({ key: BYTES, id: BYTES, issued: UINT })), body: BLOB },
      acquire: { member: UINT, expiration: UINT, horizon: UINT },
      extend: { expiration: UINT, horizon: UINT },
      release: {},
      split: { key: BYTES, right: UINT },
      founded: {},
      freeze: { left: UINT, leftGeneration: UINT },
      merge: { right: BLOB },
      thaw: {},
      "begin-change": { add: nullable(struct<Place>({ node: NODE_NAME, store: UINT })), remove: UINT },
      "abort-change": {},
      "end-change": {},
    }),
  }),
);
