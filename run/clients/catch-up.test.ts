/** A run that faults have kept below its floor continues its workload after healing, within a bound. */
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../checkers/history.ts";
import { remainingOperations } from "./catch-up.ts";
import { validVerdict } from "../checks.ts";
import { execute } from "../execute.ts";
import { chaosEndUs } from "../timeline.ts";
import { type Floors, type Outcome, type PlannedOperation, type Scenario, scenario } from "../scenario.ts";

const SETTINGS = { nodes: 1, clients: 2, chaosUs: 1_000_000 };
const INPUT = { seed: "1", settings: SETTINGS };
const HEALED_US = chaosEndUs(SETTINGS);
const FLOORS: Floors = { operationsMin: 20, catchUpUsMax: 5_000_000 };

type Variant = {
  readonly floors?: Floors;
  /** Operations of the workload get this outcome until `upUs`; others always succeed. */
  readonly outage?: Outcome | "hang";
  readonly upUs?: number;
  readonly operations?: number;
};

/** Each process invokes an operation every 100 ms, and each takes 30 ms. */
function service(variant: Variant = {}): Scenario {
  const { floors = FLOORS, outage = { type: "fail", error: "down" }, upUs = HEALED_US, operations = 400 } = variant;
  return scenario({
    name: "service",
    title: "a service that is down until healing",
    node: () => () => {},
    client: (host) => {
      const bootUs = host.clock.monotonicUs();
      return {
        invoke: async ({ f }) => {
          const isDown = f === "work" && host.clock.monotonicUs() - bootUs < upUs;
          await host.timers.sleep(30_000);
          if (!isDown) return { type: "ok" };
          return outage === "hang" ? new Promise<Outcome>(() => {}) : outage;
        },
      };
    },
    operations: () =>
      Array.from({ length: operations }, (_, value) => ({ process: value % 2, afterUs: 70_000, f: "work", value })),
    livenessOperations: (process) => (outage === "hang" ? [] : [{ process, afterUs: 0, f: "ping", value: null }]),
    finalOperations: () => (outage === "hang" ? [] : [{ process: 0, afterUs: 0, f: "read", value: null }]),
    faults: { kinds: [] },
    checks: [{ name: "anything", check: ({ history }) => validVerdict("anything", history.length) }],
    floors,
  });
}

function withoutCatchUp(original: Scenario): Scenario {
  return { ...original, floors: { operationsMin: original.floors!.operationsMin } };
}

test.each(["fail", "info"] as const)(
  "a system that works after healing reaches its floor (%s before)",
  async (type) => {
    const late = service({ outage: { type, error: "down" } });
    expect((await execute(withoutCatchUp(late), INPUT)).result.verdict).toBe("unknown");
    const { result, history } = await execute(late, INPUT);
    expect(result.verdict).toBe("held");
    // It stops at the floor, apart from what is outstanding then.
    expect(result.operations.ok).toBeLessThanOrEqual(FLOORS.operationsMin + SETTINGS.clients);
    // No operation is repeated or skipped, and the final read begins after all others have ended.
    const values = history.flatMap(({ type, f, value }) => (type === "invoke" && f === "work" ? [Number(value)] : []));
    const ofFirst = values.filter((value) => value % 2 === 0);
    expect(ofFirst).toEqual(ofFirst.map((_, i) => 2 * i));
    expect(history.slice(-2).map(({ f }) => f)).toEqual(["read", "read"]);
    expect(history).toHaveLength(2 * history.filter(({ type }) => type === "invoke").length);
  },
);

test.each([
  ["refuses", { type: "fail", error: "down" }],
  ["never answers", "hang"],
] as const)("a system that %s is unknown when the time is up", async (_name, outage) => {
  const { result } = await execute(service({ outage, upUs: Number.POSITIVE_INFINITY }), INPUT);
  expect(result.verdict).toBe("unknown");
  expect(result.properties[0]!.name).toBe("enough-operations");
  expect(result.virtualUs).toBeGreaterThanOrEqual(HEALED_US + 5_000_000);
  expect(result.virtualUs).toBeLessThanOrEqual(HEALED_US + 6_000_000);
});

test.each<[string, Variant]>([
  ["reaches its floor anyway", { upUs: 0 }],
  ["reaches its floor with the final read", { floors: { ...FLOORS, operationsMin: 3 } }],
  ["has too few operations left for its floor", { operations: 36 }],
])("a run that %s is the same with and without catch-up", async (_name, variant) => {
  const [first, second] = [service(variant), withoutCatchUp(service(variant))];
  expect((await execute(first, INPUT)).result.digest).toBe((await execute(second, INPUT)).result.digest);
});

test("what must come true after healing must hold again after catching up", async () => {
  const watch: Scenario["watch"] = (control) => {
    const pending = (): string | null => (control.nowUs > HEALED_US + 500_000 ? "replicas differ" : null);
    return { eventually: [{ name: "agree", withinUs: 100_000, pending }] };
  };
  const { result } = await execute({ ...service(), watch }, INPUT);
  expect(result.properties.find(({ name }) => name === "agree")?.verdict).toBe("invalid");
});

test("the remaining operations are counted for each process, under all of its numbers", () => {
  const workload = [0, 0, 1, 0, 2, 1].map(
    (process, value): PlannedOperation => ({ process, afterUs: 0, f: "", value }),
  );
  const entries = [
    [0, "invoke"],
    [0, "info"],
    [1, "invoke"],
    [3, "invoke"],
  ] as const;
  const history = entries.map(
    ([process, type], index): HistoryEvent => ({ index, timeUs: 0, process, type, f: "", value: null }),
  );
  expect(remainingOperations(workload, history, 3).map(({ value }) => value)).toEqual([3, 4, 5]);
});
