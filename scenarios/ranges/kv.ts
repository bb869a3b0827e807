/** Scenarios that test the key-value collection while its ranges split, merge and move. */
import { checkScannedKeys } from "../../checkers/ranges/scans.ts";
import {
  type Check,
  type Client,
  type Outcome,
  type PlannedOperation,
  type Scenario,
  scenario,
} from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";
import { collectionServices, kvCollection } from "../../systems/ranges/collections/index.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";
import type { Router } from "../../systems/ranges/service.ts";
import type { Listing } from "../listed.ts";
import { collectionClient, type RangesVariant, rangesScenario } from "./cluster.ts";
import { listed } from "./index.ts";
import type { RangesContext } from "./settings.ts";
import { budgetOf, namesOf, plannedOperations } from "./workload.ts";

type Scan = { readonly start: string; readonly end: string | null; readonly limit: number };

const WEIGHTS = { get: 8, put: 7, cas: 4, delete: 1, scan: 2 };

const keysOf = (context: RangesContext): string[] => namesOf("k", context.settings.keys);

const LINEARIZABLE: Check = {
  name: "linearizable",
  check: (run) => checkScannedKeys(run.history, budgetOf(run)),
};

export function kvVariant(listing: Listing): RangesVariant {
  return {
    ...listing,
    services: () => collectionServices(),
    splitKeys: (context) => keysOf(context).map((key) => wholeKey(PREFIXES.kv, key)),
    client: (host, router) => kvClient(host, router),
    operations: kvOperations,
    livenessOperations: (process, context) => {
      const keys = keysOf(context);
      const at = { process, afterUs: 0, key: keys[(3 * process) % keys.length]! };
      const value = `live.${process}`;
      return [
        { ...at, f: "put", value },
        { ...at, f: "cas", value: [value, `${value}.swapped`] },
        { process, afterUs: 0, f: "scan", value: { start: "", end: null, limit: keys.length } },
      ];
    },
    finalOperations: (context) =>
      keysOf(context).map((key, i) => ({
        process: i % context.clients.length,
        afterUs: 0,
        f: "get",
        key,
        value: null,
      })),
    checks: [LINEARIZABLE],
  };
}

export const ranges: Scenario = rangesScenario(kvVariant(listed("ranges")));

const { specification: _specification, ...brief } = rangesScenario({
  ...kvVariant(listed("ranges-brief")),
  kinds: ["kill", "partition"],
  intensityPerMille: 4000,
  operationsMin: 15,
  settings: {
    nodes: { kind: "choice", of: [3, 4], about: "nodes; each range has replicas on three" },
    clients: { kind: "choice", of: [3], about: "client processes" },
    chaosUs: { kind: "choice", of: [1_200_000], about: "length of the chaos phase, in microseconds" },
    thinkUsMax: { kind: "choice", of: [120_000], about: "maximum think time between a client's operations" },
    operatorEveryUs: { kind: "choice", of: [150_000], about: "mean interval between the operator's requests" },
    mergePerMille: { kind: "choice", of: [0], about: "ranges merge only on request" },
    isBalancing: { kind: "choice", of: [false], about: "replicas move only on request, or for repair" },
    hasInputChecks: { kind: "choice", of: [false], about: "monitors verify each response to each input" },
  },
});

/** A short range scenario for the default campaign. To stay cheap, it is not validated against a specification. */
export const rangesBrief: Scenario = scenario(brief);

/**
 * Returns a client of the key-value collection. It pads stored values with spaces to `valueBytes`, and records them in
 * the history without the padding.
 */
export function kvClient(host: Host, router: Router, valueBytes: number = 0): Client {
  const kv = kvCollection(router);
  const padded = (value: string | null): string | null => value?.padEnd(valueBytes) ?? null;
  const textOf = (stored: Uint8Array): string => bytesOfArray(stored).trimEnd();
  return collectionClient(host, async ({ f, key = "", value }): Promise<Outcome> => {
    if (f === "get") {
      const found = await kv.get(key);
      return { type: "ok", value: found === null ? null : textOf(found) };
    }
    if (f === "scan") {
      const { start, end, limit } = value as Scan;
      const entries = await kv.scan({ start, limit, ...(end === null ? {} : { end }) });
      return { type: "ok", result: entries.map((entry) => [entry.key, textOf(entry.value)]) };
    }
    if (f === "cas") {
      const [expected, next] = value as [string | null, string | null];
      return { type: "ok", result: await kv.compareAndSwap(key, padded(expected), padded(next)) };
    }
    await (f === "put" ? kv.put(key, String(value).padEnd(valueBytes)) : kv.delete(key));
    return { type: "ok" };
  });
}

export function kvOperations(
  random: Random,
  context: RangesContext,
  weights: typeof WEIGHTS = WEIGHTS,
): PlannedOperation[] {
  const keys = keysOf(context);
  const hot = random.pick(keys);
  const latest = new Map<string, string | null>();
  const asRead = ({ key = hot }: PlannedOperation) => ({ f: "get", key, value: null });
  return plannedOperations(random, context, { weights, asRead }, (f, unique) => {
    if (f === "scan") {
      const start = random.pick(["", ...keys]);
      const end = random.pick([null, null, ...keys]);
      return { value: { start, end, limit: random.pick([1, 3, keys.length]) } };
    }
    const key = random.chance(300_000) ? hot : random.pick(keys);
    const before = latest.get(key) ?? null;
    if (f !== "get") latest.set(key, f === "delete" ? null : unique);
    // A `cas` expects the last value planned for its key. That value is often current, and often already overwritten.
    return { key, value: f === "cas" ? [before, unique] : f === "put" ? unique : null };
  });
}
