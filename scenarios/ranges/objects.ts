/** The scenario for the object collection, with clients that crash, stall or give up in the middle of an upload. */
import { ObjectsMonitor, objectRowsProblem } from "../../checkers/ranges/objects-monitor.ts";
import { KV } from "../../checkers/linearizability/registers.ts";
import { linearizableAs } from "../../run/checks.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Client, Outcome, PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";
import { objectCollection } from "../../systems/ranges/collections/index.ts";
import { CHUNK, HEAD, type ObjectRow } from "../../systems/ranges/collections/object-rows.ts";
import { objectService } from "../../systems/ranges/collections/object-service.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";
import type { Router } from "../../systems/ranges/service.ts";
import { observed } from "./applied.ts";
import { collectionClient, rangesScenario } from "./cluster.ts";
import { listed } from "./index.ts";
import { inspectNodes, rowsOf } from "./nodes.ts";
import type { RangesContext } from "./settings.ts";
import { SETTLED_US_MAX } from "./settled.ts";
import { namesOf, plannedOperations } from "./workload.ts";

const SETTINGS = {
  keys: { kind: "integer", min: 1, max: 4, about: "objects" },
  splitBytes: { kind: "choice", of: [300, 600, 1_000_000], about: "size at which a range splits" },
  splitRequestsPerSecond: { kind: "choice", of: [0, 0, 0, 150], about: "load at which a range splits; 0 disables it" },
  chunkBytes: { kind: "integer", min: 6, max: 16, about: "size of an object's chunks" },
  uploadUs: { kind: "integer", min: 250_000, max: 800_000, about: "time after which an upload is abandoned" },
  keepUs: { kind: "choice", of: [0, 0, 200_000], about: "how long the chunks of a replaced object stay" },
} as const;

type Context = RangesContext<typeof SETTINGS>;

const objectsOf = ({ settings }: Context): string[] => namesOf("o", settings.keys);

export const rangesObjects: Scenario = rangesScenario({
  ...listed("ranges-objects"),
  settings: SETTINGS,
  services: ({ settings }) => [observed(objectService(settings))],
  splitKeys: (context) =>
    [CHUNK, ...objectsOf(context).map((name) => HEAD + name)].map((key) => wholeKey(PREFIXES.objects, key)),
  client: objectClient,
  killsClients: true,
  operations: (random, context) => {
    const names = objectsOf(context);
    const asRead = () => ({ f: "get", value: null });
    return plannedOperations(random, context, { weights: { get: 6, put: 5, delete: 1 }, asRead }, (f, unique) => ({
      key: random.pick(names),
      value: f === "put" ? `${unique};`.repeat(random.pick([0, 1, 2, 2, 3, 3, 4, 4])) : null,
    }));
  },
  livenessOperations: (process, context) => {
    const at = { process, afterUs: 0, key: objectsOf(context)[process % context.settings.keys]! };
    return [
      { ...at, f: "put", value: `live.${process};` },
      { ...at, f: "get", value: null },
    ];
  },
  finalOperations: (context) =>
    objectsOf(context).map((key) => ({ process: 0, afterUs: 0, f: "get", key, value: null })),
  checks: [linearizableAs(KV)],
  watch: (control, { nodes, settings }, options) => {
    const live = inspectNodes(control);
    const pending = (): string | null => objectRowsProblem(rowsOf<ObjectRow>(live, PREFIXES.objects));
    return {
      monitors: watchMonitors(control, nodes, options, [new ObjectsMonitor(settings)]).monitors,
      silently: [{ name: "objects-collected", withinUs: SETTLED_US_MAX, pending }],
    };
  },
  operationsMin: 20,
});

function objectClient(host: Host, router: Router, { settings }: Context): Client {
  const objects = objectCollection(router, { chunkBytes: settings.chunkBytes });
  /**
   * Uploads an object in two writes. Before or after the second write, it either gives up without committing, or sleeps
   * until about the upload's deadline.
   */
  const putSlowly = async (name: string, value: string): Promise<Outcome> => {
    const upload = await objects.upload(name);
    const steps = [() => upload.write(value.slice(0, 5)), () => upload.write(value.slice(5)), () => upload.commit()];
    const isGivingUp = host.random.chance(500_000);
    const pauseAt = host.random.between(1, 2);
    for (const [i, step] of steps.entries()) {
      if (i === pauseAt && isGivingUp) return { type: "fail", error: "given up" };
      if (i === pauseAt) await host.timers.sleep(settings.uploadUs + host.random.between(-60_000, 60_000));
      await step();
    }
    return { type: "ok" };
  };
  return collectionClient(host, async ({ f, key = "", value }: PlannedOperation): Promise<Outcome> => {
    if (f === "get") {
      const found = await objects.get(key);
      return { type: "ok", value: found === null ? null : bytesOfArray(found) };
    }
    if (f === "put" && host.random.chance(200_000)) return putSlowly(key, String(value));
    await (f === "put" ? objects.put(key, String(value)) : objects.delete(key));
    return { type: "ok" };
  });
}
