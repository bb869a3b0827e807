/** The binary encoding (`Shape`) of a vector clock that is a field of a message. */
import type { Shape } from "../../kit/shape.ts";
import { Clock } from "./clock.ts";

/**
 * The `size` function of any `Shape` that contains actor names. It always throws. An encoding writes each name in full
 * only once (`ByteWriter.name`), so the size of such a value depends on what was written before it.
 */
export function noSize(): never {
  throw new Error("A shape that contains actors has no size.");
}

export const CLOCK: Shape<Clock> = { size: noSize, write: (writer, clock) => clock.write(writer), read: Clock.read };
