import { expect, test } from "vitest";
import { stablePort } from "./ports.ts";

test("concurrent requests get separate ranges below the ephemeral ports, without those that reserve a block", async () => {
  const firsts = await Promise.all(Array.from({ length: 30 }, () => stablePort(5)));
  const ports = firsts.flatMap((first) => [0, 1, 2, 3, 4].map((i) => first + i));
  expect(new Set(ports).size).toBe(150);
  expect(ports.filter((port) => port >= 32_768 || port % 100 === 0)).toEqual([]);
});
