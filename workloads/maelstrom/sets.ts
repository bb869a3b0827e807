/** The workloads broadcast and g-set: values are added at any node, and must reach all of them. */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { satisfies } from "../../run/named-checks.ts";
import type { Check } from "../../run/scenario.ts";
import { SETS_CONVERGE } from "./checks.ts";
import { listIn, type Result } from "./client.ts";
import type { Cluster } from "./cluster.ts";
import type { Test } from "./definition.ts";
import { neighborsIn } from "./topologies.ts";
import { type Clients, READ, type Workload } from "./workload.ts";

/** The type of the request that adds a value, its field for the value, and the field that a read returns. */
type Names = { readonly add: string; readonly element: string; readonly elements: string };

export function broadcast({ topology, nodes }: Test): Workload {
  return {
    ...setWorkload({ add: "broadcast", element: "message", elements: "messages" }),
    title: "every broadcast reaches all nodes",
    setup: [{ type: "topology", topology: neighborsIn(topology, nodes) }],
  };
}

export function growOnlySet(): Workload {
  return setWorkload({ add: "add", element: "element", elements: "value" });
}

function setWorkload(names: Names): Workload {
  return {
    title: "every element reaches all nodes",
    generator: (random) => {
      let next = 0;
      return () => (random.chance(500_000) ? { f: names.add, value: next++ } : READ);
    },
    final: [READ],
    start: (cluster) => clientsOf(cluster, names),
    checks: [SETS_CONVERGE, setFull()],
  };
}

/**
 * Adapts the `set-full` checker, which expects each broadcast to be named "add". It needs the final reads, because
 * until then a missing value may only be late.
 */
function setFull(): Check {
  const { name, check } = satisfies("set-full");
  const renamed = (event: HistoryEvent): HistoryEvent => (event.f === "read" ? event : { ...event, f: "add" });
  return { name, needsFinal: true, check: (run) => check({ ...run, history: run.history.map(renamed) }) };
}

function clientsOf(cluster: Cluster, names: Names): Clients {
  const latencies = new StableLatencies();
  const elements: Result = {
    name: names.elements,
    expected: `a list in "${names.elements}"`,
    // Remove duplicates, because Maelstrom allows a value to be listed twice.
    from: (body) => listIn(body[names.elements]) && [...new Set(listIn(body[names.elements]))],
  };
  return {
    invoker:
      (caller) =>
      async ({ f, value }) => {
        const startUs = cluster.nowUs;
        if (f === "read") {
          const reply = await caller.read({ type: "read" }, elements);
          if (reply.type === "ok")
            latencies.read(reply.value as readonly PlainJson[], { startUs, endUs: cluster.nowUs });
          return reply;
        }
        latencies.invoked(value);
        const outcome = await caller.write({ type: names.add, [names.element]: value });
        if (outcome.type === "ok") latencies.acknowledged(value, cluster.nowUs);
        return outcome;
      },
    counts: () => latencies.counts(),
  };
}

const QUANTILES = { Median: 0.5, P95: 0.95, P99: 0.99, Max: 1 };

/**
 * Measures each value's stable latency: the time from when it was first acknowledged or read until the start of the
 * last read that lacks it.
 */
class StableLatencies {
  readonly #values: Map<PlainJson, { knownUs: number; absentUs: number; presentUs: number }> = new Map();

  invoked(value: PlainJson): void {
    this.#values.set(value, { knownUs: Number.POSITIVE_INFINITY, absentUs: -1, presentUs: -1 });
  }

  acknowledged(value: PlainJson, atUs: number): void {
    const times = this.#values.get(value)!;
    times.knownUs = Math.min(times.knownUs, atUs);
  }

  read(values: readonly PlainJson[], { startUs, endUs }: { readonly startUs: number; readonly endUs: number }): void {
    const found = new Set(values);
    for (const [value, times] of this.#values) {
      if (found.has(value)) {
        times.knownUs = Math.min(times.knownUs, endUs);
        times.presentUs = Math.max(times.presentUs, startUs);
      } else times.absentUs = Math.max(times.absentUs, startUs);
    }
  }

  counts(): { [name: string]: number } {
    const latenciesMs = [...this.#values.values()]
      .filter(({ presentUs, absentUs }) => presentUs > absentUs)
      .map(({ knownUs, absentUs }) => Math.floor(Math.max(0, absentUs - knownUs) / 1000))
      .sort((x, y) => x - y);
    const at = (share: number): number =>
      latenciesMs[Math.min(latenciesMs.length - 1, Math.floor(share * latenciesMs.length))]!;
    const quantiles = latenciesMs.length === 0 ? [] : Object.entries(QUANTILES);
    return Object.fromEntries(quantiles.map(([name, share]) => [`stableLatencyMs${name}`, at(share)]));
  }
}
