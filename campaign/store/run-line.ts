/**
 * Reads and writes the lines of results.jsonl. A line is the CRC-32 of the JSON's UTF-8 bytes as eight hexadecimal
 * digits, a space, and the JSON.
 *
 * A torn last line, as a crash leaves it, is dropped with a notice. Damage anywhere else is an error, because results
 * must not vanish silently. So is a line with a valid checksum but invalid content, which another program must have
 * written.
 */
import { crc32 } from "node:zlib";
import { z } from "zod";
import { demandDocument, parseJson } from "../../runtime/files/json-document.ts";
import { demandVersion } from "./formats.ts";
import { type RawLine, rawLines } from "./raw-lines.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { AimedCoverage } from "../../nemesis/execute/aiming.ts";
import type { EpisodeReport } from "../../run/episodes/episodes.ts";
import type { FaultCounts, OperationCounts, PropertyResult, RunResult, RunVerdict } from "../../run/result.ts";
import type { StateVisit } from "../../run/states.ts";
import type { ValidationResult } from "../../run/specification/validation.ts";
import { RESULT_FIELDS } from "./result-fields.ts";
import { type Origin, runLabel, type RunName, storedOrigin } from "../runs/run-name.ts";

/** The result of one run: a line of results.jsonl. */
export type RunLine = {
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: RunVerdict;
  readonly digest: string | null;
  readonly events: number;
  readonly virtualUs: number;
  readonly wallMs: number;
  readonly operations: OperationCounts;
  readonly faults: FaultCounts;
  /** The number of faults in the run's plan. `unstruck` counts those that were never injected, by reason. */
  readonly planned?: number;
  readonly unstruck?: { readonly [code: string]: number };
  /**
   * Lists the faults of a hand-written plan that the run never injected. Such a plan comes from `--plan` or from the
   * scenario's own `plan`. An empty list is omitted.
   */
  readonly missed?: RunResult["unstruck"];
  readonly counts: { readonly [name: string]: number };
  /** The run's costs by name, such as messages and syncs, as in `RunResult.costs`. */
  readonly costs?: { readonly [name: string]: number };
  readonly inputHash?: number;
  readonly sometimes: { readonly [name: string]: boolean };
  /** How close each reachability property came to being true; absent if none reported a distance. */
  readonly distances?: { readonly [name: string]: number };
  readonly restarts?: NonNullable<RunResult["restarts"]>;
  readonly untested?: NonNullable<RunResult["untested"]>;
  readonly failedWrites?: number;
  readonly happened?: NonNullable<RunResult["happened"]>;
  readonly tested?: NonNullable<RunResult["tested"]>;
  readonly episodes?: EpisodeReport;
  readonly marks: { readonly [name: string]: number };
  /** The abstract states that the run visited. Present only in a guided campaign, or with `--until`. */
  readonly states?: readonly StateVisit[];
  /** The points that the run reached, and the fault kinds injected at each. Present only for an aimed run. */
  readonly aimed?: AimedCoverage;
  /** The properties whose verdict is invalid or unknown. Valid properties are omitted. */
  readonly properties: readonly PropertyResult[];
  /** The result of validating the run against its specification. Absent if it was not validated. */
  readonly specification?: ValidationResult;
  /** The Node version, if the run had guests: their digests depend on it. */
  readonly node?: string;
  /** The hash of the files of each guest. */
  readonly programs?: { readonly [name: string]: string };
  /** Why the run was part of the campaign. Absent before 0.9.0. */
  readonly origin?: Origin;
  /** True if the run is a corpus entry. Such runs are counted separately from seeds. */
  readonly isCorpus: boolean;
  /** Set if the campaign added this seed because no fault had an effect in the scenario's requested seeds. */
  readonly isAdded?: true;
  /** The id of the run's corpus entry. The seed cannot identify the entry, because two entries may have the same seed. */
  readonly corpusId?: string;
  readonly repro: string | null;
  /** For a failed run, the signature of its first violated property: the property's name and the anomaly. */
  readonly signature?: string;
  /** For a failed run, its kinds of failure. */
  readonly kinds?: readonly string[];
  /** Maps each kind of failure to the name that an earlier release gave it, if that differs. */
  readonly formerKinds?: { readonly [kind: string]: string };
  /**
   * Maps each of the run's kinds that is a known failure to its reason. If all kinds are known, the run does not fail
   * the campaign.
   */
  readonly known?: { readonly [kind: string]: string };
  /**
   * If the run had no faults, maps its kinds that are tolerated only in runs with faults to the known failure's reason.
   */
  readonly knownWithFaults?: { readonly [kind: string]: string };
  /**
   * Set if the seed matched a known failure, and was repeated without faults. "excused": it is still tolerated.
   * "failed": the repetition failed and is not tolerated, and this line describes the repetition.
   */
  readonly withoutFaults?: "excused" | "failed";
  /** For a corpus entry, the outcome of its replays and variations. */
  readonly entry?: EntryResult;
  readonly reason?: string;
  /**
   * Why the run was killed, without the list of open calls. Killed runs are grouped by this text. Absent for other
   * runs.
   */
  readonly cause?: string;
  /** The settings of a run that was killed, stored here because such a run has no repro. Absent for other runs. */
  readonly settings?: RunResult["input"]["settings"];
  readonly notes?: NonNullable<RunResult["notes"]>;
  readonly remarks?: NonNullable<RunResult["remarks"]>;
  readonly warnings?: NonNullable<RunResult["warnings"]>;
  /**
   * The outcome of a determinism check, for programs that append their own lines. Campaigns do not set it, and count
   * repeated runs in their report instead.
   */
  readonly determinism?: "same" | "differed";
};

export type EntryResult = {
  /**
   * The number of variations of the corpus entry that ran. `unknownRuns` counts the runs after the first that had no
   * verdict.
   */
  readonly nearRuns: number;
  readonly unknownRuns?: number;
  /**
   * Which run the result line describes: the entry's second recorded run ("other") or a variation ("neighbour"). Absent
   * for the repro's own run.
   */
  readonly shows?: "other" | "neighbour";
  /** Set if the time limit ended the entry's variations early. */
  readonly isCut?: true;
  /** For a known failure, "gone" if none of its replays and variations reproduced it, and otherwise "open". */
  readonly known?: "open" | "gone";
  /** For a known failure that still partly reproduces, its kinds of failure that no longer do. */
  readonly goneKinds?: readonly string[];
  /**
   * Lists the faults, types of message and marks that the entry's original failure reached, but that no replay or
   * variation of the entry reaches now. An example is "mark checkpoint".
   */
  readonly lost?: readonly string[];
  /** Lists the types of message that the entry's stored faults name, but that no longer occur, as in "message vote". */
  readonly stale?: readonly string[];
  /** Set if the run fails, but with none of the kinds of failure for which the corpus entry was kept. */
  readonly isOtherKind?: true;
  /**
   * Set if a known failure may hide a regression of this ordinary corpus entry: a recorded run was tolerated, or a
   * variation with the entry's own kind was.
   */
  readonly isSuspended?: true;
  /**
   * The reason given to `keep --known` for this entry. For an ordinary entry, the reason of the known failure that its
   * variation matches.
   */
  readonly reason?: string;
};

const count = z.number().nonnegative();
const counts = z.record(z.string(), z.number());

/** The schema of a result line. It accepts unknown fields from other versions, which summaries ignore. */
const lineSchema = z.looseObject({
  ...RESULT_FIELDS,
  wallMs: count,
  unstruck: counts.optional(),
  missed: z.array(z.looseObject({ index: count, kind: z.string(), code: z.string(), reason: z.string() })).optional(),
  node: z.string().optional(),
  origin: z.string().optional(),
  isCorpus: z.boolean(),
  isAdded: z.literal(true).optional(),
  corpusId: z.string().optional(),
  repro: z.string().nullable(),
  signature: z.string().optional(),
  kinds: z.array(z.string()).optional(),
  formerKinds: z.record(z.string(), z.string()).optional(),
  known: z.record(z.string(), z.string()).optional(),
  knownWithFaults: z.record(z.string(), z.string()).optional(),
  entry: z
    .looseObject({
      nearRuns: count,
      unknownRuns: count.optional(),
      goneKinds: z.array(z.string()).optional(),
      lost: z.array(z.string()).optional(),
      stale: z.array(z.string()).optional(),
    })
    .optional(),
  reason: z.string().optional(),
  settings: z.record(z.string(), z.union([z.number(), z.boolean(), z.string()])).optional(),
});

/** `lineSchema` as generated code, which validates a line several times as fast. It is compiled on first use. */
let compiledSchema: typeof lineSchema | undefined;

/** Returns the key that identifies a run within its campaign. */
export function runKey({ scenario, seed, corpusId, origin }: RunName): string {
  // Distinguish baseline runs, because a baseline's seed runs again if the campaign generated another input for that
  // seed.
  return JSON.stringify([scenario, seed, corpusId ?? null, origin === "baseline"]);
}

export function formatLine(line: unknown): string {
  const json = JSON.stringify(line);
  return `${checksum(json)} ${json}\n`;
}

function checksum(json: string): string {
  return (crc32(json) >>> 0).toString(16).padStart(8, "0");
}

export type PlacedLine = {
  readonly line: RunLine;
  /** The line number in the results file, starting at 1. */
  readonly number: number;
  /** The byte offset at which the next line begins. */
  readonly end: number;
};

/**
 * Streams the lines of a results file. Calls `notice` for a torn last line, and throws UsageError for any earlier
 * damage.
 */
export function* eachLine(file: string, notice: (message: string) => void): Generator<PlacedLine, void> {
  let damaged: RawLine | undefined;
  for (const raw of rawLines(file)) {
    if (damaged !== undefined)
      throw new UsageError(
        `${file}: line ${damaged.number} is damaged (its CRC-32 does not match). Remove that line to continue without its result.`,
      );
    const { number, end } = raw;
    const text = raw.bytes.toString("utf8");
    const json = text.slice(9);
    if (text[8] !== " " || checksum(json) !== text.slice(0, 8)) damaged = raw;
    else yield { line: parseLine(json, `${file}: line ${number}`), number, end };
  }
  if (damaged !== undefined) notice(`${file}: the last line is torn and was dropped; its run will be repeated.`);
}

/**
 * Reads the result lines that `isWanted` accepts, by default all. Throws UsageError for a damaged file, or for two
 * accepted results of the same run.
 */
export function readLines(
  file: string,
  notice: (message: string) => void,
  isWanted: (line: RunLine) => boolean = () => true,
): { lines: RunLine[]; bytes: number } {
  const lines: RunLine[] = [];
  const seen = new Map<string, number>();
  let bytes = 0;
  for (const { line, number, end } of eachLine(file, notice)) {
    bytes = end;
    if (!isWanted(line)) continue;
    const key = runKey(line);
    const before = seen.get(key);
    if (before !== undefined) throw twice(file, line, number, before);
    seen.set(key, number);
    lines.push(line);
  }
  return { lines, bytes };
}

/**
 * Formats a run's name for a message. Unusual names are quoted, because an edited file may contain names of any length.
 */
export function shownRun({ scenario, seed, corpusId, origin }: RunName): string {
  const name = /^[\w.-]{1,80}$/.test(scenario) ? scenario : quoted(scenario);
  return `${name}, ${runLabel({ seed, origin, isCorpus: corpusId !== undefined }, quoted)}`;
}

export function twice(file: string, line: RunLine, number: number, before: number): UsageError {
  return new UsageError(
    `${file}: line ${number} is a result of the same run as line ${before} (${shownRun(line)}). Remove one of them.`,
  );
}

function parseLine(json: string, where: string): RunLine {
  const next = "Remove the line to repeat its run.";
  const value = parseJson(json, where, next);
  demandVersion("results", value, where);
  compiledSchema ??= z.compile(lineSchema);
  if (!z.validate(compiledSchema, value)) demandDocument(lineSchema, value, where, next);
  const line = value as RunLine & { format?: number };
  delete line.format;
  const origin = storedOrigin(line);
  return Object.assign(line, origin && { origin });
}
