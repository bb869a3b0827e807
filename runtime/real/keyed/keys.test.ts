import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { openClientHost } from "../host.ts";
import { keyWarnings } from "./keys.ts";

test.each([
  "0".repeat(32),
  `a${"=".repeat(31)}`,
  "deadbeef".repeat(8),
  "0123456789abcdef0123456789abcdef",
  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQ",
  "correct-horse-battery-staple-2026",
  "MySuperSecretProductionClusterPassword1",
  "CHANGE_ME_BEFORE_GOING_TO_PRODUCTION",
])("a host starts with the weak key %s, and warns without quoting it", async (clusterKey) => {
  const records = [];
  await (await openClientHost({ clusterKey, onLog: (record) => records.push(record) })).close();
  expect(records).toMatchObject([{ level: "warn", message: expect.stringContaining("The cluster key looks weak") }]);
  expect(JSON.stringify(records)).not.toContain(clusterKey);
});

test("only the weak key among random ones gets a warning", () => {
  const keys = Array.from({ length: 1_000 }, (_, i) => createHash("sha256").update(String(i)).digest()).flatMap(
    (bytes) => [bytes.toString("base64"), bytes.toString("base64url"), bytes.toString("hex", 0, 16)],
  );
  expect(keyWarnings([...keys, "1".repeat(40)])).toEqual([expect.stringContaining("Cluster key 3001 looks weak")]);
});
