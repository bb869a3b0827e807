/** Vector clocks as fields of messages. */
import type { Shape } from "../../kit/shape.ts";
import { Clock } from "./clock.ts";

/**
 * The `size` of a shape that contains actors. An encoding spells out each actor only once (`ByteWriter.name`), so the
 * size of a part depends on the parts before it. Such a shape can only be written and read.
 */
export function noSize(): never {
  throw new Error("A shape that contains actors has no size.");
}

export const CLOCK: Shape<Clock> = { size: noSize, write: (writer, clock) => clock.write(writer), read: Clock.read };
