import fc from "fast-check";
import { expect, test } from "vitest";
import { addressOf, hostAt, isNumbered } from "./addresses.ts";

test("every host has an address of its own, and the address leads back to it", () => {
  fc.assert(
    fc.property(fc.constantFrom(..."abcdefghijklmnopqrstuvwxyz"), fc.integer({ min: 1, max: 65_535 }), (letter, i) => {
      expect(hostAt(addressOf(`${letter}${i}`)!)).toBe(`${letter}${i}`);
    }),
  );
});

test("other names have addresses too, and an address that belongs to no host leads nowhere", () => {
  for (const name of ["n0", "n01", "nn1", "n65536", "api", "worker-1"]) {
    expect(isNumbered(name)).toBe(false);
    expect(hostAt(addressOf(name))).toBe(name);
  }
  for (const address of ["10.0.0.1", "10.14.0.0", "10.27.0.1", "10.14.256.1", "127.0.0.1"])
    expect(hostAt(address)).toBeNull();
});
