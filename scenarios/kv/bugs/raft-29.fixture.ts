/** The disk of a single server has room for its log, but not for a snapshot next to it. */
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const STORE = { members: ["n1"], raftPort: 7_000, clientPort: 7_001, raft: { snapshotThresholdEntries: 10 } };
const VALUE = "x".repeat(100_000);
const PUTS = 11;

export async function witnessRaft29(root: string): Promise<Verdict> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { createKvClient, kvServer } = await load<typeof import("../../../systems/kv/index.ts")>(
    root,
    "systems/kv/index.ts",
  );
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "raft-29", engine });
    let done = 0;
    control.addHost({
      name: "n1",
      program: async (host) => {
        await kvServer(STORE)(host);
        const client = createKvClient(host, STORE);
        while (done < PUTS && (await client.invoke({ f: "put", key: `k${done}`, value: VALUE })).type === "ok") {
          done += 1;
          await host.timers.sleep(200_000);
        }
      },
    });
    const fault = { index: 0, kind: "disk-full", effects: 0 };
    control.host("n1").disk.setFault({ kind: "disk-full", freeBytes: 1_250_000, shrinkBytesPerSecond: 0, fault });
    control.boot("n1", true);
    await control.run(20_000_000);
    expectStep(control.world.properties.marks.has("files.disk-full"), "a write to a full disk");
    return { violated: done === PUTS ? [] : ["stalled-by-snapshot"], told: `${done} of ${PUTS} puts succeeded.` };
  });
}
