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
  | { readonly type: "entry"; readonly boot: number; readonly bytes: Uint8Array };

const PAGE = { boot: UINT, walk: UINT, page: UINT };
const SIZE_ESTIMATE = 60;

const MESSAGE = unionByType<EntropyMessage>({
  page: { ...PAGE, keys: listOf(struct<KeyClock>({ key: TEXT, clock: CLOCK })) },
  answer: { ...PAGE, wanted: listOf(TEXT) },
  entry: { boot: UINT, bytes: BLOB },
});

export const entropyCodec: Codec<EntropyMessage> = {
  typeOf: (message) => `kv-${message.type}`,
  encode: (message) => seal(MESSAGE, message, SIZE_ESTIMATE),
  decode: (bytes) => unseal(MESSAGE, bytes),
};
