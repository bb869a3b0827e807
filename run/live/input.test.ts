import { expect, onTestFinished, test, vi } from "vitest";
import { Random } from "../../sim/random.ts";
import { linearizable } from "../named-checks.ts";
import { pacedStage } from "./clients.ts";
import { type LiveRequest, resolveLiveInput } from "./input.ts";
import { requireIsolation, runIsolated } from "./isolation.ts";
import { drawLivePlan, parseKinds, parseLivePlan } from "./plan.ts";
import { LIVE_FAULT_KINDS, type LiveTarget } from "./target.ts";
import { target } from "./target-schema.ts";

const register = {
  client: () => ({ invoke: async () => ({ type: "ok" as const }) }),
  operations: () => [],
  checks: [linearizable("register")],
};
const base: LiveTarget = { name: "db", start: () => ["db"], isHealthy: () => true, workloads: { register } };
const nodes = ["n1", "n2", "n3"];

test.each([
  [{ start: undefined }, "start: expected a function, found nothing"],
  [{ role: {} }, 'unknown field "role".\nDid you mean "roles"?'],
  [{ nodes: ["a", "a"] }, "nodes[1]"],
  [{ faults: ["delay"] }, 'faults[0]: expected one of "partition"'],
  [{ faultUs: { min: 9_000, max: 2_000 } }, "faultUs.min: 9000 is above max"],
  [{ workloads: {} }, "workloads: is empty"],
  [{ workloads: { w: { ...register, checks: [] } } }, "workloads.w.checks: is empty: nothing would be checked"],
  [{ workloads: { w: { ...register, plan: () => [] } } }, 'workloads.w: unknown field "plan"'],
])("a target with %j is refused", (changes, message) => {
  expect(() => target({ ...base, ...changes } as never)).toThrow(`target "db": ${message}`);
});

test.each([
  [{ kind: "clock-step" }, '"clock-step" cannot be applied to a real process'],
  [{ kind: "reset" }, '"reset" cannot be applied to a real process'],
  [{ kind: "blackhole" }, '"blackhole" cannot be applied to a real process'],
  [{ kind: "kill", when: { on: "disk", name: "sync", count: 1 } }, "faults[0].when"],
  [{ kind: "loss", perMillion: 1, correlationPerMillion: 1 }, "drops each packet independently"],
  [{ kind: "pause", hosts: ["clients"] }, "not processes of their own"],
  [{ kind: "kill", hosts: ["busiest"] }, 'does not count messages for "busiest"'],
  [{ kind: "kill", hosts: ["c1"] }, 'no host "c1"'],
])("a plan with %j is refused", (fault, message) => {
  const plan = { format: 1, faults: [{ atUs: 0, forUs: 1, ...fault }] };
  expect(() => parseLivePlan(plan, "plan.json", nodes, [])).toThrow(message);
});

test("--faults names a kind that cannot be applied", () => {
  expect(() => parseKinds("kill,delay")).toThrow('"delay" cannot be applied');
  expect(() => parseKinds("kil")).toThrow('Did you mean "kill"?');
});

test("generated plans are valid, have every kind and no overlap, and wipe one node", () => {
  for (let seed = 0; seed < 30; seed++) {
    const run = { kinds: LIVE_FAULT_KINDS, nodes: nodes.slice(0, 1 + (seed % 3)), durationUs: 120_000_000 };
    const { faults } = drawLivePlan(new Random(`${seed}`, "plan"), { roles: { primary: async () => [] } }, run);
    expect(parseLivePlan({ format: 1, faults }, "", run.nodes, ["primary"]).faults).toEqual(faults);
    expect(new Set(faults.map(({ kind }) => kind)).size).toBe(LIVE_FAULT_KINDS.length);
    expect(faults.every(({ atUs, forUs }, i) => atUs! + forUs <= (faults[i + 1]?.atUs ?? run.durationUs))).toBe(true);
    expect(new Set(faults.flatMap((fault) => (fault.kind === "wipe" ? fault.hosts : []))).size).toBe(1);
  }
});

test.each<[Partial<LiveRequest>, string]>([
  [{ workload: "registr" }, 'Did you mean "register"?'],
  [{ settings: { latencyUs: "5" } }, "a setting of the simulator"],
  [{ rate: 100_000 }, "Lower --rate or --duration"],
])("a request with %j is refused", (request, message) => {
  expect(() => resolveLiveInput(base, { seed: "1", settings: {}, ...request })).toThrow(message);
});

test("clients invoke at the next common tick after their pause", () => {
  const times: number[] = [];
  const at = (atUs: number): (() => void) => {
    times.push(atUs);
    return () => {};
  };
  const stage = pacedStage({ nowUs: () => 1_000, at, trace: () => {} }, 1_000, () => {});
  for (const afterUs of [0, 300, 2_500]) stage.schedule("c1", afterUs, () => {});
  expect(times).toEqual([2_000, 2_000, 4_000]);
});

test("a process outside the namespaces is refused", () => {
  expect(requireIsolation).toThrow("not in a namespace of its own");
});

test("another platform gets one message", async () => {
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
  onTestFinished(() => platform.mockRestore());
  await expect(runIsolated(["true"], new AbortController().signal)).rejects.toThrow("this is darwin");
});
