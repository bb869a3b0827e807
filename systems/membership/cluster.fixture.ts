/** A simulated cluster with production options, whose nodes a test starts, calls and stops by name. */
import assert from "node:assert/strict";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Membership } from "./membership.ts";
import { startMembership } from "./node.ts";
import type { MembershipOptions } from "./options.ts";
import { productionOptions } from "./production.ts";

export const SECOND = 1_000_000;
export const DAY_US: number = 40 * SECOND;

export type ClusterOptions = {
  /** Shortens the day after which names expire to `DAY_US`. */
  readonly hasShortDay?: boolean;
  readonly optionsOf?: (name: string, usual: MembershipOptions) => MembershipOptions;
  /** Runs in place of a node, if it returns true. */
  readonly instead?: (host: Host) => boolean;
  /** Stands in for `startMembership`, for example that of another release. */
  readonly start?: typeof startMembership;
  readonly onStart?: (host: Host, node: Membership) => void;
};

export class Cluster {
  readonly control: Control;
  readonly nodes: Map<string, Membership> = new Map();
  readonly #options: ClusterOptions;
  readonly #tasks: Map<string, (() => void)[]> = new Map();

  constructor(control: Control, options: ClusterOptions) {
    this.control = control;
    this.#options = options;
    control.isSupervising = false;
  }

  /** Boots these nodes. Their contact is n1. */
  boot(...names: string[]): void {
    for (const name of names) {
      if (!this.#tasks.has(name)) this.control.addHost({ name, program: (host) => this.#start(host) });
      this.#tasks.set(name, []);
      this.control.boot(name);
    }
  }

  kill(...names: string[]): void {
    for (const name of names) {
      this.control.kill(name);
      this.nodes.delete(name);
    }
  }

  async run(durationUs: number): Promise<void> {
    await this.control.run(this.control.nowUs + durationUs);
  }

  /** Makes the call in an event of the node, and runs until it settles. An error is returned as its text. */
  async call(name: string, call: (node: Membership) => unknown): Promise<unknown> {
    return (await this.callAll([name], call))[0];
  }

  async callAll(names: readonly string[], call: (node: Membership) => unknown): Promise<unknown[]> {
    const results = new Map<string, unknown>();
    for (const name of names) {
      const attempt = async (): Promise<unknown> => call(this.nodes.get(name)!);
      const settle = (result: unknown): void => void results.set(name, result);
      this.#tasks.get(name)!.push(() => void attempt().catch(String).then(settle));
    }
    const endUs = this.control.nowUs + 60 * SECOND;
    while (results.size < names.length && this.control.nowUs < endUs) await this.run(5_000);
    assert.equal(results.size, names.length, "A call has not settled.");
    return names.map((name) => results.get(name));
  }

  /** Sets the loss of all datagrams between this node and the others. */
  lose(name: string, lossPerMillion: number): void {
    for (const other of this.#tasks.keys()) {
      if (other === name) continue;
      this.control.network.setLink(name, other, { lossPerMillion });
      this.control.network.setLink(other, name, { lossPerMillion });
    }
  }

  async #start(host: Host): Promise<void> {
    const { hasShortDay, optionsOf, instead, start = startMembership, onStart } = this.#options;
    if (instead?.(host)) return;
    const usual = productionOptions(["n1"]);
    const day = hasShortDay && { trimAfterUs: DAY_US, trimEveryUs: DAY_US / 20, refreshUs: DAY_US / 8 };
    const options = { ...usual, gm: { ...usual.gm, ...day } };
    const node = await start(host, optionsOf?.(host.name, options) ?? options);
    this.nodes.set(host.name, node);
    onStart?.(host, node);
    const look = (): void => {
      for (const task of this.#tasks.get(host.name)!.splice(0)) task();
      host.timers.after(50_000, look);
    };
    look();
  }
}

/** Runs the script once the nodes n1, n2, … have found each other. An uncaught error fails the test. */
export function withCluster(
  options: ClusterOptions & { readonly nodes: number },
  script: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const cluster = new Cluster(new Control({ seed: "cluster", engine }), options);
    cluster.boot(...Array.from({ length: options.nodes }, (_, i) => `n${i + 1}`));
    await cluster.run(5 * SECOND);
    await script(cluster);
    const { uncaught, violations } = cluster.control.world.properties;
    assert.deepEqual([...uncaught, ...violations], []);
  });
}
