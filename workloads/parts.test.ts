/** Programs that share a run must not be taken for each other: the parts of a composition, and different servers. */
import { expect, test } from "vitest";
import { compose } from "../run/compose/compose.ts";
import { execute, learnTiming } from "../run/execute.ts";
import { uniqueIds } from "./index.ts";

const SHORT = { withinUs: 3_000_000, limits: { overtimeUs: 0 } };

/** Each host makes its own ids. `more` returns further functions of a participant. */
function ids(fields: object, more: (host) => unknown = () => {}) {
  const participant = (host) => {
    let count = 0;
    return { generate: () => `${host.name}.${++count}`, ...more(host) };
  };
  return uniqueIds({
    participant,
    participants: 2,
    server: fields.servers ? undefined : () => {},
    ...SHORT,
    ...fields,
  });
}

const both = (a, b) => compose({ name: "both", title: "both", parts: { a, b }, network: a.network });

async function resultOf(scenario, { action } = {}) {
  const faults = action ? [{ kind: "action", name: action, hosts: ["n1"], atUs: 1_000_000, forUs: 1 }] : [];
  const input = { seed: "1", settings: { chaosUs: 2_000_000 }, plan: { format: 1, faults } };
  const { result } = await execute(scenario, input);
  const said = result.properties.find(({ verdict }) => verdict === "invalid")?.name ?? result.verdict;
  return { ...result, said };
}

const saidBy = async (...given) => (await resultOf(...given)).said;
const agreeing = (value) => (host) => host.agree("leader", value);

test("a part's participants agree with its servers, and not with another part", async () => {
  const disagreeing = both(ids({ server: agreeing("x") }, agreeing("y")), ids({}));
  const separate = both(ids({}, agreeing("x")), ids({}, agreeing("y")));
  expect([await saidBy(disagreeing), await saidBy(separate)]).toEqual(["agree", "held"]);
});

test("each part has its own actions, and a name without a prefix calls all", async () => {
  let called = [];
  const acting = (name, participants = 1) =>
    ids({ participants, server: () => ({ actions: { compact: () => void called.push(name) } }) });
  const parts = { c: acting("b/c"), d: acting("b/d") };
  const composed = both(acting("a", 2), compose({ name: "inner", title: "inner", parts, network: parts.c.network }));
  const calledBy = async (action) => {
    called = [];
    await resultOf(composed, { action });
    return called;
  };
  const { hosts } = (await learnTiming(composed)).faults.profile;
  expect(hosts.n1.actions).toEqual(["a/compact", "b/c/compact", "b/d/compact"]);
  expect([await calledBy("a/compact"), await calledBy("b/c/compact")]).toEqual([["a"], ["b/c"]]);
  expect(await calledBy("compact")).toEqual(["a", "b/c", "b/d"]);
});

test("each part compares its own state", async () => {
  const stating = (stateOf) => ids({ servers: 3, server: (host) => ({ state: () => stateOf(host.name) }) });
  const withRemoved = stating((name) => (name === "n1" ? null : 1));
  expect(await saidBy(both(withRemoved, stating(Boolean)))).toBe("held");
  expect(await saidBy(both(stating(Boolean), stating(String)))).toBe("b-states-converge");
});

const store = (value) => () => ({ state: () => ({ value }) });
const config = () => ({ state: () => ({ epoch: 1 }) });

test("the state of a server is compared with those of the same program, and a pass names the others", async () => {
  const servers = { db: store(1), config1: config, config2: config };
  const { said, warnings } = await resultOf(ids({ servers }));
  expect([said, warnings]).toEqual(["held", [expect.stringContaining("same program: db went unchecked")]]);
});

test.each([
  ["closures of one function", { servers: { db1: store(1), db2: store(2), config } }],
  ["what survivesMinorityDown names", { servers: { a: store(1), b: store(1), config }, survivesMinorityDown: true }],
])("%s count as replicas", async (_, fields) => {
  expect(await saidBy(ids(fields), { healing: "all" })).toBe("states-converge");
});
