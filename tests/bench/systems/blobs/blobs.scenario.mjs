import { workload } from "seedbed/workloads";
import { catalog, client, depot } from "./blobs.mjs";

const NAMES = ["a", "b", "c", "d", "e"];

export const blobs = workload({
  name: "blobs",
  servers: { catalog, d1: depot, d2: depot, d3: depot },
  participant: client,
  writes: {
    put: (random, { unique }) => [random.pick(NAMES), `v${unique}`],
    rename: (random) => [random.pick(NAMES), random.pick(NAMES)],
    remove: (random) => [random.pick(NAMES)],
  },
  reads: { get: (random) => [random.pick(NAMES)] },
  model: {
    initial: () => new Map(),
    get: (contents, name) => contents.get(name) ?? null,
    put(contents, name, content) {
      contents.set(name, content);
      return true;
    },
    rename(contents, name, to) {
      const content = contents.get(name);
      if (content === undefined) return false;
      contents.delete(name);
      contents.set(to, content);
      return true;
    },
    remove: (contents, name) => contents.delete(name),
  },
  faults: { also: { servers: ["kill", "power-loss"] } },
  stress: true,
});
