import { expect, test } from "vitest";
import { campaign } from "../../tests/guests/campaign.fixture.ts";
import { sweep } from "../../tests/sweep.ts";

test("runs of guests hold under faults, and another process comes to the same digests", () => {
  const { exitCode, said } = campaign("guest-http", "--seeds", `1..${sweep(3, 20)}`, "--verify-determinism");
  expect(said).toContain(`held: ${sweep(3, 20)} runs, 0 failed, 0 unknown`);
  expect(exitCode).toBe(0);
});
