/** The messages that a coordinator and its workers exchange through Redis. The receiver validates each before use. */
import { z } from "zod";
import { RESULT_FIELDS } from "../store/result-fields.ts";
import { pairHitsSchema } from "../../nemesis/execute/aiming.ts";
import { formatPath } from "../../nemesis/issue.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { Sources } from "../../runtime/sources/sources.ts";
import type { FromRunner, Job, RunSummary } from "../workers/protocol.ts";

/** The description of the running campaign, which a worker reads from Redis before it takes any job. */
export type Announcement = {
  readonly id: string;
  /** True once the campaign has stored all its results, so that the workers may exit. */
  readonly isDone: boolean;
  readonly version: string;
  /** The coordinator's Node version. A worker needs exactly this version to execute runs with guests. */
  readonly node: string;
  /** Hashes of Seedbed's sources and of the user's files. A worker's own files must match them. */
  readonly sources: Sources;
  /** The only scenario files that a job may name. */
  readonly files: readonly string[];
  /** The time limit of one run, in milliseconds. A run that exceeds it is killed. */
  readonly runMsMax?: number | undefined;
};

/** A batch of runs that one remote worker takes from the queue as a single job. */
export type Chunk = { readonly jobs: readonly Job[] };

/** The result of a run on a remote worker. It omits the history and trace, which the coordinator records itself. */
export type RemoteResult =
  | Omit<Extract<FromRunner, { type: "done" }>, "details">
  | Extract<FromRunner, { type: "error" }>
  /** The result cannot be sent through Redis (see `isSendable`), so the coordinator must execute the run itself. */
  | { readonly type: "oversize"; readonly id: number }
  | {
      readonly type: "killed";
      readonly id: number;
      readonly reason: "killed: time" | "killed: memory" | "killed: crash";
    };

/**
 * A worker's results for one chunk of runs. `isDeadly` means that the chunk was not executed, because several workers
 * had already died while running it.
 */
export type ChunkResult = {
  readonly results: readonly RemoteResult[];
  readonly isDeadly: boolean;
  /** The digests reported by earlier workers that died before finishing this chunk. */
  readonly earlier: Digests;
};

/** The digests of runs, keyed by job id. */
export type Digests = { readonly [id: number]: string | null };

/** Maximum size of one run's result, as JSON, that is sent through Redis. */
const RESULT_BYTES_MAX = 65_536;

const count = z.number().nonnegative();
const index = z.int().nonnegative();
const hashes = z.record(z.string(), z.string());
const flag = z.boolean().optional();
const version = z.string().regex(/^[\w.+-]{1,80}$/);
const campaignId = z.string().regex(/^[0-9a-f]{12}$/);
const digest = z
  .string()
  .regex(/^[0-9a-f]{1,128}$/)
  .nullable();
const digests = z.record(z.string().regex(/^\d+$/), digest);

const announcement = z.looseObject({
  id: campaignId,
  isDone: z.boolean(),
  version,
  node: version,
  sources: hashes,
  files: z.array(z.string()),
  runMsMax: count.optional(),
} satisfies Record<keyof Announcement, z.ZodType>);

/**
 * The schema of a job. It is strict, because a runner passes every field to `execute` as an option. The run itself
 * validates the fault plan.
 */
const job = z.strictObject({
  id: index,
  scenario: z.strictObject({ name: z.string(), file: z.string().nullable() }),
  input: z.looseObject({
    seed: z.string(),
    settings: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
    strategy: z.string().optional(),
    aim: pairHitsSchema.optional(),
    workload: z.array(z.looseObject({ process: count, afterUs: count, f: z.string() })).optional(),
    choices: z.array(z.looseObject({ at: z.string(), bits: index })).optional(),
    reseeds: z.array(z.looseObject({ atEvent: index, seed: z.string() })).optional(),
    hasMonitors: z.literal(false).optional(),
    designRules: z.enum(["current", "warn", "off"]).optional(),
  }),
  runMsMax: count.optional(),
  hasMonitors: z.boolean(),
  isDrawn: flag,
  hasStates: flag,
  countsCalls: flag,
  isDeepChecking: z.boolean(),
  isSampling: flag,
  learnsAgain: z.boolean().optional(),
  isDisturbed: flag,
  isTracing: z.boolean(),
  isTracingContents: flag,
  goesOnAfterMonitors: flag,
  isValidating: flag,
  isSpecificationAlone: flag,
  eventsMax: count.optional(),
  isCheckedBriefly: flag,
  stepsShare: z.number().optional(),
  soleProperty: z.string().optional(),
  soughtProperty: z.string().optional(),
  isSerial: z.boolean().optional(),
  knownLoop: z.string().optional(),
  untilUs: count.optional(),
  patienceUs: count.optional(),
  disk: z.never().optional(),
} satisfies Record<keyof Job, z.ZodType>);

const chunk = z.strictObject({ jobs: z.array(job).min(1) });

/** The schema of a run's summary. It covers every field that the coordinator reads or copies into results.jsonl. */
const summary = z
  .looseObject({
    ...RESULT_FIELDS,
    digest,
    planned: count,
    unstruck: z.array(z.looseObject({ code: z.string() })),
    profile: z.looseObject({}).optional(),
    failedOperations: z.array(z.looseObject({ f: z.string(), error: z.string().optional() })).optional(),
  })
  .refine((run) => {
    const { verdict, properties } = run as unknown as RunSummary;
    return verdict !== "held" || properties.every((property) => property.verdict !== "invalid");
  });

const result = z.discriminatedUnion("type", [
  z.looseObject({ type: z.literal("done"), id: index, summary, wallMs: count, cpuMs: count }),
  z.looseObject({ type: z.literal("error"), id: index, name: z.string(), message: z.string(), stack: z.string() }),
  z.looseObject({ type: z.literal("oversize"), id: index }),
  z.looseObject({
    type: z.literal("killed"),
    id: index,
    reason: z.enum(["killed: time", "killed: memory", "killed: crash"]),
  }),
]);

const chunkResult = z.looseObject({ results: z.array(result), isDeadly: z.boolean(), earlier: digests });

/** Creates the error for invalid data in Redis. It never shows the value, which may belong to another application. */
export function invalidData(what: string, reason: string): UsageError {
  return new UsageError(
    `--queue: ${what} was not written by this version of Seedbed (${reason}). Use a database that nothing else writes to: redis://host/1`,
  );
}

/**
 * Validates a value, or throws UsageError. Returns the original and not the parsed copy, to preserve the order of keys.
 */
function validated<T>(schema: z.ZodType, value: unknown, what: string): T {
  const path = schema.safeParse(value).error?.issues[0]?.path;
  if (path === undefined) return value as T;
  throw invalidData(what, path.length === 0 ? "unexpected value" : `invalid field ${quoted(formatPath(path))}`);
}

/** Parses a campaign's announcement, read from the Redis key `key`. Throws UsageError for invalid data. */
export function readAnnouncement(text: string, key: string): Announcement {
  const what = `the value of the key ${key}`;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw invalidData(what, "not JSON");
  }
  return validated(announcement, value, what);
}

export function readCampaignId(text: string, key: string): string {
  return validated(campaignId, text, `the value of the key ${key}`);
}

/**
 * Validates a chunk, or throws UsageError. Its jobs may name only `files`: the scenario files that the campaign
 * announced, and whose hashes the worker has checked.
 */
export function readChunk(value: unknown, files: readonly string[]): Chunk {
  const valid = validated<Chunk>(chunk, value, "a job");
  for (const { file } of valid.jobs.map(({ scenario }) => scenario)) {
    if (file === null || files.includes(file)) continue;
    throw new UsageError(
      `--queue: a job names the file ${quoted(file)}, which the campaign did not announce. It was not loaded. Check who can write to this Redis.`,
    );
  }
  return valid;
}

/**
 * Returns the digests stored in a BullMQ job's progress field. BullMQ initializes that field to 0, which means none.
 */
export function readDigests(progress: unknown): Digests {
  return progress === 0 ? {} : validated(digests, progress, "the progress of a job");
}

/**
 * Validates a worker's results for the chunk that contained `jobs`. Each result must belong to one of those jobs, and
 * no job may have two. Throws UsageError.
 */
export function readChunkResult(value: unknown, jobs: readonly Job[]): ChunkResult {
  const what = "the result of a job";
  const valid = validated<ChunkResult>(chunkResult, value, what);
  const open = new Map(jobs.map((each) => [each.id, each]));
  for (const each of valid.results) {
    const asked = open.get(each.id);
    if (asked === undefined || !isResultOf(each, asked)) throw invalidData(what, "it belongs to another run");
    open.delete(each.id);
  }
  return valid;
}

function isResultOf(found: RemoteResult, { scenario, input }: Job): boolean {
  return found.type !== "done" || (found.summary.scenario === scenario.name && found.summary.seed === input.seed);
}

/** Returns false if a result is too large for Redis, or if the coordinator would reject it, as when a count is NaN. */
export function isSendable(value: RemoteResult): boolean {
  return Buffer.byteLength(JSON.stringify(value)) <= RESULT_BYTES_MAX && result.safeParse(value).success;
}
