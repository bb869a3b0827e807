/** The faults that a system cannot wait out reach the situations for which they are drawn. */
import { expect, test } from "vitest";
import { execute } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { crdtDocument } from "./crdt/document.ts";
import { crdtSets } from "./crdt/sets.ts";
import { kv } from "./kv/kv.ts";
import { membership } from "./membership/membership.ts";
import { stack } from "./stack/stack.ts";

/** Most tests stop at one of the first inputs, so each is drawn only when it is needed. */
function* inputsOf(scenario, settings, isWanted, length = 30) {
  for (let seed = 0; seed < length; seed++) {
    const input = resolveInput(scenario, { seed: `${seed}`, settings });
    if (input.plan.faults.some(isWanted)) yield input;
  }
}

const isAbandoning = ({ layer }) => layer === "abandoned-transfer";
const isAtHandover = ({ when }) => when?.name === "timeout-now";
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
  const settings = {
    nodes: 4,
    hasMembershipChanges: true,
    hasInputChecks: true,
    storm: "none",
    transferEveryUs: 0,
    isReplica: false,
    hasSoleCandidates: false,
    healing: "all",
  };
  for (const input of inputsOf(kv, settings, (fault) => isDeafening(fault) && fault.when?.name === state, 150)) {
    const { result } = await execute(kv, input);
    expect(result.verdict).toBe("held");
    if (result.tested.outlasted[`outlasted resignation ${count}`] === 1) return;
  }
  expect.fail("no run outlasted the bound");
});

test.each([
  ["hasOutsiders", crdtDocument],
  ["changesWithOutsiders", kv],
  ["servesWithOutsiders", membership],
  ["crdt.hasOutsiders", stack],
])("with %s, the survivors converge alone", async (name, scenario) => {
  let hosts = [];
  const watch = (control, ...rest) => {
    hosts = control.hosts;
    return scenario.watch(control, ...rest);
  };
  const settings = { [name]: true, nodes: scenario === kv ? 5 : 3 };
  const { result } = await execute({ ...scenario, watch }, { seed: "1", settings, plan: { format: 1, faults: [] } });
  expect(result.verdict).toBe("held");
  expect(hosts.filter(({ isHeldDown }) => isHeldDown)).toHaveLength(1);
});

test("a leader outlives a handover whose successor is interrupted", async () => {
  const settings = { transferEveryUs: 150_000, storm: "none", nodes: 3 };
  for (const input of inputsOf(kv, settings, isAtHandover)) {
    const { result } = await execute(kv, input);
    expect(result.verdict).toBe("held");
    if (result.input.plan.faults.find(isAtHandover).struck && result.marks["raft.transfer-aborted"]) return;
  }
  expect.fail("no handover failed");
});

test.each([
  ["endsWithKill", "kill"],
  ["endsWithPowerLoss", "power-loss"],
  ["endsWithDiskRot", "disk-rot"],
  ["endsWithRollback", "disk-rollback"],
  ["endsWithWipe", "wipe"],
])("with %s, all other faults end before the loss", async (name, kind) => {
  const isLast = ({ layer }) => layer === "last-loss";
  // These endings follow all other faults by design.
  const settings = { [name]: true, hasColdStart: false, endsSuddenly: false };
  const inputs = [...inputsOf(crdtSets, settings, isLast)];
  expect(inputs).toHaveLength(30);
  for (const { plan } of inputs) {
    const lossUs = Math.min(...plan.faults.filter(isLast).map(({ atUs }) => atUs));
    for (const { atUs, when, forUs } of plan.faults.filter((fault) => !isLast(fault)))
      expect((atUs ?? when.beforeUs + (when.delayUs ?? 0)) + forUs).toBeLessThanOrEqual(lossUs);
  }
  for (const input of inputs) {
    const { result } = await execute(crdtSets, input);
    expect(result.verdict).toBe("held");
    const isOnlyOne = input.plan.faults.filter((fault) => fault.kind === kind).length === 1;
    if (isOnlyOne && result.faults[kind]?.effective === 1) return;
  }
  expect.fail("the loss never had an effect");
});

test.each(["joint-appended", "final-committed"])("a leader that stops at %s alone stays down", async (state) => {
  const isAtState = ({ layer, when }) => layer === "lost-leader" && when.name === state;
  let hosts = [];
  const watch = (control, ...rest) => {
    hosts = control.hosts;
    return kv.watch(control, ...rest);
  };
  for (const input of inputsOf(kv, { losesLeader: true }, isAtState, 200)) {
    const { result } = await execute({ ...kv, watch }, input);
    expect(result.verdict).toBe("held");
    const down = hosts.filter(({ isHeldDown }) => isHeldDown).map(({ name }) => name);
    const { struck } = result.input.plan.faults.find(isAtState);
    if (struck !== undefined && down.length > 0) return expect(down).toEqual(struck.hosts);
  }
  expect.fail("no leader was lost");
});

test("the scenarios of the core draw different runs from one seed, unlike a derived scenario", () => {
  const draws = (scenario) => resolveInput(scenario, { seed: "1" }).settings.chaosUs;
  const twin = { ...crdtSets, name: "crdt-twin", drawsIndependently: true };
  expect(draws(twin)).not.toBe(draws(crdtSets));
  expect(draws({ ...crdtSets, name: "derived" })).toBe(draws({ ...crdtSets, drawsIndependently: false }));
});
