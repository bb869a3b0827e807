/**
 * What one uncontended transaction costs. Rounds are its duration in units of a round trip, in a run where only some
 * links take time: those between nodes, or those of the client. Entries and syncs include the work after the commit.
 */
import type { RaftStateRecord } from "../../../checkers/raft/record.ts";
import type { File, Host } from "../../../sim/host.ts";
import type { Nested } from "../../../systems/kit/nested-host.ts";
import { PREFIXES, wholeKey } from "../../../systems/ranges/index.ts";
import { type Operations, transactionClient, transactionService } from "../../../systems/transactions/index.ts";
import { median } from "../measure.ts";
import { diskOf, withCluster } from "./cluster.ts";

export type Cost = {
  readonly name: string;
  readonly clientRounds: number;
  readonly nodeRounds: number;
  /** In the logs of all ranges, counted once for each range. */
  readonly entries: number;
  /** On all nodes together. */
  readonly syncs: number;
};

type Body = (txn: Operations, n: number) => Promise<void>;

/** The keys "a…", "b…" and "c…" are in three ranges. */
function writing(isReading: boolean, ...stems: string[]): Body {
  return async (txn, n) => {
    if (isReading) await Promise.all(stems.map((stem) => txn.get(`${stem}/${n}`)));
    for (const stem of stems) txn.put(`${stem}/${n}`, "value");
  };
}

const BODIES: readonly (readonly [string, Body])[] = [
  ["read 2 ranges", async (txn, n) => void (await Promise.all([txn.get(`a/${n}`), txn.get(`b/${n}`)]))],
  ["write 2 keys of 1 range", writing(false, "a1", "a2")],
  ["read, write 2 keys of 1 range", writing(true, "a3", "a4")],
  ["read, write 2 ranges", writing(true, "a5", "b5")],
  ["read, write 3 ranges", writing(true, "a6", "b6", "c6")],
];

const REPEATS = 21;
const SLOW_US = 2_000;
/** Long enough for the work after a commit. */
const PAUSE_US = 50_000;

type Sample = { readonly rounds: number; readonly entries: number; readonly syncs: number };

export async function measureTransactions(): Promise<Cost[]> {
  const [ofNodes, ofClient] = [await sample("nodes"), await sample("client")];
  return BODIES.map(([name], i) => {
    const { rounds: nodeRounds, entries, syncs } = ofNodes[i]!;
    return { name, clientRounds: ofClient[i]!.rounds, nodeRounds, entries, syncs };
  });
}

/** The medians for each body. They leave out the occasional extension of a lease. */
function sample(slow: "nodes" | "client"): Promise<Sample[]> {
  const counts = { entries: 0, syncs: 0 };
  const latencyOf = (isSlow: boolean) =>
    ({ latency: { shape: "constant", minUs: 0, meanUs: isSlow ? SLOW_US : 1 } }) as const;
  const spec = {
    nodeCount: 3,
    services: [transactionService()],
    initialSplits: ["b", "c"].map((key) => wholeKey(PREFIXES.transactions, key)),
    disk: diskOf(1),
    network: { link: latencyOf(slow === "client") },
    wrap: (host: Host) => countingSyncs(host, () => counts.syncs++),
  };
  return withCluster(spec, async ({ control, nodes, addClient, run }) => {
    for (const from of nodes)
      for (const to of nodes) if (from !== to) control.network.setLink(from, to, latencyOf(slow === "nodes"));
    const commits = new Map<string, number>();
    control.world.onObservation("nested/raft.state", (_host, _boot, record) => {
      const { label, data } = record as Nested<RaftStateRecord>;
      const before = commits.get(label) ?? data.commit;
      commits.set(label, Math.max(before, data.commit));
      counts.entries += Math.max(0, data.commit - before);
    });
    const medians: Sample[] = [];
    addClient("client", async (host, router) => {
      const client = transactionClient(host, router);
      for (const [, body] of BODIES) {
        const samples: Sample[] = [];
        for (let n = 0; n < REPEATS; n++) {
          const startUs = control.nowUs;
          Object.assign(counts, { entries: 0, syncs: 0 });
          await client.run((txn) => body(txn, n));
          const rounds = (control.nowUs - startUs) / (2 * SLOW_US);
          await host.timers.sleep(PAUSE_US);
          samples.push({ rounds, ...counts });
        }
        const of = (field: keyof Sample): number => median(samples.map((one) => one[field]));
        medians.push({ rounds: of("rounds"), entries: of("entries"), syncs: of("syncs") });
      }
    });
    while (medians.length < BODIES.length) await run(100_000);
    return medians;
  });
}

function countingSyncs(host: Host, count: () => void): Host {
  const { disk } = host;
  const counted =
    <A extends unknown[]>(call: (...args: A) => Promise<void>) =>
    (...args: A): Promise<void> => {
      count();
      return call(...args);
    };
  const wrap = (file: File): File => ({ ...file, sync: counted(file.sync), writeAndSync: counted(file.writeAndSync) });
  const open: Host["disk"]["open"] = (path, options) => disk.open(path, options).then(wrap);
  return { ...host, disk: { ...disk, open, syncDir: counted(disk.syncDir) } };
}
