import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { supervisor } from "./supervisor.ts";

test("a reseed waits for an unreadable log until the operator gives it up", async () => {
  const faults = [
    { kind: "disk-latent", hosts: ["oldest"], sectors: 200, atUs: 3_000_000, forUs: 1_000 },
    { kind: "wipe", hosts: ["newest"], atUs: 3_001_000, forUs: 50_000 },
    { kind: "power-loss", hosts: ["members"], atUs: 3_002_000, forUs: 50_000 },
  ];
  const settings = { size: 3, clients: 2, chaosUs: 5_000_000, isOnDisk: false, stalePerMillion: 0 };
  const result = await run(supervisor, { seed: "1", settings, plan: { format: 1, faults } });
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  expect(JSON.stringify(result)).toContain("supervisor.data-given-up");
}, 120_000);
