/** Runs the servers of a restored KV store on the first three nodes, next to the servers of the original store. */
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { stoppableHost } from "../../systems/kit/nested-host.ts";
import { type KvOptions, kvServer } from "../../systems/kv/index.ts";
import { hiddenHosts } from "../raft/hidden-host.ts";

/** The options of a restored store, and the hosts on which its server has started at least once. */
type Founded = { readonly options: KvOptions; readonly started: Set<string> };

/** The interval at which the restore drill's client and servers poll for their next step. */
export const POLL_US = 50_000;

export class RestoredServers {
  readonly names: readonly string[];
  readonly #control: Control;
  /**
   * The restored store whose servers should run. "stopped" means none for now, and "retired" none for the rest of the
   * run.
   */
  #store: Founded | "stopped" | "retired" = "stopped";
  #count = 0;
  /** Maps each host with a restored server that has not been stopped to the boot in which that server started. */
  readonly #running: Map<string, number> = new Map();

  constructor(control: Control, nodes: readonly string[]) {
    this.#control = control;
    this.names = nodes.slice(0, 3);
  }

  /** Makes the hosts create a new store with these options, in new folders. */
  found(options: KvOptions): void {
    if (this.#store === "retired") return;
    this.#store = { options: { ...options, folder: `/restored-${++this.#count}` }, started: new Set() };
  }

  stop(): void {
    if (this.#store !== "retired") this.#store = "stopped";
  }

  retire(): void {
    this.#store = "retired";
  }

  isAnyRunning(): boolean {
    const control = this.#control;
    return [...this.#running].some(
      ([name, boot]) => control.stateOf(name) !== "down" && control.host(name).incarnationNumber === boot,
    );
  }

  /** Starts the task that runs this host's server of the current restored store. Call it at each boot of a node. */
  operate(host: Host): void {
    if (!this.names.includes(host.name)) return;
    host.spawn("restored-server", async () => {
      for (let store = this.#store; store !== "retired"; store = this.#store)
        await (store === "stopped" ? host.timers.sleep(POLL_US) : this.#serve(host, store));
    });
  }

  async #serve(host: Host, store: Founded): Promise<void> {
    const { name, boot, timers } = host;
    const server = stoppableHost(host, boot);
    this.#running.set(name, boot.incarnation);
    server.host.spawn("restored-start", async () => {
      await kvServer(store.options)(hiddenHosts(server.host, "Restored store")(!store.started.has(name)));
      store.started.add(name);
    });
    while (this.#store === store) await timers.sleep(POLL_US);
    await server.end();
    this.#running.delete(name);
  }
}
