/**
 * The generator of successors against the predicate path: they share the compiled expressions but not the search, so
 * each judges the other: every generated step must satisfy the next-state relation read as a predicate, and no other
 * pair of states may.
 */
import { existsSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { hasPublicData } from "../../tests/public-data.ts";
import { publishedSource } from "../examples.fixture.ts";
import { createChecks, inStep } from "../checker/checks.ts";
import { createVisitor, createExploration } from "../checker/explore.ts";
import { formulaOf } from "../checker/sites.ts";
import { readState } from "../checker/store.ts";
import type { Value } from "../values/types.ts";
import { createModel, type Model, predicateOf } from "./model.ts";

function ownModel(folder: string, spec: string, config: string): Model {
  const path = (file: string): URL => new URL(`../specs/${folder}/${file}`, import.meta.url);
  const load = (name: string): string | undefined =>
    existsSync(path(`${name}.tla`)) ? readFileSync(path(`${name}.tla`), "utf8") : undefined;
  // Under symmetry a step ends in the stored representative, which need not be a successor itself.
  const text = readFileSync(path(`${config}.cfg`), "utf8").replace(/^SYMMETRY .*/m, "");
  return createModel({ load, spec, config: text });
}

function publishedModel(folder: string, spec: string, config: string): Model {
  return createModel(publishedSource({ spec: `${folder}/${spec}.tla`, cfg: `${folder}/${config}.cfg` }));
}

/** All steps of a model between its first kept states, as tuples of values. */
function stepsOf(model: Model, max: number): { from: Value[]; to: Value[] }[] {
  const exploration = createExploration(model, createChecks(model));
  const visitor = createVisitor(exploration, { budget: {}, continueAfterViolation: true, onProgress: undefined });
  const { store } = exploration;
  const values = (index: number): Value[] => {
    const codes = new Int32Array(store.width);
    readState(store, index, codes);
    return Array.from(codes, (code) => model.machine.u.decode(code));
  };
  const steps: { from: Value[]; to: Value[] }[] = [];
  visitor.initial();
  for (let index = 0; index < store.count && steps.length < max; index++) {
    visitor.expand(index, 1, (to) => steps.push({ from: values(index), to: values(to) }));
  }
  return steps;
}

/** How many of the steps the next-state relation of the model, read as a predicate, refuses. */
function refused(model: Model, steps: readonly { from: Value[]; to: Value[] }[]): number {
  const { next } = createChecks(model).behaviour;
  const predicate = predicateOf(formulaOf(model, "Next", next!));
  return steps.filter(({ from, to }) => !inStep(model, from, to, predicate.holds)).length;
}

type ModelName = readonly [folder: string, spec: string, config: string];

const OWN: readonly ModelName[] = [
  ["kv", "MCLinearizableKv", "MCLinearizableKv"],
  ["lease", "LeaseLock", "LeaseLock.tiny"],
  ["crdt", "OrSet", "OrSet.tiny"],
  ["transfer", "TransferAtomic", "TransferAtomic.tiny"],
];
const PUBLISHED: readonly ModelName[] = [
  ["transaction_commit", "TwoPhase", "TwoPhase"],
  ["Prisoners", "Prisoners", "Prisoners"],
  ["ewd840", "SyncTerminationDetection", "SyncTerminationDetection"],
  ["MultiCarElevator", "Elevator", "ElevatorSafetySmall"],
  ["SpecifyingSystems/TLC", "MCAlternatingBit", "MCAlternatingBit"],
];

describe("generator and predicate", () => testAgreement(ownModel, OWN));
describe.runIf(hasPublicData("tla-examples"))("generator and predicate, in published models", () =>
  testAgreement(publishedModel, PUBLISHED),
);

function testAgreement(modelAt: (...name: ModelName) => Model, names: readonly ModelName[]): void {
  it.each(names)("agree on every step of %s/%s", (folder, spec, config) => {
    const model = modelAt(folder, spec, config);
    const steps = stepsOf(model, 2000);
    expect(steps.length).toBeGreaterThan(100);
    expect(refused(model, steps)).toBe(0);
  });

  it("agree on every pair of states that is not a step", () => {
    const model = modelAt(...names[0]!);
    const steps = stepsOf(model, 2000);
    const keyOf = (from: readonly Value[], to: readonly Value[]): string =>
      [...from, ...to].map((value) => model.machine.u.encode(value)).join(",");
    const taken = new Set(steps.map(({ from, to }) => keyOf(from, to)));
    const states = [...new Map(steps.map(({ from }) => [keyOf(from, []), from])).values()].slice(0, 60);
    const others = states
      .flatMap((from) => states.map((to) => ({ from, to })))
      .filter(({ from, to }) => !taken.has(keyOf(from, to)));
    expect(others.length).toBeGreaterThan(1000);
    expect(refused(model, others)).toBe(others.length);
  });
}
