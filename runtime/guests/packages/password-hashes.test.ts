import { expect, onTestFinished, test, vi } from "vitest";
import { argon2Binding } from "./password-hashes.ts";

const MIB = 1_048_576;

test("a large process collects the memory of earlier argon2 hashes before it computes another", async () => {
  let residentBytes = 1_000 * MIB;
  const resident = vi.spyOn(process.memoryUsage, "rss").mockImplementation(() => (residentBytes += 100 * MIB));
  onTestFinished(() => resident.mockRestore());
  const { hash } = argon2Binding({ soon: (callback) => callback() });
  const sizes = [];
  for (const password of ["a", "b", "c", "d"]) {
    const job = { password: Buffer.from(password), salt: Buffer.alloc(16), hashLength: 32, version: 0x13, type: 2 };
    await hash({ ...job, m: 8_192, t: 1, p: 1 });
    sizes.push(process.memoryUsage().external);
  }
  // Without collections, the last three add 8 MiB each.
  expect(sizes[3] - sizes[0]).toBeLessThan(12 * MIB);
});
