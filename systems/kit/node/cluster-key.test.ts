import { expect, test, vi } from "vitest";
import { warnIfExposed } from "./cluster-key.ts";

test.each([
  ["0.0.0.0", undefined, 1],
  ["127.example.com", undefined, 1],
  ["0.0.0.0", "k".repeat(32), 0],
  ["127.1.0.1", undefined, 0],
  ["::1", undefined, 0],
])("a peer port on %s with the key %s gives %i warnings", (address, key, count) => {
  const log = vi.fn();
  warnIfExposed({ log }, address, key);
  expect(log.mock.calls).toEqual(Array(count).fill(["warn", expect.stringContaining("--cluster-key-file")]));
});
