/** Three servers of the store on the simulator, with the real node, log and disk, and the monitor of their group. */
import { RaftMonitor } from "../../../checkers/raft/monitor.ts";
import type { RaftStateRecord } from "../../../checkers/raft/record.ts";
import type { Control } from "../../../sim/control.ts";
import { load } from "../../witness.fixture.ts";

/** `founders`: as kvServer has it. The code is that below `root`, the sources or a mutant. */
export async function withRealStore<T>(
  root: string,
  { seed, ...group }: { readonly seed: string; readonly founders?: number },
  use: (control: Control, monitor: RaftMonitor) => Promise<T>,
): Promise<T> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { kvServer } = await load<typeof import("../../../systems/kv/server.ts")>(root, "systems/kv/server.ts");
  const { KV_SERVER_DEFAULTS } = await load<typeof import("../../../systems/kv/options.ts")>(
    root,
    "systems/kv/options.ts",
  );
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    const members = [1, 2, 3].map((id) => ({ id, host: `n${id}`, raftPort: 7_000, clientPort: 7_001 }));
    const monitor = new RaftMonitor({ voters: members.length });
    control.world.onObservation("raft.state", (_host, _incarnation, data) => monitor.observe(data as RaftStateRecord));
    for (const { host: name } of members) {
      control.addHost({ name, program: kvServer({ members, settings: KV_SERVER_DEFAULTS, ...group }) });
      control.boot(name, true);
    }
    return use(control, monitor);
  });
}
