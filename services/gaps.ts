/** What a test of an application has left out (docs/services/account.md). */
import { z } from "zod";
import type { Gap as AnyGap } from "../run/episodes/episodes.ts";

/** Begins the entry of `accept` that accepts the gaps of one subject. */
export const UNTESTED = "untested: ";

/** Begins the name of a port among the routes. */
export const PORT = "PORT ";

/** A gap of these kinds can hide a race, so it prevents a pass unless it is accepted. The value is the next step. */
export const NEXT_STEPS = {
  routes: "supply a flow in which each request works and changes data (docs/services/flows.md)",
  reads: "supply a flow in which each works, which shows whether it writes (docs/services/flows.md)",
  jobs: "simulate the application with a flow that gives each job work (docs/services/jobs.md)",
  ports: "test each in a scenario of its own, with that port or a client file (docs/services/account.md)",
  budget: "raise --budget for real processes, or pass --exhaustive",
  suspensions: "make the request behave the same each time, and let the server handle two requests at once",
  memory: "pass --exhaustive",
  replicas: "test two replicas that both start",
  traffic: "connect without TLS, in a protocol that Seedbed decodes (docs/services/episodes.md)",
  data: "keep the data where Seedbed compares it (docs/services/episodes.md)",
} as const;

export type AcceptableKind = keyof typeof NEXT_STEPS;
export const ACCEPTABLE_KINDS: readonly AcceptableKind[] = Object.keys(NEXT_STEPS) as readonly AcceptableKind[];

/**
 * `limit`: a bound of the method, which every application has. It is printed, and does not prevent a pass.
 * `unfinished`: a run was cut short.
 */
export type GapKind = AcceptableKind | "limit" | "unfinished";

export type Gap = AnyGap<GapKind>;

/** Validates the fields of a scenario that choose its rule. */
export const RULE_FIELDS: { readonly needsEvidence: z.ZodType; readonly acceptGaps: z.ZodType } = {
  needsEvidence: z.boolean().optional(),
  acceptGaps: z.array(z.enum(ACCEPTABLE_KINDS)).optional(),
};
