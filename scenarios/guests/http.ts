/** A scenario with unmodified Node programs: a ticket service on node:http, and clients that use fetch. */
import { guest, guestClient } from "../../servers/index.ts";
import { satisfies } from "../../run/named-checks.ts";
import { type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import { WITHOUT_CRASHES } from "./common.ts";
import { listed } from "./index.ts";
import { floorsOf } from "../floors.ts";

const TAKE = { f: "generate", value: null } as const;

export const guestHttp: Scenario = scenario({
  ...listed("guest-http"),
  settings: {
    nodes: { kind: "choice", of: [1, 2, 3], about: "ticket servers" },
    clients: { kind: "integer", min: 2, max: 4, about: "client processes" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 4_000_000, about: "length of the chaos phase" },
    healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
  },
  node: () => guest("./programs/ticket-server.ts"),
  client: (host, { nodes }) => guestClient("./programs/ticket-client.ts", { env: { DESKS: nodes.join(" ") } })(host),
  operations: (random, { clients }) => {
    const operations: PlannedOperation[] = [];
    for (let i = 0; i < 200; i++)
      operations.push({ ...TAKE, process: random.below(clients.length), afterUs: random.between(1_000, 60_000) });
    return operations;
  },
  livenessOperations: (process) => [0, 1, 2].map(() => ({ ...TAKE, process, afterUs: 1_000 })),
  faults: {
    kinds: [...WITHOUT_CRASHES, "kill", "power-loss", "group-crash"],
    killsClients: true,
  },
  checks: [satisfies("unique-ids")],
  floors: floorsOf(10),
});
