import { expect, it } from "vitest";
import { combineCrc32, crc32, openChecksum, sealChecksum } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";

it("the checksum is CRC-32 of IEEE 802.3, in one piece or in two", () => {
  const digits = new TextEncoder().encode("123456789");
  expect(crc32(digits)).toBe(0xcbf43926);
  expect(crc32(digits.subarray(4), crc32(digits.subarray(0, 4)))).toBe(0xcbf43926);
});

it("long bytes have the checksum of their short pieces", () => {
  const bytes = Uint8Array.from({ length: 3_000 }, (_, i) => i * i + (i >> 8));
  let expected = 0;
  for (let at = 0; at < bytes.length; at += 100) expected = crc32(bytes.subarray(at, at + 100), expected);
  expect(crc32(bytes)).toBe(expected);
  expect(crc32(bytes.subarray(7), crc32(bytes.subarray(0, 7)) | 0)).toBe(expected);
});

it.each([0, 1, 2, 255, 70_001])(
  "checksums combine into that of the whole, with %i bytes in the second part",
  (length) => {
    const bytes = Uint8Array.from({ length: 24 + length }, (_, i) => i * i + (i >> 8));
    const second = { checksum: crc32(bytes.subarray(24)), length };
    expect(combineCrc32(crc32(bytes.subarray(0, 24)), second)).toBe(crc32(bytes));
  },
);

it("refuses sealed bytes of which any bit was changed, or that are cut", () => {
  const sealed = sealChecksum(Uint8Array.of(0, 0, 0, 0, 1, 2, 3));
  expect(openChecksum(sealed).remaining).toBe(3);
  for (let bit = 0; bit < 8 * sealed.length; bit++) {
    const damaged = sealed.slice();
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    expect(() => openChecksum(damaged)).toThrow(DecodeError);
  }
  for (let length = 0; length < sealed.length; length++) {
    expect(() => openChecksum(sealed.subarray(0, length))).toThrow(DecodeError);
  }
});
