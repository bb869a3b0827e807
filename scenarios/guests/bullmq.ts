/** BullMQ: Redis on n1, workers on the other nodes, and clients that add jobs. */
import { guest, guestClient } from "../../servers/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { ADDING, SETTINGS, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { durableRedis } from "./redis.ts";
import { floorsOf } from "../floors.ts";

export const guestBullmq: Scenario = scenario({
  ...listed("guest-bullmq"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    nodes: { kind: "choice", of: [2, 3], about: "Redis, and one or two workers" },
    clients: { kind: "choice", of: [1, 2], about: "producers" },
    stallsMax: { kind: "choice", of: [0, 1, 2], about: "maxStalledCount: how often a job may be started again" },
    syncsLate: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: Redis replies before it syncs" },
  },
  node: (name, { settings }) =>
    name === "n1"
      ? durableRedis(settings)
      : guest("./programs/bullmq-worker.mjs", { env: { STALLS_MAX: String(settings.stallsMax) } }),
  client: guestClient("./programs/bullmq-client.mjs"),
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "power-loss", "stop"], intensityPerMille: 2000 },
  checks: [delivery(({ stallsMax }) => ({ timesMax: 1 + Number(stallsMax) }))],
});
