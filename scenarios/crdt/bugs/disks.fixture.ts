/**
 * Witnesses of the bugs in which a replica says of its disk what is not so: a writer that never waits, and disks that
 * are read from outside.
 */
import { DurableImageReader } from "../../../systems/crdt/replication/durable-image.ts";
import { REPLICA_KIND, type ReplicaRecord } from "../../../systems/crdt/replication/observation.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

/**
 * From shorter than a sync to longer: a snapshot begins when nothing is being written, and updates must come while it
 * is.
 */
const PAUSE_US = 300;
const PAUSES = 20;
const JOURNAL_BYTES_MAX = 200;
const UPDATES = 200;

type Claims = {
  /** An update of a was acknowledged; how many of its updates are on a disk. */
  acknowledged(sequence: number, onDisk: (host: string) => number): void;
  /** a counts this many of its updates as durable. */
  counted(durable: number, onDisk: (host: string) => number): void;
};

/** a writes, each update to be acknowledged with this many copies; b has the copies. */
async function write(root: string, copies: number, claims: Partial<Claims>): Promise<void> {
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const library = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const set = library.orSet(library.textCodec);
  const limits = { roundUs: 5_000, roundBytesMax: 1_000, deltaCountMax: 50, journalBytesMax: JOURNAL_BYTES_MAX };
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "disks", engine });
    const onDisk = (host: string): number =>
      new DurableImageReader().read(control.durableView(host)).seen.get("")?.get("a#1") ?? 0;
    let acknowledged = 0;
    const start = (host: Parameters<typeof library.Replica.start>[0], peer: string) =>
      library.Replica.start(host, { type: set, peers: [peer], port: 7, ...limits });
    control.addHost({
      name: "a",
      program: async (host) => {
        const replica = await start(host, "b");
        for (let i = 0; i < UPDATES; i++) {
          host.spawn("update", async () => {
            const id = await replica.update((state, actor) => set.add(state.seen, actor, String(i)), copies);
            acknowledged += 1;
            claims.acknowledged?.(id?.sequence ?? 0, onDisk);
          });
          await host.timers.sleep(PAUSE_US * (1 + (i % PAUSES)));
        }
      },
    });
    control.addHost({ name: "b", program: async (host) => void (await start(host, "a")) });
    control.world.onObservation(REPLICA_KIND, (host, _incarnation, data) => {
      if (host === "a") claims.counted?.((data as ReplicaRecord).durable["a#1"] ?? 0, onDisk);
    });
    for (const host of ["a", "b"]) control.boot(host, true);
    await control.run(2_000_000);
    expectStep(acknowledged === UPDATES, "the acknowledgement of every update");
  });
}

/** How many updates were acknowledged with this many copies and are not on the disk of `host`. */
async function countEarly(root: string, copies: number, host: string): Promise<Verdict> {
  let early = 0;
  await write(root, copies, {
    acknowledged: (sequence, onDisk) => {
      if (sequence > onDisk(host)) early += 1;
    },
  });
  const told = `${early} of ${UPDATES} updates were acknowledged before they were on the disk of ${host}`;
  return { violated: early > 0 ? ["acknowledged-durable"] : [], told };
}

/** What is acknowledged is on the disk of its replica. */
export function witnessDur1(root: string): Promise<Verdict> {
  return countEarly(root, 0, "a");
}

/** What counts as durable is on the disk. */
export async function witnessDur2(root: string): Promise<Verdict> {
  let ahead = 0;
  await write(root, 0, {
    counted: (durable, onDisk) => {
      ahead = Math.max(ahead, durable - onDisk("a"));
    },
  });
  const told = `the replica counted up to ${ahead} updates as durable that were not on its disk`;
  return { violated: ahead > 0 ? ["counted-durable"] : [], told };
}

/** What is acknowledged with a copy is on the disk of the peer. */
export function witnessDur3(root: string): Promise<Verdict> {
  return countEarly(root, 1, "b");
}
