import fc from "fast-check";
import { expect, test } from "vitest";
import { addressOf, hostAt } from "./addresses.ts";

test("every host has an address of its own, and the address leads back to it", () => {
  fc.assert(
    fc.property(fc.constantFrom(..."abcdefghijklmnopqrstuvwxyz"), fc.integer({ min: 1, max: 65_535 }), (letter, i) => {
      expect(hostAt(addressOf(`${letter}${i}`)!)).toBe(`${letter}${i}`);
    }),
  );
});

test("names and addresses that belong to no host have no other side", () => {
  for (const name of ["n0", "n01", "nn1", "n65536", "localhost", ""]) expect(addressOf(name)).toBeNull();
  for (const address of ["10.0.0.1", "10.14.0.0", "10.27.0.1", "10.14.256.1", "127.0.0.1"])
    expect(hostAt(address)).toBeNull();
});
