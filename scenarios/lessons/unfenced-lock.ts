/**
 * A lesson: a lock's holder is paused past its lease, and the storage server checks no fencing token, so an
 * acknowledged increment is lost.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { type Verdict, withDefaults } from "../../checkers/verdict.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { type Outcome, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { counterClient, counterStorage, lockService, worker } from "../../systems/lessons/unfenced-lock.ts";
import { listed } from "./index.ts";
import { floorsOf } from "../floors.ts";

/** Number of nodes that are not workers: n1 is the lock service, and n2 is the storage server. */
const OTHERS = 2;
const PAUSES = 4;

export const lessonUnfencedLock: Scenario = scenario({
  ...listed("lesson-unfenced-lock"),
  settings: {
    nodes: { kind: "choice", of: [4, 5], about: "nodes: a lock service, a storage server and workers" },
    clients: { kind: "choice", of: [2, 3], about: "client processes, each using one worker" },
    chaosUs: { kind: "integer", min: 8_000_000, max: 10_000_000, about: "length of the chaos phase" },
    hasFencing: {
      kind: "boolean",
      truePerMillion: 0,
      about: "the storage server rejects writes with an outdated fencing token",
    },
  },
  faults: { kinds: ["pause"] },
  plan: (random, { nodes, settings }) => ({
    format: 1,
    faults: Array.from({ length: PAUSES }, () => drawPause(random, nodes.slice(OTHERS), settings.chaosUs)),
  }),
  node: (name, { nodes, settings }) => {
    const [locks, storage] = nodes;
    if (name === locks) return lockService(name);
    return name === storage ? counterStorage(settings.hasFencing) : worker(locks!, storage!);
  },
  client: (host, { nodes, clients }) => {
    const workers = nodes.slice(OTHERS);
    const counter = counterClient(host, workers[clients.indexOf(host.name) % workers.length]!);
    return {
      invoke: async (): Promise<Outcome> => {
        const answer = await counter.add();
        if (answer === null) return { type: "info", error: "no answer" };
        return answer === "refused" ? { type: "fail", error: answer } : { type: "ok", value: answer };
      },
    };
  },
  operations: (random, { clients }) =>
    Array.from({ length: 60 }, (): PlannedOperation => {
      const process = random.below(clients.length);
      return { process, afterUs: random.between(1_000, 100_000), f: "add", value: null };
    }),
  checks: [{ name: "no-add-is-lost", check: ({ history }) => noAddIsLost(history) }],
  floors: floorsOf(4),
});

/** Draws a pause of one worker that lasts longer than the lock's lease. */
function drawPause(random: Random, workers: readonly string[], chaosUs: number): unknown {
  const atUs = random.between(0, chaosUs - 2_000_000);
  return { kind: "pause", atUs, forUs: random.between(1_000_000, 2_000_000), hosts: [random.pick(workers)] };
}

/** Checks that successful increments return distinct values. If two return the same value, one overwrote the other. */
function noAddIsLost(history: readonly HistoryEvent[]): Verdict {
  const added = new Map<unknown, HistoryEvent>();
  for (const event of history) {
    if (event.type !== "ok") continue;
    const other = added.get(event.value);
    if (other !== undefined) {
      const told = `An add of process ${other.process} and a later one of process ${event.process} both led to ${event.value}.`;
      return withDefaults(invalidVerdict("no-add-is-lost", added.size, [told]), { entry: event.index });
    }
    added.set(event.value, event);
  }
  return validVerdict("no-add-is-lost", added.size);
}
