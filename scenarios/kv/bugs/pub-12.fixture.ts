/**
 * PUB-12: the power fails between the answer and the sync (etcd-io/etcd#14370; Jepsen on NATS 2.12.1).
 *
 * On the simulator, with the real node, log and disk, because the bug is in how the node drives them. A cluster of one,
 * as in etcd's issue: its own disk is the whole quorum.
 */
import type { KvOperation, Outcome } from "../../../systems/kv/operation.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const SECOND_US = 1_000_000;
const STORE = { members: ["n1"], raftPort: 7_000, clientPort: 7_001 };
/** A power loss may spare unsynced sectors, by draw: with this many seeds some run loses them. */
const SEEDS = 6;

export async function witnessPub12(root: string): Promise<Verdict> {
  for (let seed = 0; seed < SEEDS; seed += 1) {
    const found = await readAfterPowerLoss(root, `pub-12/${seed}`);
    if (found === "new") continue;
    const told = `the write was answered before it was synced: after the power loss the key read ${JSON.stringify(found)}`;
    return { violated: ["lost-write"], told };
  }
  return { violated: [], told: `in ${SEEDS} power losses before a sync, no write that was answered was lost` };
}

/** What the key reads after its acknowledged write of "new". */
async function readAfterPowerLoss(root: string, seed: string): Promise<string | null> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { kvServer } = await load<typeof import("../../../systems/kv/server.ts")>(root, "systems/kv/server.ts");
  const { createKvClient } = await load<typeof import("../../../systems/kv/client.ts")>(root, "systems/kv/client.ts");
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    control.addHost({ name: "n1", program: kvServer(STORE) });
    let pending: KvOperation | null = null;
    let outcome: Outcome | null = null;
    control.addHost({
      name: "c1",
      program: async (host) => {
        const client = createKvClient(host, STORE);
        for (;;) {
          await host.timers.sleep(1_000);
          if (pending === null) continue;
          outcome = await client.invoke(pending);
          pending = null;
        }
      },
    });
    const run = async (operation: KvOperation): Promise<string | null> => {
      pending = operation;
      outcome = null;
      for (let i = 0; i < 50 && outcome === null; i += 1) await control.run(control.nowUs + SECOND_US / 10);
      const answer = outcome as Outcome | null;
      expectStep(answer?.type === "ok", `an ok for ${JSON.stringify(operation)} (${JSON.stringify(answer)})`);
      return answer?.type === "ok" ? answer.value : null;
    };
    control.boot("n1", true);
    control.boot("c1");

    // An ordinary write, and rest: the cluster has its leader, the client its session, and the disk nothing unsynced.
    await run({ f: "put", key: "x", value: "old" });
    await control.run(control.nowUs + SECOND_US);

    // The power fails as the batch with the next write is about to be synced. Whoever was answered before has been told
    // too much; whoever is right has heard nothing yet, asks again after the restart, and is answered then.
    let losses = 0;
    control.world.hooks.onPoint = (on, name, incarnation) => {
      if (on !== "disk" || name !== "sync" || incarnation?.hostName !== "n1" || losses > 0) return;
      losses += 1;
      control.powerLoss("n1");
      control.after(SECOND_US / 5, () => control.boot("n1"));
    };
    await run({ f: "put", key: "x", value: "new" });
    expectStep(losses === 1, "the power loss");
    // An answer that was given too early may come before the restart.
    await control.run(control.nowUs + SECOND_US);
    return run({ f: "get", key: "x" });
  });
}
