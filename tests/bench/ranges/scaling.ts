/** The throughput of uniform single-key writes, on nodes that handle one message at a time. */
import type { Host } from "../../../sim/host.ts";
import { collectionServices, kvCollection } from "../../../systems/ranges/collections/index.ts";
import { PREFIXES, RangesError, wholeKey } from "../../../systems/ranges/index.ts";
import { diskOf, withCluster } from "./cluster.ts";

export const SERVICE_US = 200;
const SYNC_US = 100;
const RANGES_PER_NODE = 4;
/** Enough to keep the nodes busy. */
const WRITERS_PER_NODE = 24;
const KEYS = 960_000;
const VALUE = "v".repeat(100);
const WARM_UP_US = 300_000;

export type Scaling = {
  readonly writesPerSecond: number;
  /** Of the nodes' time, the share that they spent on messages. */
  readonly busyShare: number;
  readonly messagesPerWrite: number;
  readonly failures: number;
};

const keyOf = (n: number): string => String(n).padStart(6, "0");

export function measureScaling(nodeCount: number, forUs = 500_000): Promise<Scaling> {
  const counts = { writes: 0, failures: 0, messages: 0 };
  const ranges = RANGES_PER_NODE * nodeCount;
  const spec = {
    nodeCount,
    services: collectionServices(),
    initialSplits: Array.from({ length: ranges - 1 }, (_, i) =>
      wholeKey(PREFIXES.kv, keyOf(((i + 1) * KEYS) / ranges)),
    ),
    disk: diskOf(SYNC_US),
    network: { link: { latency: { shape: "constant", minUs: 0, meanUs: 100 } } },
    wrap: (host: Host) => withServiceTime(host, () => counts.messages++),
  } as const;
  return withCluster(spec, async ({ nodes, addClient, run }) => {
    for (const node of nodes)
      addClient(`client-${node}`, (host, router) => {
        const kv = kvCollection(router);
        const fail = (error: unknown): void => {
          if (!(error instanceof RangesError)) throw error;
          counts.failures++;
        };
        for (let i = 0; i < WRITERS_PER_NODE; i++)
          host.spawn("writer", async () => {
            for (;;) await kv.put(keyOf(host.random.below(KEYS)), VALUE).then(() => counts.writes++, fail);
          });
      });
    await run(WARM_UP_US);
    Object.assign(counts, { writes: 0, messages: 0 });
    await run(forUs);
    return {
      writesPerSecond: (1e6 * counts.writes) / forUs,
      busyShare: (counts.messages * SERVICE_US) / (nodeCount * forUs),
      messagesPerWrite: counts.messages / counts.writes,
      failures: counts.failures,
    };
  });
}

/** Every datagram, on any port, waits in one queue and takes SERVICE_US before its handler runs. */
function withServiceTime(host: Host, onHandled: () => void): Host {
  let freeUs = 0;
  const open: Host["net"]["open"] = (options) =>
    host.net.open({
      ...options,
      sync: true,
      onMessage: (message, from) => {
        const nowUs = host.clock.monotonicUs();
        freeUs = Math.max(freeUs, nowUs) + SERVICE_US;
        host.timers.after(freeUs - nowUs, () => {
          onHandled();
          return options.onMessage(message, from);
        });
      },
    });
  return { ...host, net: { ...host.net, open } };
}
