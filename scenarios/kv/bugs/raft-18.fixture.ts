/** RAFT-18: a snapshot comes due while the state holds NaN. */
import { load, type Verdict } from "../../witness.fixture.ts";

export async function witnessRaft18(root: string): Promise<Verdict> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { startReplica } = await load<typeof import("../../../systems/raft/index.ts")>(root, "systems/raft/index.ts");
  const apply = (state: number[]): number => state.push(Number.NaN);
  const options = { members: ["n1"], port: 1, initial: () => [], apply, raft: { snapshotThresholdEntries: 1 } };
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "witness", engine });
    control.addHost({ name: "n1", program: async (host) => void (await startReplica(host, options)).submit(1) });
    control.boot("n1", true);
    await control.run(2_000_000);
    const [crash] = control.world.properties.uncaught;
    return { violated: crash === undefined ? [] : ["uncaught"], told: crash?.error ?? "the snapshot was postponed" };
  });
}
