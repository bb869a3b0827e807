import { expect, test } from "vitest";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { invalidVerdict } from "../checks.ts";
import { linearizable } from "../named-checks.ts";
import { execute, run } from "../execute.ts";
import { scenario } from "../scenario.ts";
import { fileOf } from "../scenario-file.ts";
import { compose } from "./compose.ts";

/** A register on n1, whose values are its port and up. */
function register(port: number, more: object = {}) {
  return scenario({
    name: "register",
    title: "a register",
    settings: { isForgetful: { kind: "boolean", truePerMillion: 0, about: "ignores writes" } },
    node:
      (_name, { settings }) =>
      (host) => {
        let value = null;
        const onMessage = (request, from) => {
          if (request.f === "write" && !settings.isForgetful) value = request.value;
          socket.send(from, { type: "ok", value: request.value ?? value });
        };
        const socket = host.net.open({ port, codec: jsonCodec(), onMessage });
      },
    client: (host) => {
      let settle = (_reply) => {};
      const socket = host.net.open({ port: 0, codec: jsonCodec(), onMessage: (reply) => settle(reply) });
      const invoke = ({ f, value }) =>
        new Promise((resolve) => {
          settle = resolve;
          socket.send({ host: "n1", port }, { type: "request", f, value });
        });
      return { invoke };
    },
    operations: (_random, { clients }) =>
      clients.flatMap((_, process) => [
        { process, afterUs: 1_000, f: "write", value: port + process },
        { process, afterUs: 1_000, f: "read", value: null },
      ]),
    faults: { kinds: ["kill", "stop"] },
    checks: [linearizable("register")],
    ...more,
  });
}

const both = (a: object = {}, b: object = {}, more: object = {}) =>
  compose({ name: "both", title: "two registers", parts: { a: register(100, a), b: register(200, b) }, ...more });

const input = (settings: object = {}, faults: object[] = []) => ({
  seed: "1",
  settings: { clients: 3, chaosUs: 1_000_000, healing: "all", ...settings },
  plan: { format: 1, faults },
});

const verdictsOf = ({ properties }) => Object.fromEntries(properties.map(({ name, verdict }) => [name, verdict]));

test("each part has its own clients, and is checked on its own operations", async () => {
  const { result, history } = await execute(both(), input());
  expect(verdictsOf(result)).toEqual({ linearizable: "valid", "b-linearizable": "valid" });
  const writes = history.filter(({ type, f }) => type === "ok" && f.endsWith("write"));
  expect(writes.map(({ process, f, value }) => `${process} ${f} ${value}`).sort()).toEqual([
    "0 a/write 100",
    "1 b/write 200",
    "2 a/write 101",
  ]);
  expect(fileOf(both())).toBe(import.meta.filename);
});

test("a setting of one part breaks that part alone", async () => {
  const result = await run(both(), input({ "b.isForgetful": true }));
  expect(verdictsOf(result)).toEqual({ linearizable: "valid", "b-linearizable": "invalid" });
});

test("monitors and targets of the same name stay apart", async () => {
  const watching = (node: string) => ({
    targets: ["owner"],
    watch: () => ({
      targets: { owner: () => [node] },
      monitors: [{ name: "seen", verdict: ({ history }) => invalidVerdict("seen", 0, [`${history.length}`]) }],
    }),
  });
  const kill = { kind: "kill", hosts: ["b-owner"], atUs: 900_000, forUs: 100_000 };
  const composed = both(watching("n2"), watching("n3"));
  const { result, nodes } = await execute(composed, input({ nodes: 3 }, [kill]), { untilUs: 950_000 });
  expect(nodes.map(({ state }) => state)).toEqual(["up", "up", "down"]);
  expect(result.properties.filter(({ monitor }) => monitor)).toMatchObject([
    { name: "seen", reason: "8" },
    { name: "b-seen", reason: "4" },
  ]);
});

test("a busy part does not make up for an idle one", async () => {
  const idle = await run(both({}, { operations: () => [] }), input());
  for (const result of [idle, await run(both(), input({ clients: 1 }))]) {
    expect(result.verdict).toBe("unknown");
    expect(result.properties[0].reason).toBe("only 0 b/* operations completed; a pass requires at least 1");
  }
});

test("a part below its floor catches up after healing", async () => {
  const operations = () => [1, 2, 3].map((value) => ({ process: 0, afterUs: 900_000, f: "write", value }));
  const slow = (floors: object) => run(both({}, { operations, floors }), input());
  expect((await slow({ operationsMin: 3 })).verdict).toBe("unknown");
  expect((await slow({ operationsMin: 3, catchUpUsMax: 5_000_000 })).verdict).toBe("held");
});

test("a stopped process waits for every part that shuts down gracefully", async () => {
  const draining = (delayUs: number) => ({
    node: () => (host) =>
      host.onStop(() => {
        host.timers.after(delayUs, () => host.exit("drained"));
        return true;
      }),
  });
  const stop = input({}, [{ kind: "stop", hosts: ["n1"], atUs: 700_000, forUs: 500_000 }]);
  const stateAt = async (untilUs: number) =>
    (await execute(both(draining(10_000), draining(50_000)), stop, { untilUs })).nodes[0].state;
  expect([await stateAt(730_000), await stateAt(760_000)]).toEqual(["up", "down"]);
});

test("one part's handler does not hide the error of another", async () => {
  const tolerant = { node: () => (host) => host.onUncaught(() => true) };
  const throwing = { node: () => (host) => void host.timers.after(1, () => JSON.parse("")) };
  expect(verdictsOf(await run(both(tolerant, throwing), input()))["no-uncaught-error"]).toBe("invalid");
});

const sizes = (...of: number[]) => ({ settings: { nodes: { kind: "choice", of, about: "" } } });

test("faults and common settings are those that every part allows", () => {
  const { faults, settings } = both(
    {
      faults: { kinds: ["kill", "loss", "wipe"], selfQuarantined: ["wipe"], lastingHarmMax: () => 3 },
      ...sizes(1, 3, 5),
    },
    {
      faults: { kinds: ["wipe", "kill"], lastingHarmMax: () => 1 },
      settings: { nodes: { kind: "integer", min: 2, max: 4, about: "" } },
    },
  );
  expect([faults.kinds, faults.lastingHarmMax({}), settings.nodes.of]).toEqual([["kill"], 1, [3]]);
});

test.each([
  ["no common value of nodes", sizes(3), sizes(5), {}],
  ["no fault kind in common", {}, { faults: { kinds: ["loss"] } }, {}],
  ["both define network", { network: () => ({}) }, { network: () => ({}) }, {}],
  ["name their nodes differently", { nodeNames: ["db"] }, {}, {}],
  ['unknown field "node"', {}, {}, { node: () => () => {} }],
  ["no part has the setting", {}, {}, { settings: { "a.forgetful": { kind: "boolean", about: "" } } }],
  ["expected scenarios by lower-case names", {}, {}, { parts: [] }],
  ["parts.a: expected a scenario", {}, {}, { parts: { a: undefined } }],
  ["an application cannot be a part", { service: {} }, {}, {}],
])("refuses: %s", (message, a, b, more) => {
  expect(() => both(a, b, more)).toThrow(message);
});
