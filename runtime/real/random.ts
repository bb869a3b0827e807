/** Random numbers from the operating system, fetched in blocks. */
import { randomFillSync } from "node:crypto";
import type { HostRandom } from "../../sim/host.ts";

const WORD = 0x1_0000_0000;

export function realRandom(): HostRandom {
  const block = new Uint32Array(256);
  let left = 0;
  const uint32 = (): number => {
    if (left === 0) left = randomFillSync(block).length;
    return block[--left]!;
  };
  const below = (bound: number): number => {
    if (!(bound >= 1 && bound <= Number.MAX_SAFE_INTEGER))
      throw new RangeError(`random.below(${bound}): the bound must be an integer from 1 on`);
    return Math.floor((((uint32() >>> 11) * WORD + uint32()) / (Number.MAX_SAFE_INTEGER + 1)) * bound);
  };
  return {
    uint32,
    below,
    between: (min, max) => {
      if (!(max >= min)) throw new RangeError(`random.between(${min}, ${max}): max is below min`);
      return min + below(max - min + 1);
    },
    chance: (perMillion) => below(1_000_000) < perMillion,
    pick: (items) => {
      if (items.length === 0) throw new RangeError("random.pick: the list is empty");
      return items[below(items.length)]!;
    },
  };
}
