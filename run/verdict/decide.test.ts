import { expect, test } from "vitest";
import type { HistoryEvent } from "../../checkers/history.ts";
import { Properties } from "../../sim/properties.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../checks.ts";
import { decideVerdict } from "./decide.ts";
import { hottestConcurrency } from "./measure.ts";
import type { Check, Scenario } from "../scenario.ts";

function history(
  events: readonly (readonly [process: number, type: HistoryEvent["type"], key?: string])[],
): HistoryEvent[] {
  return events.map(([process, type, key = "k"], index) => ({
    index,
    timeUs: index,
    process,
    type,
    f: "get",
    key,
    value: null,
  }));
}

test("operations on one key count while they are outstanding", () => {
  expect(
    hottestConcurrency(
      history([
        [0, "invoke"],
        [1, "invoke"],
        [0, "ok"],
        [2, "invoke"],
        [1, "fail"],
        [2, "info"],
      ]),
      3,
    ),
  ).toBe(2);
  expect(
    hottestConcurrency(
      history([
        [0, "invoke", "a"],
        [1, "invoke", "b"],
      ]),
      2,
    ),
  ).toBe(1);
});

test("what a crash of its client left pending counts until the client's next invocation", () => {
  // Client 0 crashes three times: its processes are 0, 2, 4, 6.
  const crashes = history([
    [0, "invoke"],
    [2, "invoke"],
    [4, "invoke"],
    [1, "invoke"],
    [1, "ok"],
    [6, "invoke", "other"],
    [1, "invoke"],
  ]);
  expect(hottestConcurrency(crashes, 2)).toBe(2);
});

type Evidence = Parameters<typeof decideVerdict>[0];

/** A run of two operations, one of which completed. */
function judged(checks: readonly Check[], change: Partial<Evidence> = {}): ReturnType<typeof decideVerdict> {
  return decideVerdict({
    scenario: { name: "mine", checks, operations: () => [] } as unknown as Scenario,
    context: { settings: { nodes: 1, clients: 1 }, nodes: ["n1"], clients: ["c1"] } as unknown as Evidence["context"],
    history: history([
      [0, "invoke"],
      [0, "ok"],
      [0, "invoke"],
    ]),
    watch: {},
    properties: new Properties(),
    liveness: null,
    eventually: [],
    bounds: [],
    windows: [],
    limits: { eventsMax: 1, livenessUsMax: 1, checkerStepsMax: 100 },
    validation: null,
    isSpecificationAlone: false,
    runError: null,
    idlePlan: null,
    soleProperty: null,
    soughtProperty: null,
    thrown: [],
    ...change,
  });
}

const valid: Check = { name: "valid", check: () => validVerdict("valid", 1) };
const unknown: Check = { name: "unknown", check: () => unknownVerdict("unknown", 1, "out of steps") };
const invalid: Check = { name: "invalid", check: () => invalidVerdict("invalid", 1, ["wrong"]) };

test("the worst property is the verdict of the run, wherever it stands", () => {
  expect(judged([valid]).verdict).toBe("held");
  expect(judged([valid, unknown, valid]).verdict).toBe("unknown");
  expect(judged([unknown, invalid, valid]).verdict).toBe("failed");
});

test("a run that judged nothing, or completed too little, has not held", () => {
  expect(judged([])).toMatchObject({ verdict: "unknown", properties: [{ name: "something-judged" }] });
  const thin = judged([valid], { history: history([[0, "invoke"]]) });
  expect(thin).toMatchObject({ verdict: "unknown", properties: [{ name: "enough-operations" }, { name: "valid" }] });
  // A failure is one, however little was done.
  expect(judged([invalid], { history: [] }).properties.map(({ name }) => name)).toEqual(["invalid"]);
});

test("a check that sorts or empties the history leaves it to the next as it was", () => {
  let seen = 0;
  const greedy: Check = {
    name: "greedy",
    check: (run) => validVerdict("greedy", (run.history as unknown[]).splice(0).length),
  };
  const counting: Check = { name: "counting", check: (run) => validVerdict("counting", (seen = run.history.length)) };
  judged([greedy, counting]);
  expect(seen).toBe(3);
});

test("a claim that is violated many times is one property, and an error nobody caught another", () => {
  const violation = { property: "one-leader", host: "n1", timeUs: 1, eventIndex: 1, details: {} };
  const uncaught = { host: "n1", timeUs: 2, eventIndex: 2, error: "Error: no\n at x" };
  const properties = {
    ...new Properties(),
    violations: [violation, violation],
    uncaught: [uncaught],
    sometimes: [],
  } as unknown as Properties;
  expect(judged([valid], { properties }).properties.map(({ name, verdict }) => `${name} ${verdict}`)).toEqual([
    "valid valid",
    "one-leader invalid",
    "no-uncaught-error invalid",
  ]);
});

test("where one property is sought, no other check is asked", () => {
  const { properties } = judged([valid, invalid], { soughtProperty: "valid" });
  expect(properties.map(({ name }) => name)).toEqual(["valid"]);
});
