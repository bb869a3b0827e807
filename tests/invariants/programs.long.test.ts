/** Invariants see the states of unmodified Node programs, of Go programs, and of the programs of an application. */
import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { go, guest } from "../../servers/index.ts";
import { application } from "../../services/application.ts";
import { has } from "../setup/programs.ts";

const rising = ({ states, previous }) => states.n1.term >= previous.n1.term;
const fixture = (name) => new URL(`./fixtures/${name}`, import.meta.url);
const inputOf = (...faults) => ({ seed: "1", settings: { chaosUs: 5_000_000 }, plan: { format: 1, faults } });
const KILL = { kind: "kill", hosts: ["n1"], atUs: 4_000_000, forUs: 100_000 };

const onOneNode = (program) =>
  scenario({
    name: "terms",
    title: "a term in memory",
    nodeNames: ["n1"],
    node: () => program,
    faults: { kinds: ["kill"] },
    invariants: { rising },
  });

async function expectLostTerm(system) {
  const held = await run(system, inputOf());
  expect([held.verdict, held.happened.monitors.rising]).toEqual(["held", true]);
  expect((await run(system, inputOf(), { hasMonitors: false })).digest).toBe(held.digest);
  const { properties } = await run(system, inputOf(KILL));
  expect(properties.filter(({ verdict }) => verdict === "invalid")).toMatchObject([
    { name: "rising", reason: expect.stringMatching(/n1: term is 0\nn1 before: term was \d\d/) },
  ]);
}

test("a Node program", () => expectLostTerm(onOneNode(guest(fixture("terms.cjs")))));

test.runIf(has("go"))("a Go program", () => expectLostTerm(onOneNode(go(fixture("terms")))));

test("an application, next to an invariant on its data", async () => {
  const hosts = { db: { server: "postgres", engine: "seedbed" }, n1: { entry: "./fixtures/terms.cjs" } };
  const invariants = [
    { name: "rising", always: rising },
    { name: "empty", sql: "SELECT 1 WHERE false" },
  ];
  await expectLostTerm(application({ name: "terms", hosts, invariants }));
  expect(() => application({ name: "terms", hosts, invariants: [{ ...invariants[1], always: rising }] })).toThrow(
    "invariants[0]: has always, which takes no query",
  );
});

test("episodes check an application's invariants, and do not blame it for restored data", async () => {
  const invariants = [
    { name: "unique", always: ({ states }) => !states.api.isRepeated },
    { name: "rising", always: ({ states, previous }) => states.api.last >= previous.api.last },
    { name: "called", always: ({ states, calls }) => states.api.last < calls.length },
  ];
  const resultOf = (env) => {
    const hosts = { db: { server: "redis" }, api: { entry: "./fixtures/tickets.cjs", port: 3000, env } };
    const definition = { name: "tickets", hosts, invariants, requests: { "POST /tickets": {} }, searchesStates: false };
    return run(application(definition), { seed: "episodes/1" });
  };
  const held = await resultOf({});
  expect(held.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  expect([held.verdict, held.happened.monitors]).toEqual(["held", { unique: true, rising: true, called: false }]);
  expect(held.happened.notes).toEqual(['the invariant "called" reads the calls, which only random runs have']);
  const { properties } = await resultOf({ RACY: "1" });
  expect(properties.filter(({ verdict }) => verdict === "invalid")).toMatchObject([{ name: "unique" }]);
});
