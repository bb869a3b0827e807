/** Determines what a failure is about: the keys, values, hosts and calls of its violation. */
import type { Operation } from "../../../checkers/history.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isOfClient, recordsOf, type Trace, typed } from "../../../sim/trace-records.ts";
import { wordsIn } from "./carriers.ts";
import { type Compared, invariantIn } from "./compared.ts";
import { isNumber } from "../state/schemas.ts";
import { keyFieldIn, keysOf, numberKeyOf } from "./key-field.ts";
import { hasName } from "../lines/line.ts";

export type Focus = {
  /** The keys, values and named objects that the violation concerns, most specific first. */
  readonly values: readonly string[];
  /** The keys that the violation concerns. */
  readonly keys: readonly string[];
  /**
   * The values that the model expected instead of the wrong result, and the amount by which a numeric result is off.
   */
  readonly expected: readonly string[];
  /** The keys of unrelated calls. Lists only keys that are not ids such as "k1", which a pattern can recognize. */
  readonly otherKeys: readonly string[];
  /** The ids and numbers that operations wrote, each with the trace index of the first such invocation and its keys. */
  readonly written: ReadonlyMap<string, { readonly call: number; readonly keys: readonly string[] }>;
  readonly hosts: ReadonlySet<string>;
  /** The hosts of the violation if its two compared values differ only in the order of their parts. Otherwise empty. */
  readonly orderedAt: ReadonlySet<string>;
  /**
   * The client calls to show: first the call with the wrong result, then the latest other calls in the checker's proof.
   */
  readonly calls: readonly Call[];
  /** The values that a violated invariant read last. Undefined for any other violation. */
  readonly compared: readonly Compared[] | undefined;
  /** The calls whose results are wrong. */
  readonly wrong: readonly Call[];
  /** The index in the trace at which the violation showed. Later records are not part of the explanation. */
  readonly until: number;
};

/** A client call. `from` and `to` are the indexes of its invocation and its completion in the trace. */
export type Call = { readonly host: string; readonly from: number; readonly to: number };

const VALUES_MAX = 8;
const CALLS_MAX = 3;
/**
 * Maximum number of values taken from one result. A larger result, such as a whole set, does not show which value is
 * wrong.
 */
const RESULT_VALUES_MAX = 4;

/**
 * Returns what the violation is about. `end` is the index of the trace record at which the run became wrong, or null.
 * `objects` are the names that the scenario's sentences are about.
 */
export function focusOf(
  evidence: Evidence,
  trace: readonly TraceRecord[],
  end: number | null,
  objects: readonly string[] = [],
): Focus {
  const { about = [], differences = [], named, proof, timeUs } = evidence;
  const names = new Set(trace.map(({ host }) => host));
  const namesIn = (text: string): string[] => [
    ...objects.filter((object) => !names.has(object) && hasName(text.toLowerCase(), object.toLowerCase())),
    ...[...wordsIn(text)].filter(
      (word) => !names.has(word) && !evidence.kinds?.includes(word) && (isName(word) || text.includes(`"${word}"`)),
    ),
  ];
  const actual = wordsIn(differences.map((each) => each.actual).join(" "));
  const expected = wordsIn(differences.map((each) => each.expected).join(" "));
  const differing = [...actual, ...expected].filter((word) => actual.has(word) !== expected.has(word));
  const missing = differing.filter((word) => names.has(word) && expected.has(word));
  const { key, operations, expectedValues } = proofOf(evidence, trace, end);
  const ofProof = key === undefined ? operations.flatMap((each) => each.key ?? []) : [key];
  const invariant = invariantIn(evidence);
  const read = invariant?.call === undefined ? undefined : recordsOf(trace, "client.invoke")[invariant.call]?.data;
  const ownKeys = named?.keys.length ? named.keys : read ? [keyOf(read.key, read.value) ?? []].flat() : ofProof;
  const stated = [
    ...wordsOfValue(read?.value),
    ...namesIn(
      invariant?.values
        .toReversed()
        .map(({ path, value }) => `${path.replaceAll(".", " ")} ${value}`)
        .join("\n") ?? "",
    ),
    ...(named?.values ?? []),
    ...namesIn([...about, ...differences.map(({ field }) => field)].join("\n")),
    ...ownKeys,
    ...namesIn(differing.join(" ")),
    ...expectedValues,
    // If the check names its values, the other values of the same operations are not part of the violation.
    ...(named?.values.length ? [] : operations.flatMap(valuesOf)),
  ].filter((value) => !names.has(value));
  // If the check's structured evidence names too little, fall back to the ids in its text, whatever the wording.
  const text = evidence.lines
    .slice(0, 2)
    .filter((line) => !/^\s*at /.test(line))
    .join("\n");
  const isVague = stated.length === 0 || (!named?.values.length && isLarge(operations[0]?.output));
  // If the calls that made a number do not have it as an argument, it only happens to equal that of another call.
  const written = writtenIn(trace);
  const given = [...proof.flatMap(({ input }) => wordsOfValue(input)), ...(named?.values ?? [])];
  const isAmbiguous = (value: string): boolean =>
    !!named?.calls.length && isNumber(value) && written.has(value) && !given.includes(value);
  const values = [...new Set([...(isVague ? namesIn(text) : []), ...stated])].filter((value) => !isAmbiguous(value));
  const hostsIn = (texts: readonly string[]): string[] =>
    [...wordsIn(texts.join(" "))].filter((word) => names.has(word));
  const statedHosts = hostsIn([
    ...about,
    ...differences.flatMap(({ sides = [] }) => sides),
    ...(invariant?.values ?? []).map(({ host }) => host),
  ]);
  const hosts = new Set(statedHosts.length > 0 || proof.length > 0 ? statedHosts : hostsIn([text]));
  const partsOf = (value: string): string => value.split(/\W+/).sort().join();
  const after = timeUs === undefined ? -1 : trace.findIndex((record) => record.timeUs > timeUs);
  const until = end ?? (after < 0 ? trace.length : after);
  const keys = recordsOf(trace, "client.invoke").flatMap(({ data }) => keyOf(data.key, data.value) ?? []);
  const calls = callsIn(typed(trace).slice(0, until + 1), operations, end);
  return {
    values: (values.length > 0 ? values : missing).slice(0, VALUES_MAX),
    keys: ownKeys,
    expected: expectedValues,
    hosts,
    written,
    orderedAt: differences.some((each) => partsOf(each.actual) === partsOf(each.expected)) ? hosts : new Set(),
    calls,
    compared: invariant?.values,
    wrong: calls.filter(({ to }) => to === end),
    otherKeys: key === undefined ? [] : [...new Set(keys)].filter((each) => !isName(each) && !values.includes(each)),
    until,
  };
}

/**
 * Returns the operations of the proof that matter, with their key and the expected values. The operation that completed
 * at record `end` is first, followed by those that share a key or value with it, latest first.
 */
function proofOf({ proof, details }: Evidence, trace: readonly TraceRecord[], end: number | null) {
  const wrong = proof.findLast(({ returnUs }) => returnUs === trace[end ?? -1]?.timeUs);
  const number = wrong?.key === undefined ? numberKeyOf(wrong?.input) : undefined;
  const field = number === undefined ? undefined : keyFieldIn(trace);
  const key = field ? `${field}:${number}` : wrong && keyOf(wrong.key, wrong.input);
  const { expected = null } = Object(details) as { readonly expected?: unknown };
  // Also search for the difference from the expected number: a sum is often wrong by the amount of one call.
  const gap = typeof expected === "number" && typeof wrong?.output === "number" ? Math.abs(expected - wrong.output) : 0;
  const returned = new Set(wordsOfValue(wrong?.output));
  const lacking = wordsOfValue([expected, gap]).filter((word) => !returned.has(word));
  const expectedValues = isLarge(lacking) ? [] : lacking;
  const wanted = [field ? `${number}` : (key ?? []), expectedValues, wrong ? valuesOf(wrong) : []].flat();
  const isRelated = (each: Operation): boolean =>
    wanted.some((value) => hasName(JSON.stringify([each.key, each.input, each.output]), value));
  const rest = proof.filter((each) => each !== wrong).reverse();
  // Without a key, only an expected value distinguishes the lost operation from unrelated ones.
  const isKnown = key !== undefined || (expectedValues.length > 0 && rest.some(isRelated));
  const others = isKnown ? rest.filter(isRelated) : rest;
  return { key, operations: wrong === undefined ? others : [wrong, ...others], expectedValues };
}

function writtenIn(trace: readonly TraceRecord[]): Focus["written"] {
  const entries = recordsOf(trace, "client.invoke").flatMap(({ at, data: { key, value } }) =>
    wordsOfValue(value).map((word) => [word, { call: at, keys: keysOf(word, [key, value]) }] as const),
  );
  const keys = new Set(entries.flatMap(([, each]) => each.keys));
  return new Map(entries.filter(([word]) => !keys.has(word)).reverse());
}

/** Returns the key of a call. Without an explicit key, the first argument usually names the object of the call. */
function keyOf(key: string | undefined, input: unknown): string | undefined {
  const first: unknown = [input].flat()[0];
  return key ?? (typeof first === "string" && (Array.isArray(input) || !isName(first)) ? first : undefined);
}

/** True if `word` is an id such as "k1", as opposed to an English word, a number or a time. */
function isName(word: string): boolean {
  return /\d/.test(word) && !/^[\d.]+$/.test(word);
}

/** Returns the ids and the numbers of several digits in `value`, ignoring field names. */
function wordsOfValue(value: unknown): string[] {
  if (typeof value === "object") return Object.values(value ?? {}).flatMap(wordsOfValue);
  return [...wordsIn(String(value))].filter((word) => isName(word) || (isNumber(word) && word.length > 1));
}

function isLarge(value: unknown): boolean {
  return wordsOfValue(value).length > RESULT_VALUES_MAX;
}

function valuesOf({ input, output }: Operation): string[] {
  return [input, output].flatMap((value) => (isLarge(value) ? [] : wordsOfValue(value)));
}

function callsIn(trace: Trace, proof: readonly Operation[], end: number | null): Call[] {
  const calls: Call[] = [];
  const open = new Map<number, Call & { to: number }>();
  for (const [at, record] of trace.entries()) {
    if (!isOfClient(record)) continue;
    const { process } = record.data;
    if (record.action === "client.invoke") {
      open.set(process, { host: record.host, from: at, to: at });
      if (proof.some((each) => each.process === process && each.callUs === record.timeUs))
        calls.push(open.get(process)!);
    } else if (open.has(process)) open.get(process)!.to = at;
  }
  const wrong = [...open.values()].filter(({ to }) => to === end);
  return [...new Set([...wrong, ...calls.reverse()])].slice(0, CALLS_MAX);
}
