/** Turns Maelstrom's flags into the argument of `maelstrom()`. */
import * as path from "node:path";
import { argumentName } from "../../runtime/command/flags.ts";
import { INTEGER, type Notation, readValue } from "../../runtime/command/values.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { idleFields, type MaelstromDefinition, testOf } from "../../workloads/maelstrom/definition.ts";

export type TestFlags = {
  readonly bin?: string | undefined;
  readonly node: readonly string[];
  readonly nodes?: string | undefined;
  readonly nodeCount?: string | undefined;
  /** Positional arguments that are passed to the node program, before the arguments that follow `--`. */
  readonly words: readonly string[];
  readonly "--"?: readonly string[] | undefined;
};

export type FileDefinition = Omit<MaelstromDefinition, "node"> & {
  readonly node: { readonly file: string; readonly argv?: readonly string[] };
};

const NUMBER: Notation<number> = {
  expected: "a number",
  parse: (text) => (/^(?:\d+\.?\d*|\.\d+)$/.test(text) ? Number(text) : null),
};
const WORD: Notation<string> = { expected: "a word", parse: (text) => text };
const WORDS: Notation<string[]> = { expected: "words", parse: (text) => text.split(",").map((word) => word.trim()) };

function microseconds(expected: string, unitUs: number, minUs: number): Notation<number> {
  const parse = (text: string): number | null => {
    const us = Math.round((NUMBER.parse(text) ?? -1) * unitUs);
    return us >= minUs && us <= 86_400_000_000 ? us : null;
  };
  return { expected: `a number of ${expected}, at most a day`, parse };
}

const SECONDS = microseconds("seconds above 0", 1_000_000, 1);

/**
 * Maps each field of the Maelstrom definition to its flag and the parser of its value. `testOf` validates the parsed
 * values.
 */
const FLAGS: { readonly [field: string]: readonly [string, Notation<unknown>] } = {
  workload: ["workload", WORD],
  concurrency: ["concurrency", { ...WORD, parse: (text) => INTEGER.parse(text) ?? text }],
  rate: ["rate", NUMBER],
  timeLimitUs: ["time-limit", SECONDS],
  latencyUs: ["latency", microseconds("milliseconds", 1_000, 0)],
  latencyDist: ["latency-dist", WORD],
  nemesis: ["nemesis", WORDS],
  nemesisIntervalUs: ["nemesis-interval", SECONDS],
  availability: ["availability", { ...WORD, parse: (text) => NUMBER.parse(text) ?? text }],
  topology: ["topology", WORD],
  consistencyModels: ["consistency-models", WORDS],
  keyCount: ["key-count", INTEGER],
  maxTxnLength: ["max-txn-length", INTEGER],
  maxWritesPerKey: ["max-writes-per-key", INTEGER],
  maxMessages: ["max-messages", INTEGER],
};

/**
 * Builds the Maelstrom test definition from the flags. Throws a UsageError that names an invalid flag. A flag without
 * effect only causes a notice, because Maelstrom accepts it too.
 */
export function definitionOf(flags: TestFlags, notice: (message: string) => void): FileDefinition {
  flags.words.forEach(refuseDash);
  if (flags.bin === undefined)
    throw new UsageError(
      "--bin is missing. Give the node's JavaScript or TypeScript file, or its Go package's folder.",
    );
  const given = Object.entries(FLAGS).flatMap(([field, [flag, notation]]) => {
    const text = Reflect.get(flags, argumentName(flag)) as string | undefined;
    return text === undefined ? [] : [[field, readValue(`--${flag}`, text, notation)]];
  });
  const names = [...(readValue("--nodes", flags.nodes, WORDS) ?? []), ...flags.node];
  const count = readValue("--node-count", flags.nodeCount, INTEGER);
  if (count !== undefined && names.length > 0) notice("--node-count overrides the names of --nodes and --node.");
  if (flags.words.length > 0)
    notice(`The node gets these words as arguments: ${flags.words.map((word) => quoted(word)).join(" ")}`);
  const argv = [...flags.words, ...(flags["--"] ?? [])];
  const definition: FileDefinition = {
    workload: "lin-kv",
    node: { file: path.resolve(flags.bin), ...(argv.length > 0 && { argv }) },
    ...((count !== undefined || names.length > 0) && { nodes: count ?? names }),
    ...Object.fromEntries(given),
  };
  const flagOf = (field: string): string => `--${FLAGS[field]?.[0] ?? (count === undefined ? "nodes" : "node-count")}`;
  const idle = idleFields(definition);
  for (const [field] of idle) Reflect.deleteProperty(definition, field);
  testOf(definition, (field, what) => {
    throw new UsageError(`${flagOf(field)}: ${what}`);
  });
  for (const [field, reason] of idle) notice(`${flagOf(field)} has no effect: ${reason}`);
  return definition;
}

/**
 * Throws UsageError for a flag that starts with a typographic dash, as when it is copied from a web page. Maelstrom
 * would pass it to the node program, and run a different test than intended.
 */
function refuseDash(word: string): void {
  const [dashes] = /^[\p{Dash}]+(?=\p{L})/u.exec(word) ?? [];
  if (dashes === undefined) return;
  const name = word.slice(dashes.length);
  throw new UsageError(
    `The first character of ${quoted(word)} is not a hyphen. Write ${name.length > 1 ? "--" : "-"}${name}, or put the word after -- if it is an argument of the node.`,
  );
}
