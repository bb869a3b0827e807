/** Runs the servers of a KV store on the simulator, with the real node, log and disk, under the Raft monitor. */
import { RaftMonitor } from "../../../checkers/raft/monitor.ts";
import type { RaftStateRecord } from "../../../checkers/raft/record.ts";
import type { Control } from "../../../sim/control.ts";
import { RAFT_DEFAULTS } from "../../../systems/raft/options.ts";
import { load } from "../../witness.fixture.ts";

/**
 * Calls `use` with a running store, of three servers by default. Its code is loaded from the folder `root`, which holds
 * either the sources or a copy with a bug's patch.
 */
export async function withRealStore<T>(
  root: string,
  { seed, members = ["n1", "n2", "n3"] }: { readonly seed: string; readonly members?: readonly string[] },
  use: (control: Control, monitor: RaftMonitor) => Promise<T>,
): Promise<T> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { kvServer } = await load<typeof import("../../../systems/kv/server.ts")>(root, "systems/kv/server.ts");
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    const program = kvServer({ members, raftPort: 7_000, clientPort: 7_001, raft: RAFT_DEFAULTS });
    const monitor = new RaftMonitor({ voters: members.length });
    control.world.onObservation("raft.state", (_host, _incarnation, data) => monitor.observe(data as RaftStateRecord));
    for (const name of members) {
      control.addHost({ name, program });
      control.boot(name, true);
    }
    return use(control, monitor);
  });
}
