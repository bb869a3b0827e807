/** The witness of each bug of the supervisor: a fault plan for a cluster of three, which is complete after 2 s. */
import { type Case, expectStep, load, type Witness } from "../../witness.fixture.ts";

const SETTINGS = {
  nodes: 7,
  clients: 3,
  size: 3,
  chaosUs: 6_000_000,
  latencyUs: 500,
  isSteady: true,
  hasFaults: true,
  reseedTimeoutUs: 400_000,
  replaceTimeoutUs: 800_000,
  fenceTimeoutUs: 900_000,
  stalePerMillion: 0,
  latePerMillion: 0,
  snapshotCount: 30,
  isOnDisk: false,
};

/** Times in milliseconds. */
function fault(kind: string, hosts: readonly string[], atMs: number, forMs: number, more: object = {}): object {
  return { kind, hosts, atUs: atMs * 1_000, forUs: forMs * 1_000, ...more };
}

function isolate(hosts: readonly string[], atMs: number, forMs: number): object {
  return fault("partition", hosts, atMs, forMs, { shape: "isolate" });
}

/** The scheduler's commands do not reach these hosts, which still report. */
function deafen(target: string, atMs: number, forMs: number): object {
  return { kind: "partition", shape: "link", links: [`n1>${target}`], atUs: atMs * 1_000, forUs: forMs * 1_000 };
}

function witnessOf(faults: readonly object[], settings: object = {}): Witness {
  return async (root) => {
    const { execute } = await load<typeof import("../../../run/execute.ts")>(root, "run/execute.ts");
    const { supervisor } = await load<typeof import("../supervisor.ts")>(root, "scenarios/supervisor/supervisor.ts");
    const workload = Array.from({ length: 240 }, (_, i) => ({
      process: i % 3,
      afterUs: 50_000,
      f: "put",
      key: "a",
      value: `${i}`,
    }));
    const input = { seed: "witness", settings: { ...SETTINGS, ...settings }, plan: { format: 1, faults }, workload };
    const { result } = await execute(supervisor, input);
    const violated = result.properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name);
    expectStep(violated.length > 0 || (result.unstruck ?? []).length === 0, "every fault");
    return { violated, told: `the run is ${result.verdict}` };
  };
}

const LAGGING = isolate(["newest"], 2_500, 600);

export const CASES: { readonly [id: string]: Case } = {
  "PUB-45": { witness: witnessOf([fault("wipe", ["oldest"], 2_500, 50)]), breaks: ["supervisor.one-cluster"] },
  "PUB-46": { witness: witnessOf([fault("wipe", ["newest"], 2_500, 50)]), breaks: ["supervisor.one-cluster"] },
  "SUP-1": {
    witness: witnessOf([LAGGING, fault("kill", ["all-but-newest"], 3_000, 50)]),
    breaks: ["supervisor.reseeds"],
  },
  "SUP-2": { witness: witnessOf([fault("kill", ["newest"], 2_500, 50)]), breaks: ["supervisor.steps"] },
  "SUP-3": { witness: witnessOf([]), breaks: ["supervisor.steps"] },
  // Five agents for five members: the last one can only go beside the member that does not hear the scheduler.
  "SUP-4": {
    witness: witnessOf([deafen("newest", 3_500, 12_000), fault("kill", ["all-but-newest"], 3_600, 50)], {
      size: 5,
      chaosUs: 14_000_000,
    }),
    breaks: ["supervisor.steps"],
  },
  "SUP-5": {
    witness: witnessOf([isolate(["newest"], 2_500, 9_000), fault("kill", ["all-but-newest"], 2_600, 50)], {
      chaosUs: 9_000_000,
    }),
    breaks: ["full-size"],
  },
  "SUP-6": { witness: witnessOf([isolate(["n1"], 2_500, 3_000)]), breaks: ["supervisor.reseeds"] },
  "SUP-7": { witness: witnessOf([]), breaks: ["supervisor.steps"] },
  "SUP-8": {
    witness: witnessOf([fault("wipe", ["all-but-newest"], 2_000, 10)], { latePerMillion: 1_000_000 }),
    breaks: ["supervisor.one-cluster"],
  },
  // The two that have the most recent logs are out of reach when the reseed begins.
  "SUP-9": {
    witness: witnessOf([LAGGING, deafen("all-but-newest", 2_990, 1_300), fault("kill", ["all-but-newest"], 3_000, 50)]),
    breaks: ["supervisor.reseeds"],
  },
};
