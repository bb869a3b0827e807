import { expect, test } from "vitest";
import { FAULT_KINDS, type FaultKind, familyOf } from "../nemesis/kinds/registry.ts";
import { EPOCH_US } from "../sim/control.ts";
import { linearizable } from "./named-checks.ts";
import { run } from "./execute.ts";
import { scenario } from "./scenario.ts";

const BOUND_US = 20_001;
const CLOCK_KINDS = FAULT_KINDS.filter((kind) => familyOf(kind) === "clock");

/** The largest difference between two wall clocks at one instant, and the bounds that hosts were given. */
async function measure(seed: string, kinds: readonly FaultKind[], clocks?: object, plan?: object) {
  const declared = new Set<number | undefined>();
  let spreadUs = 0;
  const watched = scenario({
    name: "clocks",
    title: "wall clocks",
    settings: { nodes: { kind: "choice", of: [5], about: "nodes" } },
    ...(clocks && { clocks: () => clocks as { offsetUsMax: number } }),
    node: () => (host) => void declared.add(host.clock.offsetUsMax),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1, f: "write", value: 1 }],
    faults: { kinds, intensityPerMille: 8_000 },
    watch: (control) => {
      const sample = (): void => {
        const offsets = control.hosts.map(({ clock }) => clock.wallUs(control.nowUs) - control.nowUs - EPOCH_US);
        spreadUs = Math.max(spreadUs, Math.max(...offsets) - Math.min(...offsets));
        control.after(20_000, sample);
      };
      control.after(1, sample);
      return {};
    },
    checks: [linearizable("register")],
  });
  const result = await run(watched, { seed, ...(plan && { plan }) });
  return { spreadUs, declared: [...declared], result };
}

test("clock faults use the whole declared bound, and never more", async () => {
  const spreads: number[] = [];
  for (const seed of "123456") {
    const { spreadUs, declared } = await measure(seed, CLOCK_KINDS, { offsetUsMax: BOUND_US });
    expect(declared).toEqual([BOUND_US]);
    spreads.push(spreadUs);
  }
  expect(Math.max(...spreads)).toBe(BOUND_US);
  const unbounded = await measure("1", CLOCK_KINDS);
  expect(unbounded.declared).toEqual([undefined]);
  expect(unbounded.spreadUs).toBeGreaterThan(BOUND_US);
});

test("clock-offset exceeds the bound by what it says", async () => {
  const time = { atUs: 700_000, forUs: 500_000 };
  const faults = [
    { kind: "clock-offset", hosts: ["n1"], byUs: -7, ...time },
    { kind: "clock-step", hosts: ["n2"], byUs: 1_000_000, ...time },
  ];
  const plan = { format: 1, faults };
  const { spreadUs } = await measure("1", ["clock-offset", "clock-step"], { offsetUsMax: BOUND_US }, plan);
  expect(spreadUs).toBe(BOUND_US + 7);
});

test.each([{}, { offsetUsMax: -1 }, { offsetUsMax: 1, driftPpm: 1 }])("the declaration %j is refused", async (bad) => {
  const outcome = await measure("1", [], bad).then(({ result }) => JSON.stringify(result), String);
  expect(outcome).toContain("clocks()");
});
