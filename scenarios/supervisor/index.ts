/** The scenarios of the supervisor. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "supervisor",
    title: "etcd under a supervisor that replaces members and reseeds, with faults everywhere",
    default: false,
    load: async () => (await import("./supervisor.ts")).supervisor,
  },
  {
    name: "supervisor-loss",
    title: "the supervisor after it loses all members but one, or a machine for good",
    default: true,
    load: async () => (await import("./supervisor.ts")).supervisorLoss,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
