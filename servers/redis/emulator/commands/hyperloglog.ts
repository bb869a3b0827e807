/**
 * The Redis commands for HyperLogLog, which estimates the number of distinct elements. The hash function, the number of
 * registers and the estimator are those of Redis, so the estimates are too. The estimator is from Otmar Ertl, "New
 * cardinality estimation algorithms for HyperLogLog sketches" (2017).
 *
 * A sketch is a string, as in Redis, but has a format of its own: a tag, and three bytes for each register in use.
 */
import { type Commands, reads, writes } from "../command.ts";
import type { Database } from "../database.ts";
import { RedisError } from "../errors.ts";
import { OK } from "../reply.ts";

/**
 * A HyperLogLog sketch. It maps each non-empty register to its rank: the highest position at which any hash in that
 * register has its first set bit.
 */
type Sketch = Map<number, number>;

const TAG = "HYLL\xff";
const INDEX_BITS = 14;
const REGISTERS = 1 << INDEX_BITS;
const RANK_MAX = 64 - INDEX_BITS + 1;

export const HYPERLOGLOG: Commands = {
  pfadd: writes(-2, ({ db }, [key, ...elements]) => {
    const sketch = unionOf(db, [key!]);
    for (const element of elements) {
      const hash = murmurHash64(element);
      const rest = (hash >> BigInt(INDEX_BITS)) | (1n << BigInt(RANK_MAX - 1));
      raise(sketch, Number(hash % BigInt(REGISTERS)), (rest & -rest).toString(2).length);
    }
    const text = encode(sketch);
    if (text === db.find("string", key!)) return 0;
    db.replace(key!, text);
    return 1;
  }),
  pfcount: reads(-2, ({ db }, keys) => estimate(unionOf(db, keys))),
  pfmerge: writes(-2, ({ db }, keys) => {
    db.replace(keys[0]!, encode(unionOf(db, keys)));
    return OK;
  }),
};

function raise(sketch: Sketch, register: number, rank: number): void {
  sketch.set(register, Math.max(rank, sketch.get(register) ?? 0));
}

function unionOf(db: Database, keys: readonly string[]): Sketch {
  const sketch: Sketch = new Map();
  for (const key of keys) {
    const text = db.find("string", key) ?? TAG;
    if (!text.startsWith(TAG) || (text.length - TAG.length) % 3 !== 0)
      throw new RedisError("WRONGTYPE Key is not a valid HyperLogLog string value.");
    for (let i = TAG.length; i < text.length; i += 3)
      raise(sketch, text.charCodeAt(i) * 256 + text.charCodeAt(i + 1), text.charCodeAt(i + 2));
  }
  return sketch;
}

function encode(sketch: Sketch): string {
  return TAG + [...sketch].map(([register, rank]) => String.fromCharCode(register >> 8, register & 255, rank)).join("");
}

/**
 * Estimates the number of distinct elements in a sketch. It omits Ertl's correction for saturated registers, which
 * matters only from about 2^50 elements on.
 */
function estimate(sketch: Sketch): number {
  if (sketch.size === 0) return 0;
  let sum = 0;
  for (const rank of sketch.values()) sum += 1 / Number(1n << BigInt(rank));
  // Compute Ertl's correction for empty registers, whose share is x: sigma(x) = x + the sum of x^(2^k) * 2^(k-1).
  let power = 1 - sketch.size / REGISTERS;
  let sigma = power;
  for (let factor = 1; power > 0; factor *= 2) {
    power *= power;
    sigma += power * factor;
  }
  return Math.round((REGISTERS * REGISTERS) / (2 * Math.LN2) / (sum + REGISTERS * sigma));
}

/** Austin Appleby's MurmurHash64A, with the seed that Redis uses. */
function murmurHash64(text: string): bigint {
  const times = (value: bigint): bigint => BigInt.asUintN(64, value * 0xc6a4a7935bd1e995n);
  const shifted = (value: bigint): bigint => value ^ (value >> 47n);
  const bytes = Buffer.from(`${text}\0\0\0\0\0\0\0`, "latin1");
  let hash = 0xadc83b19n ^ times(BigInt(text.length));
  for (let i = 0; i < text.length; i += 8) {
    const word = bytes.readBigUInt64LE(i);
    hash = times(hash ^ (i + 8 <= text.length ? times(shifted(times(word))) : word));
  }
  return shifted(times(shifted(hash)));
}
