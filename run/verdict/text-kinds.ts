/** Removes from a text what is peculiar to one run. Corpora and baselines store the results, which must not change. */
import type { HistoryEvent } from "../../checkers/history.ts";

/**
 * "at Node.step (file:///project/systems/raft/node.ts:12:9)" is "at Node.step (node.ts)": lines move, and so do
 * folders.
 */
export function placeKind(frame: string): string {
  return frame
    .trim()
    .replace(/(\(|at )[^()]*[\\/]/, "$1")
    .replace(/(:\d+){1,2}(?=\)?$)/, "");
}

/** The history and the account keep this much of an error's first line. The account matches the two by their text. */
export const ERROR_LENGTH_MAX = 160;

const ANY = "…";
/** A long message may have been cut, at a place that depends on the length of its data. */
const ERROR_WORDS_MAX = 18;
/** V8 has about twenty sentences for invalid JSON, and programs quote them in errors of their own. */
const INVALID_JSON =
  /(?:Unexpected token '|\b(?:Unexpected|Expected|Unterminated|Bad|No number|Exponent) (?:(?!: ).)*JSON (?:at position|input)|".*is not valid JSON).*/;

/** A message of the system may have more than Seedbed's sentences: paths, ids, other quotes, and damaged data. */
export function errorKind(error: string, history: readonly HistoryEvent[]): string {
  const [message = "", frame = ""] = error.split("\n");
  // A short value may also be an ordinary word.
  const values = history.flatMap(({ value }) => (typeof value === "string" && value.length > 3 ? value : []));
  const bare = message
    .replace(INVALID_JSON, "invalid JSON")
    .replace(/[^ ]*(?!\t)[\p{Cc}\uFFFD].*/su, ANY)
    .replace(/"(?:[^"\\]|\\.)*"|(?<!\w)(['`]).*?\1(?!\w)/g, ANY)
    .replace(/[^\s(]*[\\/][^\s),]*|(?<=\w=)[^\s),]+|\b(?:undefined|NaN|Infinity|[a-f]{6,})\b/g, ANY);
  const words = sentenceKind(bare, new Set([...history.flatMap(({ key }) => key ?? []), ...values]))
    .replace(/(?:["[{]|(?<!\w)').*/, ANY)
    .replace(/[\w.+…-]*…(?:[\w.+…-]|: …)*/g, ANY)
    .replace(/:[ …]*$/, "")
    .split(" ", ERROR_WORDS_MAX);
  return [...words, ...(/^\s+at /.test(frame) ? [placeKind(frame)] : [])].join(" ");
}

/**
 * A sentence without what is peculiar to one run: quoted texts, numbers, hosts, keys, and remarks in parentheses about
 * them. A list counts as one of its members.
 */
export function sentenceKind(sentence: string, keys: ReadonlySet<string>): string {
  const bare = sentence
    // A value that was cut short has no closing bracket or quote.
    .replace(/(?<=^|\s)(?=[[{"])(?:"(?:[^"\\]|\\.)*"|[^\s"])*?(?:"[^"]*?)?\.\.\./g, ANY)
    .replace(/"(?:[^"\\]|\\.)*"/g, ANY)
    .replace(/\b(?:null|true|false)\b/g, ANY)
    .replace(/[\w.:-]*\d[\w.:-]*/g, ANY)
    .replace(/[\p{L}\p{N}_-]+/gu, (word) => (keys.has(word) ? ANY : word));
  return withoutBrackets(bare)
    .replace(/ \([^()]*…[^()]*\)/g, "")
    .replace(/…(?:(?:,| and| or|\s)+…)+(?: more\b)?/g, ANY)
    .replace(/(… \p{L}+ )\1+/gu, "$1")
    .replace(/…\.$/, ANY)
    .trim();
}

function withoutBrackets(text: string): string {
  const flatter = text.replace(/\[[^[\]]*\]|\{[^{}]*\}/g, ANY);
  return flatter === text ? text : withoutBrackets(flatter);
}

/** Programs and their libraries have no common code for these errors, so their words decide. */
const OUTAGES = [
  /\bE(CONN[A-Z]+|TIMEDOUT|PIPE|(HOST|NET)UNREACH|NOTFOUND|AI_AGAIN)\b|^(Net|Abort|MaxRetriesPerRequest)Error\b/,
  // Not every mention of a timeout is one, as in "invalid timeout" or "timeout must be positive".
  /(:|i\/o|read|write|connect(ion)?|request|socket|query|command|operation) timeout\W*$|\btimeout\b.* (exceeded|expired|after|while)\b/i,
  /timed out|timeoutError|deadline.exceeded|\b(no|not) .*\b(in time|within \d)/i,
  /\b(connection|socket)\b.*\b(closed|lost|reset|refused|terminated|ended|hang up)|not connected|broken pipe|: EOF$/i,
  /^RpcError: \S+ restarted during|^ReplicaError: The command may or may not/,
];

const LANGUAGE_ERROR = /^(Type|Reference|Range|Syntax|Assertion)Error\b/;

/** Whether an error is a timeout or a broken connection, which faults cause in any system. */
export function isOutage(error: string): boolean {
  const message = error.replace(/ \(\S+:\d+:\d+\)$/, "");
  if (LANGUAGE_ERROR.test(message)) return /: (fetch failed|terminated)$/.test(message);
  return !isMistake(message) && OUTAGES.some((words) => words.test(message));
}

/** Whether an error is a mistake, a failed assertion, or one that the language throws for a wrong value. */
export function isProgrammingError(error: string): boolean {
  return isMistake(error) || (LANGUAGE_ERROR.test(error) && !isOutage(error));
}

/** Whether an error says that the code uses something that does not exist, also if another error quotes it. */
export function isMistake(error: string): boolean {
  return /is not (a function|a constructor|defined|iterable)|Cannot (read|set|destructure) propert|has no method/.test(
    error,
  );
}
