/** Defines the kinds of gaps: the things that a test of an application has left untested (docs/services/account.md). */
import { z } from "zod";
import type { Gap as AnyGap } from "../run/episodes/episodes.ts";

/**
 * The prefix of an `accept` entry that accepts the gaps of one route or other subject, as in "untested: POST /login".
 */
export const UNTESTED = "untested: ";

/** The prefix that marks an entry of `routes` as a port rather than an HTTP route, as in "PORT 9090". */
export const PORT = "PORT ";

/**
 * Maps each kind of gap that can hide a race to advice on closing it. Such a gap prevents a pass unless it is accepted.
 */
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
 * The kinds of gaps. `limit` is a bound of the test method, which every application has: it is printed, and does not
 * prevent a pass. `unfinished` means that a run was cut short.
 */
export type GapKind = AcceptableKind | "limit" | "unfinished";

export type Gap = AnyGap<GapKind>;

/** The schemas of the scenario fields that decide which gaps prevent a pass. */
export const RULE_FIELDS: { readonly needsEvidence: z.ZodType; readonly acceptGaps: z.ZodType } = {
  needsEvidence: z.boolean().optional(),
  acceptGaps: z.array(z.enum(ACCEPTABLE_KINDS)).optional(),
};
