/**
 * The MySQL scenarios: a topology store, two managers and up to eleven simulated servers, with clients that write rows.
 */
import { KV } from "../../checkers/linearizability/registers.ts";
import { linearizableAs } from "../../run/checks.ts";
import { type Check, type Scenario, scenario } from "../../run/scenario.ts";
import type { Program } from "../../sim/host.ts";
import { mysqlServer, storeServer } from "../../systems/mysql/index.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { floorsOf } from "../floors.ts";
import { calmConsole } from "./calm.ts";
import { listed } from "./index.ts";
import { operatorOf } from "./operator.ts";
import { drawPlan, failoverPlan, KINDS, POINTS } from "./plans.ts";
import { MANAGERS, MYSQL_SETTINGS, type MysqlContext, SERVERS, STORE } from "./settings.ts";
import { TARGETS, watchMysql } from "./watch.ts";
import { clientOf, finalReads, livenessOf, operationsOf, writesOf } from "./workload.ts";

/**
 * Checks that each final read returns the last acknowledged write to its row, or a write that may have come later. The
 * workload makes no other reads.
 */
const lastWrite: Check = {
  name: "linearizable",
  check: (run) =>
    linearizableAs(KV).check({ ...run, history: run.history.filter(({ f }) => f === "put" || f === "get") }),
};

function programOf(name: string, context: MysqlContext): Program {
  if (name === STORE) return storeServer();
  if (MANAGERS.includes(name)) return operatorOf(context);
  const { lagUsMax, stallAtUs, stallUs } = context.settings;
  return mysqlServer({ id: SERVERS.indexOf(name) + 1, lagUsMax, stall: { atUs: stallAtUs, forUs: stallUs } });
}

const SHARED = {
  nodeNames: [STORE, ...MANAGERS, ...SERVERS],
  node: programOf,
  client: clientOf,
  livenessOperations: livenessOf,
  finalOperations: finalReads,
  faults: { kinds: KINDS, points: POINTS },
  targets: TARGETS,
  sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).mysqlSentences(),
  floors: floorsOf(25),
  limits: { livenessUsMax: 20_000_000 },
} as const;

export const mysql: Scenario = scenario({
  ...listed("mysql"),
  ...SHARED,
  settings: MYSQL_SETTINGS,
  operations: operationsOf,
  plan: drawPlan,
  watch: watchMysql,
  checks: [lastWrite],
});

export const mysqlLossy: Scenario = scenario({
  ...listed("mysql-lossy"),
  ...SHARED,
  settings: {
    ...MYSQL_SETTINGS,
    isSemiSync: { ...MYSQL_SETTINGS.isSemiSync, truePerMillion: 400_000 },
    acceptsLoss: { ...MYSQL_SETTINGS.acceptsLoss, truePerMillion: 1_000_000 },
  },
  operations: operationsOf,
  plan: drawPlan,
  watch: watchMysql,
  checks: [],
});

export const mysqlCalm: Scenario = scenario({
  ...listed("mysql-calm"),
  ...SHARED,
  nodeNames: [STORE, ...SERVERS],
  settings: {
    ...MYSQL_SETTINGS,
    isSemiSync: { ...MYSQL_SETTINGS.isSemiSync, truePerMillion: 700_000 },
    lagUsMax: { ...MYSQL_SETTINGS.lagUsMax, of: [0, 20_000] },
    isSteady: { kind: "boolean", truePerMillion: 1_000_000, about: "every message takes exactly latencyUs" },
  },
  client: (host, context) => {
    const application = clientOf(host);
    const operator = host.name === context.clients[0] ? calmConsole(host, context) : application;
    return { invoke: (operation) => (operation.f === "request" ? operator : application).invoke(operation) };
  },
  operations: (random, context) => [
    ...Array.from({ length: 40 }, () => ({ process: 0, afterUs: random.below(40_000), f: "request", value: null })),
    ...writesOf(random, context),
  ],
  faults: { kinds: [] },
  watch: watchMysql,
  checks: [lastWrite],
});

export const mysqlFailover: Scenario = scenario({
  ...listed("mysql-failover"),
  ...SHARED,
  nodeNames: [STORE, ...MANAGERS, ...SERVERS.slice(0, 4)],
  settings: {
    ...MYSQL_SETTINGS,
    chaosUs: { ...MYSQL_SETTINGS.chaosUs, min: 2_200_000, max: 2_200_000 },
    stallAtUs: { ...MYSQL_SETTINGS.stallAtUs, min: 900_000, max: 1_000_000 },
  },
  operations: writesOf,
  plan: failoverPlan,
  aimsFaults: false,
  watch: (control, context, options) => watchMysql(control, context, options, true),
  checks: [lastWrite],
});
