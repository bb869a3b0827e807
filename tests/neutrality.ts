/**
 * What must not change a run: looking at it, checking it, where the engine yields. For neutrality.test.ts and its
 * longer sibling.
 */
import { expect, test } from "vitest";
import { loadScenario } from "../campaign/catalog.ts";
import { run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";

export const scenarioOf = (name: string): Promise<Scenario> => loadScenario({ name, file: null });

export function randomYields(): { random(): number } {
  let bits = 12345;
  return { random: () => (bits = (Math.imul(bits, 69069) + 1) >>> 0) >>> 16 };
}

/** Two tests for each pair of a scenario's name and a seed. */
export function testNeutrality(
  cases: readonly (readonly [scenario: string, seed: string])[],
  settings: { readonly [name: string]: number } = {},
): void {
  test.each(cases)(
    "%s, seed %s: tracing, deep checks, monitors, validation, points of yield and a second run give one digest",
    async (name, seed) => {
      const scenario = await scenarioOf(name);
      const plain = await run(scenario, { seed, settings });
      const variants = {
        again: await run(scenario, { seed, settings }),
        traced: await run(scenario, { seed, settings }, { isTracing: true }),
        checked: await run(scenario, { seed, settings }, { isDeepChecking: true }),
        unwatched: await run(scenario, { seed, settings }, { hasMonitors: false }),
        validated: await run(scenario, { seed, settings }, { isValidating: true }),
        yieldingAlways: await run(scenario, { seed, settings }, { yieldPolicy: { every: 1 } }),
        yieldingAtRandom: await run(scenario, { seed, settings }, { yieldPolicy: randomYields() }),
        neverYielding: await run(scenario, { seed, settings }, { yieldPolicy: "never" }),
      };
      const digests = Object.fromEntries(Object.entries(variants).map(([variant, { digest }]) => [variant, digest]));
      for (const [variant, digest] of Object.entries(digests))
        expect(`${variant} ${digest}`).toBe(`${variant} ${plain.digest}`);
    },
  );

  test.each(cases)(
    "%s, seed %s: the resolved input gives the digest and the result of its seed",
    async (name, seed) => {
      const scenario = await scenarioOf(name);
      const first = await run(scenario, { seed, settings });
      const again = await run(scenario, JSON.parse(JSON.stringify(first.input)));
      expect(again).toEqual(first);
    },
  );
}
