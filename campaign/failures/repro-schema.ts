/** The schema of a repro file (docs/reference/store.md). */
import { z } from "zod";

const verdict = z.enum(["held", "failed", "unknown"]);
const json = z.json();

const planned = z.strictObject({
  process: z.int().nonnegative(),
  afterUs: z.int().nonnegative(),
  atUs: z.int().nonnegative().optional(),
  f: z.string(),
  key: z.string().optional(),
  value: json,
  isShared: z.boolean().optional(),
  isConcurrent: z.boolean().optional(),
});

const count = z.int().nonnegative();
const size = z.strictObject({
  faults: count,
  messages: count.optional(),
  operations: count,
  closingCalls: count.optional(),
  clients: count,
  nodes: count,
  chaosUs: count,
});

const input = z.strictObject({
  seed: z.string().min(1),
  settings: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
  // The plan and the workload are absent if the scenario's function that generates them failed. A replay then generates
  // them again.
  plan: json.optional(),
  workload: z.array(planned).optional(),
  choices: z.array(z.strictObject({ at: z.string(), bits: z.int().min(0).max(0xffffffff) })),
  reseeds: z.array(z.strictObject({ atEvent: z.int().nonnegative(), seed: z.string().min(1) })),
  // The tape is validated separately, by `demandTape`.
  tape: z.unknown().optional(),
  hasMonitors: z.literal(false).optional(),
  hasClosingCalls: z.literal(false).optional(),
  supervisedHosts: z.array(z.string()).optional(),
  designRules: z.enum(["current", "warn", "off"]).optional(),
});

export const reproSchema: z.ZodType = z.strictObject({
  format: z.literal(1),
  tool: z.string(),
  commit: z.strictObject({ id: z.string(), isDirty: z.boolean() }).nullable(),
  sources: z.record(z.string(), z.string()),
  node: z.string(),
  nodeLibraries: z.record(z.string(), z.string()).optional(),
  scenario: z.string(),
  /**
   * The user's file that exports the scenario, relative to the campaign's working folder. Null for a built-in scenario.
   */
  file: z.string().nullable(),
  input,
  digest: z.string().nullable(),
  verdict,
  /** The property that failed first. */
  property: z.string().nullable(),
  isDeclared: z.boolean().optional(),
  kinds: z.array(z.string()).optional(),
  reached: z.array(z.string()).optional(),
  quoted: z.array(z.string()).optional(),
  /** True if the run was validated against its specification, in which case it ends at the first mismatch. */
  isValidated: z.boolean().optional(),
  runMsMax: z.number().positive().optional(),
  /** A hash of the project's own specification, if the run was validated against one. */
  specificationHash: z.string().optional(),
  /** A SHA-256 of each recorded part of the repro. It distinguishes a manual edit from a nondeterministic run. */
  recorded: z.record(z.string(), z.string()).optional(),
  /** The guest programs that ran, each with a hash of its files. */
  programs: z.record(z.string(), z.string()).optional(),
  packages: z.record(z.string(), z.looseObject({ version: z.string(), files: count, hash: z.string() })).optional(),
  variables: z.record(z.string(), z.boolean()).optional(),
  /** Present in a shrunk repro: the record of its shrinking (docs/campaigns/shrinking.md). */
  shrunk: z
    .strictObject({
      signatures: z.array(z.strictObject({ property: z.string(), anomaly: z.string() })).min(1),
      attempts: z.int().nonnegative(),
      isComplete: z.boolean(),
      isInterrupted: z.literal(true).optional(),
      originalSeed: z.string().optional(),
      reason: z.string().optional(),
      before: size,
      after: size,
      tried: z.record(z.string(), z.strictObject({ attempts: z.int(), smaller: z.int() })),
    })
    .optional(),
  kept: z
    .strictObject({
      format: z.literal(1),
      known: z.string().optional(),
      other: input.optional(),
      otherReached: z.array(z.string()).optional(),
      bug: z
        .string()
        .regex(/^[\w.-]*\.patch$/)
        .optional(),
      verifiedWith: z.string().optional(),
      kindsWithoutFaults: z.array(z.string()).optional(),
      shares: z.record(z.string(), z.strictObject({ count, runs: count.min(1) })).optional(),
    })
    .optional(),
  /** The catalogued bug that was patched in when the run was recorded: its id and the hash of its patch. */
  bug: z.strictObject({ id: z.string(), patch: z.string() }).optional(),
});
