/**
 * Creates and reads repros. A repro has everything needed to run a failure again, and to report what has changed if the
 * failure does not recur.
 */
import { createHash } from "node:crypto";
import * as path from "node:path";
import type { ScenarioRef } from "../catalog.ts";
import type { Variables } from "../variable-reads.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { REVISION } from "../../runtime/engine/undecided.ts";
import { readTextFile } from "../store/document.ts";
import { demandDocument, parseJson } from "../../runtime/files/json-document.ts";
import { demandVersion, FORMAT_VERSIONS } from "../store/formats.ts";
import type { RunOutcome, RunResult, RunVerdict } from "../../run/result.ts";
import { demandTape } from "../../run/definition/demand-tape.ts";
import { quotedIn, userCodeOf } from "../corpus/quoted-names.ts";
import { reachedIn } from "../corpus/reached.ts";
import { reproSchema } from "./repro-schema.ts";
import { describeKinds, type JudgedRun, type Signature } from "./signature.ts";
import {
  type Commit,
  gitCommit,
  hashSources,
  hashUserFile,
  portable,
  type Sources,
} from "../../runtime/sources/sources.ts";
import { OWN_CODE } from "../../runtime/guest-bridge/guest-use.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import { isSameHash } from "../../runtime/sources/line-endings.ts";

/**
 * The complete input of a recorded run, with its result and the hashes of the code that ran (docs/reference/store.md).
 */
export type Repro = {
  readonly format: 1;
  readonly tool: string;
  readonly commit: Commit | null;
  readonly sources: Sources;
  readonly node: string;
  /** The versions of Node's bundled libraries whose output a program can observe, such as zlib. Absent before 0.7.0. */
  readonly nodeLibraries?: { readonly [name: string]: string };
  readonly scenario: string;
  readonly file: string | null;
  readonly input: RunResult["input"];
  readonly digest: string | null;
  readonly verdict: RunVerdict;
  readonly property: string | null;
  /**
   * True if the scenario declared the failed `property`. An assertion in the system is undeclared, and appears only
   * when it fails.
   */
  readonly isDeclared?: boolean;
  /** The run's kinds of failure. Absent in repros of earlier releases, and in repros from `makeRepro`. */
  readonly kinds?: readonly string[];
  /**
   * Lists what the run reached: the kinds of fault that had an effect, the types of message and the marks, such as
   * "mark checkpoint". Repros of 0.11.0 and earlier lack this field.
   */
  readonly reached?: readonly string[];
  /**
   * Lists the messages and marks in `reached` whose names were string literals in the user's sources. If such a literal
   * is gone, the name was changed on purpose, and a campaign does not report it as unreached. An empty list is omitted.
   */
  readonly quoted?: readonly string[];
  /** Whether the run was validated against a specification. */
  readonly isValidated?: boolean;
  /**
   * The `--run-timeout` of the recording campaign, in milliseconds. Replays and variations get at least this much time.
   */
  readonly runMsMax?: number;
  /** A hash of the .tla and .cfg files, if that specification is the project's own. */
  readonly specificationHash?: string;
  /** Hashes of the repro's own parts, with which `replay` detects edits. */
  readonly recorded?: { readonly [part: string]: string };
  readonly programs?: { readonly [name: string]: string };
  /** The version, file count and hash of each package that the run's guests loaded. Absent before 0.10.0. */
  readonly packages?: RunOutcome["packages"];
  /**
   * For each environment variable that the user's code read, whether it was set. The field is absent if the code read
   * no variable, and in repros from before 0.11.0.
   */
  readonly variables?: Variables | undefined;
  readonly shrunk?: ShrinkRecord;
  readonly bug?: { readonly id: string; readonly patch: string };
  readonly kept?: Kept;
};

type Packages = NonNullable<RunOutcome["packages"]>;

/** The fields that a repro has only as an entry of the corpus. */
export type Kept = {
  readonly format: 1;
  /** The reason given to `keep --known`. */
  readonly known?: string;
  /** The input of this failure's shrunk run, or of its original run if the repro itself is the shrunk run. */
  readonly other?: RunResult["input"];
  /** Lists what the run with the input `other` reached, in the same form as `Repro.reached`. */
  readonly otherReached?: readonly string[];
  /** The name of the patch in corpus/bugs/ that brings back the entry's bug. */
  readonly bug?: string;
  /**
   * The Seedbed version with which `corpus verify` last found the entry's bug. Removed if a later verification fails.
   */
  readonly verifiedWith?: string;
  /** For a known failure, the kinds of failure that also occurred without faults when the entry was kept. */
  readonly kindsWithoutFaults?: readonly string[];
  /** For a known failure, how often each kind of failure occurred (`count` of `runs`) in the campaign that found it. */
  readonly shares?: { readonly [kind: string]: { readonly count: number; readonly runs: number } };
};

/** Returns the inputs stored in a corpus entry: the repro's own, and its shrunk or unshrunk counterpart if present. */
export function inputsOf({ input, kept }: Repro): RunResult["input"][] {
  return kept?.other === undefined ? [input] : [input, kept.other];
}

/** The size of a run's input. */
export type InputSize = {
  readonly faults: number;
  /** The number of individual messages that the input's `choices` drop or delay. Absent if zero. */
  readonly messages?: number;
  readonly operations: number;
  /**
   * The number of calls between the end of the chaos phase and the violation, such as the final reads. It is set only
   * if the violation involves one of these calls.
   */
  readonly closingCalls?: number;
  readonly clients: number;
  readonly nodes: number;
  readonly chaosUs: number;
};

export type ShrinkRecord = {
  /** The kinds of failure that the run has both before and after shrinking. The first is the primary kind. */
  readonly signatures: readonly Signature[];
  readonly attempts: number;
  /** False if a limit ended the shrinking, so that a smaller failing run may exist. */
  readonly isComplete: boolean;
  /** Set if `explain` was interrupted while it shrank this run. The next `explain` continues from here. */
  readonly isInterrupted?: true;
  /**
   * The seed of the campaign's original failure, which repro.json keeps. Present only if shrinking started from a
   * different, smaller run with the same kind of failure.
   */
  readonly originalSeed?: string;
  /** The violation of the shrunk run, in one line. Absent before 0.10.0. */
  readonly reason?: string;
  readonly before: InputSize;
  readonly after: InputSize;
  /** For each part of the input, the number of shrinking attempts and how many of them gave a smaller failing run. */
  readonly tried: { readonly [part: string]: { readonly attempts: number; readonly smaller: number } };
};

/** The hashes and commit of the running code, computed once for many repros. */
export class Provenance {
  readonly #tool: Sources = hashSources();
  readonly #commit: Commit | null = gitCommit();
  readonly #files: Map<string, Sources> = new Map();
  readonly #code: Map<string | null, string> = new Map();

  commit(): Commit | null {
    return this.#commit;
  }

  /** Returns the hashes of Seedbed's layers, and those of the scenario file `file` and its imports. */
  sources(file: string | null): Sources {
    if (file === null) return this.#tool;
    const known = this.#files.get(file) ?? hashUserFile(file);
    this.#files.set(file, known);
    return { ...this.#tool, ...known };
  }

  /** Returns the text of the user's source files that belong to the scenario file `file`. */
  code(file: string | null): string {
    if (!this.#code.has(file)) this.#code.set(file, userCodeOf(file));
    return this.#code.get(file)!;
  }
}

/** The hashes of the code that ran, by file or layer, and the commit that it belongs to. */
export type CodeVersion = { readonly sources: Sources; readonly commit: Commit | null };

const NODE_LIBRARIES = ["zlib", "brotli", "zstd", "icu", "tz", "openssl", "nghttp2", "llhttp", "ada", "sqlite"];

/** Creates the repro of a run. `from` describes the code that ran. */
export function makeRepro(
  ref: ScenarioRef,
  result: RunResult,
  from: Provenance | CodeVersion,
  bug?: Repro["bug"],
): Repro {
  const { commit, sources } =
    from instanceof Provenance ? { commit: from.commit(), sources: from.sources(ref.file) } : from;
  const property = firstInvalid(result);
  const repro: Repro = {
    format: FORMAT_VERSIONS.repro,
    tool: toolVersion(),
    commit,
    sources,
    node: process.versions.node,
    nodeLibraries: Object.fromEntries(NODE_LIBRARIES.map((name) => [name, process.versions[name] ?? "none"])),
    scenario: ref.name,
    file: ref.file === null ? null : portable(path.relative(process.cwd(), ref.file)),
    input: result.input,
    digest: result.digest,
    verdict: result.verdict,
    property,
    ...(property !== null && result.tested && { isDeclared: Object.hasOwn(result.tested.properties, property) }),
    ...(result.specification === undefined ? {} : { isValidated: true }),
    ...(result.specification?.hash === undefined ? {} : { specificationHash: result.specification.hash }),
    ...(result.programs === undefined ? {} : { programs: result.programs }),
    ...(bug === undefined ? {} : { bug }),
  };
  return { ...repro, recorded: hashParts(repro) };
}

/**
 * Like `makeRepro`, but also records the run's kinds of failure, the faults, messages and marks that it reached, its
 * packages and variables, and its time limit.
 */
export function failureRepro(
  { scenario: ref, runMsMax }: { readonly scenario: ScenarioRef; readonly runMsMax?: number | undefined },
  run: JudgedRun & { readonly result: RunResult } & Pick<Repro, "packages" | "variables">,
  from: Provenance,
  bug?: Repro["bug"],
): Repro {
  const kinds = describeKinds(run);
  const reached = reachedIn(run.result);
  const quoted = quotedIn(from.code(ref.file), reached);
  return {
    ...makeRepro(ref, run.result, from, bug),
    ...(kinds.length === 0 ? {} : { kinds, reached, ...(quoted.length > 0 && { quoted }) }),
    ...(run.packages && { packages: run.packages }),
    ...(run.variables && { variables: run.variables }),
    ...(Number.isFinite(runMsMax) && runMsMax && { runMsMax }),
  };
}

/**
 * Returns a separate hash of the scenario's name, the digest and each part of the input, so that edits can be detected.
 */
function hashParts({ scenario, input, digest }: Repro): { readonly [part: string]: string } {
  const parts = Object.entries({ scenario, digest, ...input });
  return Object.fromEntries(parts.map(([name, value]) => [name, hashJson(value)]));
}

/** Returns a SHA-256 that is the same for values that are equal as JSON, whatever the order of their keys. */
export function hashJson(value: unknown): string {
  const plain: unknown = JSON.parse(JSON.stringify(value ?? null));
  const text = JSON.stringify(plain, (_key, inner: unknown) => (isRecord(inner) ? sortedKeys(inner) : inner));
  return createHash("sha256").update(text).digest("hex");
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function sortedKeys(value: Record<string, unknown>): [string, unknown][] {
  return Object.keys(value)
    .sort()
    .map((key) => [key, value[key]]);
}

/**
 * Returns the parts of a repro that were edited after it was written, such as "input.plan". Returns none for an old
 * repro that has no hashes.
 */
export function editedParts(repro: Repro): string[] {
  if (repro.recorded === undefined) return [];
  const now = hashParts(repro);
  // Compare the keys of both sides, so that a field which the user has deleted from the repro counts as edited. A field
  // that was undefined when the repro was recorded has the hash of null.
  return Object.keys({ ...now, ...repro.recorded })
    .filter((part) => (now[part] ?? hashJson(null)) !== repro.recorded![part])
    .map((part) => (part === "scenario" || part === "digest" ? part : `input.${part}`));
}

/**
 * Returns messages about the guest programs and servers that have changed since the repro was recorded. `now` comes
 * from a replay, because programs are known only once they have booted.
 */
export function changedPrograms(
  { programs = {}, packages: recorded = {} }: Repro,
  now: RunResult["programs"] = {},
  packages: RunOutcome["packages"] = {},
): string[] {
  const all = Object.keys(now).filter((name) => programs[name] !== undefined && !isSameHash(programs[name], now[name]));
  // A real server records its version in place of a hash.
  const hasVersion = (name: string): boolean => /\d\.\d/.test(now[name]!) || name.startsWith(REVISION);
  const changed = all.filter((name) => !hasVersion(name));
  const lines = all
    .filter(hasVersion)
    .map((name) => `the failure was recorded with ${name} ${programs[name]}, and this is ${now[name]}`);
  if (changed.length === 0) return lines;
  const edited = changedPackages(recorded, packages);
  const others = edited.length > 0 ? edited : packagesWithOtherFiles(recorded, packages);
  lines.push(...others);
  if (others.length > 0 && recorded[OWN_CODE]?.hash === packages[OWN_CODE]?.hash) return lines;
  const have = changed.length === 1 ? "the program has" : "programs have";
  return [
    ...lines,
    `${have} changed since the failure was recorded (imported packages count too): ${changed.sort().join(", ")}`,
  ];
}

/**
 * Returns true if a package or the guests' own code has certainly changed. A different number of loaded files is not
 * proof, because the run may only have taken another path.
 */
export function hasEditedCode({ packages: recorded = {} }: Repro, now: Packages = {}): boolean {
  const before = recorded[OWN_CODE];
  const own = now[OWN_CODE];
  return changedPackages(recorded, now).length > 0 || (before?.files === own?.files && before?.hash !== own?.hash);
}

function packagesWithOtherFiles(recorded: Packages, now: Packages): string[] {
  const names = Object.keys(recorded).filter((name) => name !== OWN_CODE && recorded[name]!.files !== now[name]?.files);
  return names.length === 0 ? [] : [`the run has loaded other files of ${names.join(", ")} than the recorded one`];
}

/**
 * Returns a message for each package whose version or code has changed. Hashes are compared only if the file counts
 * match, because a run that takes another path may load other files.
 */
function changedPackages(recorded: Packages, now: Packages): string[] {
  return Object.entries(now).flatMap(([name, { version, files, hash }]) => {
    const before = name !== OWN_CODE && Object.hasOwn(recorded, name) ? recorded[name] : undefined;
    if (before === undefined) return [];
    if (before.version !== version) return `the package ${name} is ${version}, it was ${before.version}`;
    return before.files === files && before.hash !== hash ? `the package ${name} ${version} has been edited` : [];
  });
}

/**
 * Returns the run option that makes a shrunk repro's verdict depend only on the property that failed. A shrunk run is
 * too small for the other checks to reach a verdict.
 */
export function soleOf({ shrunk }: Pick<Repro, "shrunk">): { readonly soleProperty?: string } {
  return shrunk === undefined ? {} : { soleProperty: shrunk.signatures[0]!.property }; // the schema requires one
}

export function firstInvalid(result: Pick<RunResult, "properties">): string | null {
  return result.properties.find((property) => property.verdict === "invalid")?.name ?? null;
}

/** Reads a repro file. Throws UsageError with the place and cause if it is invalid. */
export function readRepro(file: string): Repro {
  return parseRepro(readTextFile(file), file);
}

/**
 * Parses and validates a repro, or throws UsageError. `where` (a file, or a file and line) prefixes the error message.
 */
export function parseRepro(text: string, where: string): Repro {
  const value = parseJson(text, where);
  demandVersion("repro", value, where);
  demandVersion("kept", (value as Partial<Repro> | null)?.kept, `${where}: kept`);
  demandDocument(reproSchema, value, where, "Expected a repro of format 1 (docs/reference/store.md).");
  const { input, kept } = value as Repro;
  demandOnce(input.choices, where);
  if (input.tape !== undefined) demandTape(input.tape, `${where}: input.tape`);
  if (kept?.other?.tape !== undefined) demandTape(kept.other.tape, `${where}: kept.other.tape`);
  return value as Repro;
}

/** Throws UsageError if two choices have the same address, because one of them would be ignored. */
function demandOnce(choices: Repro["input"]["choices"], where: string): void {
  const seen = new Map<string, number>();
  choices.forEach(({ at }, i) => {
    const before = seen.get(at);
    if (before !== undefined)
      throw new UsageError(
        `${where}: input.choices[${i}].at: ${quoted(at)} is already set by choices[${before}]. Remove one of them.`,
      );
    seen.set(at, i);
  });
}
