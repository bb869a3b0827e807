/**
 * The messages of anti-entropy, and their encoding. Each carries the boot of its sender, because a peer that has
 * restarted may have lost its disk.
 */
import type { Codec } from "../../../sim/host.ts";
import type { Clock } from "../../crdt/causal/clock.ts";
import { CLOCK } from "../../crdt/causal/clock-shape.ts";
import { seal, unseal } from "../../kit/sealed.ts";
import { BLOB, listOf, struct, TEXT, UINT, unionByType } from "../../kit/shape.ts";

export type KeyClock = { readonly key: string; readonly clock: Clock };
/** The hash of a range of keys. See range-hashes.ts. */
export type RangeHash = { readonly range: number; readonly hash: number };

export type EntropyMessage =
  /** A page of the sender's keys, with their clocks. The response echoes `walk` and `page`. */
  | {
      readonly type: "page";
      readonly boot: number;
      readonly walk: number;
      readonly page: number;
      readonly keys: readonly KeyClock[];
    }
  /** The response to a page. `wanted` lists the keys for which the responder lacks the offered version. */
  | {
      readonly type: "answer";
      readonly boot: number;
      readonly walk: number;
      readonly page: number;
      readonly wanted: readonly string[];
    }
  | { readonly type: "entry"; readonly boot: number; readonly bytes: Uint8Array }
  /** Asks the receiver to compare the sender's hashes of some key ranges. The response echoes `walk` and `step`. */
  | {
      readonly type: "ranges";
      readonly boot: number;
      readonly walk: number;
      readonly step: number;
      readonly hashes: readonly RangeHash[];
    }
  /** The response to "ranges". It lists the key ranges whose hashes differ between the two nodes. */
  | {
      readonly type: "differences";
      readonly boot: number;
      readonly walk: number;
      readonly step: number;
      readonly ranges: readonly number[];
    }
  | { readonly type: "entries"; readonly boot: number; readonly entries: readonly Uint8Array[] };

const PAGE = { boot: UINT, walk: UINT, page: UINT };
const STEP = { boot: UINT, walk: UINT, step: UINT };
const SIZE_ESTIMATE = 60;

const MESSAGE = unionByType<EntropyMessage>({
  page: { ...PAGE, keys: listOf(struct<KeyClock>({ key: TEXT, clock: CLOCK })) },
  answer: { ...PAGE, wanted: listOf(TEXT) },
  entry: { boot: UINT, bytes: BLOB },
  ranges: { ...STEP, hashes: listOf(struct<RangeHash>({ range: UINT, hash: UINT })) },
  differences: { ...STEP, ranges: listOf(UINT) },
  entries: { boot: UINT, entries: listOf(BLOB) },
});

export const entropyCodec: Codec<EntropyMessage> = {
  typeOf: (message) => `kv-${message.type}`,
  encode: (message) => seal(MESSAGE, message, SIZE_ESTIMATE),
  decode: (bytes) => unseal(MESSAGE, bytes),
};
