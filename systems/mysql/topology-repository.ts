/** Reads and changes the stored topology, and publishes its routing configuration. */
import type { TopologyStore } from "./driver.ts";
import { refuse, stall } from "./errors.ts";
import { decodeTopology, encodeTopology } from "./format.ts";
import { type Routing, shardsOf } from "./routing.ts";
import type { Topology } from "./topology.ts";

const SWAPS_MAX = 100;

export class TopologyRepository {
  readonly #store: TopologyStore;
  readonly #publish: ((routing: Routing) => Promise<void>) | undefined;
  #published = "";

  constructor(store: TopologyStore, publish?: (routing: Routing) => Promise<void>) {
    this.#store = store;
    this.#publish = publish;
  }

  async create(topology: Topology): Promise<void> {
    if (!(await this.#store.swap(0, encodeTopology(topology)))) refuse("A topology is already stored.");
  }

  async read(): Promise<{ readonly version: number; readonly topology: Topology }> {
    const { version, bytes } = (await this.#store.read()) ?? refuse("No topology is stored.");
    return { version, topology: decodeTopology(bytes) };
  }

  /** Applies `edit` to the latest topology, and stores the result. Retries if another manager changed it in between. */
  async change<T>(edit: (topology: Topology) => T): Promise<T> {
    for (let attempt = 0; attempt < SWAPS_MAX; attempt++) {
      const { version, topology } = await this.read();
      const result = edit(topology);
      if (!(await this.#store.swap(version, encodeTopology(topology)))) continue;
      await this.publishRouting(version + 1, topology);
      return result;
    }
    return stall(`Other managers changed the topology ${SWAPS_MAX} times in a row.`);
  }

  /** Publishes the routing configuration, unless its shards equal those that this manager published last. */
  async publishRouting(version: number, topology: Topology): Promise<void> {
    if (this.#publish === undefined) return;
    const shards = shardsOf(topology);
    const text = JSON.stringify(shards);
    if (text === this.#published) return;
    await this.#publish({ version, shards });
    this.#published = text;
  }
}
