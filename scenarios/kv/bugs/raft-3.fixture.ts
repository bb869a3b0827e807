/**
 * RAFT-3: an entry is acknowledged when it is synced, before that sync is on record. Three servers elect a leader and
 * store its first entry; the disk is read from outside.
 */
import type { RaftAckRecord } from "../../../checkers/raft/record.ts";
import { readDurableLog } from "../../../systems/raft/durable-log.ts";
import { withRealStore } from "./real-store.fixture.ts";
import { expectStep, type Verdict } from "../../witness.fixture.ts";
import { verdictOf } from "./cluster.fixture.ts";

const RUN_US = 2_000_000;

export function witnessRaft3(root: string): Promise<Verdict> {
  return withRealStore(root, { seed: "raft-3" }, async (control, monitor) => {
    let acknowledged = 0;
    control.world.onObservation("raft.ack", (host, _incarnation, data) => {
      acknowledged += 1;
      monitor.acknowledged(data as RaftAckRecord, readDurableLog(control.durableView(host)));
    });
    await control.run(RUN_US);
    expectStep(acknowledged > 0, "an acknowledgement");
    return verdictOf(monitor, {
      held: `${acknowledged} acknowledgements rested on a sync that was on record`,
      broke: "a boot may take what was acknowledged for a torn tail, and drop it",
    });
  });
}
