/**
 * The kv-kubernetes scenario, in which the clients act as Kubernetes API servers. Some change objects and compact, and
 * others keep a cache for each resource. A cache must equal a list of the store at the cache's revision.
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { paced } from "../pace.ts";
import { listed } from "./index.ts";
import { ApiServer } from "./api-server.ts";
import { etcdScenario } from "./base.ts";
import { etcdCaches } from "./checks.ts";
import type { EtcdContext } from "./settings.ts";
import { watching, WATCHERS } from "./workload.ts";

const OPERATIONS_PER_PROCESS = 220;
const FOLLOW_US_MAX = 400_000;
const PAGE_MAX = 3;
const RESOURCES: readonly string[] = ["/registry/pods/", "/registry/leases/"];

const KINDS = { update: 45, create: 20, delete: 15, list: 15, compact: 5 } as const;
const KIND_LIST = Object.entries(KINDS).flatMap(([kind, weight]) => Array<string>(weight).fill(kind));

type Step = Pick<PlannedOperation, "f" | "value">;

export const kvKubernetes: Scenario = etcdScenario({
  ...listed("kv-kubernetes"),
  settings: {
    keys: { kind: "integer", min: 2, max: 8, about: "objects per resource" },
    compactions: {
      kind: "choice",
      of: ["near"],
      about: "API servers compact to the revision that was current at the previous compaction",
    },
    hasLeases: { kind: "choice", of: [false], about: "no object has a lease" },
  },
  operations: apiOperations,
  client: (host, stub) => new ApiServer(host, stub),
  checks: [etcdCaches()],
});

function apiOperations(random: Random, { settings, clients }: EtcdContext): PlannedOperation[] {
  const operations: PlannedOperation[] = [];
  for (let turn = 0; turn < OPERATIONS_PER_PROCESS; turn++) {
    for (let process = 0; process < clients.length; process++) {
      const step = process < WATCHERS ? watching(random, process) : stepOf(random, process, turn, settings.keys);
      operations.push({ process, afterUs: random.between(0, settings.thinkUsMax), ...step });
    }
  }
  return paced(operations, random, settings, { operationUs: 4 * settings.latencyUs, asRead });
}

function stepOf(random: Random, process: number, turn: number, objects: number): Step {
  const prefix = random.pick(RESOURCES);
  const limit = random.between(1, PAGE_MAX);
  // API servers with an odd process number only maintain caches, and never write.
  if (process % 2 === 1) return { f: "follow", value: { prefix, limit, forUs: random.between(1, FOLLOW_US_MAX) } };
  const f = random.pick(KIND_LIST);
  const key = `${prefix}o${random.below(objects)}`;
  const values: { readonly [kind: string]: Fields } = { list: { prefix, limit }, compact: {}, delete: { key } };
  return { f, value: values[f] ?? { key, value: `p${process}.${turn}` } };
}

function asRead({ f, value }: PlannedOperation): Step {
  return f === "watch" || f === "follow" ? { f, value } : { f: "list", value: { prefix: RESOURCES[0]!, limit: 0 } };
}
