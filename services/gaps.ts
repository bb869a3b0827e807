/** What a test of an application has left out (docs/services/account.md). */
import type { Gap as AnyGap } from "../run/episodes.ts";

/** A gap of these kinds can hide a race, so it prevents a pass unless it is accepted. The value is the next step. */
export const NEXT_STEPS = {
  routes: "supply a flow in which each request works and changes data (docs/services/flows.md)",
  jobs: "supply a flow that gives each job work (docs/services/jobs.md)",
  budget: "raise --budget for real processes, or pass --exhaustive",
  suspensions: "make the request behave the same each time, and let the server handle two requests at once",
  memory: "pass --exhaustive",
  replicas: "test two replicas that both start",
  traffic: "connect without TLS, in a protocol that Seedbed decodes (docs/services/episodes.md)",
  data: "keep the data where Seedbed compares it (docs/services/episodes.md)",
} as const;

/** `limit`: a bound of the method, which every application has. It is printed, and does not prevent a pass. */
export type GapKind = keyof typeof NEXT_STEPS | "limit";

export type Gap = AnyGap<GapKind>;
