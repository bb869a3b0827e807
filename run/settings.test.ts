import { expect, expectTypeOf, test } from "vitest";
import { validVerdict } from "./checks.ts";
import { resolveInput } from "./resolve.ts";
import { type Scenario, type ScenarioContext, scenario } from "./scenario.ts";
import type { SettingsOverride, SettingsSpec } from "./settings.ts";

const SETTINGS = {
  nodes: { kind: "choice", of: [1], about: "one" },
  size: { kind: "integer", min: 7, max: 7, about: "an integer" },
  mode: { kind: "choice", of: ["safe", "fast"], about: "one of two words" },
  isOpen: { kind: "boolean", truePerMillion: 1_000_000, about: "a claim" },
  healing: { kind: "choice", of: ["all"], about: "a setting that every scenario has, narrowed" },
} as const;

const REST = {
  name: "typed",
  title: "reads its settings",
  node: () => () => {},
  client: () => ({ invoke: async () => ({ type: "ok" }) }),
  faults: { kinds: [] },
  checks: [{ name: "none", check: () => validVerdict("none", 0) }],
} as const satisfies Partial<Scenario>;

test("each setting has the type of its values, and a misspelt name does not compile", () => {
  let size = 0;
  const typed = scenario({
    ...REST,
    settings: SETTINGS,
    operations: (_random, { settings }) => {
      expectTypeOf(settings.size).toEqualTypeOf<number>();
      expectTypeOf(settings.mode).toEqualTypeOf<"safe" | "fast">();
      expectTypeOf(settings.isOpen).toEqualTypeOf<boolean>();
      expectTypeOf(settings.healing).toEqualTypeOf<"all">();
      expectTypeOf(settings.latencyUs).toEqualTypeOf<number>();
      // @ts-expect-error: there is a setting size, and none of this name
      expect(settings.siez).toBeUndefined();
      size = settings.size;
      return [];
    },
  });
  const { settings } = resolveInput(typed, { seed: "1" });
  expect(size).toBe(7);
  expect(settings).toMatchObject({ size: 7, isOpen: true, healing: "all" });
  expect(["safe", "fast"]).toContain(settings["mode"]);
});

test("a scenario cannot use a function that reads a setting which it does not declare", () => {
  const bySize = (_random: unknown, { settings }: ScenarioContext<typeof SETTINGS>) =>
    Array.from({ length: settings.size }, () => ({ process: 0, afterUs: 0, f: "read", value: null }));
  expect(
    resolveInput(scenario({ ...REST, settings: SETTINGS, operations: bySize }), { seed: "1" }).workload.length,
  ).toBe(7);
  // @ts-expect-error: size is not declared
  expect(resolveInput(scenario({ ...REST, operations: bySize }), { seed: "1" }).workload).toEqual([]);
});

test("settings that are declared as any SettingsSpec are read by name, as unknown values", () => {
  const some: SettingsSpec = SETTINGS;
  const untyped = scenario({
    ...REST,
    settings: some,
    operations: (_random, { settings }) =>
      Array.from({ length: Number(settings["size"]) }, () => ({ process: 0, afterUs: 0, f: "read", value: null })),
  });
  expect(resolveInput(untyped, { seed: "1" }).workload.length).toBe(7);
});

test("an override keeps the type of a setting", () => {
  const override: SettingsOverride<typeof SETTINGS> = {
    mode: { kind: "choice", of: ["safe"], about: "one word" },
    chaosUs: { kind: "choice", of: [5], about: "a choice of numbers is a number" },
    // @ts-expect-error: whoever reads `size` expects a number
    size: { kind: "boolean", about: "not a size" },
  };
  expect(Object.keys(override)).toEqual(["mode", "chaosUs", "size"]);
});

test("a stored input that lacks a setting gets its value for older repros, and any other input draws it", () => {
  const before = scenario({ ...REST, operations: () => [] });
  const isNew = { kind: "boolean", truePerMillion: 1_000_000, inOlderRepros: false, about: "added later" } as const;
  const after = scenario({ ...REST, settings: { isNew }, operations: () => [] });
  const stored = resolveInput(before, { seed: "1" });
  const inputs = [stored, { seed: "1", settings: stored.settings }, resolveInput(after, { seed: "1" })];
  expect(inputs.map((input) => resolveInput(after, input).settings["isNew"])).toEqual([false, true, true]);
});

test("an input with a plan, a workload and only some settings is not an older repro", () => {
  const plain = scenario({ ...REST, operations: () => [] });
  const input = { seed: "1", plan: { format: 1, faults: [] }, workload: [] };
  const whole = resolveInput(plain, input);
  for (const settings of [{}, { nodes: whole.settings["nodes"]! }])
    expect(resolveInput(plain, { ...input, settings })).toEqual(whole);
});
