/**
 * Normalizes messages by removing what is specific to one run, so that failures can be grouped, and classifies errors
 * by their text. Corpora and baselines store the normalized texts, which must not change.
 */
import type { HistoryEvent } from "../../checkers/history.ts";

/**
 * Removes the folder, line and column from a stack frame, because they change. For example, "at Node.step
 * (file:///project/systems/raft/node.ts:12:9)" becomes "at Node.step (node.ts)".
 */
export function placeKind(frame: string): string {
  return frame
    .trim()
    .replace(/(\(|at )[^()]*[\\/]/, "$1")
    .replace(/(:\d+){1,2}(?=\)?$)/, "");
}

/**
 * Maximum length of an error's first line, as the history and `Tested` store it. Both must use the same limit,
 * because they are matched by their text.
 */
export const ERROR_LENGTH_MAX = 160;

const ANY = "…";
/**
 * Maximum number of words in a normalized error. A longer message may have been truncated, at a place that depends on
 * the length of its data.
 */
const ERROR_WORDS_MAX = 18;
/** Matches V8's roughly twenty messages for invalid JSON, also where a program quotes one in its own error. */
const INVALID_JSON =
  /(?:Unexpected token '|\b(?:Unexpected|Expected|Unterminated|Bad|No number|Exponent) (?:(?!: ).)*JSON (?:at position|input)|".*is not valid JSON).*/;

/**
 * Normalizes an error of the system under test, so that errors with the same cause are equal. Besides what
 * `sentenceKind` removes, it removes paths, ids, other quotes, and damaged data.
 */
export function errorKind(error: string, history: readonly HistoryEvent[]): string {
  const [message = "", frame = ""] = error.split("\n");
  // Mask the history's string values, except short ones, which may also be ordinary words.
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
 * Normalizes a sentence by replacing what is specific to one run with "…": quoted texts, numbers, hosts, keys, and
 * remarks in parentheses about them. A list of such values collapses to one.
 */
export function sentenceKind(sentence: string, keys: ReadonlySet<string>): string {
  const bare = sentence
    // Match truncated values first, because they have no closing bracket or quote.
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

/**
 * Patterns for the messages of timeouts and broken connections. Programs and their libraries share no error code for
 * these.
 */
const OUTAGES = [
  /\bE(CONN[A-Z]+|TIMEDOUT|PIPE|(HOST|NET)UNREACH|NOTFOUND|AI_AGAIN)\b|^(Net|Abort|MaxRetriesPerRequest)Error\b/,
  // Require context around "timeout", because messages such as "invalid timeout" or "timeout must be positive" do not
  // report one.
  /(:|i\/o|read|write|connect(ion)?|request|socket|query|command|operation) timeout\W*$|\btimeout\b.* (exceeded|expired|after|while)\b/i,
  /timed out|timeoutError|deadline.exceeded|\b(no|not) .*\b(in time|within \d)/i,
  /\b(connection|socket)\b.*\b(closed|lost|reset|refused|terminated|ended|hang up)|not connected|broken pipe|: EOF$/i,
  /^RpcError: \S+ restarted during|^ReplicaError: The command may or may not/,
];

const LANGUAGE_ERROR = /^(Type|Reference|Range|Syntax|Assertion)Error\b/;

/** True if an error's text describes a timeout or a broken connection, which faults cause in any system. */
export function isOutage(error: string): boolean {
  const message = error.replace(/ \(\S+:\d+:\d+\)$/, "");
  if (LANGUAGE_ERROR.test(message)) return /: (fetch failed|terminated)$/.test(message);
  return !isMistake(message) && OUTAGES.some((words) => words.test(message));
}

/**
 * True if an error's text indicates a bug in the code: a use of something undefined, a failed assertion, or a built-in
 * error such as TypeError.
 */
export function isProgrammingError(error: string): boolean {
  return isMistake(error) || (LANGUAGE_ERROR.test(error) && !isOutage(error));
}

/**
 * True if an error's text says that the code used something that does not exist, as in "x is not a function", even if
 * another error quotes it.
 */
export function isMistake(error: string): boolean {
  return /is not (a function|a constructor|defined|iterable)|Cannot (read|set|destructure) propert|has no method/.test(
    error,
  );
}
