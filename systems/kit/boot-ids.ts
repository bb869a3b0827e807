/**
 * Identifies the boots of a host, and gives each boot its own range of the 48-bit request ids. A late reply to an
 * earlier boot then matches no request of the current boot.
 */
import type { Host } from "../../sim/host.ts";

const IDS_MAX = 0x1_0000_0000_0000;
/** Number of equal parts of a range of ids. Boots that reuse the same range start at different parts. */
const PARTS = 4_096;
/**
 * Number of different offsets at which a boot may start in a reused range of ids. It is below half of `PARTS`, so each
 * boot has at least half of the range. It is a prime, so that incarnation numbers such as powers of two get different
 * offsets.
 */
const STARTS = 2_039;

/** Returns a number that grows with each boot of the host, even if its directory is restored from an older copy. */
export function bootIdOf({ boot }: Pick<Host, "boot">): number {
  return Math.max(boot.id ?? 0, boot.incarnation);
}

/**
 * Returns the first request id of a boot, which is above 0. `idsPerBoot` is the size of a boot's range, a power of two.
 *
 * An incarnation number may have 53 bits, for example if it is a time, and so exceed the number of ranges. The ranges
 * then wrap around, and each pass starts at another offset within them. The ids of a later boot may thus be lower, but
 * two boots have the same first id only if they are a multiple of 2,039 passes apart.
 */
export function firstIdOfBoot(incarnation: number, idsPerBoot: number): number {
  const ranges = IDS_MAX / idsPerBoot;
  const round = Math.floor(incarnation / ranges);
  const part = round === 0 ? 0 : 1 + (round % STARTS);
  return (incarnation % ranges) * idsPerBoot + part * (idsPerBoot / PARTS);
}
