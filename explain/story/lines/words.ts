/** Text helpers for explanations, and the formatting of one step within a given length. */
import { type Detail, detailText, type Fact, isHash } from "../state/facts.ts";
import { hasName } from "./line.ts";
import type { Step } from "../state/steps.ts";

/** Target number of steps in an explanation. More are shown if many steps are required. */
export const STEPS_MAX = 25;

export const TEXT_MAX = 220;
/** Maximum length of the text of a message, a reply or a record in the story of the whole run. */
export const WHOLE_MAX = 4000;

const DETAIL_MAX = 48;
const FACTS_MAX = 40;
const HOSTS_MAX = 4;

export function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}

/** Shortens `text` to `length` characters, keeping its start and the first occurrence of each of `values`. */
export function cutAround(text: string, length: number, values: readonly string[]): string {
  if (text.length <= length) return text;
  const places = values.flatMap((value) => {
    const at = text.search(new RegExp(`(?<![^\\W_])${value.replace(/\W/g, "\\$&")}(?![^\\W_])`));
    return at < 0 ? [] : { from: at, to: at + value.length };
  });
  if (places.every(({ to }) => to < length)) return cut(text, length);
  // Keep the start of the text, which shows its kind, and each value. Shrink the margins around the values until all
  // fit.
  for (let margin = length >> 1; ; margin -= 2) {
    let kept = text.slice(0, length >> 2);
    let end = length >> 2;
    for (const { from, to } of places.sort((x, y) => x.to - y.to)) {
      kept += (from - margin > end ? "…" : "") + text.slice(Math.max(end, from - margin), to + margin);
      end = Math.max(end, to + margin);
    }
    if (kept.length < length || margin < 2) return cut(end < text.length ? `${kept}…` : kept, length);
  }
}

export function ms(us: number): string {
  return `${(us / 1000).toFixed(3)} ms`;
}

/** Joins the distinct names, and counts those beyond `max`: "n1, n2, n3, n4 and 5 more". */
export function listed(names: readonly string[], max: number = HOSTS_MAX): string {
  const distinct = [...new Set(names)];
  return `${distinct.slice(0, max).join(", ")}${distinct.length > max ? ` and ${distinct.length - max} more` : ""}`;
}

/**
 * Formats a step, such as "n1 gets append from n2: receive-append (lastIndex 5→4)". If it is too long, details that
 * contain one of `values` are dropped last.
 */
export function stepText({ host, received, isAfterRestart, facts }: Step, values: readonly string[]): string {
  const gets = received && `gets ${received.type}${received.isCopy ? " again" : ""} from ${received.from}`;
  const cause = gets ?? (isAfterRestart ? "after its restart" : null);
  const lead = cause === null ? host : `${host} ${cause}`;
  const text = factsText(facts, TEXT_MAX - lead.length - 2, values);
  return text === "" ? lead : `${lead}${cause === null && facts[0]!.record !== undefined ? "" : ":"} ${text}`;
}

type Shown = { readonly fact: Fact; readonly details: Detail[] };

function factsText(all: readonly Fact[], lengthMax: number, values: readonly string[]): string {
  const own = all.filter(({ isInput }) => !isInput);
  let shown = distinct(
    (own.length === 0 ? all : own).slice(-FACTS_MAX).map((fact) => ({
      fact,
      details: fact.details.filter(({ name }) => !isHash(name) || fact.details.length === 1),
    })),
  );
  const textOf = ({ fact, details }: Shown, i: number): string => {
    const text = details.map((detail) => cutAround(detailText(detail), DETAIL_MAX, values)).join(", ");
    // State changes that follow a named step are listed without the name of their observation.
    if (!fact.isNamed && shown.slice(0, i).some((each) => each.fact.isStep)) return text;
    return text === "" ? fact.head : `${fact.head} (${text})`;
  };
  const isNamed = ({ name, value }: Detail): boolean => values.some((each) => hasName(`${name} ${value}`, each));
  const spare = shown
    .flatMap(({ details }) => details)
    .sort((x, y) => Number(isNamed(y)) - Number(isNamed(x)) || rankOf(y) - rankOf(x));
  while (shown.map(textOf).join("; ").length > lengthMax && spare.length > 1) {
    const least = spare.pop();
    shown = withoutBare(
      shown.map(({ fact, details }) => ({ fact, details: details.filter((each) => each !== least) })),
    );
  }
  return shown.map(textOf).join("; ");
}

/** Ranks a detail by importance: 2 for a state change, 1 for an event's argument, and 0 for a minor or usual value. */
function rankOf({ before, isMinor, isUsual }: Detail): number {
  return before !== null ? 2 : isMinor || isUsual ? 0 : 1;
}

/** Drops the facts that have no details left, unless their heading is informative by itself and not shown elsewhere. */
function withoutBare(shown: readonly Shown[]): Shown[] {
  const heads = new Set(shown.flatMap(({ fact, details }) => (details.length > 0 ? [fact.head] : [])));
  return shown.filter(({ fact, details }) => {
    const isKept = details.length > 0 || (fact.isNamed && !heads.has(fact.head));
    heads.add(fact.head);
    return isKept;
  });
}

/**
 * Removes duplicate facts and details. Two observations of one step often report the same change, and a step is often
 * repeated for each peer.
 */
function distinct(all: readonly Shown[]): Shown[] {
  const said = new Set<string>();
  const keyOf = ({ name, value, before }: Detail): string => `${name.split(".").at(-1)} ${before} ${value}`;
  const shown: Shown[] = [];
  for (const { fact, details: own } of all) {
    const details = own.filter((detail) => fact.sort === "event" || !said.has(keyOf(detail)));
    for (const detail of details) said.add(keyOf(detail));
    const isAgain = shown.some((other) => other.fact.head === fact.head);
    const isEmpty = details.length === 0 && (isAgain || !fact.isNamed);
    if (!isEmpty && !(isAgain && fact.sort === "step")) shown.push({ fact, details });
  }
  return shown;
}
