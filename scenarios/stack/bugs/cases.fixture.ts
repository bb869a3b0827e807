/** The witnesses of the stack's bugs: one short run under a fixed plan each. */
import { type Case, expectStep, load, type Witness } from "../../witness.fixture.ts";

const SETTINGS = {
  nodes: 3,
  clients: 4,
  chaosUs: 1_500_000,
  latencyUs: 2_000,
  "kv.transferEveryUs": 0,
  "kv.pace": "usual",
  "kv.attemptTimeoutUs": 100_000,
  "kv.electionTimeoutUsMin": 120_000,
};

function under(faults: readonly object[]): Witness {
  return async (root) => {
    const { run } = await load<typeof import("../../../run/execute.ts")>(root, "run/execute.ts");
    const { stack } = await load<typeof import("../stack.ts")>(root, "scenarios/stack/stack.ts");
    const brief = { ...stack, limits: { livenessUsMax: 3_000_000 } };
    const result = await run(brief, { seed: "witness", settings: SETTINGS, plan: { format: 1, faults } });
    const broken = result.properties.filter(({ verdict }) => verdict === "invalid");
    expectStep(broken.length > 0 || result.unstruck.length === 0, "a fault of the plan");
    return { violated: broken.map(({ name }) => name), told: broken[0]?.reason ?? "every property held" };
  };
}

export const CASES: { readonly [id: string]: Case } = {
  "STACK-1": {
    witness: under([{ kind: "pause", hosts: ["leader"], atUs: 1_400_000, forUs: 500_000 }]),
    breaks: ["liveness"],
  },
  "STACK-2": {
    witness: under([
      { kind: "wipe", hosts: ["n2"], atUs: 1_000_000, forUs: 100_000 },
      { kind: "kill", hosts: ["n2"], atUs: 1_500_000, forUs: 100_000 },
    ]),
    breaks: ["raft"],
  },
};
