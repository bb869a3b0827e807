/** Computes the checksums that S3 verifies. */
import { createHash } from "node:crypto";

/** For each CRC, its reflected polynomial and its size in bytes. */
const CRCS: { readonly [algorithm: string]: readonly [polynomial: bigint, size: number] } = {
  crc32: [0xedb88320n, 4],
  crc32c: [0x82f63b78n, 4],
  crc64nvme: [0x9a6c9329ac4bc9b5n, 8],
};

export const ALGORITHMS: readonly string[] = [...Object.keys(CRCS), "sha1", "sha256"];

/** For each CRC that has been used, the remainder of every byte, as a low and a high word of 32 bits. */
const tables = new Map<string, Uint32Array>();

/** Returns the checksum in Base64. `algorithm` is one of `ALGORITHMS`, or "md5". */
export function checksumOf(algorithm: string, bytes: Uint8Array): string {
  if (!Object.hasOwn(CRCS, algorithm)) return createHash(algorithm).update(bytes).digest("base64");
  const [polynomial, size] = CRCS[algorithm]!;
  if (!tables.has(algorithm)) tables.set(algorithm, tableOf(polynomial));
  const table = tables.get(algorithm)!;
  let low = -1;
  let high = size === 8 ? -1 : 0;
  for (let i = 0; i < bytes.length; i++) {
    const at = 2 * ((low ^ bytes[i]!) & 255);
    low = ((low >>> 8) | (high << 24)) ^ table[at]!;
    high = (high >>> 8) ^ table[at + 1]!;
  }
  const result = Buffer.alloc(8);
  result.writeInt32BE(~high, 0);
  result.writeInt32BE(~low, 4);
  return result.toString("base64", 8 - size);
}

function tableOf(polynomial: bigint): Uint32Array {
  const table = new Uint32Array(512);
  for (let byte = 0; byte < 256; byte++) {
    let rest = BigInt(byte);
    for (let bit = 0; bit < 8; bit++) rest = (rest >> 1n) ^ (rest & 1n ? polynomial : 0n);
    table.set([Number(rest & 0xffffffffn), Number(rest >> 32n)], 2 * byte);
  }
  return table;
}
