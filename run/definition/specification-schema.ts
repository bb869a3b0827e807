/**
 * Schemas for the TLA+ trace mapping and the observations that a user supplies. In plain JavaScript, no type checker
 * validates them.
 */
import { z } from "zod";
import { demandDocument } from "../../runtime/files/json-document.ts";

const SEE = "docs/simulation/tla.md has an example.";

const names = z.array(z.string());
const count = z.int().min(0).optional();
const values = z.array(z.unknown()).optional();

const mapping = z.strictObject({
  events: z.record(
    z.string(),
    z.discriminatedUnion("kind", [
      z.strictObject({ kind: z.literal("action"), action: z.union([z.string(), names.min(1)]) }),
      z.strictObject({ kind: z.literal("composed"), actions: names.min(1) }),
      z.strictObject({ kind: z.literal("unknown"), reason: z.string() }),
      z.strictObject({ kind: z.enum(["next", "stutter", "skip"]) }),
    ]),
  ),
  unobserved: z.enum(["unchanged", "unknown"]),
  ghosts: names.optional(),
  isFramed: z.boolean().optional(),
  predicateEvery: count,
  hidden: names.optional(),
  hiddenMax: count,
  candidatesMax: count,
  invariantsEvery: count,
});

const value = z.custom((found) => found !== undefined, "is missing");
const changes = z.array(z.looseObject({ variable: z.string(), path: values, value }));
const observation = z.looseObject({ event: z.string(), args: values, changes: changes.optional() });

/** Throws UsageError unless the trace mapping is well formed and the TLA+ configuration is a string. */
export function demandModelInput(given: { readonly mapping: unknown; readonly config: unknown }): void {
  demandDocument(mapping, given.mapping, "mapping", SEE);
  demandDocument(z.string(), given.config, "config()", SEE);
}

/** Throws UsageError unless `given` is a well-formed observation for TLA+ validation. */
export function demandObservation(given: unknown): void {
  demandDocument(observation, given, "an observation", SEE);
}
