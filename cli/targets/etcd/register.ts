/** The register workload of the `kv` scenarios, on etcd's keys. */
import { linearizable } from "../../../run/named-checks.ts";
import type { LiveWorkload } from "../../../run/live/index.ts";
import type { Outcome, PlannedOperation } from "../../../run/scenario.ts";
import { listOf, textOf } from "../../../checkers/etcd/requests.ts";
import { Requests, Unanswered } from "../../../scenarios/etcd/requests.ts";
import { KV_SETTINGS, type KvContext } from "../../../scenarios/kv/settings.ts";
import { refuseOperation } from "../../../systems/kv/operation.ts";
import { asKv, kvKeys, kvOperations } from "../../../scenarios/kv/workload.ts";
import { CLIENT_SETTINGS, stubOf } from "./cluster.ts";

/**
 * Returns the register workload. With `serializable`, members serve reads from their local state, which is not
 * linearizable.
 */
export function registerWorkload(title: string, serializable: boolean): LiveWorkload {
  return {
    title,
    settings: {
      ...CLIENT_SETTINGS,
      keys: { ...KV_SETTINGS.keys, min: 3, max: 5 },
      thinkUsMax: KV_SETTINGS.thinkUsMax,
      pace: { ...KV_SETTINGS.pace, of: ["usual"], others: ["varied"] },
    },
    client: (host, context) => {
      const stub = stubOf(host, context);
      return { invoke: (operation) => invoke(new Requests(stub), operation, serializable).catch(outcomeOf) };
    },
    operations: (random, context) => {
      const { clients, operationsMax } = context;
      const operations = kvOperations(
        random,
        context as unknown as KvContext,
        Math.ceil(operationsMax / clients.length),
      );
      // Half of the clients only read, so that a partitioned member still receives reads while its writers are blocked.
      return operations.map((each) => (each.process < clients.length / 2 ? each : { ...each, f: "get", value: null }));
    },
    livenessOperations: (process) => [{ process, afterUs: 0, f: "put", key: "alive", value: `p${process}` }],
    finalOperations: (context) =>
      kvKeys(context as unknown as KvContext).map((key) => ({ process: 0, afterUs: 0, f: "get", key, value: null })),
    checks: [linearizable("kv")],
    floors: { operationsMin: 40 },
    limits: { livenessUsMax: 60_000_000 },
  };
}

/** Turns the rejection of `Requests.ask` into the operation's outcome. */
export function outcomeOf(error: unknown): Outcome {
  if (error instanceof Unanswered) return error.outcome;
  throw error;
}

async function invoke(requests: Requests, operation: PlannedOperation, serializable: boolean): Promise<Outcome> {
  const { f, key } = asKv(operation);
  const { value } = operation;
  if (f === "get") {
    const [found] = listOf((await requests.ask("kv/range", { key, serializable }))["kvs"]);
    return { type: "ok", value: found === undefined ? null : textOf(found["value"]) };
  }
  if (f === "cas") {
    const [from, to] = value as readonly [string | null, string];
    const compare = from === null ? { key, target: "VERSION", version: 0 } : { key, target: "VALUE", value: from };
    const answered = await requests.ask("kv/txn", {
      compare: [compare],
      success: [{ request_put: { key, value: to } }],
    });
    return { type: "ok", result: answered["succeeded"] === true };
  }
  if (f !== "put" && f !== "delete") refuseOperation(f, "the client of etcd");
  await (f === "put" ? requests.ask("kv/put", { key, value }) : requests.ask("kv/deleterange", { key }));
  return { type: "ok" };
}
