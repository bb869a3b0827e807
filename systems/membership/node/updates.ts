/** Validates the keys and updates that HTTP clients send as JSON. The CRDT store's server uses the same format. */
import { z } from "zod";
import { HttpError } from "../../kit/node/routes.ts";
import type { KvUpdate } from "../membership.ts";

const KEY_BYTES_MAX = 256;
/** The largest absolute increment that the encoding of a counter can hold. */
const AMOUNT_MAX = 2 ** 52 - 1;

const text = z.string().refine((value) => !/\p{Surrogate}/u.test(value), "Invalid input: contains a lone surrogate");
const field = text;

export const UPDATES: z.ZodType<readonly KvUpdate[]> = z
  .array(
    z.discriminatedUnion("kind", [
      z.strictObject({ kind: z.enum(["add", "remove"]), field, members: z.array(text).max(10_000) }),
      z.strictObject({ kind: z.literal("assign"), field, value: text }),
      z.strictObject({ kind: z.enum(["enable", "disable"]), field }),
      z.strictObject({ kind: z.literal("increment"), field, amount: z.int().min(-AMOUNT_MAX).max(AMOUNT_MAX) }),
      z.strictObject({ kind: z.literal("drop"), field, of: z.enum(["set", "register", "flag", "counter"]) }),
    ]),
  )
  .min(1)
  .max(1_000);

/** The key in a request's path. Throws HttpError if it is too long. */
export function keyIn([key = ""]: readonly string[]): string {
  if (Buffer.byteLength(key) > KEY_BYTES_MAX) throw new HttpError(400, `A key has at most ${KEY_BYTES_MAX} bytes.`);
  return key;
}
