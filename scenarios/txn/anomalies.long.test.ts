import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { LOST_UPDATE, WRITE_SKEW } from "./isolation.ts";
import { txnAppend, txnRegister } from "./micro-operations.ts";

const SEEDS_MAX = 20;

test.each([
  [WRITE_SKEW, "snapshot", txnAppend],
  [LOST_UPDATE, "read-committed", txnRegister],
])("%s, in runs without any anomaly that %s forbids", async (anomaly, isolation, scenario) => {
  let isFound = false;
  for (let seed = 1; seed <= SEEDS_MAX && !isFound; seed++) {
    const { result } = await execute(scenario, { seed: `${seed}`, settings: { isolation } });
    expect(result.verdict).toBe("held");
    isFound = result.sometimes[anomaly]!;
  }
  expect(isFound).toBe(true);
});
