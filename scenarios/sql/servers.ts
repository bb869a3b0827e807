/**
 * Scenarios of the SQL layer as it is deployed: one process with an embedded store, or front ends that join a cluster.
 */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { snapshotMonitor } from "../../checkers/sql/snapshot-monitor.ts";
import type { FaultKind } from "../../nemesis/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import { guest } from "../../servers/index.ts";
import type { Codec, Host, Net, Program } from "../../sim/host.ts";
import { type EngineOptions, startRangeNode } from "../../systems/ranges/index.ts";
import { startEmbeddedStore, transactionService } from "../../systems/transactions/index.ts";
import { floorsOf } from "../floors.ts";
import { ENGINE_SETTINGS, engineOptions } from "../ranges/engine.ts";
import { DRAWN_CHECKS, drawnWorkload, WORKLOAD_SETTING } from "./drawn.ts";
import { PORT } from "./driver.ts";
import { driverOf, startFrontEnd, watchFrontEnds } from "./front-end.ts";
import { listed } from "./index.ts";
import { PLAIN_DRIVER, SQL_SETTINGS } from "./settings.ts";
import { declarePaths, drawOperations, finalOperations, livenessOperations, sqlClient } from "./workload.ts";

const SETTINGS = {
  ...SQL_SETTINGS,
  ...ENGINE_SETTINGS,
  workload: WORKLOAD_SETTING,
  hasSmallParts: {
    kind: "boolean",
    inOlderRepros: false,
    about: "in sql and sql-single, a commit of a few rows has parts",
  },
  healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
  hasFaults: { kind: "boolean", truePerMillion: 800_000, about: "whether faults are injected" },
} as const;

type Variant = {
  readonly name: string;
  readonly settings: SettingsSpec;
  readonly nodeNames: readonly string[];
  readonly servers: readonly string[];
  readonly node: (name: string, engine: EngineOptions | undefined, hasSmallParts?: boolean) => Program;
  readonly kinds: readonly FaultKind[];
  /**
   * True if the scenario's runs are too short to reach rare situations. Such a scenario does not require them, and
   * requires fewer operations.
   */
  readonly isBrief?: boolean;
};

const KINDS: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "hold", "slow-link", "kill", "power-loss", "pause"] as const),
  ...CONNECTION_KINDS,
  ...(["disk-torn", "disk-eio", "disk-full", "disk-short-read", "disk-stall", "disk-slow"] as const),
];
/**
 * The fault kinds for a single node. They include clock faults, because a single node does not rely on a bounded clock
 * offset.
 */
const SINGLE_KINDS: readonly FaultKind[] = [...KINDS, "clock-step", "clock-backward", "clock-freeze"];

const OFFSET_US_MAX = 50_000;
const STORE_NODES = ["s1", "s2", "s3"];
const STORE_ADDRESSES = STORE_NODES.map((name) => `${name}:7400`);

function serversScenario({ name, settings, nodeNames, servers, node, kinds, isBrief = false }: Variant): Scenario {
  const isSingleNode = nodeNames.length === 1;
  return scenario<typeof SETTINGS>({
    ...listed(name),
    nodeNames,
    settings: { ...SETTINGS, ...settings },
    ...(isSingleNode ? {} : { clocks: () => ({ offsetUsMax: OFFSET_US_MAX }) }),
    node: (name, { settings }) => {
      const later = node(name, engineOptions(settings, false), settings.hasSmallParts);
      if (!settings.beginsInMemory) return later;
      const first = node(name, engineOptions(settings, true), settings.hasSmallParts);
      return (host) => (host.boot.isClusterFirst ? first : later)(host);
    },
    client: (host, context) => {
      if (!isBrief) declarePaths(host, drawnWorkload(context));
      return sqlClient(host, context, drawnWorkload(context), {
        driver: driverOf(host, context),
        servers,
        isSingleNode,
      });
    },
    operations: (random, context) => drawOperations(random, context, drawnWorkload(context)),
    livenessOperations,
    finalOperations: (context) => finalOperations(context, drawnWorkload(context)),
    faults: { kinds, killsClients: true, points: { disk: ["write", "sync", "sync-done"], message: ["stream"] } },
    watch: (control, context, options) => {
      const hasSnapshots = isSingleNode && context.settings.workload === "append";
      return watchFrontEnds(control, options, hasSnapshots ? [snapshotMonitor()] : []);
    },
    checks: [DRAWN_CHECKS],
    sentences: async () => (await import("./sentences.ts")).sqlSentences(),
    floors: floorsOf(isBrief ? 10 : 20),
  });
}

function served(...flags: string[]): Program {
  const argv = ["--listen", `0.0.0.0:${PORT}`, ...flags];
  return guest("../../systems/sql/node/guest.ts", { argv, channels: ["sql.internal"] });
}

const SINGLE = { nodeNames: ["n1"], servers: ["n1"], kinds: SINGLE_KINDS };
const WITH_PG = { driver: { ...SQL_SETTINGS.driver, of: ["pg"] } };

const withOwnStore: Variant["node"] = (_, engine, hasSmallParts) => async (host) => {
  const limits = hasSmallParts ? { requestBytesMax: 200 } : {};
  startFrontEnd(host, (await startEmbeddedStore(host, { encoding: "latin1", ...limits }, engine)).db);
};

/** SQL on one node, with very short runs because this scenario is part of the default campaign. */
export const sql: Scenario = serversScenario({
  name: "sql",
  ...SINGLE,
  settings: {
    driver: PLAIN_DRIVER,
    // The append workload is left out: a short run may commit no append, and `list-append` then reaches no verdict.
    workload: { ...SETTINGS.workload, of: ["bank", "unique", "queue"] },
    clients: { ...SQL_SETTINGS.clients, max: 3 },
    chaosUs: { ...SQL_SETTINGS.chaosUs, min: 100_000, max: 200_000 },
    thinkUsMax: { ...SQL_SETTINGS.thinkUsMax, min: 200_000, max: 300_000 },
  },
  node: withOwnStore,
  isBrief: true,
});

export const sqlSingle: Scenario = serversScenario({
  name: "sql-single",
  ...SINGLE,
  settings: {
    driver: PLAIN_DRIVER,
    chaosUs: { ...SQL_SETTINGS.chaosUs, min: 600_000, max: 1_200_000 },
    hasFaults: { ...SETTINGS.hasFaults, truePerMillion: 500_000 },
  },
  node: withOwnStore,
});

export const sqlServed: Scenario = serversScenario({
  name: "sql-served",
  ...SINGLE,
  settings: WITH_PG,
  node: (_, engine) => served(...(engine === undefined ? [] : ["--engine", JSON.stringify(engine)])),
});

const BYTES: Codec<Uint8Array> = { typeOf: () => "bytes", encode: (bytes) => bytes, decode: (bytes) => bytes };

/**
 * Wraps `host` so that its message sockets encode every message to bytes. Most runs pass messages by reference, but a
 * guest program sends and receives only bytes.
 */
function encoding(host: Host): Host {
  const open: Net["open"] = ({ port, codec, onMessage }) => {
    const socket = host.net.open({
      port,
      codec: BYTES,
      onMessage: (bytes, from) => onMessage(codec.decode(bytes), from),
    });
    const { address } = socket;
    return {
      address,
      send: (to, message) => socket.send(to, codec.encode(message).slice()),
      close: () => socket.close(),
    };
  };
  return { ...host, net: { ...host.net, open } };
}

const storeNode: Variant["node"] = (_, engine) => async (host) => {
  await startRangeNode(encoding(host), {
    name: STORE_ADDRESSES[STORE_NODES.indexOf(host.name)]!,
    nodes: STORE_ADDRESSES,
    cluster: "seedbed",
    services: [transactionService()],
    engine,
    limits: { leaseUs: 500_000 },
    raft: { electionTimeoutUsMin: 200_000, electionTimeoutUsMax: 400_000, heartbeatUs: 60_000 },
  });
};

export const sqlJoined: Scenario = serversScenario({
  name: "sql-joined",
  nodeNames: [...STORE_NODES, "f1", "f2"],
  servers: ["f1", "f2"],
  kinds: KINDS,
  settings: WITH_PG,
  node: (name, engine) =>
    STORE_NODES.includes(name)
      ? storeNode(name, engine)
      : served("--join", STORE_ADDRESSES.join(), "--max-offset-us", `${OFFSET_US_MAX}`),
});
