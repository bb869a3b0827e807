import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { resolveSettings } from "../run/settings.ts";
import * as containers from "../systems/crdt-store/containers.ts";
import * as counters from "../systems/crdt-store/counters.ts";
import * as lists from "../systems/crdt-store/lists.ts";
import * as maps from "../systems/crdt-store/maps.ts";
import * as sets from "../systems/crdt-store/sets.ts";
import * as tree from "../systems/crdt-store/tree.ts";
import { balancer } from "./balancer/balancer.ts";
import { SCENARIOS as CRDT } from "./crdt/index.ts";
import { kv } from "./kv/kv.ts";
import { membership } from "./membership/membership.ts";
import { stack } from "./stack/stack.ts";

const FEATURES = ["hasMembershipChanges", "hasLeaseReads", "hasRepair", "hasStorageDrills"];
const SEEDS = Array.from({ length: 60 }, (_, i) => String(i));
const drawn = (scenario, held = {}) => SEEDS.map((seed) => resolveSettings(scenario, seed, held));

test("a drawn feature gets the settings that it requires, also in a composition and with another feature", () => {
  const changing = drawn(kv).filter((it) => it.hasMembershipChanges);
  for (const settings of changing) expect(settings).toMatchObject({ nodes: 5, hasPreVote: true, hasRepair: false });
  expect(changing.some((it) => it.hasLeaseReads)).toBe(true);
  const leased = drawn(stack).filter((it) => it["kv.hasLeaseReads"]);
  expect(new Set(leased.map((it) => it["kv.hasCheckQuorum"]))).toEqual(new Set([true]));
});

test("a drawn feature yields to a fixed setting that it cannot have or would not use", () => {
  expect(drawn(kv, { hasCheckQuorum: "false" }).some((it) => it.hasLeaseReads || it.hasMembershipChanges)).toBe(false);
  expect(drawn(kv, { nodes: "3" }).some((it) => it.nodes !== 3 || it.hasMembershipChanges)).toBe(false);
  expect(drawn(balancer).some((it) => it.isProxy)).toBe(true);
  expect(drawn(balancer, { pollUs: "100000" }).some((it) => it.isProxy)).toBe(false);
});

test("a variant of a feature overrides only the requirement that contradicts it", () => {
  for (const settings of drawn(kv, { changesWithOutsiders: "true" }))
    expect(settings).toMatchObject({ hasMembershipChanges: true, healing: "core", nodes: 5, hasRepair: false });
  expect(drawn(kv, { healing: "all" }).some((it) => it.changesWithOutsiders)).toBe(false);
});

test("the settings that a seed has drawn can all be fixed, as a guided search does", () => {
  for (const scenario of [kv, balancer, membership, stack])
    for (const settings of drawn(scenario)) expect(resolveSettings(scenario, "other", settings)).toEqual(settings);
});

test("a given plan switches off the features that are not fixed", () => {
  const plan = { format: 1, faults: [{ kind: "clock-rho", hosts: ["n1"], driftPpm: 9_000, atUs: 700_000, forUs: 9 }] };
  for (const seed of SEEDS.slice(0, 10)) {
    const { settings } = resolveInput(kv, { seed, plan });
    expect(FEATURES.filter((name) => settings[name])).toEqual([]);
  }
  expect(() => resolveInput(kv, { seed: "1", plan, settings: { hasLeaseReads: true } })).toThrow("clock-rho");
});

test("fixed settings that contradict each other are refused", () => {
  expect(() => resolveSettings(kv, "1", { hasLeaseReads: "true", hasCheckQuorum: "false" })).toThrow(
    "setting hasLeaseReads=true needs hasCheckQuorum=true, found false.",
  );
});

test("the crdt scenarios draw every type of the store in every mode", async () => {
  const types = Object.entries({ ...containers, ...counters, ...lists, ...maps, ...sets, ...tree }).flatMap(
    ([name, kinds]) => (name.endsWith("_KINDS") ? Object.keys(kinds) : []),
  );
  const stores = CRDT.filter(({ name }) => !["crdt-document", "crdt-editors"].includes(name));
  const all = (await Promise.all(stores.map(({ load }) => load()))).map(({ settings }) => settings);
  expect(new Set(all.flatMap(({ type }) => type.of))).toEqual(new Set(types));
  for (const { mode } of all) expect(new Set(mode.of)).toEqual(new Set(["deltas", "operations"]));
});

test.for([kv, membership, balancer, stack])("a run of $name can begin with any drawn features", async (main) => {
  const brief = { ...main, limits: { ...main.limits, eventsMax: 1 } };
  for (const settings of drawn(main)) {
    const { events } = await run(brief, { seed: "1", settings, plan: { format: 1, faults: [] }, workload: [] });
    expect(events, JSON.stringify(settings)).toBeGreaterThan(0);
  }
});

test.for([kv, membership, balancer, stack])("the first runs of $name draw plans that it can execute", (main) => {
  for (let number = 0; number < 60; number++)
    expect(() => resolveInput(main, { seed: `reach/${number}`, workload: [] }), `run ${number}`).not.toThrow();
});
