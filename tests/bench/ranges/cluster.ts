/** A simulated cluster of the range store without faults, for the benchmarks. */
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control, type ControlOptions } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import {
  openRouter,
  type RangeNode,
  type RangeNodeOptions,
  type Router,
  startRangeNode,
} from "../../../systems/ranges/index.ts";

export type ClusterSpec = Pick<RangeNodeOptions, "services" | "initialSplits"> &
  Pick<ControlOptions, "network" | "disk"> & {
    readonly nodeCount: number;
    /** Instruments the host of a node. */
    readonly wrap: (host: Host) => Host;
  };

export type Cluster = {
  readonly control: Control;
  readonly nodes: readonly string[];
  /** Boots a client on a new host. */
  addClient(name: string, program: (host: Host, router: Router) => void | Promise<void>): void;
  /** Throws if a program has crashed. */
  run(forUs: number): Promise<void>;
};

const SETTLING_US_MAX = 120_000_000;

/** Calls `measure` once every range has a leaseholder, and the store has spread the leases evenly. */
export function withCluster<T>(spec: ClusterSpec, measure: (cluster: Cluster) => Promise<T>): Promise<T> {
  const { nodeCount, wrap, services, initialSplits = [], ...world } = spec;
  const nodes = Array.from({ length: nodeCount }, (_, i) => `n${i + 1}`);
  const options = { nodes, services, initialSplits, limits: { mergeBytes: 0, splitRequestsPerSecond: 0 } };
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "ranges", engine, eventsMax: 1e9, clocks: { offsetUsMax: 10_000 }, ...world });
    const started: RangeNode[] = [];
    for (const name of nodes)
      control.addHost({ name, program: async (host) => void started.push(await startRangeNode(wrap(host), options)) });
    for (const name of nodes) control.boot(name, true);
    const run = async (forUs: number): Promise<void> => {
      await control.run(control.nowUs + forUs);
      const [crash] = control.world.properties.uncaught;
      if (crash !== undefined) throw new Error(crash.error);
    };
    const isSettled = (): boolean => {
      const leases = started.map((node) => node.inspect().filter(({ isServing }) => isServing).length);
      const total = leases.reduce((sum, count) => sum + count, 0);
      return total === initialSplits.length + 2 && Math.max(...leases) <= Math.ceil(total / nodeCount);
    };
    do {
      if (control.nowUs > SETTLING_US_MAX) throw new Error(`The leases of ${nodeCount} nodes did not become even.`);
      await run(500_000);
    } while (!isSettled());
    const addClient: Cluster["addClient"] = (name, program) => {
      control.addHost({ name, program: (host) => program(host, openRouter(host, { nodes })) });
      control.boot(name, true);
    };
    return measure({ control, nodes, addClient, run });
  });
}

/** A disk whose syncs take this long, and whose other operations take 1 us. */
export function diskOf(syncUs: number): NonNullable<ControlOptions["disk"]> {
  const always = (us: number) => ({ minUs: us, maxUs: us, tailPerMillion: 0, tailMaxUs: us });
  return { read: always(1), write: always(1), metadata: always(1), sync: always(syncUs), bytesPerUs: 0 };
}
