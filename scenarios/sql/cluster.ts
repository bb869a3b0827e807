/**
 * Scenarios that run several SQL front ends on the range store, with the store's operator, its faults, and the
 * transaction monitor.
 */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";
import type { Router } from "../../systems/ranges/service.ts";
import { FIRST_ID } from "../../systems/sql/catalog/database.ts";
import { dataPrefix, keyPart, RELATIONS } from "../../systems/sql/storage/keys.ts";
import { TYPES } from "../../systems/sql/types/index.ts";
import { transactionClient, transactionService } from "../../systems/transactions/index.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { rangesScenario } from "../ranges/cluster.ts";
import type { RangesContext } from "../ranges/settings.ts";
import { TXN_SETTINGS } from "../txn/settings.ts";
import { watchTransactions } from "../txn/watch.ts";
import { APPEND_LISTS } from "./append.ts";
import { BANK } from "./bank.ts";
import { DRAWN_CHECKS, drawnWorkload, WORKLOAD_SETTING } from "./drawn.ts";
import { driverOf, startFrontEnd, watchFrontEnds } from "./front-end.ts";
import { listed } from "./index.ts";
import { QUEUE } from "./queue.ts";
import { PLAIN_DRIVER, SQL_SETTINGS } from "./settings.ts";
import { UNIQUE } from "./unique.ts";
import {
  checksOf,
  declarePaths,
  drawOperations,
  finalOperations,
  livenessOperations,
  sqlClient,
  type Workload,
} from "./workload.ts";

const SETTINGS = {
  ...SQL_SETTINGS,
  nodes: { kind: "choice", of: [3, 3, 4], about: "nodes; each range has replicas on three" },
  frontEnds: {
    kind: "choice",
    of: ["nodes", "nodes", "clients"],
    about:
      "the hosts of the front ends: on nodes they suffer every fault, on clients they are killed without the store",
  },
  firstRanges: TXN_SETTINGS.firstRanges,
  splitBytes: { kind: "choice", of: [8_000, 1_000_000, 1_000_000], about: "size at which a range splits" },
  operatorEveryUs: {
    kind: "choice",
    of: [0, 200_000, 600_000],
    about: "mean interval between the operator's requests; 0 disables them",
  },
  heartbeatUs: { ...TXN_SETTINGS.heartbeatUs, min: 40_000, max: 150_000 },
  retentionUs: { ...TXN_SETTINGS.retentionUs, min: 300_000 },
  requestBytesMax: { ...TXN_SETTINGS.requestBytesMax, of: [300, 524_288, 524_288] },
} as const;

type Context = RangesContext<typeof SETTINGS>;

const DATA_PREFIXES = Array.from({ length: 8 }, (_, i) => dataPrefix(FIRST_ID + i));
/**
 * Keys at which ranges may be split: before the catalogue's definitions, and both before and inside the data of each of
 * the first eight tables and indexes.
 */
const SPLIT_KEYS = [RELATIONS, ...DATA_PREFIXES.flatMap((prefix) => [prefix, prefix + keyPart(TYPES.int4, 2)])].map(
  (key) => wholeKey(PREFIXES.transactions, key),
);

function serve(host: Host, router: Router, context: Context): void {
  const { heartbeatUs, timeoutUs, requestBytesMax } = context.settings;
  startFrontEnd(host, transactionClient(host, router, { encoding: "latin1", heartbeatUs, timeoutUs, requestBytesMax }));
}

/** Builds a scenario of SQL on a cluster. If `workload` is omitted, each run draws its workload. */
function clusterScenario(name: string, workload?: Workload): Scenario {
  const workloadOf = (context: Context): Workload => workload ?? drawnWorkload(context);
  const own: SettingsSpec = workload === undefined ? { workload: WORKLOAD_SETTING, driver: PLAIN_DRIVER } : {};
  return rangesScenario<typeof SETTINGS>({
    ...listed(name),
    settings: { ...SETTINGS, ...own },
    services: ({ settings }) => [transactionService({ retentionUs: settings.retentionUs, sweepUs: 400_000 })],
    splitKeys: () => SPLIT_KEYS,
    onNodeStart: (host, router, context) => {
      if (context.settings.frontEnds === "nodes") serve(host, router, context);
    },
    client: (host, router, context) => {
      const { frontEnds } = context.settings;
      if (frontEnds === "clients") serve(host, router, context);
      const deployment = { driver: driverOf(host, context), servers: context[frontEnds], isSingleNode: false };
      declarePaths(host, workloadOf(context));
      return sqlClient(host, context, workloadOf(context), deployment);
    },
    operations: (random, context) => drawOperations(random, context, workloadOf(context)),
    livenessOperations,
    finalOperations: (context) => finalOperations(context, workloadOf(context)),
    checks: workload === undefined ? [DRAWN_CHECKS] : checksOf(workload),
    watch: (control, context, options) =>
      mergeWatches(
        watchTransactions(control, context, options, ["one-phase", "commit"]),
        watchFrontEnds(control, options),
      ),
    sentences: async () => (await import("./sentences.ts")).sqlSentences(),
    kinds: [...FAULT_KINDS, ...CONNECTION_KINDS],
    killsClients: true,
    intensityPerMille: 1000,
    operationsMin: 20,
  });
}

export const sqlCluster: Scenario = clusterScenario("sql-cluster");
export const sqlBank: Scenario = clusterScenario("sql-bank", BANK);
export const sqlAppend: Scenario = clusterScenario("sql-append", APPEND_LISTS);
export const sqlUnique: Scenario = clusterScenario("sql-unique", UNIQUE);
export const sqlQueue: Scenario = clusterScenario("sql-queue", QUEUE);
