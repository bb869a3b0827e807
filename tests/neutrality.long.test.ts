/** As neutrality.test.ts, over every scenario that runs by default. */
import { expect, test } from "vitest";
import { selectScenarios } from "../campaign/catalog.ts";
import { run } from "../run/execute.ts";
import { randomYields, testNeutrality } from "./neutrality.ts";
import { sweep } from "./sweep.ts";

const selected = await selectScenarios({ arguments: [] });
// The test below switches all kinds of observation at once. Only the soak also runs each kind on its own.
testNeutrality(sweep([], selected).map(({ scenario }) => [scenario.name, "neutral/2"]));

test.each(selected)(
  "$ref.name has one digest with every kind of observation at once, and with none",
  async ({ scenario }) => {
    const input = { seed: "neutral/2" };
    const plain = await run(scenario, input);
    expect(await run(scenario, JSON.parse(JSON.stringify(plain.input)))).toEqual(plain);
    const all = { isTracing: true, isDeepChecking: true, isValidating: true, yieldPolicy: { every: 1 } };
    const none = { hasMonitors: false, yieldPolicy: "never" } as const;
    for (const options of [all, none, { yieldPolicy: randomYields() }])
      expect((await run(scenario, input, options)).digest).toBe(plain.digest);
  },
);
