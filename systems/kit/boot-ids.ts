/** Divides the 48-bit ids of requests among the boots of a host, so that a late reply matches no newer request. */

const IDS_MAX = 0x1_0000_0000_0000;
/** Number of parts into which a range is divided for the incarnations that share it. */
const PARTS = 4_096;
/**
 * Number of parts at which a boot may start, which leaves each boot half of its range. It is a prime, so that round
 * incarnations, such as powers of two, start at different parts.
 */
const STARTS = 2_039;

/**
 * Returns the first id of a boot, which is above 0. `idsPerBoot` is the size of a boot's range, a power of two.
 *
 * An incarnation may have 53 bits, for example if it is a time. The ranges are then reused, but from another start. So
 * the ids of a later boot may be lower, and two boots share a start only if they are 2,039 rounds of ranges apart.
 */
export function firstIdOfBoot(incarnation: number, idsPerBoot: number): number {
  const ranges = IDS_MAX / idsPerBoot;
  const round = Math.floor(incarnation / ranges);
  const part = round === 0 ? 0 : 1 + (round % STARTS);
  return (incarnation % ranges) * idsPerBoot + part * (idsPerBoot / PARTS);
}
