/**
 * A line of results.jsonl: the CRC-32 of the JSON's UTF-8 bytes as eight hexadecimal digits, a space, the JSON.
 *
 * A torn last line, as a crash leaves it, is dropped with a notice; damage anywhere else is an error, because results
 * must not vanish in silence. A line whose checksum fits and whose content is none of ours was written by another hand:
 * an error too.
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
import { type Origin, originByName, runLabel, type RunName } from "../runs/run-name.ts";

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
  /** How many faults the plan has. `unstruck` counts those that were never injected, by reason. */
  readonly planned?: number;
  readonly unstruck?: { readonly [code: string]: number };
  readonly counts: { readonly [name: string]: number };
  /** As in `RunResult`. */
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
  /** Only in a guided campaign, and with --until. */
  readonly states?: readonly StateVisit[];
  /** Only for an aimed run. */
  readonly aimed?: AimedCoverage;
  /** Properties that are not valid. */
  readonly properties: readonly PropertyResult[];
  /** Only where the run was validated against its specification. */
  readonly specification?: ValidationResult;
  /** The Node version, if the run had guests: their digests depend on it. */
  readonly node?: string;
  /** The hash of the files of each guest. */
  readonly programs?: { readonly [name: string]: string };
  /** Why the campaign had this run. Absent before 0.9.0. */
  readonly origin?: Origin;
  /** The run came from the corpus. Such runs are counted separately. */
  readonly isCorpus: boolean;
  /** The campaign added this seed, because no fault had had an effect in its scenario. */
  readonly isAdded?: true;
  /** Identifies the repro in the corpus, because two repros may have the same seed. */
  readonly corpusId?: string;
  readonly repro: string | null;
  /** How the first property of a failed run failed. */
  readonly signature?: string;
  /** The kinds of its failure. */
  readonly kinds?: readonly string[];
  /** The name that 0.5.0 gave each of them, if that differs. */
  readonly formerKinds?: { readonly [kind: string]: string };
  /** The reason for each of its kinds that is known. If all are, the run does not fail its campaign. */
  readonly known?: { readonly [kind: string]: string };
  /** The same for the kinds that are known only in runs with faults, if this run had none. */
  readonly knownWithFaults?: { readonly [kind: string]: string };
  /** The seed was excused, and ran again without its faults. With "failed", the line describes that second run. */
  readonly withoutFaults?: "excused" | "failed";
  /** For an entry of the corpus: what the search near it did. */
  readonly entry?: EntryResult;
  readonly reason?: string;
  /** Only for a run that was killed: why, without the calls that were open. Such runs are grouped by it. */
  readonly cause?: string;
  /** Only for a run that was killed, which has no repro. */
  readonly settings?: RunResult["input"]["settings"];
  readonly notes?: NonNullable<RunResult["notes"]>;
  readonly remarks?: NonNullable<RunResult["remarks"]>;
  readonly warnings?: NonNullable<RunResult["warnings"]>;
  /** For programs that append their own lines. Campaigns count repeated runs in their report instead. */
  readonly determinism?: "same" | "differed";
};

export type EntryResult = {
  /** How many neighbours ran, and how many runs other than the first had no verdict. */
  readonly nearRuns: number;
  readonly unknownRuns?: number;
  /** Which run the line describes, if not the repro's own: the other recorded run, or a neighbour. */
  readonly shows?: "other" | "neighbour";
  /** The time limit ended the search. */
  readonly isCut?: true;
  /** For a known failure: "gone" if the whole search did not reproduce it. */
  readonly known?: "open" | "gone";
  /** The kinds of an open one that the search did not reproduce. */
  readonly goneKinds?: readonly string[];
  /** The run fails with none of the entry's kinds. */
  readonly isOtherKind?: true;
  /** A recorded run of an ordinary entry was excused, or a neighbour that had its own kind. */
  readonly isSuspended?: true;
  /** The reason of a known entry. For an ordinary one: that of the known failure whose kinds its neighbour has. */
  readonly reason?: string;
};

const count = z.number().nonnegative();
const counts = z.record(z.string(), z.number());

/** The schema accepts fields that other versions add, and no summary counts them. */
const lineSchema = z.looseObject({
  ...RESULT_FIELDS,
  wallMs: count,
  unstruck: counts.optional(),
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
    .looseObject({ nearRuns: count, unknownRuns: count.optional(), goneKinds: z.array(z.string()).optional() })
    .optional(),
  reason: z.string().optional(),
  settings: z.record(z.string(), z.union([z.number(), z.boolean(), z.string()])).optional(),
});

/** The key of a run within its campaign. */
export function runKey({ scenario, seed, corpusId, origin }: RunName): string {
  // A seed of the baseline runs again if the campaign has drawn another input for it.
  return JSON.stringify([scenario, seed, corpusId ?? null, origin === "baseline"]);
}

export function formatLine(line: unknown): string {
  const json = JSON.stringify(line);
  return `${checksum(json)} ${json}\n`;
}

function checksum(json: string): string {
  return (crc32(Buffer.from(json, "utf8")) >>> 0).toString(16).padStart(8, "0");
}

export type PlacedLine = {
  readonly line: RunLine;
  /** From 1. */
  readonly number: number;
  /** Where the next line begins, bytes. */
  readonly end: number;
};

/**
 * The lines of a results file, one by one. `notice` is called for a torn last line. Throws UsageError for damage before
 * it.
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

/** Those of the lines that are wanted, by default all. Throws UsageError also for two of them about one run. */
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

/** A run as messages name it; the file may have been edited, and its names may be of any length. */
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
  demandDocument(lineSchema, value, where, next);
  const { format: _format, ...line } = value as RunLine & { readonly format?: number };
  const origin = line.origin ?? originByName(line);
  return { ...line, ...(origin && { origin }) };
}
