/** The faults that a system cannot wait out reach the situations for which they are drawn. */
import { expect, test } from "vitest";
import { execute } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { crdtSets } from "./crdt/sets.ts";
import { kv } from "./kv/kv.ts";

function inputsOf(scenario, settings, isWanted) {
  const inputs = Array.from({ length: 30 }, (_, seed) => resolveInput(scenario, { seed: `${seed}`, settings }));
  return inputs.filter(({ plan }) => plan.faults.some(isWanted));
}

const isAbandoning = ({ layer }) => layer === "abandoned-transfer";
const isDeafening = ({ hosts, direction }) => hosts?.[0] === "almost-quorum" && direction === "in";

test("the replica that crashed in a transfer stays down, and the others converge", async () => {
  for (const input of inputsOf(crdtSets, { hasOutsiders: true, nodes: 3 }, isAbandoning)) {
    const { result, history } = await execute(crdtSets, input);
    expect(result.verdict).toBe("held");
    const { struck } = result.input.plan.faults.find(isAbandoning);
    if (struck === undefined) continue;
    const read = history.filter(({ f, type }) => f === "final" && type === "ok").map(({ value }) => value.at);
    return expect([...read, ...struck.hosts].sort()).toEqual(["n1", "n2", "n3"]);
  }
  expect.fail("no transfer was abandoned");
});

test.each([
  ["learner", "with learners"],
  ["joint", "in a joint configuration"],
])("a cut at the state %s outlasts the bound of a leader", async (state, count) => {
  const settings = { hasMembershipChanges: true, hasInputChecks: true, storm: "none", transferEveryUs: 0 };
  for (const input of inputsOf(kv, settings, (fault) => isDeafening(fault) && fault.when?.name === state)) {
    const { result } = await execute(kv, input);
    expect(result.verdict).toBe("held");
    if (result.tested.outlasted[`outlasted resignation ${count}`] === 1) return;
  }
  expect.fail("no run outlasted the bound");
});

test("seeds of 0.8.0 draw neither chain", () => {
  const isLasting = (fault) => isAbandoning(fault) || fault.hosts?.includes("almost-quorum");
  for (const scenario of [kv, crdtSets]) expect(inputsOf(scenario, { hasFixes09: false }, isLasting)).toEqual([]);
});
