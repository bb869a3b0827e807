import { expect, test } from "vitest";
import { brokenOperation } from "../campaign/corpus/operations.ts";
import { run } from "../run/execute.ts";
import { election, replicas, uniqueIds, workload } from "./index.ts";

const SECOND = 1_000_000;
const BRIEF = { withinUs: 3 * SECOND, limits: { overtimeUs: SECOND } };
const SETTINGS = { chaosUs: 2 * SECOND, storm: "none" };
const CALM = { seed: "1", settings: SETTINGS, plan: { format: 1, faults: [] } };
const REWIND = { kind: "action", name: "rewind", hosts: ["n1"], atUs: SECOND, forUs: 1 };
const REWINDING = { ...CALM, plan: { format: 1, faults: [REWIND] } };

const saidBy = ({ verdict, properties, warnings = [] }) =>
  [verdict, ...properties.flatMap(({ reason }) => reason || []), ...warnings].join(" | ");

function rewinding(others = {}, fields = {}) {
  const participant = (_, __, last = 0) => ({
    generate: () => ++last,
    actions: { rewind: () => (last = 0), ...others },
  });
  return uniqueIds({ ...BRIEF, participant, participants: 1, faults: { participants: ["pause"] }, ...fields });
}

test.each([
  [{}, {}, true, /^failed \| (?!note)/],
  [{ add: (item) => item }, {}, false, /^held \| actions are not called, because "add" needs arguments/],
  [{ generate() {} }, {}, false, /^held \| .* "generate" is a call of the tested API/],
  [{ add: (item) => item }, { hasActions: true }, true, /^failed \| (?!note)/],
  [{}, { hasActions: false }, false, /^held$/],
])("next to %o, and with %o, an action is called: %s", async (others, fields, isCalled, expected) => {
  const [scenario, results] = [rewinding(others, fields), []];
  for (const seed of "1234") results.push(await run(scenario, { seed, settings: { loadFactor: 1, storm: "none" } }));
  const acting = results.filter(({ tested }) => "actions.rewind" in tested.operations);
  expect(acting.length > 0).toBe(isCalled);
  expect(saidBy(acting.find(({ verdict }) => verdict === "failed") ?? results[0])).toMatch(expected);
});

test("a plan still calls an action of a foreign table", async () => {
  expect((await run(rewinding({ add: (item) => item }), REWINDING)).verdict).toBe("failed");
});

test("a stored entry cannot run once its action is gone", async () => {
  const { input } = await run(rewinding(), REWINDING);
  const brokenIn = async (scenario) =>
    brokenOperation(scenario, [{ input, isShrunk: true, summary: await run(scenario, input) }]);
  expect(await brokenIn(rewinding({ rewind: undefined }))).toContain('the action "rewind", which no program offers');
  expect(await brokenIn(rewinding({ rewind() {} }))).toBeUndefined();
});

test("declared exports that no program has are named as untested", async () => {
  const gapsOf = async (exports) => {
    const participant = ({ name }, _, last = 0) => ({ generate: () => `${name} ${++last}`, ...exports });
    const { happened } = await run(uniqueIds({ participant, hasActions: true, hasState: true }), CALM);
    return happened.leftOut.filter((what) => /actions|state/.test(what)).length;
  };
  expect(await gapsOf({ action: { compact() {} }, getState: () => 1 })).toBe(2);
  expect(await gapsOf({ actions: { compact() {} }, state: () => 1 })).toBe(0);
});

test("the role of a candidate is compared only on request", async () => {
  const participant = ({ name }) => ({ isLeader: () => name === "n1", state: () => name === "n1" });
  const saidWith = async (fields) =>
    saidBy(await run(election({ ...BRIEF, participant, overlapUs: 0, ...fields }), CALM));
  expect(await saidWith({})).toMatch(/^held \| state\(\) is not compared, because in an election/);
  expect(await saidWith({ hasState: false })).toBe("held");
  expect(await saidWith({ hasState: true })).toMatch(/^failed \| After/);
});

class Hidden {
  #value;
  constructor(value, isNamed = false) {
    this.#value = value;
    if (isNamed) this.name = "store";
  }
  get() {
    return this.#value;
  }
}

test.each([
  [/^held$/, (value) => new Map([["k", [new Date(1), new Error("same"), value > 0]]]), {}],
  [/^failed \| note: set hasState: false/, (value) => value, {}],
  [/^failed \| After.*is undefined on n3, but not on n1/, (value) => (value > 1 ? undefined : 1), { hasState: true }],
  [/^held \| .* n3 counted as removed/, (value) => (value > 1 ? null : 1), {}],
  [/^held \| state\(\) returns a Hidden, which has no public fields/, (value) => new Hidden(value), {}],
  [/^failed .*a Hidden, which has no public fields/, (value) => [new Hidden(value)], { hasState: true }],
  [/^held \| .*a Hidden with private fields/, (value) => new Hidden(value, true), { hasState: true }],
  [/^held \| .*a function/, (value) => ({ get: () => value }), {}],
  [/^failed/, (value) => new Error(`${value}`), {}],
  [/^failed/, (value) => Uint8Array.of(value).buffer, {}],
])("where n3 has another value, the states give %s", async (expected, stateOf, fields) => {
  const server = ({ name }) => ({ state: () => stateOf(name === "n3" ? 2 : 1) });
  const participant = ({ name }, _, last = 0) => ({ generate: () => `${name} ${++last}` });
  expect(saidBy(await run(uniqueIds({ ...BRIEF, server, servers: 3, participant, ...fields }), CALM))).toMatch(
    expected,
  );
});

test("overtime keeps the note that precedes a failure", async () => {
  const server = ({ name }) => ({ state: () => name });
  const participant = ({ name }, _, last = 0) => ({ generate: () => `${name} ${++last}` });
  const diverging = uniqueIds({ ...BRIEF, server, servers: 2, participant, limits: { overtimeUs: 1_000_000 } });
  const { reason } = (await run(diverging, CALM)).properties.find(({ verdict }) => verdict === "invalid");
  expect(reason).toMatch(/^note: set hasState: false.*\nAfter .*\n(.*\n)*It had not recovered after [\d.]+ s\.$/m);
  expect(reason.match(/set hasState/g)).toHaveLength(1);
});

test.each([
  ["is no function", { count: 1 }, {}],
  ["needs arguments", (id) => id.length, {}],
  ["is a call of the tested API", () => Math.random(), { reads: { state: () => [] } }],
])("the state of servers is not compared if it %s", async (why, state, fields) => {
  const participant = () => ({ put() {}, state() {} });
  const given = { server: () => ({ state }), servers: 2, participant, participants: 1, writes: { put: () => [] } };
  const said = saidBy(await run(workload({ ...BRIEF, ...given, assert() {}, ...fields }), CALM));
  expect(said).toMatch(new RegExp(`^held .* because it ${why}`));
});

test("`replicas` sees the content of a Map in its state", async () => {
  const saidWith = async (fields) => {
    const items = [];
    const participant = ({ name }) => ({
      edit: (item) => void items.push(item),
      read: () => items,
      state: () => new Map([["owner", name]]),
    });
    const scenario = replicas({ ...BRIEF, participant, ...fields });
    return saidBy(await run({ ...scenario, faults: { kinds: [] } }, { ...CALM, settings: { chaosUs: 2 * SECOND } }));
  };
  expect(await saidWith({})).toMatch(/^failed .*owner is "n1" on n1/s);
  expect(await saidWith({ hasState: false })).toBe("held");
});

test("only a misspelling of an optional function is refused", async () => {
  const having = (name) =>
    run(election({ participant: () => ({ isLeader: () => true, [name]() {} }), participants: 1, overlapUs: 0 }), CALM);
  for (const name of ["stat", "restart"]) expect(saidBy(await having(name))).toBe("held");
  expect(saidBy(await having("tokens"))).toMatch(/^held .*Did you mean "token"/);
  await expect(having("strat")).rejects.toThrow('Did you mean "start"');
});
