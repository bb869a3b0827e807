import { expect, test } from "vitest";
import { resolvePlan } from "../run/resolve.ts";
import { LISTED } from "./index.ts";

const CORE = LISTED.filter(({ name }) =>
  /^(kv|kv-partitions|crdt-.*|membership|balancer|balancer-tcp|stack)$/.test(name),
);

test.each(CORE)("$name has storms in a minority of its seeds, and one setting for them", async ({ load }) => {
  const scenario = await load();
  const plans = Array.from({ length: 16 }, (_, seed) => resolvePlan(scenario, { seed: `${seed}` }));
  const { length } = plans.filter(({ faults }) => faults.some(({ layer }) => layer));
  expect(length).toBeGreaterThan(0);
  expect(length).toBeLessThan(8);
  expect(Object.keys(scenario.settings).filter((name) => name.endsWith("storm"))).toEqual(["storm"]);
});
