import { redisServer } from "seedbed/guests";
import { workload } from "seedbed/workloads";

const BOARDS = ["news", "help"];

export const boards = workload({
  name: "boards",
  servers: { db: redisServer, api: "./server.js" },
  participant: "./client.js",
  writes: { post: (random, { unique }) => [random.pick(BOARDS), Array.from({ length: 8 }, (_, i) => unique * 8 + i)] },
  reads: { list: (random) => [random.pick(BOARDS)] },
  model: {
    initial: () => ({ ids: [] }),
    keyOf: ({ args }) => args[0],
    post(state, _board, ids) {
      state.ids = [...new Set([...state.ids, ...ids])].sort((a, b) => b - a).slice(0, 12);
      return ids.length;
    },
    list: (state) => state.ids.map((id) => `note ${id}`),
  },
  faults: { servers: ["partition", "pause", "delay", "reset"] },
  settings: {
    loadFactor: { kind: "choice", of: [1], about: "a light load keeps runs cheap" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 3_000_000, about: "length of the chaos phase" },
  },
  stress: false,
});
