/**
 * The clients of the MySQL scenarios: the operator's console, which sends commands to managers, and an application that
 * caches its routing configuration until a write fails.
 */
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import * as mysql from "../../systems/mysql/index.ts";
import { openCalls } from "../../systems/mysql/model/calls.ts";
import { type Console, ORDERS, type Order, splitStepOf, tolerate } from "./operator.ts";
import { CUTOVER_ID, IDS, MANAGERS, type MysqlContext, STORE } from "./settings.ts";

const KEYS = [...Array.from({ length: IDS }, (_, id) => id), CUTOVER_ID, CUTOVER_ID + 1].map(String);
const PERIOD_US = 500_000;
const READS_MAX = 20;

export function clientOf(host: Host): Client {
  const client = mysql.modelClient(host);
  const manager = mysql.createManager(host, { driver: mysql.modelDriver(host), store: mysql.modelStore(host, STORE) });
  const { command } = openCalls<Console>(host);
  let routing: mysql.Routing | null = null;
  let mayBeStale = true;
  const load = async (): Promise<mysql.Routing | null> => manager.routing().catch(() => null);
  const put = async (id: number, value: string): Promise<Outcome> => {
    if (mayBeStale || id >= CUTOVER_ID) routing = (await load()) ?? routing;
    const shard = routing === null ? null : mysql.shardFor(routing, id);
    if (shard === null || (id >= CUTOVER_ID && shard.min !== CUTOVER_ID)) return { type: "fail", error: "no shard" };
    const outcome = await client.write(shard.writer, id, value);
    mayBeStale = outcome !== "ok";
    return outcome === "ok" ? { type: "ok" } : { type: outcome === "refused" ? "fail" : "info", error: outcome };
  };
  const get = async (id: number): Promise<Outcome> => {
    for (let left = READS_MAX; left > 0; left--) {
      const fresh = await load();
      const value =
        fresh === null ? undefined : await client.read(mysql.shardFor(fresh, id).writer, id).catch(() => undefined);
      if (value !== undefined) return { type: "ok", value };
    }
    return { type: "fail", error: "no answer" };
  };
  /**
   * Runs the next step of an unfinished shard split, and returns `fail`. Returns `ok` only if no split is unfinished.
   */
  const finishSplit = async (): Promise<Outcome> => {
    const step = splitStepOf(await manager.topology());
    if (step === null) return { type: "ok" };
    await manager.run(step);
    return { type: "fail", error: "a split is unfinished" };
  };
  return {
    invoke: async ({ f, key, value }): Promise<Outcome> => {
      if (f === "put") return put(Number(key), String(value));
      if (f === "get") return get(Number(key));
      if (f === "finish-split")
        return (await tolerate(host, finishSplit())) ?? { type: "fail", error: "a step failed" };
      const [at, pick] = value as readonly [string, number];
      return command(at, "order", f as Order, pick).then(
        () => ({ type: "ok" }),
        () => ({ type: "info", error: "timeout" }),
      );
    },
  };
}

/** Plans the application's writes, in periods that are busy, sparse or nearly idle. */
export function writesOf(random: Random, { clients, settings }: MysqlContext): PlannedOperation[] {
  const periods = Array.from({ length: Math.ceil(settings.chaosUs / PERIOD_US) + 1 }, () =>
    random.pick([25_000, 60_000, 60_000, 250_000, 2 * PERIOD_US]),
  );
  const operations: PlannedOperation[] = [];
  for (let process = 1; process < clients.length; process++)
    for (let atUs = 0; atUs < periods.length * PERIOD_US; ) {
      const afterUs = random.below(periods[Math.floor(atUs / PERIOD_US)]!);
      operations.push({ process, afterUs, f: "put", key: random.pick(KEYS), value: `${process}.${operations.length}` });
      atUs += afterUs + 10_000;
    }
  return operations;
}

/**
 * Plans the console's commands and the application's writes. Each run favours a few commands, so that many runs
 * complete all four steps of a shard split.
 */
export function operationsOf(random: Random, context: MysqlContext): PlannedOperation[] {
  const favourites = random.pick<readonly Order[]>([
    ["split"],
    ["split"],
    ["promote"],
    ["clone", "replace", "cutover"],
  ]);
  const others = [random.pick(ORDERS), random.pick(ORDERS), "resume"];
  const orders: PlannedOperation[] = [];
  for (let atUs = 0; atUs < context.settings.chaosUs; ) {
    const afterUs = random.between(20_000, 450_000);
    const f = random.pick(random.chance(650_000) ? favourites : others);
    orders.push({ process: 0, afterUs, f, value: [random.pick(MANAGERS), random.below(240)] });
    atUs += afterUs;
  }
  return [...orders, ...writesOf(random, context)];
}

export function livenessOf(process: number): PlannedOperation[] {
  return [0, IDS - 1].map((id) => ({ process, afterUs: 0, f: "put", key: String(id), value: `${process}.live.${id}` }));
}

/**
 * Plans the final operations: finish any shard split in progress, then read every key, which checks the copied rows.
 */
export function finalReads(): PlannedOperation[] {
  const reads = KEYS.map((key) => ({ process: 0, afterUs: 0, f: "get", key, value: null }));
  return [{ process: 0, afterUs: 0, f: "finish-split", value: null }, ...reads];
}
