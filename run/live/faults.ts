/** Injects the faults of a live run, with packet filters and process signals. */
import { scopeOf } from "../../nemesis/kinds/links.ts";
import { cutLinks } from "../../nemesis/kinds/partition.ts";
import type { Where } from "../../nemesis/kinds/record.ts";
import type { Fault } from "../../nemesis/plan.ts";
import type { FaultStage } from "../../nemesis/execute/stage.ts";
import { pairsBetween } from "../../nemesis/execute/targets.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import { Random } from "../../sim/random.ts";
import type { LiveClock } from "./clock.ts";
import { type AddressPair, addFilter, CLIENT_ADDRESS, removeFilter } from "./network.ts";
import type { NodeProcess } from "./node-process.ts";
import type { LiveContext } from "./target.ts";

export type FaultsOptions = {
  readonly seed: string;
  readonly context: LiveContext;
  readonly clock: LiveClock;
  readonly nodes: ReadonlyMap<string, NodeProcess>;
  readonly onError: (error: unknown) => void;
  /**
   * Called when a fault has been healed. `effects` is the number of packets that it dropped, or of nodes that it
   * affected.
   */
  readonly onHealed: (index: number, where: Where, effects: number) => void;
};

export class LiveFaults {
  readonly stage: FaultStage;
  /**
   * Maps the plan index of each healed fault to the number of packets that it dropped, or of nodes that it affected.
   */
  readonly effects: Map<number, number> = new Map();
  readonly #options: FaultsOptions;
  #work: Promise<void> = Promise.resolve();

  constructor(options: FaultsOptions) {
    this.#options = options;
    const { clock, nodes, seed } = options;
    this.stage = {
      nowUs: () => clock.nowUs(),
      schedule: (atUs, callback) => void clock.at(atUs, callback),
      stateOf: (host) => nodes.get(host)?.state ?? "up",
      groupMembers: () => [],
      picker: (index) => {
        const random = new Random(seed, `nemesis/${index}`);
        return (bound) => random.below(bound);
      },
      strike: (fault, where, active) => {
        const heal = this.#inject(fault, where, active);
        return () => {
          heal();
          this.#queue(() => {
            this.effects.set(active.index, active.effects);
            options.onHealed(active.index, where, active.effects);
          });
        };
      },
      revive: (host) => {
        nodes.get(host)?.resume();
        nodes.get(host)?.boot();
      },
      keepDown: unsupported("keeping a node down"),
      quarantine: unsupported("quarantine"),
      onPoint: unsupported("a trigger"),
      note: () => {},
      trace: (action, host, data) => clock.trace(action, host, data),
    };
  }

  /** Resolves when all queued changes to the packet filters have been applied. */
  get settled(): Promise<void> {
    return this.#work;
  }

  #inject(fault: Fault, where: Where, active: ActiveFault): () => void {
    const { context } = this.#options;
    if (fault.kind === "partition") return this.#drop(cutLinks(fault, where, context), 1_000_000, active);
    if (fault.kind === "loss") {
      const scope = scopeOf(fault, where, context);
      return this.#drop("pairs" in scope ? scope.pairs : pairsBetween(scope.from, scope.to), fault.perMillion, active);
    }
    const nodes = where.hosts.map((name) => this.#options.nodes.get(name)!);
    active.effects += nodes.length;
    const ends = nodes.map((node) => {
      if (fault.kind === "pause") return node.pause();
      if (fault.kind === "kill") node.kill("fault");
      else if (fault.kind === "wipe") node.wipe();
      else unsupported(fault.kind)();
      return () => node.boot();
    });
    return () => {
      for (const end of ends) end();
    };
  }

  #drop(links: readonly (readonly [string, string])[], perMillion: number, active: ActiveFault): () => void {
    const { addresses, nodes } = this.#options.context;
    const addressOf = (host: string): string => (nodes.includes(host) ? addresses[host]! : CLIENT_ADDRESS);
    const pairs = links.map(([from, to]): AddressPair => [addressOf(from), addressOf(to)]);
    if (pairs.length === 0) return () => {};
    const name = `fault${active.index}`;
    this.#queue(() => addFilter(name, pairs, perMillion));
    return () =>
      this.#queue(async () => {
        active.effects += await removeFilter(name);
      });
  }

  /**
   * Queues a step to run in the background after earlier steps, so that changing packet filters does not delay the
   * clients.
   */
  #queue(step: () => void | Promise<void>): void {
    this.#work = this.#work.then(step).catch(this.#options.onError);
  }
}

/** Returns a stub that throws for a feature that live runs lack. plan.ts rejects every plan that would call it. */
function unsupported(what: string): () => never {
  return () => {
    throw new RangeError(`a live run does not support ${what}.`);
  };
}
