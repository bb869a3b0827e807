import { expect, test } from "vitest";
import type { Monitor } from "../monitor.ts";
import { DurableMonitor } from "./durable-monitor.ts";
import { Fleet } from "./fleet.ts";
import type { MysqlRecords, TopologyRecord } from "./record.ts";
import { ReplicaMonitor } from "./replica-monitor.ts";
import { ReportMonitor } from "./report-monitor.ts";
import { RoutingMonitor } from "./routing-monitor.ts";

type Step = readonly [kind: keyof MysqlRecords, host: string, record: unknown];

function violated(steps: readonly Step[]): string[] {
  const fleet = new Fleet();
  const others = [new DurableMonitor(fleet), new ReplicaMonitor(fleet), new RoutingMonitor(), new ReportMonitor()];
  const monitors: Monitor<MysqlRecords>[] = [fleet, ...others];
  for (const [kind, host, record] of steps)
    for (const { listens } of monitors)
      listens[kind]?.(record as never, { host, timeUs: 0, incarnation: 1, isQuarantined: false });
  return monitors.filter(({ violations }) => violations.length > 0).map(({ name }) => name);
}

const WRITE = { gtid: { domain: 0, server: 1, sequence: 1 }, writes: [[5, "x"]] };
const LOSS = { server: "p", after: [] };

function server(host: string, isReadOnly: boolean, value?: string): Step {
  const log = value === undefined ? [] : [WRITE];
  const rows = new Map(value === undefined ? [] : [[5, value]]);
  return ["mysql.server", host, { isReadOnly, start: 0, log, committed: log.length, rows }];
}

function stored(primary: string, other: string, state: string, acceptsLoss = false, loss: unknown = null): Step {
  const replicas = [{ server: other, role: "standby", state }];
  const pool = { name: "a", range: { min: 0, max: null }, state: "serving", parent: null, primary, replicas, loss };
  const operations = [{ request: { kind: "failover", pool: "a", acceptsLoss }, pools: ["a"], choice: { doubts: [] } }];
  return ["mysql.stored", "store", { version: 1, pools: [pool], spares: [], retired: [], operations }];
}

/** The first topology with other fields. */
function changed(fields: object, ofPool: object = {}): Step {
  const topology = stored("p", "r", "attached")[2] as TopologyRecord;
  return ["mysql.stored", "store", { ...topology, pools: [{ ...topology.pools[0], ...ofPool }], ...fields }];
}

function removing(isGone: boolean, retired: string[]): Step[] {
  const request = { kind: "remove", pool: "a", server: "r", isGone };
  const begun = changed({ operations: [{ request, pools: ["a"], choice: null }] });
  return [begun, changed({ retired }, { replicas: [] }), ["mysql.reported", "m", { request }]];
}

function published(max: number | null, writer: string, reader: string): Step {
  return ["mysql.published", "m", { version: 1, shards: [{ min: 0, max, writer, readers: [reader] }] }];
}

const START: readonly Step[] = [
  stored("p", "r", "attached"),
  server("r", true),
  ["mysql.logged", "p", WRITE],
  server("p", false, "x"),
  ["mysql.acknowledged", "p", WRITE],
];
const REPORT = { request: { kind: "failover", pool: "a" }, primary: "r", loss: null };

test.each<[string, Step[], string[]]>([
  [
    "a failover without loss",
    [server("r", true, "x"), stored("r", "p", "detached"), ["mysql.reported", "m", REPORT]],
    [],
  ],
  ["an accepted loss", [stored("r", "p", "detached", true, LOSS)], []],
  ["a true configuration", [published(null, "p", "p")], []],
  ["a retired replica", removing(false, ["r"]), []],
  ["a replica that is gone", removing(true, []), []],
  ["a forgotten replica", removing(false, []), ["mysql.one-primary", "mysql.reports"]],
  ["too great a loss", [server("r", true, "x"), stored("r", "p", "detached", true, LOSS)], ["mysql.durable"]],
  ["a silent loss", [stored("r", "p", "detached", true)], ["mysql.durable"]],
  ["a loss that nobody accepted", [stored("r", "p", "detached", false, LOSS)], ["mysql.one-primary", "mysql.durable"]],
  ["a writable replica", [server("r", false)], ["mysql.one-primary"]],
  ["a replica with another row", [server("r", true, "y")], ["mysql.replicas"]],
  ["a gap", [published(9, "p", "p")], ["mysql.routing"]],
  ["a wrong writer", [published(null, "r", "p")], ["mysql.routing"]],
  ["a standby as reader", [published(null, "p", "r")], ["mysql.routing"]],
  ["a report that was not stored", [["mysql.reported", "m", REPORT]], ["mysql.reports"]],
  [
    "a step of a split without effect",
    [["mysql.reported", "m", { ...REPORT, request: { kind: "split-writes", pool: "a" } }]],
    ["mysql.reports"],
  ],
])("%s", (_, steps, names) => expect(violated([...START, ...steps])).toEqual(names));
