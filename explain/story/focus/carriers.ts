/** Extracts the values that a violation names, and ranks the requests that contain them. */
import type { Evidence } from "../../../checkers/verdict.ts";
import type { Exchange } from "../requests/exchanges.ts";

/** The weight of each value of the violation, for ranking requests. Rarer values weigh more. */
export type Weights = ReadonlyMap<string, number>;

const CARRIERS_MAX = 6;

/** True if `value` is distinctive enough to search for. Numbers of up to three digits are not. */
export function isDistinctive(value: string): boolean {
  return !/^\d{1,3}$/.test(value);
}

/**
 * Returns the words in `text`. JSON carries bytes in base64, so a string that decodes to a word also counts as that
 * word.
 */
export function wordsIn(text: string): Set<string> {
  const encoded = text.match(/(?<=":")(?:[\w+/]{4})*[\w+/]{2}[\w+/=]{2}(?=")/g) ?? [];
  const decoded = encoded.map((each) => Buffer.from(each, "base64").toString("latin1"));
  return new Set(
    [text, ...decoded.filter((word) => /^[\w.@-]+$/.test(word))].join(" ").match(/[\p{L}\d]+(?:[-_.@][\p{L}\d]+)*/gu),
  );
}

/**
 * Returns the values that a violation is about. Values that the check names are preferred, then duplicates in a list of
 * otherwise unique values, then any in the evidence. Field names are omitted, because they occur in every query.
 */
export function valuesIn(evidence: Evidence): Set<string> {
  const { lines, proof, about = lines.length > 1 ? lines.slice(0, 1) : [] } = evidence;
  const named = [...wordsIn(about.join(" "))].filter((word) => /\d/.test(word) && isDistinctive(word));
  if (named.length > 0) return new Set(named);
  const repeated = proof.flatMap(({ output }) => repeatedIn(output));
  if (repeated.length > 0) return wordsIn(repeated.join(" "));
  const shown = lines.flatMap((line) => line.replace(/"[^"]*":/g, "").match(/"[^"]*"|[\w-]*\d[\w-]*/g) ?? []);
  const given = [...proof.map(({ input }) => input ?? ""), ...staleIn(evidence)].map((value) => JSON.stringify(value));
  return wordsIn([...shown, ...given].join(" "));
}

/**
 * Returns the result of each operation in the proof that returned a one-element list. Such a read returned a stale
 * value instead of a later one.
 */
export function staleIn({ proof }: Evidence): string[] {
  return proof.flatMap(({ output }) => (Array.isArray(output) && output.length === 1 ? [String(output[0])] : []));
}

function repeatedIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  if (!Array.isArray(value)) return Object.values(value).flatMap(repeatedIn);
  const texts = value.filter((item) => typeof item === "string");
  const repeated = texts.filter((text, i) => texts.indexOf(text) !== i);
  return repeated.length * 2 <= texts.length ? repeated : [];
}

/** Weights each value by rarity: the fewer requests and responses contain it, the higher its weight. */
export function weightsOf(values: ReadonlySet<string>, exchanges: readonly Exchange[]): Weights {
  const words = exchanges.map(({ request, response }) => wordsIn(`${request} ${response}`));
  const weights = [...values].map((value) => {
    const count = words.filter((each) => each.has(value)).length;
    return [value, count === 0 ? 0 : (isDistinctive(value) ? 1 : 0.05) / Math.sqrt(count)] as const;
  });
  return new Map(weights.filter(([, weight]) => weight > 0));
}

export function scoreOf({ request, response }: Exchange, weights: Weights): number {
  const sent = wordsIn(request);
  const received = wordsIn(response ?? "");
  let score = 0;
  for (const [value, weight] of weights) score += sent.has(value) ? weight : received.has(value) ? weight / 2 : 0;
  return score;
}

export function bestOf(exchanges: readonly Exchange[], weights: Weights): number {
  return 0.8 * Math.max(0, ...exchanges.map((each) => scoreOf(each, weights)));
}

export function carriersOf(exchanges: readonly Exchange[], weights: Weights): Exchange[] {
  const least = bestOf(exchanges, weights) / 2;
  return exchanges
    .map((exchange) => ({ exchange, score: scoreOf(exchange, weights) }))
    .filter(({ score }) => score > 0 && score >= least)
    .sort((x, y) => y.score - x.score || x.exchange.at - y.exchange.at)
    .slice(0, CARRIERS_MAX)
    .map(({ exchange }) => exchange)
    .sort((x, y) => x.at - y.at);
}
