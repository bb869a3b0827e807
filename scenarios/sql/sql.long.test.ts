import { beforeAll, expect, test } from "vitest";
import { campaign } from "../../tests/guests/campaign.fixture.ts";
import { install } from "../../tests/guests/install.fixture.ts";

beforeAll(() => install("scenarios/guests/programs"));

test("the scenarios hold with pg, and another process comes to the same digests", () => {
  const names = ["sql-unique", "sql-served", "sql-joined"];
  const flags = ["--seeds", "1..1", "--set", "driver=pg", "--verify-determinism"];
  const { exitCode, said } = campaign("sql-bank", ...names, ...flags);
  expect(said).toContain("held: 4 runs, 0 failed, 0 unknown");
  expect(exitCode).toBe(0);
});
