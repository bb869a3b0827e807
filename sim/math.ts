/**
 * The simulator's logarithms. They use integer arithmetic, so results do not depend on the engine's `Math.log`.
 *
 * `negativeLogQ16` computes -ln(x / 2^32) in units of 2^-16. It finds a binary logarithm bit by bit, by repeated
 * squaring (Knuth, TAOCP vol. 2, 4.6.3 exercise on binary logarithms). The error is below 2^-13.
 */

const LN2_Q16 = 45426; // ln 2 in units of 2^-16

/** Returns floor(log2(x) * 2^16), accurate to 15 fractional bits, for an integer x from 1 to 2^32 - 1. */
function binaryLogQ16(x: number): number {
  const whole = 31 - Math.clz32(x);
  // The mantissa in [2^15, 2^16): products stay below 2^32, so unsigned 32-bit arithmetic is exact.
  const mantissa = whole >= 15 ? x >>> (whole - 15) : x << (15 - whole);
  return whole * 65536 + fractionOf(mantissa);
}

/**
 * Returns the fractional bits of log2 of a 16-bit mantissa, in units of 2^-16. Computing them is faster than a lookup
 * table, which would miss the cache.
 */
function fractionOf(first: number): number {
  let mantissa = first;
  let fraction = 0;
  for (let bit = 15; bit >= 1; bit--) {
    mantissa = Math.imul(mantissa, mantissa) >>> 15;
    // Use arithmetic instead of a branch, because the processor cannot predict random bits.
    const carry = mantissa >>> 16;
    fraction |= carry << bit;
    mantissa >>>= carry;
  }
  return fraction;
}

/** Returns -ln((bits + 1) / 2^32) in units of 2^-16, for 32 uniform random bits. */
export function negativeLogQ16(bits: number): number {
  const x = bits + 1;
  if (x >= 4294967296) return 0;
  return Math.floor(((32 * 65536 - binaryLogQ16(x)) * LN2_Q16) / 65536);
}

/** Maps 32 uniform bits to an exponentially distributed integer with the given mean, capped at 20 times the mean. */
export function exponentialUs(bits: number, meanUs: number): number {
  return Math.floor((Math.min(negativeLogQ16(bits), 20 * 65536) * meanUs) / 65536);
}
