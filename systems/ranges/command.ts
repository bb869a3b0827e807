/** The commands in a range's log. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { BLOB, BYTES, nullable, type Shape, struct, UINT, union } from "../kit/shape.ts";
import { NODE_NAME, type Place } from "./descriptor.ts";
import type { Call } from "./service.ts";
import { versioned } from "./version.ts";

/** The key of `call` is a whole key. */
export type Write = {
  readonly kind: "write";
  readonly service: number;
  readonly call: Call | null;
  readonly body: Uint8Array;
};

/** A step of the range itself. Results that were issued up to `horizon` expire. */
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

/** It takes effect only if the range still has this lease sequence and this generation. */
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
