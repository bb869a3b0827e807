import { expect, test } from "vitest";
import { campaign } from "../../tests/guests/campaign.fixture.ts";
import { sweep } from "../../tests/sweep.ts";

test("every scenario holds, and another process comes to the same digests", () => {
  const { exitCode, said } = campaign("gateway*", "--all", "--seeds", `1..${sweep(1, 2)}`, "--verify-determinism");
  expect(said).toContain(`held: ${sweep(3, 6)} runs, 0 failed, 0 unknown`);
  expect(exitCode).toBe(0);
});
